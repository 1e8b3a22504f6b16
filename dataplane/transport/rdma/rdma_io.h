/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Frames in and out: rdma_tx.c sends, rdma_rx.c handles completions.
 */
#ifndef CN_RDMA_IO_H
#define CN_RDMA_IO_H

#include "dataplane/transport/rdma/rdma.h"

/** See struct cn_transport_ops. @return as there. @role data */
uint32_t cn_rdma_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);
/** The same. @return as there. @role data */
uint32_t cn_rdma_tx_direct(struct cn_transport *t, const struct cn_burst *b);
/** The same. @return as there. @role data */
struct cn_room cn_rdma_tx_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t to);
/** The same. @return as there. @role data */
uint32_t cn_rdma_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max);

/** Tells peers what has changed: how we hear their multicasts, our offer, the state of their
 * bulk connections, and the next step of an MTU's search. @role data */
void cn_rdma_tx_group(struct cn_transport *t);

/** Adds a word to a connection's batch. @return false: no room, or no buffer. @role data */
CN_MUST_CHECK bool cn_rdma_tx_word(struct cn_transport *t, struct cn_rdma_link *l, uint32_t word);

/** Sends a link probe to a peer, or to the group if NULL. @return false: no room. @role data */
CN_MUST_CHECK bool cn_rdma_tx_probe(
	struct cn_transport *t, const struct cn_rdma_peer *p, struct cn_frame *f);

/** Posts everything, and ends connections whose queue has failed. @role data */
void cn_rdma_tx_flush(struct cn_transport *t);

/** Makes a frame of received bytes. @return NULL: the pool is empty, and b is freed. @role data */
struct cn_frame *cn_rdma_rx_frame(
	struct cn_transport *t, struct cn_rdma_buf *b, struct cn_crypto_buf buf);

/** Seals and posts a greeting of len bytes. @return false: no room, or no buffer. @role data */
CN_MUST_CHECK bool cn_rdma_tx_greeting(
	struct cn_transport *t, struct cn_rdma_link *l, void *data, uint32_t len);

/**
 * Takes completions: those of sends are handled, those of receives wait for cn_rdma_rx().
 *
 * @return false: there was none
 * @role data
 */
bool cn_rdma_rx_reap(struct cn_transport *t);

/** @return true: a held token need not wait any longer. @role data */
bool cn_rdma_tx_token_due(const struct cn_transport *t);
/** Sends the held token. @role data */
void cn_rdma_tx_token(struct cn_transport *t);

#endif
