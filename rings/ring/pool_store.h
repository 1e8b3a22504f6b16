/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the frames of a pool come from; internal to pool.c. A build has one of two: pool_bump.c
 * cuts frames from the caller's memory, pool_heap.c allocates each.
 */
#ifndef CN_POOL_STORE_H
#define CN_POOL_STORE_H

#include "rings/ring/pool.h"

#include <sys/queue.h>

/** `len` of a frame that is in the pool; no piece is that long. */
#define CN_POOL_STORE_FREE UINT32_MAX

struct cn_pool_spilled;

/** A pool; the store's part follows it in memory. */
struct cn_pool {
	struct cn_pool_conf conf;
	uint32_t n_used;
	uint32_t n_peak;
	uint64_t n_failed[CN_POOL_CLASS_N];
	uint32_t n_spilled;
	LIST_HEAD(, cn_pool_spilled) spilled;
	uint32_t n_fresh;           /**< frames [0, n_fresh) were used at least once */
	uint32_t n_listed;          /**< frames in the free list */
	struct cn_frame *free_list; /**< last put, first taken; linked by next */
	uint8_t *mem;               /**< the store's memory [cn_pool_store_size() bytes] */
};

/**
 * Memory that the store needs behind struct cn_pool.
 *
 * @param conf size
 * @return bytes
 * @role any
 */
size_t cn_pool_store_size(const struct cn_pool_conf *conf);

/**
 * Starts the store.
 *
 * @param p pool, all else set
 * @return nothing
 * @role any
 */
void cn_pool_store_init(struct cn_pool *p);

/**
 * Ends the store; frames that are out become invalid.
 *
 * @param p pool
 * @return nothing
 * @role any
 */
void cn_pool_store_fini(struct cn_pool *p);

/**
 * Takes one frame: buf, cap, idx and home are set.
 *
 * @param p pool with p->n_used < p->conf.n
 * @return the frame; NULL: the heap is exhausted
 * @role any
 */
CN_MUST_CHECK struct cn_frame *cn_pool_store_take(struct cn_pool *p);

/**
 * Takes one frame back.
 *
 * @param p pool
 * @param f [1 piece], out of this pool (asserted)
 * @return nothing
 * @role any
 */
void cn_pool_store_give(struct cn_pool *p, struct cn_frame *f);

/**
 * Walks the store and asserts that it is consistent.
 *
 * @param p pool
 * @return nothing
 * @role any
 */
void cn_pool_store_check(const struct cn_pool *p);

#endif
