/* SPDX-License-Identifier: BSD-3-Clause */
/* The ring buffer of records and the queue of entries. */
#include "ipc-shm/replication/consensus/queue.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

void cn_durable_ring_init(struct cn_durable_ring *r, void *mem, size_t cap)
{
	cn_assert(CN_IS_POW2(cap));
	*r = (struct cn_durable_ring){
		.mem = mem, .cap = cap, .gap = CN_DURABLE_NO_OFFSET, .pin = CN_DURABLE_NO_OFFSET};
}

void *cn_durable_ring_push(struct cn_durable_ring *r, size_t len)
{
	size_t to_edge = r->cap - (r->end & (r->cap - 1));
	uint64_t at = len > to_edge ? r->end + to_edge : r->end;

	if (at + len - CN_MIN(r->start, r->pin) > r->cap) {
		return NULL;
	}
	if (at != r->end) {
		r->gap = r->end;
	}
	r->end = at + len;
	return r->mem + (at & (r->cap - 1));
}

void cn_durable_queue_release(struct cn_durable_queue *q, uint64_t index)
{
	while (q->first <= index && q->first != q->next) {
		size_t size = cn_entry_size(cn_durable_queue_front(q)->len);

		q->ring.start += size;
		q->first++;
	}
}

void cn_durable_queue_clear(struct cn_durable_queue *q)
{
	q->ring.start = q->ring.end;
	q->first = q->next;
	q->seek_index = q->batch_end = 0;
}

struct cn_entry *cn_durable_queue_push(struct cn_durable_queue *q, uint64_t index, uint32_t len)
{
	struct cn_entry *e;

	if (index != q->next) {
		cn_durable_queue_clear(q);
		q->first = q->next = index;
	}
	while ((e = cn_durable_ring_push(&q->ring, cn_entry_size(len))) == NULL) {
		if (cn_durable_queue_empty(q)) {
			return NULL;
		}
		cn_durable_queue_release(q, q->first);
	}
	q->next++;
	return e;
}

/** @return the last entry of the batch that begins at this offset, which is not the gap */
static const struct cn_entry *delimit(
	const struct cn_durable_ring *r, uint64_t offset, size_t cap, size_t *ret_len)
{
	const struct cn_entry *last = cn_durable_ring_at(r, &offset);
	uint64_t end = offset + cn_entry_size(last->len);

	while (cn_durable_ring_continues(r, end)) {
		const struct cn_entry *e = cn_durable_ring_at(r, &end);

		if (end + cn_entry_size(e->len) - offset > cap) {
			break;
		}
		end += cn_entry_size(e->len);
		last = e;
	}
	*ret_len = (size_t)(end - offset);
	return last;
}

const struct cn_entry *cn_durable_queue_pin(
	struct cn_durable_queue *q, uint64_t index, size_t cap, size_t *ret_len)
{
	const struct cn_entry *first;

	cn_assert(cn_durable_queue_has(q, index));
	if (q->seek_index < q->first || q->seek_index > index) {
		q->seek_index = q->first;
		q->seek_offset = q->ring.start;
	}
	first = cn_durable_ring_at(&q->ring, &q->seek_offset);
	for (; q->seek_index < index; q->seek_index++) {
		q->seek_offset += cn_entry_size(first->len);
		first = cn_durable_ring_at(&q->ring, &q->seek_offset);
	}
	q->ring.pin = q->seek_offset;
	q->batch_last = cn_entry_point(delimit(&q->ring, q->seek_offset, cap, ret_len));
	q->batch_end = q->seek_offset + *ret_len;
	return first;
}

const struct cn_entry *cn_durable_queue_next_batch(
	const struct cn_durable_queue *q, size_t cap, size_t *ret_len)
{
	uint64_t offset = q->batch_end;
	const struct cn_entry *first = cn_durable_ring_at(&q->ring, &offset);

	cn_assert(cn_durable_queue_has_next_batch(q, cap));
	(void)delimit(&q->ring, offset, cap, ret_len);
	return first;
}

void cn_durable_queue_unpin(struct cn_durable_queue *q)
{
	q->ring.pin = CN_DURABLE_NO_OFFSET;
}

void cn_durable_queue_check(const struct cn_durable_queue *q)
{
	uint64_t at = q->ring.start;

	cn_assert(q->ring.end - CN_MIN(at, q->ring.pin) <= q->ring.cap);
	for (uint64_t index = q->first; index != q->next; index++) {
		const struct cn_entry *e = cn_durable_ring_at(&q->ring, &at);

		cn_assert(e->index == index);
		at += cn_entry_size(e->len);
	}
	cn_assert(at == q->ring.end);
}
