/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A pool of frames (rings/base/frame.h) with buffers of one size. Each plane has its own; only that
 * plane calls in here. A frame longer than a buffer is chained. Frames that were never used are
 * never touched, so that they cost address space only. Some frames are a reserve that only
 * membership and token packets may take.
 *
 * In builds with AddressSanitizer each frame is an allocation of its own, so that use after put is
 * detected; counts and limits are the same.
 */
#ifndef CN_POOL_H
#define CN_POOL_H

#include "rings/base/bits.h"
#include "rings/base/frame.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Usual size of a buffer [bytes]. */
#define CN_POOL_ELEM 2048u

/** Who asks for a frame. */
enum cn_pool_class {
	CN_POOL_NORMAL,  /**< leaves the reserve alone */
	CN_POOL_RESERVE, /**< token and membership packets: may take the last frame */
	CN_POOL_CLASS_N
};

/**
 * Supplies frames from memory that a device can reach, instead of the pool's own. The pool still
 * counts them and keeps its reserve.
 */
struct cn_pool_source {
	/** A frame with buf, cap, idx and home set; NULL: none is left. */
	struct cn_frame *(*take)(void *env);
	/** Takes one piece back. */
	void (*give)(void *env, struct cn_frame *f);
	void *env;
};

/** Size and owner of a pool. */
struct cn_pool_conf {
	uint32_t n;         /**< frames, the reserve included; 1 to 2^24 */
	uint32_t n_reserve; /**< of these, kept for CN_POOL_RESERVE; fewer than n */
	uint32_t elem_size; /**< bytes of a buffer, a multiple of CN_CACHE_LINE; usually
			       CN_POOL_ELEM */
	enum cn_plane home; /**< owner; goes into each frame */
	const struct cn_pool_source *source; /**< outlives the pool; NULL: memory of its own */
};

/** Counts of a pool. */
struct cn_pool_stats {
	uint32_t n_free;                    /**< frames in the pool, the reserve included */
	uint32_t n_used;                    /**< frames out, those on the heap too */
	uint32_t n_peak;                    /**< most frames that were ever out */
	uint64_t n_failed[CN_POOL_CLASS_N]; /**< allocations refused, by class */
};

struct cn_pool;

/**
 * Memory that a pool needs; also for the daemon's account of its memory.
 *
 * @param conf size
 * @return bytes, a multiple of CN_CACHE_LINE
 * @role any
 */
size_t cn_pool_size(const struct cn_pool_conf *conf);

/**
 * Makes a full pool.
 *
 * @param mem  [cn_pool_size() bytes, aligned to CN_CACHE_LINE]. The caller's; lives as long as the
 *             pool. Only its beginning is touched.
 * @param conf copied
 * @return the pool, at mem
 * @role any
 */
struct cn_pool *cn_pool_init(void *mem, const struct cn_pool_conf *conf);

/**
 * Ends a pool. Frames that are still out may not be used any more.
 *
 * @param p pool, or NULL
 * @return how many frames were still out
 * @role any (the owner)
 */
uint32_t cn_pool_fini(struct cn_pool *p);

/**
 * Takes a frame for len bytes: one piece, or a chain of pieces that are all full but the last.
 *
 * @param p   pool
 * @param len bytes of the message; 0 yields one empty piece. It becomes `total`, and each piece's
 *            `len` its share; the contents are undefined.
 * @param cls who asks
 * @return the first piece, now the caller's; NULL: too few frames are left for this class
 * @role any (the owner)
 */
CN_MUST_CHECK struct cn_frame *cn_pool_alloc(
	struct cn_pool *p, uint32_t len, enum cn_pool_class cls);

/**
 * Counts a frame as taken although the pool did not hand it out: a device has received into the
 * source's memory.
 *
 * @param p   pool with a source
 * @param f   [1 chain, of that source], all fields set. Nothing of it is changed.
 * @param cls who it counts for
 * @return false: too few frames are left for this class; the chain is still the caller's
 * @role any (the owner)
 */
CN_MUST_CHECK bool cn_pool_adopt(
	struct cn_pool *p, const struct cn_frame *f, enum cn_pool_class cls);

/**
 * Moves a frame that a window will keep to the heap, if more than half of the pool is in use. A
 * pool is sized by frames, but a member with a larger MTU sends chains. Those would use it up, and
 * then the retransmission that the window waits for could not be received.
 *
 * A pool has at most `n` such frames, so twice as many can be out in all.
 *
 * @param f [1 chain, of this pool] that nothing else refers to
 * @return `f`, or its copy; `f` is then back in the pool
 * @role any (the owner)
 */
CN_MUST_CHECK struct cn_frame *cn_pool_spill(struct cn_pool *p, struct cn_frame *f);

/**
 * Takes a frame back, with all pieces of its chain.
 *
 * @param p pool
 * @param f [1 chain, all of this pool]. The pool's from now on. NULL is fine.
 * @return nothing
 * @role any (the owner)
 */
void cn_pool_put(struct cn_pool *p, struct cn_frame *f);

/**
 * Counts of a pool.
 *
 * @param p   pool
 * @param ret filled
 * @return nothing
 * @role any (the owner)
 */
void cn_pool_stats(const struct cn_pool *p, struct cn_pool_stats *ret);

/**
 * Walks the whole pool and asserts that it is consistent. For tests and the simulator.
 *
 * @param p pool
 * @return nothing
 * @role any (the owner)
 */
void cn_pool_check(const struct cn_pool *p);

#endif
