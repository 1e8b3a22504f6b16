/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the link to each peer. Pings and pongs are control words on each link's connection, and
 * knet's rules (linkstate.h) judge them: data leaves a silent link long before the card gives up.
 *
 * The card retransmits a lost ping, so pings show no loss. Numbered link probes (rdma_probe.h)
 * therefore accompany them, and each gap in their numbers counts as lost pings on both sides. They
 * also announce the multicast probes, so that a standby link without multicast falls back to
 * connections before it is needed.
 */
#ifndef CN_RDMA_ROUTES_H
#define CN_RDMA_ROUTES_H

#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_probe.h"

/** Follows the links' node lists. A peer that stays keeps its state. @role data */
void cn_rdma_routes_rebuild(struct cn_rdma_dual *d);

/** @return NULL: the node is not configured, or is this one. @role data */
struct cn_rdma_route *cn_rdma_routes_find(struct cn_rdma_dual *d, uint32_t node);

/** Sends the pings that are due, moves data between the links, and sets review_at. @role data */
void cn_rdma_routes_review(struct cn_rdma_dual *d, cn_ns now);

/** Data was sent to a peer, so a ping soon checks that its link works. @role data */
void cn_rdma_routes_on_data(struct cn_rdma_dual *d, struct cn_rdma_route *r, cn_ns now);

/** A link's port, or one of its connections, has opened or closed. @role data */
static inline void cn_rdma_routes_on_change(struct cn_transport *t)
{
	if (t->dual != NULL) {
		t->dual->review_at = 0;
	}
}

/**
 * Handles a control word of a main connection.
 * @return false: it is no ping, pong or gap.
 * @role data
 */
CN_MUST_CHECK bool cn_rdma_routes_take_word(
	struct cn_transport *t, struct cn_rdma_link *l, uint32_t word);

/** Takes a numbered probe of a connected peer. @role data */
void cn_rdma_routes_take_probe(
	struct cn_transport *t, uint32_t node, const struct cn_rdma_probe *probe);

/** Shows the control thread the state of each path, and each peer's cipher. @role data */
void cn_rdma_routes_publish(struct cn_rdma_dual *d);

#endif
