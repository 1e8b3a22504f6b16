/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This host, as the configuration code sees it: the only file of the folder that asks the resolver,
 * the interfaces and the user database. May block in both databases, unless it is told to be
 * silent.
 */
#include "controlplane/config/resolve/conf_env.h"

#include "rings/base/integer.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

/* Behind cn_conf_env.priv. */
struct host {
	struct utsname uts;
	union cn_conf_sockaddr *addrs; /* the addresses, and after them their netmasks */
	struct cn_conf_names names;
};

/* Longest record of a user or group that is looked at [bytes]. */
#define RECORD_MAX (1u << 20)

static bool copy_addr(union cn_conf_sockaddr *dst, const struct sockaddr *src)
{
	memset(dst, 0, sizeof *dst);
	if (src == NULL) {
		return false;
	}
	if (src->sa_family == AF_INET) {
		memcpy(&dst->in, src, sizeof dst->in);
		return true;
	}
	if (src->sa_family == AF_INET6) {
		memcpy(&dst->in6, src, sizeof dst->in6);
		return true;
	}
	return false;
}

static int ask_addr(
	const char *text, enum cn_conf_ip_version version, int flags, union cn_conf_sockaddr *ret)
{
	struct addrinfo hints = {
		.ai_flags = flags, .ai_socktype = SOCK_DGRAM, .ai_protocol = IPPROTO_UDP};
	struct addrinfo *list = NULL;
	int preferred = version == CN_CONF_IPV4_6 ? AF_INET : AF_INET6; /* if both are asked for */
	int err = -ENOENT;

	hints.ai_family = version == CN_CONF_IPV4   ? AF_INET
			  : version == CN_CONF_IPV6 ? AF_INET6
						    : AF_UNSPEC;
	if (text[0] == '\0' || getaddrinfo(text, NULL, &hints, &list) != 0) {
		return -ENOENT;
	}
	for (int pass = 0; pass < 2 && err != 0; pass++) {
		for (struct addrinfo *a = list; a != NULL && err != 0; a = a->ai_next) {
			if ((pass == 1 || a->ai_family == preferred) &&
				copy_addr(ret, a->ai_addr)) {
				err = 0;
			}
		}
	}
	freeaddrinfo(list);
	return err;
}

/** A link-local address whose interface is not there yet: the transport waits for it. */
static int parse_zoned(const char *text, union cn_conf_sockaddr *ret)
{
	char buf[INET6_ADDRSTRLEN];
	struct sockaddr_in6 in6 = {.sin6_family = AF_INET6};
	size_t len = strcspn(text, "%");

	if (len >= sizeof buf) {
		return -ENOENT;
	}
	memcpy(buf, text, len);
	buf[len] = '\0';
	if (inet_pton(AF_INET6, buf, &in6.sin6_addr) != 1 ||
		!IN6_IS_ADDR_LINKLOCAL(&in6.sin6_addr)) {
		return -ENOENT;
	}
	memset(ret, 0, sizeof *ret);
	ret->in6 = in6;
	return 0;
}

static int sys_resolve(const struct cn_conf_env *e, const char *text,
	enum cn_conf_ip_version version, union cn_conf_sockaddr *ret)
{
	struct cn_conf_answer a = {.what = CN_CONF_ASKED_ADDR, .text = text, .version = version};
	const struct cn_conf_answer *known = cn_conf_names_find(e->names, &a);
	int rc;

	if (known != NULL) {
		*ret = known->found ? known->addr : *ret;
		return known->found ? 0 : -ENOENT;
	}
	if (strchr(text, '%') != NULL) { /* no name has one */
		rc = ask_addr(text, version, AI_NUMERICHOST, ret);
		return rc == 0 || version == CN_CONF_IPV4 ? rc : parse_zoned(text, ret);
	}
	rc = ask_addr(text, version, e->silent ? AI_NUMERICHOST : 0, ret);
	if (!e->silent) {
		a.found = rc == 0;
		a.addr = a.found ? *ret : a.addr;
		cn_conf_names_add(e->names, &a);
	}
	return rc;
}

static int sys_reverse(
	const struct cn_conf_env *e, const union cn_conf_sockaddr *addr, char *ret, size_t cap)
{
	socklen_t len = addr->sa.sa_family == AF_INET ? sizeof addr->in : sizeof addr->in6;
	struct cn_conf_answer a = {.what = CN_CONF_ASKED_NAME, .addr = *addr};
	const struct cn_conf_answer *known = cn_conf_names_find(e->names, &a);

	if (known != NULL && known->found) {
		(void)snprintf(ret, cap, "%s", known->text);
		return 0;
	}
	if (known == NULL && !e->silent) {
		a.found =
			getnameinfo(&addr->sa, len, ret, (socklen_t)cap, NULL, 0, NI_NAMEREQD) == 0;
		a.text = a.found ? ret : NULL;
		cn_conf_names_add(e->names, &a);
	}
	return a.found ? 0 : -ENOENT;
}

/** One look into a database. @return 0; ERANGE: cap is too small; ENOENT or another errno */
typedef int (*id_fn)(const char *name, char *buf, size_t cap, uint32_t *ret);

static int user_id(const char *name, char *buf, size_t cap, uint32_t *ret)
{
	struct passwd pw;
	struct passwd *found = NULL;
	int err = getpwnam_r(name, &pw, buf, cap, &found);

	if (found == NULL) {
		return err != 0 ? err : ENOENT;
	}
	*ret = pw.pw_uid;
	return 0;
}

static int group_id(const char *name, char *buf, size_t cap, uint32_t *ret)
{
	struct group gr;
	struct group *found = NULL;
	int err = getgrnam_r(name, &gr, buf, cap, &found);

	if (found == NULL) {
		return err != 0 ? err : ENOENT;
	}
	*ret = gr.gr_gid;
	return 0;
}

/** Looks with a buffer that grows until the record fits. @return 0; -ENOENT, -ENOMEM */
static int look_up(id_fn id_of, const char *name, uint32_t *ret)
{
	char *buf = NULL;
	int err = ERANGE;

	for (size_t cap = 1024; err == ERANGE && cap <= RECORD_MAX; cap *= 4) {
		char *p = realloc(buf, cap);
		if (p == NULL) {
			free(buf);
			return -ENOMEM;
		}
		buf = p;
		err = id_of(name, buf, cap, ret);
	}
	free(buf);
	return err == 0 ? 0 : -ENOENT;
}

static int sys_id(
	const struct cn_conf_env *e, enum cn_conf_asked what, const char *name, uint32_t *ret)
{
	struct cn_conf_answer a = {.what = what, .text = name};
	const struct cn_conf_answer *known = cn_conf_names_find(e->names, &a);

	if (known != NULL) {
		a = *known;
	} else if (!e->silent) {
		int rc = look_up(what == CN_CONF_ASKED_USER ? user_id : group_id, name, &a.id);

		if (rc == -ENOMEM) {
			return rc;
		}
		a.found = rc == 0;
		cn_conf_names_add(e->names, &a);
	}
	*ret = a.found ? a.id : *ret;
	return a.found ? 0 : -ENOENT;
}

static int sys_user(const struct cn_conf_env *e, const char *name, uint32_t *ret)
{
	return sys_id(e, CN_CONF_ASKED_USER, name, ret);
}

static int sys_group(const struct cn_conf_env *e, const char *name, uint32_t *ret)
{
	return sys_id(e, CN_CONF_ASKED_GROUP, name, ret);
}

static int list_addrs(struct cn_conf_env *e, struct host *h)
{
	struct ifaddrs *list = NULL;
	size_t n = 0;

	if (getifaddrs(&list) != 0) {
		return -errno;
	}
	for (struct ifaddrs *i = list; i != NULL; i = i->ifa_next) {
		n++;
	}
	h->addrs = malloc((2 * n + 1) * sizeof *h->addrs);
	if (h->addrs == NULL) {
		freeifaddrs(list);
		return -ENOMEM;
	}
	for (struct ifaddrs *i = list; i != NULL; i = i->ifa_next) {
		if (copy_addr(&h->addrs[e->n_addrs], i->ifa_addr)) {
			(void)copy_addr(&h->addrs[n + e->n_addrs++], i->ifa_netmask);
		}
	}
	freeifaddrs(list);
	e->addrs = h->addrs;
	e->masks = h->addrs + n;
	return 0;
}

int cn_conf_env_nodeid(const char *text, uint32_t *ret)
{
	uint64_t v;

	if (!cn_integer_parse(text, 1, UINT32_MAX, &v)) {
		return -EINVAL;
	}
	*ret = (uint32_t)v;
	return 0;
}

static bool is_mount_or_link(const char *path)
{
	struct statx st;

	return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &st) == 0 &&
	       (S_ISLNK(st.stx_mode) || (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0);
}

static bool is_same_directory(const char *one, const char *other)
{
	struct stat a;
	struct stat b;

	return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
	       a.st_ino == b.st_ino;
}

static bool has_ring_id(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool found = false;

	if (dir == NULL) {
		return false;
	}
	// NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is this call's own
	while (!found && (entry = readdir(dir)) != NULL) {
		found = strncmp(entry->d_name, "ringid_", strlen("ringid_")) == 0;
	}
	(void)closedir(dir);
	return found;
}

/** A sandbox also makes a mount point of the state directory, but on the same file system. */
static bool mounts_own_state(void)
{
	struct stat own;
	struct stat parent;

	return stat(CN_CONF_STATE_DIR, &own) == 0 && stat("/var/lib", &parent) == 0 &&
	       own.st_dev != parent.st_dev;
}

/**
 * The package coronet-corosync links Corosync's directory to ours, which is no volume. Of two
 * volumes one may end with the container, but one with a ring id has outlasted a run.
 */
static bool mounts_corosync_state(void)
{
	return is_mount_or_link(CN_CONF_COROSYNC_STATE_DIR) &&
	       access(CN_CONF_COROSYNC_STATE_DIR, W_OK) == 0 &&
	       !is_same_directory(CN_CONF_COROSYNC_STATE_DIR, CN_CONF_STATE_DIR) &&
	       !has_ring_id(CN_CONF_STATE_DIR) &&
	       (has_ring_id(CN_CONF_COROSYNC_STATE_DIR) || !mounts_own_state());
}

static bool has_read_only_state(void)
{
	const char *dir = access(CN_CONF_STATE_DIR, F_OK) == 0 ? CN_CONF_STATE_DIR : "/var/lib";

	return access(dir, W_OK) != 0 && errno == EROFS;
}

int cn_conf_env_system(struct cn_conf_env *e, struct cn_conf_diags *d)
{
	struct host *h = calloc(1, sizeof *h);
	const char *nodeid = secure_getenv("CORONET_NODEID");
	int err;

	*e = (struct cn_conf_env){
		.root = geteuid() == 0,
		.runtime_dir = secure_getenv("CORONET_RUNTIME_DIR"),
		.state_dirs = secure_getenv("STATE_DIRECTORY"),
		.state_home = secure_getenv("XDG_STATE_HOME"),
		.home = secure_getenv("HOME"),
		.mounts_corosync_state = mounts_corosync_state(),
		.has_read_only_state = has_read_only_state(),
		.resolve = sys_resolve,
		.reverse = sys_reverse,
		.user = sys_user,
		.group = sys_group,
		.priv = h,
	};
	if (h == NULL) {
		return -ENOMEM;
	}
	e->names = &h->names;
	if (uname(&h->uts) != 0) {
		return -errno;
	}
	e->nodename = h->uts.nodename;
	err = list_addrs(e, h);
	if (err == 0 && nodeid != NULL && cn_conf_env_nodeid(nodeid, &e->nodeid) != 0) {
		cn_conf_diag_error(d, CN_CONF_STAGE_TOTEM, NULL, 0,
			"CORONET_NODEID is \"%s\": expected numbers from 1 to %u", nodeid,
			UINT32_MAX);
		err = -EINVAL;
	}
	return err;
}

void cn_conf_env_fini(struct cn_conf_env *e)
{
	if (e == NULL) {
		return;
	}
	struct host *h = e->priv;
	if (h != NULL) {
		cn_conf_names_fini(&h->names);
		free(h->addrs);
	}
	free(h);
	*e = (struct cn_conf_env){0};
}
