/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The triple buffer of snapshots; see snapshots.h.
 */
#include "dataplane/core/snapshots.h"

#include <stdlib.h>

/** Set in `spare` while that snapshot is newer than the reader's. */
#define UNREAD 4u

/* The three indexes are a permutation. They change a few times a second, so they share a line. */
struct cn_snapshots {
	uint32_t writing; /**< the poll thread's */
	uint32_t reading; /**< the control thread's */
	uint32_t spare;   /**< atomic */
	struct cn_snapshot buffer[3];
};

struct cn_snapshots *cn_snapshots_alloc(void)
{
	struct cn_snapshots *s = calloc(1, sizeof *s);

	if (s != NULL) {
		s->reading = 1;
		s->spare = 2;
	}
	return s;
}

struct cn_snapshot *cn_snapshots_next(struct cn_snapshots *s)
{
	return &s->buffer[s->writing];
}

void cn_snapshots_publish(struct cn_snapshots *s)
{
	/* Pairs with the exchange in cn_snapshots_latest(), in both directions. */
	s->writing = __atomic_exchange_n(&s->spare, s->writing | UNREAD, __ATOMIC_ACQ_REL) % UNREAD;
}

const struct cn_snapshot *cn_snapshots_latest(struct cn_snapshots *s)
{
	/* Relaxed: only this thread clears the bit. */
	if ((__atomic_load_n(&s->spare, __ATOMIC_RELAXED) & UNREAD) != 0) {
		/* Pairs with the exchange in cn_snapshots_publish(), in both directions. */
		s->reading = __atomic_exchange_n(&s->spare, s->reading, __ATOMIC_ACQ_REL) % UNREAD;
	}
	return &s->buffer[s->reading];
}
