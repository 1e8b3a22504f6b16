/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node's disk in the simulator: it holds the ring number and counts the daemon's starts. Writes
 * may be slow, and may fail for a while or until the daemon ends. Called by node.c.
 */
#ifndef CN_DISK_H
#define CN_DISK_H

#include "rings/base/time.h"
#include "tests/sim/rng.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_node;

/** One disk; all zero when it is new. */
struct cn_disk {
	uint64_t stored;   /**< the ring number on it */
	uint64_t starts;   /**< the start number on it */
	uint64_t wanted;   /**< the ring number of the latest write */
	cn_ns idle_at;     /**< when it has finished its writes */
	cn_ns fails_until; /**< writes fail before this time */
	bool failed;       /**< the last write that has ended did */
	bool unreported;   /**< the daemon does not know that result yet */
	struct cn_rng rng;
};

/** Whether disks fail in the run with this seed. The run's other draws do not depend on it. */
bool cn_disk_fails_in_run(uint64_t seed);

/** The daemon starts, which it does only on a working disk. Completes the CN_TR_START record. */
void cn_disk_start(struct cn_node *n);

/** Begins to write a ring number. env: the node. */
void cn_disk_write(void *env, uint64_t ring_seq);

/** Gives membership the result of the last write, if it is new; now: by the node's clock. */
void cn_disk_report(struct cn_node *n, cn_ns now);

#endif
