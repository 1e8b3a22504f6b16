/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Bundles: the messages of a bulk connection (rdma_bulk.h). One holds the direct datagrams of a
 * burst, each behind its length as 16 big-endian bits. With a key each is sealed by itself
 * (CN_RDMA_BUNDLED), so that CBC encrypts several side by side. It is built once for all its
 * receivers that share a form of sealing.
 */
#ifndef CN_RDMA_BUNDLE_H
#define CN_RDMA_BUNDLE_H

#include "dataplane/transport/rdma/rdma.h"

/** Longest direct datagram while all peers take bundles [bytes]. A burst has four. */
#define CN_RDMA_BUNDLE_DATAGRAM (CN_BURST_BYTES / 4)

/** Whether the direct datagrams of a burst go to a peer in bundles. */
enum cn_rdma_bundling {
	CN_RDMA_UNBUNDLED,    /**< no: they have to take another way */
	CN_RDMA_BUNDLES_FULL, /**< yes, but its queue has no room for them now */
	CN_RDMA_BUNDLES_FIT
};

/** @return how the burst would go to the peer of a main connection. @role data */
enum cn_rdma_bundling cn_rdma_bundle_room(
	struct cn_transport *t, const struct cn_burst *b, const struct cn_rdma_link *l);

/** @return true: a bulk connection has sent all that it was given. @role data */
bool cn_rdma_bundle_is_idle(const struct cn_rdma_link *bulk);

/**
 * Sends the direct datagrams of a burst, and asks for the bulk connections that are missing.
 *
 * @param ret [b->n_to] true: that node needs them in no other way
 * @role data
 */
void cn_rdma_bundle_send(struct cn_transport *t, const struct cn_burst *b, bool *ret);

/**
 * Hands out the datagrams of a receive with CN_RDMA_WR_BULK, as frames that point into its buffer.
 *
 * @param ret   [max]
 * @param ret_n how many
 * @return false: more are left, for the next call with this completion
 * @role data
 */
bool cn_rdma_bundle_receive(struct cn_transport *t, const struct ibv_wc *wc, struct cn_frame **ret,
	uint32_t max, uint32_t *ret_n);

#endif
