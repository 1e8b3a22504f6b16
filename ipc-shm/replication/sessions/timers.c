/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pending timers. Any replica may write a timer's entry, with a hash of all that it knows to have
 * fired. The entry is void unless just those have, so each timer fires once.
 *
 * A timer can be cancelled only while the log's time is before its own, and its entry is written
 * only afterwards. So no entry is under way for a cancelled timer, and a reader of the log still
 * needs no program to tell which timers have fired.
 */
#include "ipc-shm/replication/sessions/sessions.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <xxhash.h>

static struct cn_service_timer *heap_of(const struct cn_sessions *all)
{
	return (void *)all->timers.data;
}

static size_t count(const struct cn_sessions *all)
{
	return all->timers.len / sizeof(struct cn_service_timer);
}

static bool precedes(struct cn_service_timer a, struct cn_service_timer b)
{
	return a.time_ns != b.time_ns ? a.time_ns < b.time_ns : a.tag < b.tag;
}

static void move(struct cn_sessions *all, size_t from, size_t to)
{
	heap_of(all)[to] = heap_of(all)[from];
	if (all->timer_index.cap != 0) {
		cn_timer_index_move(&all->timer_index, from, to);
	}
}

/** Puts a timer into the heap's vacant place i, and moves it up or down from there. */
static void sift(struct cn_sessions *all, size_t i, struct cn_service_timer timer)
{
	struct cn_service_timer *heap = heap_of(all);
	const size_t n = count(all);

	for (; i != 0 && precedes(timer, heap[(i - 1) / 2]); i = (i - 1) / 2) {
		move(all, (i - 1) / 2, i);
	}
	for (size_t child = 2 * i + 1; child < n; i = child, child = 2 * i + 1) {
		child += child + 1 < n && precedes(heap[child + 1], heap[child]);
		if (!precedes(heap[child], timer)) {
			break;
		}
		move(all, child, i);
	}
	heap[i] = timer;
	if (all->timer_index.cap != 0) {
		cn_timer_index_add(&all->timer_index, i, timer);
	}
}

/** The buffer must have room. */
static void push(struct cn_sessions *all, struct cn_service_timer timer)
{
	cn_assert(all->timers.data + all->timers.len + sizeof timer <=
		  all->timers.memory + all->timers.cap);
	if (count(all) == all->timer_index.cap) {
		cn_timer_index_drop(&all->timer_index);
	}
	all->timers.len += sizeof timer;
	sift(all, count(all) - 1, timer);
}

static void take_out(struct cn_sessions *all, size_t i)
{
	cn_assert(i < count(all));
	all->timers.len -= sizeof(struct cn_service_timer);
	if (all->timer_index.cap != 0) {
		cn_timer_index_remove(&all->timer_index, i);
	}
	if (i == count(all)) {
		return;
	}
	if (all->timer_index.cap != 0) {
		cn_timer_index_remove(&all->timer_index, count(all));
	}
	sift(all, i, heap_of(all)[count(all)]);
}

/** Searches depth first, and skips subtrees of later timers. @return its place, or count() */
static size_t find(const struct cn_sessions *all, struct cn_service_timer timer)
{
	for (size_t i = 0;;) {
		if (i < count(all) && precedes(heap_of(all)[i], timer)) {
			i = 2 * i + 1;
			continue;
		}
		if (i < count(all) && !precedes(timer, heap_of(all)[i])) {
			return i;
		}
		while (i != 0 && i % 2 == 0) {
			i = (i - 1) / 2;
		}
		if (i++ == 0) {
			return count(all);
		}
	}
}

static uint64_t hash_with(const struct cn_service_op *op)
{
	return cn_hash(CN_HASH_INIT, &op->timer, sizeof op->timer);
}

cs_error_t cn_sessions_wake_at(struct cn_sessions *all, uint64_t time_ns, uint64_t tag)
{
	if (all->applying == NULL || !cn_sessions_begun(all)) {
		return CS_ERR_BAD_OPERATION;
	}
	all->output = XXH3_64bits_withSeed((uint64_t[]){time_ns, tag}, 2 * sizeof tag, all->output);
	if (count(all) >= all->limits.timers) {
		return CS_ERR_NO_SPACE;
	}
	if (cn_buffer_reserve(&all->timers, sizeof(struct cn_service_timer)) == NULL) {
		all->failed = true;
		return CS_ERR_NO_MEMORY;
	}
	push(all, (struct cn_service_timer){time_ns, tag});
	return CS_OK;
}

/* It counts in `output`, or a replica that keeps the timers would differ only at their limit. */
cs_error_t cn_sessions_cancel_timer(struct cn_sessions *all, uint64_t time_ns, uint64_t tag)
{
	const struct cn_service_timer timer = {time_ns, tag};
	struct cn_timer_index *index = &all->timer_index;
	size_t i;

	if (all->applying == NULL || !cn_sessions_begun(all)) {
		return CS_ERR_BAD_OPERATION;
	}
	if (time_ns <= all->applying->time_ns) {
		return CS_ERR_TIMEOUT;
	}
	i = index->cap != 0 || cn_timer_index_build(index, heap_of(all), count(all))
		    ? cn_timer_index_find(index, heap_of(all), timer)
		    : find(all, timer);
	if (i >= count(all)) {
		return CS_ERR_NOT_EXIST;
	}
	all->output = XXH3_64bits_withSeed(&timer, sizeof timer, ~all->output);
	take_out(all, i);
	return CS_OK;
}

uint64_t cn_sessions_next_timer(const struct cn_sessions *all)
{
	return count(all) != 0 ? heap_of(all)[0].time_ns : UINT64_MAX;
}

size_t cn_sessions_due_timers(
	struct cn_sessions *all, uint64_t time_ns, struct cn_service_op *ret, size_t max)
{
	size_t n = 0;

	for (; n < max && count(all) != 0 && heap_of(all)[0].time_ns <= time_ns; n++) {
		ret[n] = (struct cn_service_op){.kind = CN_OP_TIMER};
		ret[n].timer.time_ns = heap_of(all)[0].time_ns;
		ret[n].timer.tag = heap_of(all)[0].tag;
		ret[n].timer.after = n == 0 ? all->state.fired : hash_with(&ret[n - 1]);
		take_out(all, 0);
	}
	for (size_t i = 0; i < n; i++) {
		push(all, (struct cn_service_timer){ret[i].timer.time_ns, ret[i].timer.tag});
	}
	return n;
}

bool cn_sessions_fire(struct cn_sessions *all, const struct cn_service_op *op, uint64_t time_ns)
{
	size_t i;

	/* An entry gets its time when it is sent, and the writer's clock may have stepped back. */
	if (op->timer.after != all->state.fired || time_ns < op->timer.time_ns) {
		return false;
	}
	all->state.fired = hash_with(op);
	/* A reader of the log that runs no program has no pending timers. */
	i = find(all, (struct cn_service_timer){op->timer.time_ns, op->timer.tag});
	if (i != count(all)) {
		take_out(all, i);
	}
	return true;
}
