/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A ring of fixed-size elements between one producer and one consumer of the same process. The
 * planes pass commands, events and frames through it, by value or as pointers; so do actors that
 * share one thread. It never blocks, allocates or wakes anybody (rings/wake does that).
 */
#ifndef CN_SPSC_H
#define CN_SPSC_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Largest capacity [elements]. */
#define CN_SPSC_CAP_MAX (1u << 30)

struct cn_spsc;

/**
 * Memory that a ring needs.
 *
 * @param cap       capacity [elements, a power of two, at most CN_SPSC_CAP_MAX]
 * @param elem_size size of one element [bytes, at least 1]
 * @return bytes, a multiple of CN_CACHE_LINE
 * @role any
 */
size_t cn_spsc_size(uint32_t cap, uint32_t elem_size);

/**
 * Makes an empty ring. Done before the other side hears of it.
 *
 * @param mem       [cn_spsc_size() bytes, aligned to CN_CACHE_LINE]. The caller's; lives as long as
 *                  the ring. There is nothing to undo.
 * @param cap       as given to cn_spsc_size()
 * @param elem_size as given to cn_spsc_size()
 * @return the ring, at mem
 * @role any
 */
struct cn_spsc *cn_spsc_init(void *mem, uint32_t cap, uint32_t elem_size);

/**
 * Appends up to n elements and publishes them together.
 *
 * @param s     ring; the caller is its producer
 * @param elems [n elements], copied
 * @param n     number of elements
 * @return how many were taken, from the front of elems; fewer than n if the ring is full
 * @role any (the producer)
 */
CN_MUST_CHECK uint32_t cn_spsc_enqueue(struct cn_spsc *s, const void *elems, uint32_t n);

/**
 * Takes up to max elements, oldest first.
 *
 * @param s   ring; the caller is its consumer
 * @param ret [max elements], written from the front
 * @param max room in ret [elements]
 * @return how many were copied
 * @role any (the consumer)
 */
CN_MUST_CHECK uint32_t cn_spsc_dequeue(struct cn_spsc *s, void *ret, uint32_t max);

/**
 * Elements that an enqueue would take now; more as the consumer goes on.
 *
 * @param s ring; the caller is its producer
 * @return free elements
 * @role any (the producer)
 */
uint32_t cn_spsc_room(struct cn_spsc *s);

/** @return true if n elements are free. Mostly reads nothing shared. @role any (the producer) */
bool cn_spsc_has_room(struct cn_spsc *s, uint32_t n);

/**
 * Elements that a dequeue would find now; more as the producer goes on.
 *
 * @param s ring; the caller is its consumer
 * @return waiting elements
 * @role any (the consumer)
 */
uint32_t cn_spsc_count(struct cn_spsc *s);

/**
 * Capacity.
 *
 * @param s ring
 * @return elements
 * @role any
 */
uint32_t cn_spsc_cap(const struct cn_spsc *s);

#endif
