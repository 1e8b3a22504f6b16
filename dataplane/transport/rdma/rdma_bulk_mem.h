/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The memory of bulk connections, and the receive queue that they share. It is optional: a port
 * that cannot have it offers no bulk connections.
 *
 * Bundles are built one behind the other in blocks, once for all their receivers. A block is free
 * again when its last work request has completed. A received bundle stays in its buffer, which is
 * lent to the frames that point into it.
 */
#ifndef CN_RDMA_BULK_MEM_H
#define CN_RDMA_BULK_MEM_H

#include "dataplane/transport/rdma/rdma.h"

/** Allocates the memory, if the device can use it and the host has it. @role control */
void cn_rdma_bulk_mem_allocate(struct cn_rdma_port *p);
/** Registers it and makes the queue; or sets bulk_lack. @role helper */
void cn_rdma_bulk_mem_open(struct cn_rdma_port *p);
/** Closes the queue and the registration; the memory stays. @role helper */
void cn_rdma_bulk_mem_shut(struct cn_rdma_port *p);

/** @return the block in which len more bytes would be; NULL: none is free. @role data */
struct cn_rdma_buf *cn_rdma_bulk_mem_block(struct cn_rdma_bulk_mem *m, uint32_t len);
/** @return the next len bytes of that block. @role data */
uint8_t *cn_rdma_bulk_mem_claim(
	struct cn_rdma_bulk_mem *m, struct cn_rdma_buf *block, uint32_t len);
/** @return blocks that no work request holds. @role data */
uint32_t cn_rdma_bulk_mem_free_blocks(const struct cn_rdma_bulk_mem *m);

/** Posts the receive buffers that are idle. The port is not shut. @role data */
void cn_rdma_bulk_mem_refill(struct cn_transport *t);
/** The port has a new queue: takes back the buffers of the old one. @role data */
void cn_rdma_bulk_mem_reclaim(struct cn_rdma_bulk_mem *m);

/** Ends one hold of a receive buffer: a frame's, or the receive's own. @role data */
static inline void cn_rdma_bulk_mem_release(struct cn_rdma_bulk_mem *m, struct cn_rdma_buf *b)
{
	if (--b->holds == 0) {
		m->idle |= UINT64_C(1) << b->frame.idx;
	}
}

/** @return the memory that a receive buffer belongs to. @role data */
static inline struct cn_rdma_bulk_mem *cn_rdma_bulk_mem_of(struct cn_rdma_buf *b)
{
	return CN_CONTAINER_OF(b - b->frame.idx, struct cn_rdma_bulk_mem, receive[0]);
}

#endif
