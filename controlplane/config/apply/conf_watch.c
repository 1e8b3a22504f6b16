/* SPDX-License-Identifier: BSD-3-Clause */
/* The watch addresses; see conf_watch.h. They are no names, so a reload waits for no resolver. */
#include "controlplane/config/apply/conf_watch.h"

#include "controlplane/config/apply/conf_job.h"
#include "rings/base/key_name.h"

#include <arpa/inet.h>

/** @return family 0 unless the text is an address of one host, which needs no zone */
static union cn_conf_sockaddr parse(const char *text)
{
	union cn_conf_sockaddr a = {0};
	struct in_addr v4;
	struct in6_addr v6;

	if (inet_pton(AF_INET, text, &v4) == 1 && v4.s_addr != INADDR_ANY &&
		v4.s_addr != INADDR_BROADCAST && !IN_MULTICAST(ntohl(v4.s_addr))) {
		a.in = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = v4};
	} else if (inet_pton(AF_INET6, text, &v6) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&v6) &&
		   !IN6_IS_ADDR_MULTICAST(&v6) && !IN6_IS_ADDR_LINKLOCAL(&v6)) {
		a.in6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = v6};
	}
	return a;
}

/** @return what is wrong with a node's address, beside those of the nodes before it; or NULL */
static const char *fault_of(const struct cn_conf *c, const struct cn_conf_node *n)
{
	if (n->watch.sa.sa.sa_family == AF_UNSPEC) {
		return "expected an IPv4 or IPv6 address of the host, not link-local, and no name";
	}
	for (const struct cn_conf_node *other = c->nodes; other < c->nodes + c->n_nodes; other++) {
		const sa_family_t family = other < n ? other->watch.sa.sa.sa_family : AF_UNSPEC;

		for (unsigned link = 0; link < CN_CONF_LINKS; link++) {
			if (cn_conf_addr_equal(&n->watch.sa, &other->ring[link].sa)) {
				return "the ring has that address: choose another of the host, "
				       "or none";
			}
		}
		if (family != AF_UNSPEC && family != n->watch.sa.sa.sa_family) {
			return "the watch addresses must be all IPv4, or all IPv6";
		}
		if (family != AF_UNSPEC && cn_conf_addr_equal(&n->watch.sa, &other->watch.sa)) {
			return "another node has that address";
		}
	}
	return NULL;
}

void cn_conf_watch_apply(struct cn_conf_job *j)
{
	for (struct cn_conf_node *n = j->c->nodes; n != NULL && n < j->c->nodes + j->c->n_nodes;
		n++) {
		const char *fault;

		if (n->watch.text == NULL) {
			continue;
		}
		n->watch.sa = parse(n->watch.text);
		fault = fault_of(j->c, n);
		if (fault != NULL) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
				CN_KEY_NAME("nodelist.node.%u.watch_addr", n->pos),
				"watch_addr is \"%s\": %s", n->watch.text, fault);
		}
	}
}

union cn_conf_sockaddr cn_conf_watch_addr(const struct cn_conf *c, const struct cn_conf_node *n)
{
	union cn_conf_sockaddr a = n->watch.sa;

	if (a.sa.sa_family == AF_UNSPEC && c->totem.transport == CN_CONF_RDMA) {
		a = n->ring[0].sa;
	}
	if (a.sa.sa_family != AF_UNSPEC) {
		cn_conf_addr_set_port(&a, c->link[cn_conf_first_link(c)].port);
	}
	return a;
}

union cn_conf_sockaddr cn_conf_watch_standby(const struct cn_conf *c, const struct cn_conf_node *n)
{
	return c->totem.transport == CN_CONF_RDMA ? n->ring[1].sa : (union cn_conf_sockaddr){0};
}
