/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending with two links; see rdma_dual_tx.h.
 */
#include "dataplane/transport/rdma/rdma_dual_tx.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_routes.h"
#include "dataplane/transport/vital.h"

/** Keeps a copy of a token, HOLD CANCEL or PARK packet for a failover. A lost token would stop the
 * ring for a quarter of its timeout. Other packets need no copy: ordered frames are requested
 * again, and the rest are sent repeatedly. */
static void keep(struct cn_rdma_dual *d, const struct cn_tx *tx, cn_ns now)
{
	const struct cn_frame *f = tx->frame;
	enum cn_packet_class c = cn_packet_classify(f->data, f->len);

	if ((c == CN_CLASS_TOKEN || c == CN_CLASS_HOLD_CANCEL || c == CN_CLASS_PARK) &&
		f->total <= CN_RDMA_TOKEN_MAX) {
		struct cn_rdma_kept *k = &d->kept[d->n_kept++ % CN_RDMA_KEPT];

		k->at = now;
		k->to = tx->to;
		k->len = f->total;
		cn_frame_copy(f, 0, k->bytes, k->len);
	}
}

void cn_rdma_dual_tx_repeat(struct cn_rdma_dual *d, uint32_t rail, uint32_t node, cn_ns since)
{
	for (uint32_t i = 0; i < CN_RDMA_KEPT; i++) {
		struct cn_rdma_kept *k = &d->kept[(d->n_kept + i) % CN_RDMA_KEPT];
		struct cn_frame f = {
			.data = k->bytes, .len = k->len, .total = k->len, .home = CN_PLANE_CONTROL};

		if (k->len != 0 && k->at >= since && (k->to == node || k->to == CN_TO_ALL)) {
			/* If the queue is full, the ring's own timeout retransmits the packet. */
			(void)cn_rdma_tx(
				d->rail[rail], &(struct cn_tx){.frame = &f, .to = node}, 1);
		}
	}
}

/** @return the links that a frame takes, at least one */
static uint32_t rails_for(struct cn_rdma_dual *d, const struct cn_tx *tx)
{
	const struct cn_frame *f = tx->frame;
	uint32_t rails = d->all_rails;

	if (tx->to != CN_TO_ALL) {
		const struct cn_rdma_route *r = cn_rdma_routes_find(d, tx->to);

		if (r == NULL) {
			/* Link 0 loops a frame to this node back, and counts one to an unknown node
			 * as dropped. */
			return 1U << 0;
		}
		/* A node is lost only if it is silent on both links. */
		rails = cn_vital_is_heartbeat(f) ? r->links.configured : r->rails;
	} else if (cn_vital_class(f->data, f->len) == CN_POOL_NORMAL && d->ordered_rails != 0) {
		/* A stopped node is looked for on both links, but must not double the data. */
		rails = d->ordered_rails;
	}
	rails &= (uint32_t)d->rail[0]->up | (uint32_t)d->rail[1]->up << 1;
	return rails != 0 ? rails : 1;
}

/**
 * A link whose queue is full drops the frame, so that it cannot delay the other.
 * @return as tx()
 */
static uint32_t send_on_both(struct cn_rdma_dual *d, const struct cn_tx *tx)
{
	struct cn_tx copy = *tx;
	uint32_t taken = cn_rdma_tx(d->rail[0], tx, 1);

	copy.loop = tx->loop && taken == 0;
	return taken | cn_rdma_tx(d->rail[1], &copy, 1);
}

static void note_sent(struct cn_rdma_dual *d, const struct cn_tx *tx, uint32_t n)
{
	cn_ns now = cn_rdma_dual_now(d);
	bool to_all = false;

	for (uint32_t i = 0; i < n; i++) {
		struct cn_rdma_route *r =
			tx[i].to != CN_TO_ALL ? cn_rdma_routes_find(d, tx[i].to) : NULL;

		keep(d, &tx[i], now);
		to_all = to_all || tx[i].to == CN_TO_ALL;
		if (r != NULL && !cn_vital_is_heartbeat(tx[i].frame)) {
			cn_rdma_routes_on_data(d, r, now);
		}
	}
	for (uint32_t i = 0; to_all && i < d->n_routes; i++) {
		cn_rdma_routes_on_data(d, &d->route[i], now);
	}
}

uint32_t cn_rdma_dual_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	uint32_t at = 0;

	/* Consecutive frames of one link are posted together. */
	for (uint32_t end = 0; at == end && at < n;) {
		uint32_t rails = rails_for(d, &tx[end++]);

		if (!CN_IS_POW2(rails)) {
			at += send_on_both(d, &tx[at]);
			continue;
		}
		while (end < n && rails_for(d, &tx[end]) == rails) {
			end++;
		}
		at += cn_rdma_tx(d->rail[__builtin_ctz(rails)], &tx[at], end - at);
	}
	note_sent(d, tx, at);
	return at;
}

/** A burst takes one link, also while neither answers. @param r NULL: an unknown node */
static uint32_t direct_rail(const struct cn_rdma_route *r)
{
	return r != NULL && (r->rails & 2) != 0 && ((r->rails & 1) == 0 || r->path[0].serial == 0);
}

uint32_t cn_rdma_dual_tx_direct(struct cn_transport *t, const struct cn_burst *b)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	cn_ns now = cn_rdma_dual_now(d);
	struct cn_burst part;
	uint32_t sent = 0;

	memcpy(&part, b, offsetof(struct cn_burst, to));
	for (uint32_t rail = 0; rail < CN_RDMA_RAILS; rail++) {
		part.n_to = 0;
		for (uint32_t i = 0; i < b->n_to; i++) {
			struct cn_rdma_route *r = cn_rdma_routes_find(d, b->to[i]);

			if (r != NULL && direct_rail(r) == rail) {
				part.to[part.n_to++] = r->node;
				cn_rdma_routes_on_data(d, r, now);
			}
		}
		sent += part.n_to != 0 ? cn_rdma_tx_direct(d->rail[rail], &part) : 0;
	}
	return sent;
}

struct cn_room cn_rdma_dual_tx_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);

	return cn_rdma_tx_direct_room(d->rail[direct_rail(cn_rdma_routes_find(d, to))], b, to);
}
