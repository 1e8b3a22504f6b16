/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A send queue: pieces of frames become work requests, are posted in batches, and keep their
 * buffers until the device says that it is done with them.
 */
#ifndef CN_RDMA_SQ_H
#define CN_RDMA_SQ_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Makes an empty one.
 *
 * @param qp     queue pair whose send queue holds cap work requests
 * @param serial what its work requests are known by
 * @param cap    a power of two
 * @return 0; -ENOMEM
 * @role helper
 */
CN_MUST_CHECK int cn_rdma_sq_init(struct cn_rdma_sq *q, struct ibv_qp *qp, uint32_t serial,
	uint32_t cap, uint32_t inline_max);
/** Frees it; nothing is held any more. @role helper */
void cn_rdma_sq_fini(struct cn_rdma_sq *q);

/** @return work requests that it takes now. @role data */
static inline uint32_t cn_rdma_sq_room(const struct cn_rdma_sq *q)
{
	return q->cap - (q->head - q->tail);
}

/** @return true: the work request that made `head` the head has not completed. @role data */
static inline bool cn_rdma_sq_pending(const struct cn_rdma_sq *q, uint32_t head)
{
	return head - q->tail - 1 < q->head - q->tail;
}

/**
 * Adds a piece to the batch: inline, by reference or as a copy, whichever is possible.
 *
 * @param t     transport; the queue becomes one of its dirty ones
 * @param q     queue with room for it
 * @param piece bytes that are sent
 * @param imm   immediate data, host order; 0: none
 * @return its work request, whose address is to be set for a datagram; NULL: no buffer for a copy
 * @role data
 */
struct ibv_send_wr *cn_rdma_sq_add(
	struct cn_transport *t, struct cn_rdma_sq *q, struct cn_frame *piece, uint32_t imm);

/**
 * Adds a word; see CN_RDMA_WORD_PIECES. If the device refuses it, the queue has failed.
 *
 * @param q queue of a connection, with room for it
 * @return false: no buffer for a copy
 * @role data
 */
CN_MUST_CHECK bool cn_rdma_sq_word(struct cn_transport *t, struct cn_rdma_sq *q, uint32_t word);

/**
 * Marks it as failed: nothing more is posted. The queue for datagrams is stopped and started again;
 * a connection has to be ended by the caller, with cn_rdma_link_fail().
 *
 * @role data
 */
void cn_rdma_sq_fail(struct cn_transport *t, struct cn_rdma_sq *q);

/** Posts one queue's batch. @role data */
void cn_rdma_sq_post(struct cn_transport *t, struct cn_rdma_sq *q);

/** Posts all batches, the datagrams first. @role data */
void cn_rdma_sq_flush(struct cn_transport *t);

/**
 * Everything up to the work request with this head has ended.
 *
 * @return false: it was not under way
 * @role data
 */
bool cn_rdma_sq_done(struct cn_transport *t, struct cn_rdma_sq *q, uint32_t head);

/** The queue pair no longer exists: gives back everything that is held. @role data */
void cn_rdma_sq_drop(struct cn_transport *t, struct cn_rdma_sq *q);

#endif
