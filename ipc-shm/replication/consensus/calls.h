/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of a durable replica's state that hold what the program and the server have asked for.
 */
#ifndef CN_DURABLE_CALLS_H
#define CN_DURABLE_CALLS_H

#include "ipc-shm/replication/consensus/service.h"
#include "ipc-shm/replication/consensus/state.h"

/** writes.c */
struct cn_durable_window {
	struct cn_durable_ring ring; /**< the open writes, as a WRITES message has them */
	size_t cost;                 /**< of those as entries [bytes] */
	uint64_t epoch;              /**< that the next three fields refer to */
	uint64_t unsent;             /**< an offset */
	uint64_t n_sent, n_delivered;
	uint64_t n_written, n_ever_sent, n_done;
	uint64_t n_ops, n_ops_done; /**< among those; the program's numbers leave them out */
	uint64_t n_calls;           /**< open operations that are clients' requests or closes, */
	size_t calls_cost;          /**< and their part of `cost` */
};

/** reads.c */
struct cn_durable_reads {
	enum { CN_ROUND_NONE, CN_ROUND_SENT, CN_ROUND_ORDERED, CN_ROUND_CONFIRMED } round;
	uint64_t epoch, number; /**< of the round's READ */
	uint64_t rank, index;   /**< its number among the epoch's, and the head there */
	struct cn_durable_read_count {
		uint64_t n_asked, n_done;
		uint64_t n_sent; /**< the round stands for so many */
	} program, service;
};

/** service.c and export.c */
struct cn_durable_service {
	struct cn_sessions sessions;
	struct cn_durable_observer observer;
	uint64_t proposed_in; /**< the epoch in which it has called for sessions to begin */
	uint64_t progress;    /**< the applied index and the reads done, added up */
	cn_ns waits_since;    /**< for that to move, with an own write or read open */
	struct cn_durable_io io;
	uint64_t read_limit; /**< the index that was applied when `io` was submitted */
	uint64_t hold_index;
	uint64_t export_base;  /**< the length of the log when a mirror's snapshot began [bytes] */
	uint64_t exported_len; /**< of that snapshot [bytes] */
};

#endif
