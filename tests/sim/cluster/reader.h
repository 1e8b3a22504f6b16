/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How fast a simulated client reads. Its events reach the trace at once; the backlog that the IPC
 * server would keep is only a number, judged by the daemon's own watermarks.
 */
#ifndef CN_READER_H
#define CN_READER_H

#include "ipc-shm/proto/service.h"
#include "tests/sim/rng.h"

#include <stdbool.h>
#include <stdint.h>

/** The only group whose readers turn slow; its senders flood it. */
#define CN_READER_GROUP 0u
/** Longest payload in a run with slow readers [bytes]. */
#define CN_READER_PAYLOAD_MAX 6000u
/** ipc.client_backlog of such a run [bytes]. */
#define CN_READER_BOUND (4u << 20)

struct cn_node;

/** One client as a reader. The functions that change it return true if its lag has changed. */
struct cn_reader {
	struct cn_node *node;
	uint32_t pid;
	uint32_t backlog; /**< [bytes]; 0: it keeps up */
	enum cn_lag lag;
};

/** Some time has passed: it turns slow, stands still, reads a little, or catches up. */
bool cn_reader_step(struct cn_reader *r, struct cn_rng *rng);
/** An event of len bytes has come for it. */
bool cn_reader_event(struct cn_reader *r, uint32_t len);
/** It has read everything, or is gone. */
bool cn_reader_clear(struct cn_reader *r);

#endif
