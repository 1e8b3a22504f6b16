/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of two RDMA links; see conf_rdma_links.h.
 */
#include "controlplane/config/apply/conf_rdma_links.h"

#include "rings/base/key_name.h"

#define RING_KEY(n, link) CN_KEY_NAME("nodelist.node.%u.ring%u_addr", (n)->pos, link)

static bool is_same(const union cn_conf_sockaddr *a, const union cn_conf_sockaddr *b)
{
	return a->sa.sa_family != AF_UNSPEC && cn_conf_addr_equal(a, b);
}

static void check_node(struct cn_conf_job *j, const struct cn_conf_node *n)
{
	for (unsigned link = 0; link < CN_CONF_PORTS && j->c->link[1].configured; link++) {
		if (n->ring[link].text == NULL) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, 1 - link),
				"node %u has no address on link %u: with two RDMA links each node "
				"needs ring0_addr and ring1_addr",
				n->nodeid, link);
		}
	}
	for (unsigned link = CN_CONF_PORTS; link < CN_CONF_LINKS; link++) {
		if (n->ring[link].text != NULL) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, link),
				"node %u has an address on link %u: RDMA has only links 0 and 1",
				n->nodeid, link);
		}
	}
	if (is_same(&n->ring[0].sa, &n->ring[1].sa)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, 1u),
			"node %u has the same address on links 0 and 1: name that of its second "
			"RDMA port",
			n->nodeid);
	}
}

bool cn_conf_rdma_links_check(struct cn_conf_job *j)
{
	const struct cn_conf *c = j->c;
	const size_t n_errors = j->d->n_errors;

	if (c->totem.transport != CN_CONF_RDMA) {
		return true;
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		check_node(j, &c->nodes[i]);
	}
	if (c->link[1].configured && c->totem.link_mode != CN_CONF_PASSIVE) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.link_mode",
			"RDMA's link 1 is a standby: link_mode must be passive");
	}
	return j->d->n_errors == n_errors;
}

/* RDMA's datagrams have no port number. If both links share a fabric, only their multicast groups
 * tell their datagrams apart. */
void cn_conf_rdma_links_check_groups(struct cn_conf_job *j)
{
	const struct cn_conf_link *link = j->c->link;

	if (j->c->totem.transport == CN_CONF_RDMA && is_same(&link[0].mcast, &link[1].mcast)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.interface.1.mcastaddr",
			"links 0 and 1 have the same multicast group: give link 1 another "
			"mcastaddr");
	}
}
