/* SPDX-License-Identifier: BSD-3-Clause */
/* A binary heap of clients, ordered by the ticket and then the time of each one's first marker. */
#ifndef CN_MARKER_HEAP_H
#define CN_MARKER_HEAP_H

#include <stdint.h>

struct cn_client;

struct cn_marker_heap {
	struct cn_client **of; /**< [1 + the most clients] of[1] is the oldest; of[0] is unused */
	uint32_t n;
};

/** Adds a client, or moves it after its marker has changed. @role owner */
void cn_marker_heap_update(struct cn_marker_heap *h, struct cn_client *c);
/** Removes a client, if it is in the heap. @role owner */
void cn_marker_heap_remove(struct cn_marker_heap *h, struct cn_client *c);

#endif
