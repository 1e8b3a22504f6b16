/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring of fixed-size elements; see spsc.h. Each side keeps a copy of the other's index and
 * looks at the real one only when the copy does not suffice, so that in a steady flow the index
 * lines cross between the cores once a burst. May not block, allocate or make a system call.
 *
 * A producer that finds the ring empty starts again at its beginning instead of walking on: a large
 * ring through which little goes keeps to a few pages, in memory as in the caches.
 */
#include "rings/ring/spsc.h"

#include "rings/base/assert.h"

#include <stdatomic.h>
#include <string.h>

/** The producer looks whether it may start again after so many bytes of elements; then, until it
 * may, after so many elements: odd, so that it does not keep step with bursts. */
#define REWIND_BYTES 4096u
#define LOOK_AGAIN   7u

/*
 * Indexes only grow; 64 bits do not wrap. An element's place is its index modulo the capacity. Each
 * side's line has a spare one behind it, because processors fetch lines in pairs.
 */
struct cn_spsc {
	uint64_t mask;
	uint32_t elem_size;
	uint32_t rewind; /**< the same as REWIND_BYTES [elements] */
	/* Written by the producer, rarely: behind the element before this one comes the one at the
	 * next multiple of the capacity. */
	_Atomic uint64_t skip;
	uint8_t pad_const[2 * CN_CACHE_LINE - 24];
	/* The producer's: end of what may be read, its copy of tail, when to think of a rewind. */
	_Atomic uint64_t head;
	uint64_t seen_tail;
	uint64_t look_at;
	uint8_t pad_head[2 * CN_CACHE_LINE - 24];
	/* The consumer's: end of what may be overwritten, and its copy of head. */
	_Atomic uint64_t tail;
	uint64_t seen_head;
	uint8_t pad_tail[2 * CN_CACHE_LINE - 16];
	uint8_t elems[];
};

_Static_assert(offsetof(struct cn_spsc, head) == 2 * CN_CACHE_LINE, "head shares a line");
_Static_assert(offsetof(struct cn_spsc, tail) == 4 * CN_CACHE_LINE, "tail shares a line");
_Static_assert(offsetof(struct cn_spsc, elems) % CN_CACHE_LINE == 0, "elements share a line");

static uint8_t *elem_at(struct cn_spsc *s, uint64_t idx);
static void copy(void *dst, const void *src, size_t n);

size_t cn_spsc_size(uint32_t cap, uint32_t elem_size)
{
	size_t bytes = sizeof(struct cn_spsc) + (size_t)cap * elem_size;

	return CN_ALIGN_UP(bytes, (size_t)CN_CACHE_LINE);
}

struct cn_spsc *cn_spsc_init(void *mem, uint32_t cap, uint32_t elem_size)
{
	struct cn_spsc *s = mem;

	cn_assert(CN_IS_POW2(cap) && cap <= CN_SPSC_CAP_MAX && elem_size != 0);
	cn_assert((uintptr_t)mem % CN_CACHE_LINE == 0);
	s->mask = cap - 1;
	s->elem_size = elem_size;
	s->rewind = CN_MAX(REWIND_BYTES / elem_size, 1u);
	atomic_init(&s->skip, 0);
	atomic_init(&s->head, 0);
	atomic_init(&s->tail, 0);
	s->seen_tail = 0;
	s->look_at = s->rewind;
	s->seen_head = 0;
	return s;
}

/* The index of the element that follows on those before idx. */
static uint64_t follow(const struct cn_spsc *s, uint64_t idx)
{
	/* relaxed: who looks for an element behind a skip has acquired a head that was published
	 * after it; and the producer cannot skip again before the consumer has followed. */
	return idx == atomic_load_explicit(&s->skip, memory_order_relaxed)
		       ? (idx + s->mask) & ~s->mask
		       : idx;
}

/* Free elements, seen from the producer; reads the consumer's index if the copy yields < want. */
static uint32_t room(struct cn_spsc *s, uint64_t head, uint32_t want)
{
	uint64_t cap = s->mask + 1;
	uint64_t used = head - follow(s, s->seen_tail);

	if (cap - used < want) {
		/* Pairs with the release of tail in advance(): its reads are done, we may
		 * overwrite. */
		s->seen_tail = atomic_load_explicit(&s->tail, memory_order_acquire);
		used = head - follow(s, s->seen_tail);
	}
	cn_dassert(used <= cap);
	return (uint32_t)(cap - used);
}

/* The oldest waiting element, and how many there are, seen from the consumer; looks at the
 * producer's index if the copy yields < want. */
static uint64_t front(struct cn_spsc *s, uint32_t want, uint32_t *ret_n)
{
	/* relaxed: our own index */
	uint64_t tail = atomic_load_explicit(&s->tail, memory_order_relaxed);

	if (s->seen_head == tail || s->seen_head - follow(s, tail) < want) {
		/* Pairs with the release of head in cn_spsc_enqueue(): the elements are there. */
		s->seen_head = atomic_load_explicit(&s->head, memory_order_acquire);
	}
	if (s->seen_head != tail) {
		tail = follow(s, tail);
	}
	cn_dassert(s->seen_head - tail <= s->mask + 1);
	*ret_n = (uint32_t)(s->seen_head - tail);
	return tail;
}

/* Gives what is before tail back to the producer. */
static void advance(struct cn_spsc *s, uint64_t tail)
{
	/* Pairs with the acquire of tail in room() and where_to(). */
	atomic_store_explicit(&s->tail, tail, memory_order_release);
}

/* The index of the next element that is put in: at the ring's beginning, if that is behind and the
 * ring is seen to be empty. */
static uint64_t where_to(struct cn_spsc *s)
{
	/* relaxed: our own index */
	uint64_t head = atomic_load_explicit(&s->head, memory_order_relaxed);

	if (head < s->look_at) {
		return head;
	}
	/* Pairs with the release of tail in advance(): the consumer followed an earlier skip. */
	s->seen_tail = atomic_load_explicit(&s->tail, memory_order_acquire);
	if (s->seen_tail != head) {
		s->look_at = head + LOOK_AGAIN;
		return head;
	}
	if ((head & s->mask) >= s->rewind) {
		/* relaxed: the release of head publishes it */
		atomic_store_explicit(&s->skip, head, memory_order_relaxed);
		head = follow(s, head);
	}
	s->look_at = head + s->rewind;
	return head;
}

uint32_t cn_spsc_enqueue(struct cn_spsc *s, const void *elems, uint32_t n)
{
	size_t size = s->elem_size;
	uint64_t head;
	uint32_t done;
	uint32_t first;

	if (n == 0) {
		return 0; /* a skip is published with the element behind it */
	}
	head = where_to(s);
	done = room(s, head, n);
	done = CN_MIN(n, done);
	if (done == 0) {
		return 0;
	}
	first = (uint32_t)CN_MIN(done, s->mask + 1 - (head & s->mask));
	copy(elem_at(s, head), elems, first * size);
	if (first < done) {
		copy(s->elems, (const uint8_t *)elems + first * size, (done - first) * size);
	}
	/* Pairs with the acquire of head in front(). */
	atomic_store_explicit(&s->head, head + done, memory_order_release);
	return done;
}

/* Copies the n elements from tail on out, and frees them. Returns n. */
static CN_NOINLINE uint32_t take(struct cn_spsc *s, void *ret, uint64_t tail, uint32_t n)
{
	size_t size = s->elem_size;
	uint32_t first = (uint32_t)CN_MIN(n, s->mask + 1 - (tail & s->mask));

	copy(ret, elem_at(s, tail), first * size);
	if (first < n) {
		copy((uint8_t *)ret + first * size, s->elems, (n - first) * size);
	}
	advance(s, tail + n);
	return n;
}

uint32_t cn_spsc_dequeue(struct cn_spsc *s, void *ret, uint32_t max)
{
	uint32_t n_there;
	uint64_t tail = front(s, max, &n_there);

	return n_there == 0 || max == 0 ? 0 : take(s, ret, tail, CN_MIN(max, n_there));
}

bool cn_spsc_has_room(struct cn_spsc *s, uint32_t n)
{
	/* relaxed: our own index */
	return room(s, atomic_load_explicit(&s->head, memory_order_relaxed), n) >= n;
}

uint32_t cn_spsc_room(struct cn_spsc *s)
{
	/* relaxed: our own index */
	uint64_t head = atomic_load_explicit(&s->head, memory_order_relaxed);

	return room(s, head, cn_spsc_cap(s));
}

uint32_t cn_spsc_count(struct cn_spsc *s)
{
	uint32_t n;

	(void)front(s, cn_spsc_cap(s), &n); /* only the number is wanted */
	return n;
}

uint32_t cn_spsc_cap(const struct cn_spsc *s)
{
	return (uint32_t)(s->mask + 1);
}

static uint8_t *elem_at(struct cn_spsc *s, uint64_t idx)
{
	return s->elems + (size_t)(idx & s->mask) * s->elem_size;
}

/* One pointer at a time is the usual case; a constant size saves the call. */
static void copy(void *dst, const void *src, size_t n)
{
	if (n == sizeof(uint64_t)) {
		memcpy(dst, src, sizeof(uint64_t));
	} else {
		memcpy(dst, src, n);
	}
}
