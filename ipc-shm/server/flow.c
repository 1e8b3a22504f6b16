/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The deliver side of one client; see flow.h. Called by the desk alone.
 *
 * Chunks hold one stream of bytes in the ring's own format: a header word, the payload, padding. A
 * record may go over the end of a chunk; its header does not, because everything is a multiple
 * of 8. A record that goes over the end is filled in the pool's staging area and copied at the
 * commit.
 */
#include "ipc-shm/server/flow.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>

static int claim_chunks(struct cn_flow *f, struct cn_flow_pool *pool, uint32_t len);
static void append(struct cn_flow *f, const uint8_t *src, uint32_t n);
static void take(struct cn_flow *f, struct cn_flow_pool *pool, uint8_t *dst, uint32_t n);

void cn_flow_init(struct cn_flow *f, struct cn_spsc_var_ctl *ctl, void *data, uint32_t cap)
{
	*f = (struct cn_flow){.pace_since = CN_NEVER};
	cn_spsc_var_prod_init(&f->ring, ctl, data, cap);
}

void cn_flow_close(struct cn_flow *f, struct cn_flow_pool *pool)
{
	while (f->first != NULL) {
		struct cn_flow_chunk *c = f->first;
		f->first = c->next;
		cn_flow_pool_put(pool, c);
	}
	cn_spsc_var_abort(&f->ring);
	f->last = NULL;
	f->backlog = 0;
	CN_FIGURE_SET(f->waiting, 0);
	f->claim = NULL;
	f->claim_roomy = false;
	f->closed = true;
}

int cn_flow_claim(
	struct cn_flow *f, struct cn_flow_pool *pool, uint16_t type, uint32_t len, void **ret)
{
	int err = -EAGAIN;

	cn_assert(len <= CN_EVENT_MAX && f->claim == NULL);
	if (f->closed) {
		return -EPIPE;
	}
	if (f->backlog == 0) {
		err = cn_spsc_var_claim(&f->ring, len, &f->claim);
	}
	f->claim_ring = err == 0;
	if (err == -EAGAIN) {
		err = claim_chunks(f, pool, len);
	}
	if (err != 0) {
		f->claim = NULL;
		return err;
	}
	cn_assert(f->claim != NULL);
	f->claim_len = len;
	f->claim_type = type;
	CN_FIGURE_ADD(f->count, 1);
	*ret = f->claim;
	return 0;
}

void cn_flow_commit(struct cn_flow *f, struct cn_flow_pool *pool)
{
	struct cn_spsc_var_hdr hdr = {.len = f->claim_len, .type = f->claim_type};
	uint32_t bytes = (uint32_t)CN_SPSC_VAR_BYTES(f->claim_len);

	if (f->claim == NULL) {
		return;
	}
	if (f->claim_ring) {
		cn_spsc_var_commit(&f->ring, f->claim_len, f->claim_type, 0);
	} else if (f->claim == pool->staging + sizeof hdr) {
		memcpy(pool->staging, &hdr, sizeof hdr);
		append(f, pool->staging, bytes);
	} else {
		memcpy(f->last->data + f->write_off, &hdr, sizeof hdr);
		f->write_off += bytes;
	}
	if (!f->claim_ring) {
		f->backlog += bytes;
		CN_FIGURE_ADD(f->waiting, 1);
	}
	f->claim = NULL;
}

int cn_flow_move(struct cn_flow *f, struct cn_flow_pool *pool)
{
	int n = 0;

	while (f->backlog != 0) {
		struct cn_spsc_var_hdr hdr;
		uint8_t *dst;
		int err;

		memcpy(&hdr, f->first->data + f->read_off, sizeof hdr);
		err = cn_spsc_var_claim(&f->ring, hdr.len, &dst);
		if (err != 0) {
			return err == -EAGAIN ? n : -EPROTO;
		}
		take(f, pool, NULL, sizeof hdr);
		take(f, pool, dst, hdr.len);
		take(f, pool, NULL,
			(uint32_t)CN_SPSC_VAR_BYTES(hdr.len) - hdr.len - (uint32_t)sizeof hdr);
		f->backlog -= CN_SPSC_VAR_BYTES(hdr.len);
		CN_FIGURE_SET(f->waiting, f->waiting - 1);
		cn_spsc_var_commit(&f->ring, hdr.len, hdr.type, 0);
		n++;
	}
	if (n != 0) {
		cn_assert(f->first == f->last && f->read_off == f->write_off);
		cn_flow_pool_put(pool, f->first);
		f->first = NULL;
		f->last = NULL;
	}
	return n;
}

bool cn_flow_tight(struct cn_flow *f)
{
	uint64_t known = f->ring.cap - (f->ring.head - f->ring.released);

	if (f->closed) {
		return false;
	}
	return f->backlog != 0 ||
	       (known < CN_FLOW_EVENT_MAX && cn_spsc_var_room(&f->ring) < CN_FLOW_EVENT_MAX);
}

cn_ns cn_flow_pace(struct cn_flow *f, uint64_t from, cn_ns now)
{
	if (f->backlog == 0 || f->backlog < from || f->closed) {
		f->pace_since = CN_NEVER;
		return 0;
	}
	if (f->pace_since == CN_NEVER ||
		f->ring.released - f->pace_from >= f->ring.cap / CN_FLOW_PACE) {
		f->pace_since = now;
		f->pace_from = f->ring.released;
	}
	return now - f->pace_since;
}

void cn_flow_pool_put(struct cn_flow_pool *pool, struct cn_flow_chunk *c)
{
	c->next = pool->free;
	pool->free = c;
	pool->n_free++;
}

struct cn_flow_chunk *cn_flow_pool_get(struct cn_flow_pool *pool)
{
	struct cn_flow_chunk *c = pool->free;

	if (c != NULL) {
		pool->free = c->next;
		pool->n_free--;
		c->next = NULL;
	}
	return c;
}

struct cn_flow_chunk *cn_flow_chunk_alloc(void)
{
	void *mem = mmap(
		NULL, CN_FLOW_CHUNK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return mem == MAP_FAILED ? NULL : mem;
}

void cn_flow_chunk_free(struct cn_flow_chunk *c)
{
	if (c != NULL) {
		(void)munmap(c, CN_FLOW_CHUNK); /* our own mapping */
	}
}

/* Appends an empty chunk. */
static void grow(struct cn_flow *f, struct cn_flow_pool *pool)
{
	struct cn_flow_chunk *c = cn_flow_pool_get(pool);

	cn_assert(c != NULL);
	if (f->last == NULL) {
		f->first = c;
		f->last = c;
		f->read_off = 0;
		f->write_off = 0;
	} else {
		struct cn_flow_chunk *at = f->last;
		while (at->next != NULL) {
			at = at->next;
		}
		at->next = c;
	}
}

/*
 * Room in chunks. All chunks that the record will need are taken now, so that the commit cannot
 * fail; those behind `last` are empty.
 */
static int claim_chunks(struct cn_flow *f, struct cn_flow_pool *pool, uint32_t len)
{
	uint32_t bytes = (uint32_t)CN_SPSC_VAR_BYTES(len);
	uint32_t room = f->last == NULL ? 0 : CN_FLOW_CHUNK_ROOM - f->write_off;
	uint32_t need;

	need = bytes <= room ? 0 : (bytes - room + CN_FLOW_CHUNK_ROOM - 1) / CN_FLOW_CHUNK_ROOM;
	if (need > pool->n_free) {
		return -ENOBUFS;
	}
	for (uint32_t i = 0; i < need; i++) {
		grow(f, pool);
	}
	if (f->write_off == CN_FLOW_CHUNK_ROOM) {
		cn_assert(
			f->last != NULL && f->last->next != NULL); /* bytes > room: it has grown */
		f->last = f->last->next;
		f->write_off = 0;
	}
	f->claim = bytes <= CN_FLOW_CHUNK_ROOM - f->write_off
			   ? f->last->data + f->write_off + sizeof(struct cn_spsc_var_hdr)
			   : pool->staging + sizeof(struct cn_spsc_var_hdr);
	return 0;
}

/* Copies n bytes to the end of the chunks, which are there. */
static void append(struct cn_flow *f, const uint8_t *src, uint32_t n)
{
	while (n != 0) {
		uint32_t room = CN_FLOW_CHUNK_ROOM - f->write_off;
		uint32_t k = CN_MIN(n, room);

		if (room == 0) {
			f->last = f->last->next;
			f->write_off = 0;
			continue;
		}
		memcpy(f->last->data + f->write_off, src, k);
		f->write_off += k;
		src += k;
		n -= k;
	}
}

/* Takes n bytes from the front of the chunks, into dst unless that is NULL. */
static void take(struct cn_flow *f, struct cn_flow_pool *pool, uint8_t *dst, uint32_t n)
{
	for (;;) {
		uint32_t k = CN_MIN(n, CN_FLOW_CHUNK_ROOM - f->read_off);

		if (dst != NULL) {
			memcpy(dst, f->first->data + f->read_off, k);
			dst += k;
		}
		f->read_off += k;
		n -= k;
		if (f->read_off == CN_FLOW_CHUNK_ROOM && f->first != f->last) {
			struct cn_flow_chunk *c = f->first;
			f->first = c->next;
			f->read_off = 0;
			cn_flow_pool_put(pool, c);
		}
		if (n == 0) {
			return;
		}
	}
}
