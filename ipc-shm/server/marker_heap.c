/* SPDX-License-Identifier: BSD-3-Clause */
/* The heap of clients with markers; see marker_heap.h. */
#include "ipc-shm/server/marker_heap.h"

#include "ipc-shm/server/desk_client.h"

static bool is_older(const struct cn_client *a, const struct cn_client *b)
{
	const struct cn_marker_search *x = &a->markers;
	const struct cn_marker_search *y = &b->markers;

	return x->ticket != y->ticket ? x->ticket < y->ticket : x->time_ns < y->time_ns;
}

static void place(struct cn_marker_heap *h, struct cn_client *c, uint32_t idx)
{
	h->of[idx] = c;
	c->markers.heap_idx = idx;
}

/** Puts a client where it belongs, starting from a free place. */
static void sift(struct cn_marker_heap *h, struct cn_client *c, uint32_t idx)
{
	for (; idx > 1 && is_older(c, h->of[idx / 2]); idx /= 2) {
		place(h, h->of[idx / 2], idx);
	}
	for (uint32_t child; (child = 2 * idx) <= h->n; idx = child) {
		child += child < h->n && is_older(h->of[child + 1], h->of[child]);
		if (!is_older(h->of[child], c)) {
			break;
		}
		place(h, h->of[child], idx);
	}
	place(h, c, idx);
}

void cn_marker_heap_update(struct cn_marker_heap *h, struct cn_client *c)
{
	sift(h, c, c->markers.heap_idx != 0 ? c->markers.heap_idx : ++h->n);
}

void cn_marker_heap_remove(struct cn_marker_heap *h, struct cn_client *c)
{
	const uint32_t idx = c->markers.heap_idx;

	c->markers.heap_idx = 0;
	if (idx != 0 && idx != h->n--) {
		sift(h, h->of[h->n + 1], idx);
	}
}
