/* SPDX-License-Identifier: BSD-3-Clause */
/* The start of the plays in which replica A has a state far longer than its shortest log. */
#ifndef CN_DURABLE_LARGE_STATE_H
#define CN_DURABLE_LARGE_STATE_H

#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

#define STATE_LEN 400000u

static inline void begin_with_large_state(uint32_t n_replicas)
{
	begin(n_replicas);
	a->chunk_len = 1000;
	a->n_copies = STATE_LEN / a->chunk_len;
	write_some(a, 20, 7000);
	assert_true(a->d->log.snapshot_len > STATE_LEN);
}

#endif
