/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of this node's interfaces; see local_links.h.
 */
#include "controlplane/status/local_links.h"

#include "controlplane/config/resolve/conf_interface.h"
#include "controlplane/membership/membership.h"

static bool reaches_a_node(const struct cn_status *s, unsigned link)
{
	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (n->id != s->node_id && n->link[link].state == CN_STATUS_LINK_UP) {
			return true;
		}
	}
	return false;
}

void cn_local_links_look(struct cn_local_links *l, const struct cn_conf *conf, struct cn_status *s)
{
	/* The kernel may keep the caller waiting, which must not delay the forming of a ring. */
	bool may_ask = s->written_ns >= l->ask_at && s->state == CN_STATE_OPERATIONAL;
	struct cn_status_node *me = &s->node[conf->local];
	bool any_up = false;

	if (conf->totem.transport == CN_CONF_DPDK || s->n_nodes < 2) {
		return;
	}
	for (unsigned link = 0; link < CN_CONF_LINKS; link++) {
		const union cn_conf_sockaddr *addr = &conf->nodes[conf->local].ring[link].sa;

		if (me->link[link].state != CN_STATUS_LINK_UP || reaches_a_node(s, link)) {
			l->has_failed[link] = false;
		} else if (may_ask) {
			l->has_failed[link] = cn_conf_interface_of(addr).state < CN_INTERFACE_UP;
			l->ask_at = s->written_ns + CN_LOCAL_LINKS_INTERVAL;
		}
		if (l->has_failed[link]) {
			me->link[link].state = CN_STATUS_LINK_DOWN;
		}
		any_up |= me->link[link].state == CN_STATUS_LINK_UP;
	}
	s->interface_up &= any_up;
}
