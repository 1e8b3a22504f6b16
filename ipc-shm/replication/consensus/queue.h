/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The buffers of a durable replica: a ring buffer of records that are never split, and on top of it
 * a queue of consecutive entries. Neighbouring records are contiguous, except where the ring wraps,
 * so a batch goes to the disk or into a message without a copy. Offsets only grow.
 *
 * Each entry of a queue is chained to the one pushed before, unless the queue was cleared between.
 */
#ifndef CN_DURABLE_QUEUE_H
#define CN_DURABLE_QUEUE_H

#include "ipc-shm/replication/disk_log/entry.h"

#include <string.h>

#define CN_DURABLE_NO_OFFSET UINT64_MAX

struct cn_durable_ring {
	uint8_t *mem;
	size_t cap; /**< [bytes] a power of 2 */
	uint64_t start, end;
	uint64_t gap; /**< the rest of the buffer from this offset was skipped at the last wrap */
	uint64_t pin; /**< the disk reads from this offset on, even if `start` has passed it */
};

struct cn_durable_queue {
	struct cn_durable_ring ring;
	uint64_t first, next;             /**< it holds the indexes from `first` to before `next` */
	uint64_t seek_index, seek_offset; /**< where the last batch began */
	uint64_t batch_end; /**< the offset behind that batch; 0: the queue was cleared since */
	struct cn_log_point batch_last;
};

/** @param mem [cap] aligned to 8. @role owner */
void cn_durable_ring_init(struct cn_durable_ring *r, void *mem, size_t cap);

/** @return room for a record of len bytes at the end, or NULL. @role owner */
void *cn_durable_ring_push(struct cn_durable_ring *r, size_t len);

/** @return the record at *offset, which is first moved over the gap. @role owner */
static inline void *cn_durable_ring_at(const struct cn_durable_ring *r, uint64_t *offset)
{
	if (*offset == r->gap) {
		*offset = (*offset | (r->cap - 1)) + 1;
	}
	return r->mem + (*offset & (r->cap - 1));
}

/** True if the record at this offset lies directly behind the one before. @role owner */
static inline bool cn_durable_ring_continues(const struct cn_durable_ring *r, uint64_t offset)
{
	return offset < r->end && offset != r->gap && (offset & (r->cap - 1)) != 0;
}

/** @role owner */
static inline bool cn_durable_queue_has(const struct cn_durable_queue *q, uint64_t index)
{
	return index >= q->first && index < q->next;
}

/** @role owner */
static inline bool cn_durable_queue_empty(const struct cn_durable_queue *q)
{
	return q->first == q->next;
}

/** The oldest entry; there must be one. @role owner */
static inline const struct cn_entry *cn_durable_queue_front(struct cn_durable_queue *q)
{
	return cn_durable_ring_at(&q->ring, &q->ring.start);
}

/** Drops the entries up to this index. @role owner */
void cn_durable_queue_release(struct cn_durable_queue *q, uint64_t index);

/** Drops all entries. @role owner */
void cn_durable_queue_clear(struct cn_durable_queue *q);

/**
 * Makes room for the entry with this index and len bytes of data, which the caller fills in. The
 * oldest entries give way, and all do if the index does not follow the last.
 *
 * @return NULL if a pinned batch is in the way; the queue is then empty
 * @role owner
 */
struct cn_entry *cn_durable_queue_push(struct cn_durable_queue *q, uint64_t index, uint32_t len);

/**
 * Pins the contiguous entries from this index on, which the queue must have.
 *
 * @param cap     [bytes] the first entry counts even if it is longer
 * @param ret_len [bytes]
 * @return the first of them
 * @role owner
 */
const struct cn_entry *cn_durable_queue_pin(
	struct cn_durable_queue *q, uint64_t index, size_t cap, size_t *ret_len);

/** True if the last batch ends at this point, so that the next follows it. @role owner */
static inline bool cn_durable_queue_goes_on_from(
	const struct cn_durable_queue *q, const struct cn_log_point *point)
{
	return q->batch_end != 0 && memcmp(&q->batch_last, point, sizeof *point) == 0;
}

/** True if a batch is pinned, and the one behind it cannot grow any more. @role owner */
static inline bool cn_durable_queue_has_next_batch(const struct cn_durable_queue *q, size_t cap)
{
	return q->ring.end - q->batch_end > cap && q->batch_end != 0 &&
	       q->ring.pin != CN_DURABLE_NO_OFFSET;
}

/** As cn_durable_queue_pin() for that batch, but pins nothing. @return as that. @role owner */
const struct cn_entry *cn_durable_queue_next_batch(
	const struct cn_durable_queue *q, size_t cap, size_t *ret_len);

/** @role owner */
void cn_durable_queue_unpin(struct cn_durable_queue *q);

/** Asserts that the queue holds what it says. @role owner */
void cn_durable_queue_check(const struct cn_durable_queue *q);

#endif
