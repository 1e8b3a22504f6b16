/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Blocks and receive buffers of bulk connections; see rdma_bulk_mem.h. They are on normal pages,
 * so that they take no hugepage that the ring or a client was counted on having.
 */
#include "dataplane/transport/rdma/rdma_bulk_mem.h"

#include "dataplane/transport/rdma/rdma_mem.h"

_Static_assert(CN_RDMA_BULK_RECEIVES == 64, "a bit of `idle` for each");

/** @return NULL: the device can have bulk connections */
static const char *device_lack(const struct cn_rdma_port *p)
{
	if (p->iwarp) {
		return "iWARP does not allow one";
	}
	if (!p->shared) {
		return "the device has no shared receive queues";
	}
	/* Such a connection gets the completions of a main one: half to send, half to receive. */
	if (p->sq_depth / 2 < CN_RDMA_BULK_RECEIVES) {
		return "the device's queues are too short";
	}
	return NULL;
}

static void carve(struct cn_arena *a, struct cn_rdma_buf *b, uint32_t n, uint32_t size)
{
	for (uint32_t i = 0; i < n; i++) {
		b[i].frame = (struct cn_frame){.buf = cn_arena_carve(a, size, CN_CACHE_LINE),
			.cap = size,
			.idx = i,
			.home = CN_PLANE_DATA};
	}
}

void cn_rdma_bulk_mem_allocate(struct cn_rdma_port *p)
{
	struct cn_rdma_bulk_mem *m = &p->bulk;
	size_t size = (size_t)CN_RDMA_BLOCKS * CN_RDMA_BLOCK +
		      (size_t)CN_RDMA_BULK_RECEIVES * CN_RDMA_BUNDLE_MAX;

	if (device_lack(p) != NULL || cn_arena_open(size, CN_HUGEPAGES_NO, &m->arena) != 0) {
		return;
	}
	carve(m->arena, m->block, CN_RDMA_BLOCKS, CN_RDMA_BLOCK);
	carve(m->arena, m->receive, CN_RDMA_BULK_RECEIVES, CN_RDMA_BUNDLE_MAX);
	m->idle = UINT64_MAX;
}

/** @return what is lacking; NULL: nothing */
static const char *try_open(struct cn_rdma_port *p)
{
	struct ibv_srq_init_attr a = {.attr = {.max_wr = CN_RDMA_BULK_RECEIVES, .max_sge = 1}};
	struct cn_rdma_bulk_mem *m = &p->bulk;

	if (device_lack(p) != NULL) {
		return device_lack(p);
	}
	if (m->arena != NULL) {
		p->bulk_mr = cn_rdma_mem_region(p, m->arena);
	}
	if (p->bulk_mr == NULL) {
		return "the device cannot lock 8 MiB more; raise LimitMEMLOCK and restart the "
		       "daemon";
	}
	m->lkey = p->bulk_mr->lkey;
	p->bulk_srq = p->v->srq_open(p->pd, &a);
	return p->bulk_srq == NULL ? "the device refuses a second shared receive queue" : NULL;
}

void cn_rdma_bulk_mem_open(struct cn_rdma_port *p)
{
	p->bulk_lack = try_open(p);
	if (p->bulk_lack != NULL) {
		cn_rdma_bulk_mem_shut(p);
	}
}

void cn_rdma_bulk_mem_shut(struct cn_rdma_port *p)
{
	/* What a device fails to close stays open until the process ends. */
	if (p->bulk_srq != NULL) {
		(void)p->v->srq_close(p->bulk_srq);
		p->bulk_srq = NULL;
	}
	if (p->bulk_mr != NULL) {
		(void)p->v->mr_close(p->bulk_mr);
		p->bulk_mr = NULL;
	}
}

struct cn_rdma_buf *cn_rdma_bulk_mem_block(struct cn_rdma_bulk_mem *m, uint32_t len)
{
	struct cn_rdma_buf *b = &m->block[m->current];

	if (b->holds == 0 || m->used + len <= CN_RDMA_BLOCK) {
		return b;
	}
	for (b = m->block; b < m->block + CN_RDMA_BLOCKS; b++) {
		if (b->holds == 0) {
			return b;
		}
	}
	return NULL;
}

uint8_t *cn_rdma_bulk_mem_claim(struct cn_rdma_bulk_mem *m, struct cn_rdma_buf *block, uint32_t len)
{
	uint32_t at = block->holds != 0 ? m->used : 0;

	cn_dassert(at + len <= CN_RDMA_BLOCK);
	m->current = block->frame.idx;
	m->used = CN_ALIGN_UP(at + len, (uint32_t)CN_CACHE_LINE);
	return block->frame.buf + at;
}

uint32_t cn_rdma_bulk_mem_free_blocks(const struct cn_rdma_bulk_mem *m)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_RDMA_BLOCKS; i++) {
		n += m->block[i].holds == 0;
	}
	return n;
}

void cn_rdma_bulk_mem_refill(struct cn_transport *t)
{
	struct cn_rdma_bulk_mem *m = &t->port->bulk;

	while (t->face.bulk && m->idle != 0) {
		struct cn_rdma_buf *b = &m->receive[__builtin_ctzll(m->idle)];
		struct ibv_sge sge = {
			.addr = (uintptr_t)b->frame.buf, .length = b->frame.cap, .lkey = m->lkey};
		struct ibv_recv_wr wr = {
			.wr_id = CN_RDMA_WR_BULK | b->frame.idx, .sg_list = &sge, .num_sge = 1};
		struct ibv_recv_wr *bad;

		if (t->port->v->recv(t->port->bulk_srq, &wr, &bad) != 0) {
			t->rdma.post_errors++;
			return;
		}
		b->queue = CN_RDMA_RQ_PORT;
		b->holds = 1;
		m->idle &= m->idle - 1;
	}
}

void cn_rdma_bulk_mem_reclaim(struct cn_rdma_bulk_mem *m)
{
	for (struct cn_rdma_buf *b = m->receive; b < m->receive + CN_RDMA_BULK_RECEIVES; b++) {
		if (b->queue != CN_RDMA_RQ_NONE) {
			b->queue = CN_RDMA_RQ_NONE;
			cn_rdma_bulk_mem_release(m, b);
		}
	}
}
