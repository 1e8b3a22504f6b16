/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory of the RDMA transport; see rdma_mem.h. The pool of frames counts what the data plane
 * holds. Around it there are buffers that the device has, so that these never run dry before the
 * pool does:
 *
 *     buffers = pool + receive queues + refill batch + copies under way + send queues
 *
 * The last is what work requests read still when the pool has its frames back: of datagrams, and of
 * connections, for peers that are silent at the same time are sent the same frames.
 *
 * A buffer is CN_RDMA_HEAD bytes, in whose end the device writes the header of a datagram, and the
 * frame's own. Longest datagram: the path MTU. Received data begins on a cache line. A shared
 * receive queue can align only datagrams or only connections' messages, and takes those that carry
 * the data; in the second case the end of a buffer reaches into the next one's unused head.
 */
#include "dataplane/transport/rdma/rdma_mem.h"

#include "dataplane/transport/rdma/rdma_bulk_mem.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

static struct cn_frame *source_take(void *env)
{
	struct cn_rdma_buf *b = cn_rdma_mem_take(env);

	return b != NULL ? &b->frame : NULL;
}

static void source_give(void *env, struct cn_frame *f)
{
	struct cn_rdma_mem *m = env;
	struct cn_rdma_buf *b = cn_rdma_mem_of(f);

	if (b->queue == CN_RDMA_RQ_LENT) {
		b->queue = CN_RDMA_RQ_NONE;
		cn_rdma_bulk_mem_release(cn_rdma_bulk_mem_of(f->priv), f->priv);
	}
	cn_rdma_mem_give(m, b);
}

struct cn_rdma_buf *cn_rdma_mem_take(struct cn_rdma_mem *m)
{
	return m->n_free != 0 ? cn_rdma_mem_pop(m) : NULL;
}

void cn_rdma_mem_give(struct cn_rdma_mem *m, struct cn_rdma_buf *b)
{
	cn_assert(!b->given && b->frame.idx < m->n);
	b->given = true;
	if (b->holds == 0) {
		m->free[m->n_free++] = b->frame.idx;
	}
}

void cn_rdma_mem_release(struct cn_rdma_mem *m, struct cn_rdma_buf *b)
{
	cn_assert(b->holds != 0);
	if (--b->holds == 0 && b->given) {
		m->free[m->n_free++] = b->frame.idx;
	}
}

/** Says what to do if the device may not have the memory. */
static void say_refused(int err, size_t size, char *errbuf, uint32_t errlen)
{
	struct rlimit limit = {0};

	(void)getrlimit(RLIMIT_MEMLOCK, &limit); /* cannot fail; 0 is shown otherwise */
	if (err == ENOMEM && limit.rlim_cur < size) {
		(void)snprintf(errbuf, errlen,
			"the device must lock %zu KiB of memory and this process may lock %llu: "
			"raise the limit (LimitMEMLOCK=infinity, ulimit -l) or lower "
			"totem.window_frames",
			size / 1024, (unsigned long long)limit.rlim_cur / 1024);
	} else {
		(void)snprintf(errbuf, errlen, "the device cannot register %zu KiB of memory: %s",
			size / 1024, strerrordesc_np(err));
	}
}

static void lay_out(struct cn_rdma_mem *m, uint8_t *bytes, size_t stride)
{
	for (uint32_t i = 0; i < m->n; i++) {
		m->buf[i].frame.buf = bytes + i * stride + CN_RDMA_HEAD;
		m->buf[i].frame.cap = m->elem_size;
		m->buf[i].frame.idx = i;
		m->buf[i].frame.home = CN_PLANE_DATA;
		m->buf[i].given = true;
		m->free[i] = m->n - 1 - i;
	}
	m->n_free = m->n;
}

/** Sets the number and the layout of the buffers, and gives each port its share. */
static void plan(struct cn_rdma_mem *m, struct cn_rdma_port *const *ports, uint32_t n,
	struct cn_pool_conf *pool)
{
	bool multicast = ports[0]->multicast;
	bool shared = false;

	m->n = pool->n + CN_RDMA_COPIES;
	for (uint32_t i = 0; i < n; i++) {
		struct cn_rdma_port *p = ports[i];

		pool->elem_size = CN_MAX(pool->elem_size, CN_ALIGN_UP(p->mtu + 64u, CN_CACHE_LINE));
		m->n += p->srq_depth + p->rq_buffers + CN_RDMA_REFILL + p->ud_depth + p->sq_depth;
		shared = shared || p->shared;
		p->mem = m;
		p->rail = m->n_ports++;
	}
	m->source = (struct cn_pool_source){.take = source_take, .give = source_give, .env = m};
	m->elem_size = pool->elem_size;
	m->ud_lead = multicast || !shared ? CN_RDMA_GRH : 0;
	m->rc_lead = multicast && shared ? CN_RDMA_GRH : 0;
}

int cn_rdma_mem_open(struct cn_rdma_port *const *ports, uint32_t n, struct cn_pool_conf *pool,
	char *errbuf, uint32_t errlen)
{
	struct cn_rdma_mem *m = calloc(1, sizeof *m);
	size_t stride;
	size_t size;
	int rc;

	if (m == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	plan(m, ports, n, pool);
	stride = CN_RDMA_HEAD + CN_ALIGN_UP(m->elem_size, CN_CACHE_LINE);
	size = m->n * (stride + sizeof m->buf[0] + sizeof m->free[0]) + CN_RDMA_HEAD +
	       4 * CN_CACHE_LINE;
	rc = cn_arena_open(size, ports[0]->conf.hugepages, &m->arena);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "memory for %u frames: %s", m->n,
			rc == -ENOTSUP ? "ipc.hugepages is yes, and too few hugepages are free"
				       : strerrordesc_np(-rc));
		return rc;
	}
	m->buf = cn_arena_carve(m->arena, m->n * sizeof m->buf[0], CN_CACHE_LINE);
	m->free = cn_arena_carve(m->arena, m->n * sizeof m->free[0], CN_CACHE_LINE);
	lay_out(m, cn_arena_carve(m->arena, m->n * stride + CN_RDMA_HEAD, CN_CACHE_LINE), stride);
	for (uint32_t i = 0; i < n; i++) {
		cn_rdma_bulk_mem_allocate(ports[i]);
	}
	pool->source = &m->source;
	return 0;
}

struct ibv_mr *cn_rdma_mem_region(struct cn_rdma_port *port, const struct cn_arena *a)
{
	void *base = cn_arena_base(a);
	size_t size = cn_arena_size(a);
	/* A buffer is read only after its completion, so the card may write it in any order. */
	struct ibv_mr *mr = port->v->mr_open(
		port->pd, base, size, IBV_ACCESS_LOCAL_WRITE | IBV_ACCESS_RELAXED_ORDERING);

	return mr != NULL ? mr : port->v->mr_open(port->pd, base, size, IBV_ACCESS_LOCAL_WRITE);
}

int cn_rdma_mem_register(struct cn_rdma_port *port)
{
	port->mr = cn_rdma_mem_region(port, port->mem->arena);
	if (port->mr == NULL) {
		return -cn_verbs_error();
	}
	port->lkey = port->mr->lkey;
	return 0;
}

int cn_rdma_mem_register_first(struct cn_rdma_port *port, char *errbuf, uint32_t errlen)
{
	const struct cn_rdma_mem *m = port->mem;
	int rc = cn_rdma_mem_register(port);

	if (rc != 0) {
		/* The kernel counts each registration against the limit. */
		say_refused(-rc, m->n_ports * cn_arena_size(m->arena), errbuf, errlen);
	}
	return rc;
}

void cn_rdma_mem_close(struct cn_rdma_port *port)
{
	if (port->mem != NULL && --port->mem->n_ports == 0) {
		cn_arena_close(port->mem->arena);
		free(port->mem);
	}
	port->mem = NULL;
}
