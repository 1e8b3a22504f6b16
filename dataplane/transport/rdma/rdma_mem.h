/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Buffers of the RDMA transport: one piece of memory, registered with each port. The data plane's
 * frames lie in it, so a message is received, kept in the window and sent from the same place.
 */
#ifndef CN_RDMA_MEM_H
#define CN_RDMA_MEM_H

#include "dataplane/transport/rdma/rdma.h"
#include "rings/base/assert.h"

/**
 * Allocates the memory; see the formula in rdma_mem.c.
 *
 * @param ports [n] by link, with their depths; they share it. To be closed on failure
 * @param pool wanted pool of frames; its source is set, and elem_size raised to what a packet needs
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control, before the poll core runs
 */
CN_MUST_CHECK int cn_rdma_mem_open(struct cn_rdma_port *const *ports, uint32_t n,
	struct cn_pool_conf *pool, char *errbuf, uint32_t errlen);
/** Registers memory, with relaxed ordering unless the device refuses that. @return NULL: errno is
 * set. @role helper */
struct ibv_mr *cn_rdma_mem_region(struct cn_rdma_port *port, const struct cn_arena *a);
/** Lets the port's device reach the memory. @return 0; -errno. @role helper */
CN_MUST_CHECK int cn_rdma_mem_register(struct cn_rdma_port *port);
/** The same, and errbuf [errlen] explains a failure. @return as there. @role control, at start */
CN_MUST_CHECK int cn_rdma_mem_register_first(
	struct cn_rdma_port *port, char *errbuf, uint32_t errlen);
/** A shut port lets go of it, and the last one frees it; never opened is fine. @role control */
void cn_rdma_mem_close(struct cn_rdma_port *port);

/** @return a buffer that nobody holds; NULL: none is left. @role data */
struct cn_rdma_buf *cn_rdma_mem_take(struct cn_rdma_mem *m);
/** The same if n_free is not 0. @return the buffer. @role data */
static inline struct cn_rdma_buf *cn_rdma_mem_pop(struct cn_rdma_mem *m)
{
	struct cn_rdma_buf *b = &m->buf[m->free[--m->n_free]];

	cn_dassert(b->holds == 0);
	b->given = false;
	return b;
}
/** Gives a buffer back; work requests that read it keep it until they end. @role data */
void cn_rdma_mem_give(struct cn_rdma_mem *m, struct cn_rdma_buf *b);
/** A work request reads it from now on. @role data */
static inline void cn_rdma_mem_hold(struct cn_rdma_buf *b)
{
	b->holds++;
}
/** That work request has ended. @role data */
void cn_rdma_mem_release(struct cn_rdma_mem *m, struct cn_rdma_buf *b);

/** @return the buffer that a frame of the data plane's pool lies in. @role data */
static inline struct cn_rdma_buf *cn_rdma_mem_of(struct cn_frame *f)
{
	return CN_CONTAINER_OF(f, struct cn_rdma_buf, frame);
}

#endif
