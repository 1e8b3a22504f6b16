/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Publishes which members have the quorum device's vote; see quorum_device.h.
 */
#include "controlplane/engines/quorum_device.h"
#include "controlplane/engines/votequorum/vq.h"

#include <stdio.h>

static enum cn_device_state state_of(const struct cn_vote *v, const struct cn_vote_node *node)
{
	if (v->conf.device_votes == 0) {
		return CN_DEVICE_NONE;
	}
	if ((node->flags & CN_VOTE_REGISTERED) == 0) {
		return CN_DEVICE_UNREGISTERED;
	}
	if ((node->flags & CN_VOTE_ALIVE) == 0) {
		return CN_DEVICE_SILENT;
	}
	/* With master_wins, the device votes on one node only. */
	return (node->flags & (CN_VOTE_CAST | CN_VOTE_MASTER)) != 0 ? CN_DEVICE_VOTES
								    : CN_DEVICE_NO_VOTE;
}

void cn_vq_publish_device(const struct cn_vq *e)
{
	const struct cn_vote *v = &e->vote;
	char ids[CN_VOTE_NODES_MAX * sizeof " 4294967295"] = "";
	size_t len = 0;

	for (const struct cn_vote_node *n = v->nodes; n < v->nodes + v->n; n++) {
		enum cn_device_state state = state_of(v, n);

		if (n->id != v->self && n->state == CN_VOTE_MEMBER && state != CN_DEVICE_NONE &&
			state != CN_DEVICE_VOTES) {
			len += (size_t)snprintf(ids + len, sizeof ids - len, " %u", n->id);
		}
	}
	/* Without memory a key is missing until the next change. */
	(void)cn_map_set_u32(e->host->keys, CN_KEY_DEVICE_STATE, state_of(v, cn_vote_self(v)));
	(void)cn_map_set_str(e->host->keys, CN_KEY_LACKING_DEVICE, ids);
}
