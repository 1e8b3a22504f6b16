/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The frame pool; see pool.h: chains, classes and counts. Where the memory of a frame comes from is
 * pool_store.h's. Only the functions for spilled frames may block or make a system call.
 */
#include "rings/ring/pool.h"

#include "rings/ring/pool_store.h"

#include <stdlib.h>

#define POOL_N_MAX (1u << 24)

/** A chain on the heap: its pieces, and behind them their bytes. */
struct cn_pool_spilled {
	LIST_ENTRY(cn_pool_spilled) link;
	struct cn_frame piece[];
};

static bool give_chain(struct cn_pool *p, struct cn_frame *f);

size_t cn_pool_size(const struct cn_pool_conf *conf)
{
	size_t head = CN_ALIGN_UP(sizeof(struct cn_pool), (size_t)CN_CACHE_LINE);

	if (conf->source != NULL) {
		return head;
	}
	return head + CN_ALIGN_UP(cn_pool_store_size(conf), (size_t)CN_CACHE_LINE);
}

struct cn_pool *cn_pool_init(void *mem, const struct cn_pool_conf *conf)
{
	struct cn_pool *p = mem;

	cn_assert(conf->n != 0 && conf->n <= POOL_N_MAX && conf->n_reserve < conf->n);
	cn_assert(conf->elem_size != 0 && conf->elem_size % CN_CACHE_LINE == 0);
	cn_assert((uintptr_t)mem % CN_CACHE_LINE == 0);
	*p = (struct cn_pool){
		.conf = *conf,
		.mem = (uint8_t *)mem + CN_ALIGN_UP(sizeof(struct cn_pool), (size_t)CN_CACHE_LINE),
	};
	if (conf->source == NULL) {
		cn_pool_store_init(p);
	}
	return p;
}

static CN_NOINLINE void free_spilled(struct cn_pool *p, struct cn_frame *f)
{
	struct cn_pool_spilled *s = (void *)((char *)f - offsetof(struct cn_pool_spilled, piece));

	LIST_REMOVE(s, link);
	p->n_spilled--;
	free(s);
}

uint32_t cn_pool_fini(struct cn_pool *p)
{
	uint32_t n_out;

	if (p == NULL) {
		return 0;
	}
	n_out = p->n_used + p->n_spilled;
	while (!LIST_EMPTY(&p->spilled)) {
		free_spilled(p, LIST_FIRST(&p->spilled)->piece);
	}
	if (p->conf.source == NULL) {
		cn_pool_store_fini(p);
	}
	p->n_used = 0;
	return n_out;
}

/* May a request of this class take n frames? */
static bool has_free(const struct cn_pool *p, uint32_t n, enum cn_pool_class cls)
{
	uint32_t keep = cls == CN_POOL_NORMAL ? p->conf.n_reserve : 0;

	return (uint64_t)p->n_used + keep + n <= p->conf.n;
}

/* One piece, for as many of `left` bytes as it holds. NULL: the source is empty. */
static inline struct cn_frame *take_one(struct cn_pool *p, uint32_t left)
{
	const struct cn_pool_source *s = p->conf.source;
	struct cn_frame *f = s != NULL ? s->take(s->env) : cn_pool_store_take(p);

	if (f != NULL) {
		p->n_used++;
		f->data = f->buf;
		f->len = CN_MIN(left, p->conf.elem_size);
		f->total = 0;
		f->next = NULL;
		f->link = 0;
		f->flags = 0;
		f->priv = NULL;
	}
	return f;
}

/* Adds pieces for `left` more bytes. False: the source is empty, and the chain is given back. */
static CN_NOINLINE bool extend(struct cn_pool *p, struct cn_frame *first, uint32_t left)
{
	for (struct cn_frame *f = first; left != 0; left -= f->len) {
		f->next = take_one(p, left);
		f = f->next;
		if (f == NULL) {
			(void)give_chain(p, first); /* fresh frames: always true */
			return false;
		}
	}
	return true;
}

struct cn_frame *cn_pool_alloc(struct cn_pool *p, uint32_t len, enum cn_pool_class cls)
{
	uint32_t size = p->conf.elem_size;
	/* An empty message is one empty frame. */
	uint32_t n = CN_LIKELY(len <= size) ? 1 : (len - 1) / size + 1;
	struct cn_frame *f = has_free(p, n, cls) ? take_one(p, len) : NULL;

	cn_dassert(cls < CN_POOL_CLASS_N);
	if (f == NULL || (f->len != len && !extend(p, f, len - f->len))) {
		p->n_failed[cls]++;
		return NULL;
	}
	f->total = len;
	p->n_peak = CN_MAX(p->n_peak, p->n_used);
	return f;
}

bool cn_pool_adopt(struct cn_pool *p, const struct cn_frame *f, enum cn_pool_class cls)
{
	uint32_t n = 0;

	cn_dassert(p->conf.source != NULL && f->home == p->conf.home);
	for (; f != NULL; f = f->next) {
		n++;
	}
	if (!has_free(p, n, cls)) {
		p->n_failed[cls]++;
		return false;
	}
	p->n_used += n;
	p->n_peak = CN_MAX(p->n_peak, p->n_used);
	return true;
}

static CN_NOINLINE struct cn_frame *spill(struct cn_pool *p, struct cn_frame *f)
{
	const uint32_t size = p->conf.elem_size;
	const uint32_t n = f->total <= size ? 1 : (f->total - 1) / size + 1;
	struct cn_pool_spilled *s = malloc(sizeof *s + n * sizeof s->piece[0] + f->total);

	if (s == NULL) {
		return f;
	}
	for (uint32_t i = 0; i < n; i++) {
		uint8_t *buf = (uint8_t *)&s->piece[n] + (size_t)i * size;
		const uint32_t len = CN_MIN(f->total - i * size, size);

		cn_frame_copy(f, i * size, buf, len);
		s->piece[i] = (struct cn_frame){.data = buf,
			.len = len,
			.total = i == 0 ? f->total : 0,
			.next = i + 1 < n ? &s->piece[i + 1] : NULL,
			.cap = len,
			.home = f->home,
			.link = f->link,
			.flags = f->flags | CN_FRAME_SPILLED,
			.refs = f->refs,
			.buf = buf};
	}
	LIST_INSERT_HEAD(&p->spilled, s, link);
	p->n_spilled++;
	cn_pool_put(p, f);
	return s->piece;
}

struct cn_frame *cn_pool_spill(struct cn_pool *p, struct cn_frame *f)
{
	return CN_LIKELY(p->n_used <= p->conf.n / 2) || p->n_spilled == p->conf.n ? f : spill(p, f);
}

void cn_pool_put(struct cn_pool *p, struct cn_frame *f)
{
	if (CN_UNLIKELY(f != NULL && (f->flags & CN_FRAME_SPILLED) != 0)) {
		cn_assert(f->home == p->conf.home);
		free_spilled(p, f);
	} else {
		cn_assert(give_chain(p, f));
	}
}

void cn_pool_stats(const struct cn_pool *p, struct cn_pool_stats *ret)
{
	*ret = (struct cn_pool_stats){
		.n_free = p->conf.n - p->n_used,
		.n_used = p->n_used + p->n_spilled,
		.n_peak = p->n_peak,
		.n_failed = {p->n_failed[CN_POOL_NORMAL], p->n_failed[CN_POOL_RESERVE]},
	};
}

void cn_pool_check(const struct cn_pool *p)
{
	cn_assert(p->n_used <= p->conf.n);
	cn_assert(p->n_peak >= p->n_used && p->n_peak <= p->conf.n);
	if (p->conf.source == NULL) {
		cn_pool_store_check(p);
	}
}

/* Gives a chain back, piece by piece. False: one of them is not out of this pool. */
static bool give_chain(struct cn_pool *p, struct cn_frame *f)
{
	while (f != NULL) {
		struct cn_frame *next = f->next;
		if (f->home != p->conf.home || p->n_used == 0) {
			return false;
		}
		if (p->conf.source != NULL) {
			p->conf.source->give(p->conf.source->env, f);
		} else {
			cn_pool_store_give(p, f);
		}
		p->n_used--;
		f = next;
	}
	return true;
}
