/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The local node: by id, else by comparing each node's two candidate texts (its name, its address
 * on the first link) with what this host is called and what addresses it has. A daemon that runs
 * when its address goes stays the node that it is.
 */
#include "controlplane/config/apply/conf_local.h"

#include "controlplane/config/apply/conf_dpdk.h"

#include <inttypes.h>
#include <netdb.h>
#include <string.h>

#define NONE SIZE_MAX

/* Length of the part before the first dot. */
static size_t short_len(const char *name)
{
	return strcspn(name, ".");
}

static bool equals(const char *candidate, const char *name, size_t name_len, bool cut)
{
	if (candidate == NULL) {
		return false;
	}
	size_t len = cut ? short_len(candidate) : strlen(candidate);
	return len == name_len && memcmp(candidate, name, len) == 0;
}

/* The first node with a candidate equal to the name; cut: candidates end at their first dot. */
static size_t by_name(const struct cn_conf *c, const char *name, size_t len, bool cut)
{
	for (size_t i = 0; i < c->n_nodes && len != 0; i++) {
		if (equals(c->nodes[i].name, name, len, cut) ||
			equals(c->nodes[i].ring[cn_conf_first_link(c)].text, name, len, cut)) {
			return i;
		}
	}
	return NONE;
}

static size_t by_nodename(const struct cn_conf *c, const char *nodename)
{
	size_t len = strlen(nodename);
	size_t found = by_name(c, nodename, len, false);

	while (found == NONE) {
		const char *dot = memrchr(nodename, '.', len);
		if (dot == NULL) {
			return by_name(c, nodename, len, true);
		}
		len = (size_t)(dot - nodename);
		found = by_name(c, nodename, len, false);
	}
	return found;
}

static size_t by_interface(const struct cn_conf_job *j)
{
	char name[NI_MAXHOST];
	size_t found = NONE;

	for (size_t i = 0; i < j->e->n_addrs && found == NONE; i++) {
		if (j->e->reverse(j->e, &j->e->addrs[i], name, sizeof name) == 0) {
			found = by_name(j->c, name, strlen(name), false);
			if (found == NONE) {
				found = by_name(j->c, name, short_len(name), false);
			}
		}
		if (found == NONE) {
			(void)cn_conf_addr_text(&j->e->addrs[i], name, sizeof name);
			found = by_name(j->c, name, strlen(name), false);
		}
	}
	return found;
}

static bool is_local_address(const struct cn_conf_env *e, const union cn_conf_sockaddr *a)
{
	for (size_t i = 0; i < e->n_addrs; i++) {
		if (cn_conf_addr_equal(a, &e->addrs[i])) {
			return true;
		}
	}
	return false;
}

static size_t by_resolution(const struct cn_conf_job *j)
{
	enum cn_conf_ip_version version = j->c->totem.ip_version;
	union cn_conf_sockaddr a;

	for (size_t i = 0; i < j->c->n_nodes; i++) {
		const struct cn_conf_node *n = &j->c->nodes[i];
		const union cn_conf_sockaddr *own = &n->ring[cn_conf_first_link(j->c)].sa;
		if (n->name != NULL && j->e->resolve(j->e, n->name, version, &a) == 0 &&
			is_local_address(j->e, &a)) {
			return i;
		}
		if (own->sa.sa_family != 0 &&
			(is_local_address(j->e, own) || cn_conf_dpdk_is_local(j->c, own))) {
			return i;
		}
	}
	return NONE;
}

/* An RDMA node starts with either link, so the address of its first may be missing. */
static size_t by_second_rdma_link(const struct cn_conf_job *j)
{
	for (size_t i = 0; i < j->c->n_nodes && j->c->totem.transport == CN_CONF_RDMA; i++) {
		const union cn_conf_sockaddr *own = &j->c->nodes[i].ring[1].sa;

		if (own->sa.sa_family != 0 && is_local_address(j->e, own)) {
			return i;
		}
	}
	return NONE;
}

static size_t by_nodeid(const struct cn_conf *c, uint32_t nodeid)
{
	for (size_t i = 0; i < c->n_nodes && nodeid != 0; i++) {
		if (c->nodes[i].nodeid == nodeid) {
			return i;
		}
	}
	return NONE;
}

static size_t by_host(const struct cn_conf_job *j)
{
	size_t found = by_nodename(j->c, j->e->nodename);

	if (found == NONE) {
		found = by_interface(j);
	}
	if (found == NONE) {
		found = by_resolution(j);
	}
	if (found == NONE) {
		found = by_nodeid(j->c, j->e->runs_as);
	}
	return found != NONE ? found : by_second_rdma_link(j);
}

void cn_conf_local_find(struct cn_conf_job *j)
{
	size_t found = j->e->nodeid != 0 ? by_nodeid(j->c, j->e->nodeid) : by_host(j);

	if (found != NONE) {
		j->c->local = found;
	} else if (j->e->nodeid != 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "",
			"-n or CORONET_NODEID selects node %" PRIu32
			", which is not in the nodelist",
			j->e->nodeid);
	} else {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "",
			"no node of the nodelist is this host: one must have the name \"%s\" or an "
			"address of a local interface, or be named by -n",
			j->e->nodename);
	}
}
