/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status that a replica reports for the administrator. It travels as an ordered message of kind
 * CN_NATIVE_KIND_REPORT, which every daemon takes for its status page and gives to no member. The
 * encoding is little-endian; a later version may append fields. Pure.
 */
#ifndef CN_REPLICA_REPORT_H
#define CN_REPLICA_REPORT_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A replica reports at least so often. */
#define CN_REPLICA_REPORT_INTERVAL CN_SEC(1)
/** A report of this age says nothing about the present: its replica may hang. */
#define CN_REPLICA_REPORT_STALE CN_SEC(3)

#define CN_REPLICA_REPORT_VOTERS 32u
/** Bytes of the sentence, with its terminator. */
#define CN_REPLICA_REPORT_WHY 200u
/** Longest encoding [bytes]. */
#define CN_REPLICA_REPORT_MAX (72u + 4u * CN_REPLICA_REPORT_VOTERS + CN_REPLICA_REPORT_WHY)

/** The values of enum coronet_replica_state. */
enum cn_replica_report_state {
	CN_REPLICA_REPORT_WAITING = 1,
	CN_REPLICA_REPORT_LOADING = 2,
	CN_REPLICA_REPORT_NO_QUORUM = 3,
	CN_REPLICA_REPORT_READY = 4
};

/** Zero what does not apply. */
struct cn_replica_report {
	uint64_t ring;       /**< of the replica's last view */
	uint64_t index;      /**< of the last write that it has applied */
	uint64_t lag;        /**< writes that it knows to be committed and has not applied */
	uint64_t loaded;     /**< of the snapshot that it is loading [bytes] */
	uint64_t disk_bytes; /**< its log and snapshots */
	uint64_t disk_free;  /**< on their file system [bytes] */
	uint64_t rollbacks;  /**< times that acknowledged writes may have been lost */
	uint32_t id;         /**< of a durable replica */
	uint32_t reason;     /**< the code of `why`; 0: nothing keeps it from working */
	uint8_t state;       /**< enum cn_replica_report_state */
	bool durable;
	/**
	 * It can be part of a majority now: it has caught up with the history; a durable one also
	 * votes, is not marked, and its disk takes writes.
	 */
	bool is_copy;
	/** The number that majorities are of: the voting set's size, or else `replicas`. */
	uint8_t replicas;
	uint32_t voters[CN_REPLICA_REPORT_VOTERS]; /**< [replicas] their ids, if it is durable */
	char why[CN_REPLICA_REPORT_WHY];           /**< a sentence for people; or empty */
};

/**
 * @param dst [CN_REPLICA_REPORT_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_replica_report_encode(const struct cn_replica_report *r, uint8_t *dst);

/**
 * @param ret its sentence is printable ASCII; other bytes have become '?'
 * @return false: malformed
 * @role any
 */
CN_MUST_CHECK bool cn_replica_report_decode(
	const uint8_t *data, size_t len, struct cn_replica_report *ret);

#endif
