/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The invariants of a knet endpoint between two calls, for tests and the simulator.
 */
#include "dataplane/transport/knet/state.h"

#include "rings/base/assert.h"

static void check_peer(const struct cn_knet *k, const struct cn_knet_peer *p)
{
	cn_assert(p->node != 0 && p->node != k->me && p->node <= UINT16_MAX);
	cn_assert(k->slot_of[p->node] == p - k->peer + 1);
	cn_knet_linkstate_check(&p->links, &k->conf);
	cn_assert((p->turn & ~p->links.chosen) == 0);
	cn_assert(p->replay.state == CN_REPLAY_UNKNOWN || p->replay.lapsed_epoch == 0);
	cn_assert(p->replay.floor <= p->replay.newest && p->replay.highest <= p->replay.newest);
	for (uint32_t set = p->links.configured; set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);

		cn_assert(p->path[link].addr.family == k->conf.link[link].local.family);
		/* The endpoint wakes for each ping, and no datagram exceeds a link that answers. */
		cn_assert(k->due_at <= p->links.link[link].ping_at);
		cn_assert(p->links.link[link].pongs == 0 ||
			  k->datagram_max <= cn_knet_path_room(k, p, link));
	}
}

static void check_batch(const struct cn_knet *k)
{
	const struct cn_knet_batch *b = &k->batch;

	cn_assert(b->len <= CN_KNET_BATCH_BYTES && b->n_datagrams <= CN_KNET_BATCH_DATAGRAMS);
	cn_assert(b->n_outs <= CN_KNET_BATCH_OUTS);
	cn_assert((b->n_held == 0 || b->n_outs != 0) && k->direct.n_held == 0);
	for (const struct cn_knet_out *out = b->out; out < b->out + b->n_outs; out++) {
		cn_assert(out->n != 0 && out->n <= b->n_datagrams && k->slot_of[out->node] != 0);
		cn_assert(out->to == &k->peer[k->slot_of[out->node] - 1].path[out->link].addr);
	}
}

void cn_knet_check(const struct cn_knet *k)
{
	cn_assert(k->n_peers <= CN_NODES_MAX && k->keyring != NULL);
	for (uint32_t i = 0; i < k->n_peers; i++) {
		check_peer(k, k->order[i]);
		/* Token order, starting after this node. */
		cn_assert(i == 0 || k->order[i - 1]->node - k->me < k->order[i]->node - k->me);
	}
	for (uint32_t i = 0; i < CN_KNET_KEPT; i++) {
		cn_assert(k->kept[i].len <= CN_KNET_KEPT_LEN);
	}
	check_batch(k);
}
