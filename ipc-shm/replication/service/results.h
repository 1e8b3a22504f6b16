/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The latest results that apply() has published, as the frames that subscribers get: a result is
 * encoded once, however many read it. The oldest give way to new ones. Offsets only grow.
 */
#ifndef CN_SERVICE_RESULTS_H
#define CN_SERVICE_RESULTS_H

#include "ipc-shm/replication/consensus/queue.h"
#include "ipc-shm/replication/service/frame.h"
#include "rings/base/bits.h"

/** A search reads at most one of so many equal parts of the buffer. */
#define CN_RESULTS_PARTS 1024u

/** All zero is an empty one. It has no memory until the first result. */
struct cn_results {
	struct cn_buffer memory; /**< of `starts` and `ring` */
	struct cn_durable_ring ring;
	struct cn_result_point last;    /**< that was added */
	struct cn_result_point dropped; /**< the last that has given way */
	uint64_t n_parts;               /**< of the offsets, in or behind which a frame has begun */
	uint64_t *starts; /**< [CN_RESULTS_PARTS] the offset of the first such frame */
};

/**
 * Adds the next result of a write.
 *
 * @param cap of the buffer [bytes]: a power of 2, and at least twice the longest frame
 * @return false if there is no memory for the buffer
 * @role owner
 */
CN_MUST_CHECK bool cn_results_add(struct cn_results *r, size_t cap,
	const struct cn_log_point *write, const void *data, size_t len);

/** Frees the memory, and leaves an empty one. @role owner */
void cn_results_clear(struct cn_results *r);

/**
 * @param ret_before the result before that offset; `dropped` if the buffer begins there
 * @return the offset of the first result behind a position, or the end
 * @role owner
 */
uint64_t cn_results_seek(const struct cn_results *r, struct cn_result_point last,
	struct cn_result_point *ret_before);

/** Appends the frames from *offset on until `output` has `limit` bytes, and moves it. @role owner
 */
void cn_results_copy(
	const struct cn_results *r, uint64_t *offset, struct cn_buffer *output, size_t limit);

#endif
