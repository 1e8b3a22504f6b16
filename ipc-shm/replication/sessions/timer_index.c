/* SPDX-License-Identifier: BSD-3-Clause */
/* The places of pending timers, by time and tag; see timer_index.h. */
#include "ipc-shm/replication/sessions/timer_index.h"

#include "rings/base/hash.h"

#define CAP_MIN 4u

static uint32_t head_of(const struct cn_timer_index *index, struct cn_service_timer timer)
{
	return index->cap + (uint32_t)(cn_hash(CN_HASH_INIT, &timer, sizeof timer) % index->cap);
}

static void insert(struct cn_timer_index *index, size_t place, struct cn_timer_link between)
{
	index->links[place] = between;
	index->links[between.previous].next = index->links[between.next].previous = (uint32_t)place;
}

bool cn_timer_index_build(
	struct cn_timer_index *index, const struct cn_service_timer *heap, size_t n)
{
	const size_t cap = CAP_MIN + 2 * n;

	index->links = cap <= UINT32_MAX / 2
			       ? cn_buffer_reserve(&index->memory, 2 * cap * sizeof *index->links)
			       : NULL;
	if (index->links == NULL) {
		cn_timer_index_drop(index);
		return false;
	}
	index->cap = (uint32_t)cap;
	for (uint32_t head = index->cap; head < 2 * index->cap; head++) {
		index->links[head] = (struct cn_timer_link){head, head};
	}
	for (size_t i = 0; i < n; i++) {
		cn_timer_index_add(index, i, heap[i]);
	}
	return true;
}

void cn_timer_index_drop(struct cn_timer_index *index)
{
	cn_buffer_free(&index->memory);
	*index = (struct cn_timer_index){0};
}

void cn_timer_index_add(struct cn_timer_index *index, size_t place, struct cn_service_timer timer)
{
	const uint32_t head = head_of(index, timer);

	insert(index, place, (struct cn_timer_link){index->links[head].next, head});
}

void cn_timer_index_remove(struct cn_timer_index *index, size_t place)
{
	const struct cn_timer_link link = index->links[place];

	index->links[link.previous].next = link.next;
	index->links[link.next].previous = link.previous;
}

void cn_timer_index_move(struct cn_timer_index *index, size_t from, size_t to)
{
	insert(index, to, index->links[from]);
}

size_t cn_timer_index_find(const struct cn_timer_index *index, const struct cn_service_timer *heap,
	struct cn_service_timer timer)
{
	for (uint32_t i = index->links[head_of(index, timer)].next; i < index->cap;
		i = index->links[i].next) {
		if (heap[i].time_ns == timer.time_ns && heap[i].tag == timer.tag) {
			return i;
		}
	}
	return SIZE_MAX;
}
