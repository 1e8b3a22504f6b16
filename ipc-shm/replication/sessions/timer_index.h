/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds a timer's place in the heap, so that a cancellation need not search a million timers. It is
 * a hash table whose chains link places. It is not replicated: the first cancellation builds it,
 * and it is dropped when the heap outgrows it. Sans-I/O.
 */
#ifndef CN_TIMER_INDEX_H
#define CN_TIMER_INDEX_H

#include "ipc-shm/replication/sessions/buffer.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_service_timer {
	uint64_t time_ns, tag;
};

/** All zero: there is none. */
struct cn_timer_index {
	/** [2 * cap] of each place, and then the heads of the circular chains. */
	struct cn_timer_link {
		uint32_t next, previous;
	} * links;
	uint32_t cap; /**< places */
	struct cn_buffer memory;
};

/** Indexes heap[n], with room to grow. @return false: no memory. @role owner */
CN_MUST_CHECK bool cn_timer_index_build(
	struct cn_timer_index *index, const struct cn_service_timer *heap, size_t n);

/** Frees the index, if there is one. @role owner */
void cn_timer_index_drop(struct cn_timer_index *index);

/** Notes a timer at a vacant place below `cap`. @role owner */
void cn_timer_index_add(struct cn_timer_index *index, size_t place, struct cn_service_timer timer);

/** Makes a place vacant. @role owner */
void cn_timer_index_remove(struct cn_timer_index *index, size_t place);

/** Notes that a timer has moved to a vacant place. @role owner */
void cn_timer_index_move(struct cn_timer_index *index, size_t from, size_t to);

/** @return the place of such a timer, or SIZE_MAX. @role owner */
size_t cn_timer_index_find(const struct cn_timer_index *index, const struct cn_service_timer *heap,
	struct cn_service_timer timer);

#endif
