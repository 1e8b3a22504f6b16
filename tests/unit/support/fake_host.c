/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The host that does not exist. Addresses as text resolve to themselves.
 */
#include "tests/unit/support/fake_host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *name;
	const char *v4;
	const char *v6;
} names[] = {
	{"alpha", "10.1.1.1", NULL},
	{"beta.example.org", "10.1.1.2", "fd00::2"},
	{"six", NULL, "fd00::6"},
	{"mine", "10.1.1.9", NULL},
};

static union cn_conf_sockaddr addrs[3];

static bool numeric(const char *text, int family, union cn_conf_sockaddr *ret)
{
	memset(ret, 0, sizeof *ret);
	if (text == NULL) {
		return false;
	}
	ret->sa.sa_family = (sa_family_t)family;
	void *at = family == AF_INET ? (void *)&ret->in.sin_addr : (void *)&ret->in6.sin6_addr;
	return inet_pton(family, text, at) == 1;
}

static int resolve_family(const char *text, int family, union cn_conf_sockaddr *ret)
{
	if (numeric(text, family, ret)) {
		return 0;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(names); i++) {
		if (strcmp(text, names[i].name) == 0 &&
			numeric(family == AF_INET ? names[i].v4 : names[i].v6, family, ret)) {
			return 0;
		}
	}
	return -ENOENT;
}

static int fake_resolve(const struct cn_conf_env *e, const char *text,
	enum cn_conf_ip_version version, union cn_conf_sockaddr *ret)
{
	bool six_first = version == CN_CONF_IPV6 || version == CN_CONF_IPV6_4;
	bool both = version == CN_CONF_IPV4_6 || version == CN_CONF_IPV6_4;
	int err = resolve_family(text, six_first ? AF_INET6 : AF_INET, ret);

	(void)e;
	return err != 0 && both ? resolve_family(text, six_first ? AF_INET : AF_INET6, ret) : err;
}

static int fake_reverse(
	const struct cn_conf_env *e, const union cn_conf_sockaddr *addr, char *ret, size_t cap)
{
	union cn_conf_sockaddr a;

	(void)e;
	if (numeric("10.1.1.9", AF_INET, &a) && cn_conf_addr_equal(addr, &a)) {
		(void)snprintf(ret, cap, "gamma.example.org");
		return 0;
	}
	return -ENOENT;
}

static int fake_id(const struct cn_conf_env *e, const char *name, uint32_t *ret)
{
	(void)e;
	if (strcmp(name, "root") == 0 || strcmp(name, "hacluster") == 0) {
		*ret = strcmp(name, "root") == 0 ? 0 : 189;
		return 0;
	}
	return -ENOENT;
}

void cn_fake_host(struct cn_conf_env *e)
{
	(void)numeric("127.0.0.1", AF_INET, &addrs[0]);
	(void)numeric("::1", AF_INET6, &addrs[1]);
	(void)numeric("10.1.1.9", AF_INET, &addrs[2]);
	*e = (struct cn_conf_env){
		.nodename = "vm",
		.root = true,
		.addrs = addrs,
		.n_addrs = CN_ARRAY_LEN(addrs),
		.resolve = fake_resolve,
		.reverse = fake_reverse,
		.user = fake_id,
		.group = fake_id,
	};
}
