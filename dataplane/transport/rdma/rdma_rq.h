/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receive queues: posts buffers to the device, and takes back those of a queue that has ended. The
 * port's queue is the shared one; on a device without that it is the datagrams' own, and each
 * connection has another.
 */
#ifndef CN_RDMA_RQ_H
#define CN_RDMA_RQ_H

#include "dataplane/transport/rdma/rdma.h"

/** Posts the buffers that the port's queue lacks, and retries connections. @role data */
void cn_rdma_rq_refill(struct cn_transport *t);

/** @return true: cn_rdma_rq_refill() has work. @role data */
static inline bool cn_rdma_rq_due(const struct cn_transport *t)
{
	return t->port->srq_depth - t->srq_posted >= CN_RDMA_REFILL || t->rq_short;
}

/** Posts the buffers that a connection's own queue lacks, if they make a batch. @role data */
void cn_rdma_rq_refill_link(struct cn_transport *t, struct cn_rdma_link *l);

/**
 * Accounts for a completed receive on a device without a shared queue.
 *
 * @param wr_id of the completion
 * @return its buffer; NULL: the buffer was taken back with its queue
 * @role data
 */
struct cn_rdma_buf *cn_rdma_rq_complete(struct cn_transport *t, uint64_t wr_id);

/** Takes back the buffers of the port's queue, which was reset or destroyed. @role data */
void cn_rdma_rq_reclaim(struct cn_transport *t);

/** Takes back the buffers of a connection whose queue pair is destroyed. @role data */
void cn_rdma_rq_reclaim_link(struct cn_transport *t, struct cn_rdma_link *l);

#endif
