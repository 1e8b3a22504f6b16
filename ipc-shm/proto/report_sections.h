/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sections at the end of a replica's report (replica_report.h). Each is a type (1 byte), a
 * length (2 bytes, little-endian) and a body. A reader skips the types that it does not know and
 * the end of a body that is longer than it expects. A body is sent without its trailing zero bytes,
 * and not at all if it has no others, so zero must mean "nothing to report". Pure.
 *
 * To add a section, give it a type and a member below, and a row in the table of report_sections.c.
 * The daemon and its status page need no change: cn_replica_query_sections() has the new member.
 * To add a field to a released section, append it to the body.
 */
#ifndef CN_REPORT_SECTIONS_H
#define CN_REPORT_SECTIONS_H

#include "ipc-shm/proto/report_fitness.h"
#include "ipc-shm/proto/report_logic.h"
#include "ipc-shm/proto/report_past.h"
#include "rings/base/durations.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Longest body of one section, and longest encoding of all sections together [bytes]. */
#define CN_REPORT_SECTION_MAX  768u
#define CN_REPORT_SECTIONS_MAX 2816u

/** The numbers travel. */
enum cn_report_section_type {
	CN_SECTION_TIMES = 1,
	CN_SECTION_LOGIC = 2,
	CN_SECTION_SPANS = 3,
	CN_SECTION_REFUSALS = 5,
	CN_SECTION_ACTIVITY = 9,
	CN_SECTION_FITNESS = 10,
	CN_SECTION_PAST = 11,
	CN_SECTION_DAMAGE = 12,
	CN_SECTION_SNAPSHOT = 16,
};

enum cn_replica_time {
	CN_TIME_COMMIT, /**< from an own write, or an own client's request, until it is applied */
	CN_TIME_SYNC,   /**< of a synced write to the directory */
	CN_TIME_APPLY,  /**< of a call of apply() */
	CN_TIME_N
};

/** Why a replica has called an election. The numbers travel. */
enum cn_election_cause {
	CN_ELECT_OTHER = 0,
	CN_ELECT_RING = 1,      /**< the ring's membership has changed */
	CN_ELECT_JOIN = 2,      /**< a replica has joined, or the group is being founded */
	CN_ELECT_LEAVE = 3,     /**< a replica has left */
	CN_ELECT_TIMEOUT = 4,   /**< something was open, and nothing moved */
	CN_ELECT_SUSPICION = 5, /**< the sequencer did not answer */
	CN_ELECT_RESIGN = 6,    /**< the sequencer lags, differs, is full or was removed */
	CN_ELECT_HAND_OVER = 7, /**< the sequencer has stopped as planned, or another was chosen */
	CN_ELECT_TAKEOVER = 8,  /**< a writer replaces an idle sequencer */
	CN_ELECT_MODE = 9,      /**< between direct and ordered epochs */
	CN_ELECT_DISK = 10,     /**< the directory was loaded again after a failure */
	CN_ELECT_N
};

/** Of a durable replica, since its start. */
struct cn_replica_activity {
	bool is_known;
	uint64_t epoch;              /**< the last that it saw begin */
	uint64_t commits;            /**< calls of apply() since it was first ready */
	uint64_t commits_per_1000_s; /**< their rate in about the last second */
	/** Those that it has called, so the sum over the replicas is the group's. */
	uint64_t elections[CN_ELECT_N];
};

#define CN_REFUSAL_LINES    4u
#define CN_REFUSAL_TEXT_MAX 176u /**< with its NUL [bytes] */

/** Clients of one host that a replica has refused for one cause. */
struct cn_refusal {
	uint32_t count;                 /**< since the last such line */
	uint64_t time_s;                /**< of the last, since 1970 */
	char text[CN_REFUSAL_TEXT_MAX]; /**< its address and the cause */
};

struct cn_refusal_report {
	uint64_t n_lines;                          /**< since the replica's start */
	struct cn_refusal lines[CN_REFUSAL_LINES]; /**< the last; line n is at n % their number */
};

/** Of a program that repairs the blocks of its own state. */
struct cn_damage_report {
	bool is_known;
	bool is_waiting;     /**< a block is damaged, and a replica that may have it is silent */
	bool is_lost;        /**< no replica has that block */
	uint64_t n_repaired; /**< since the program's start */
	uint64_t offset;     /**< of that block [bytes] */
};

/** Of a durable replica whose snapshots copy its state. */
struct cn_snapshot_report {
	uint64_t index;     /**< of its last snapshot, or 0 */
	uint64_t round_len; /**< the log after which it takes the next; 0: unknown [bytes] */
	uint64_t claim;     /**< not 0: it takes one at this index, and the other voters wait */
};

struct cn_report_sections {
	struct cn_logic_report logic;
	struct cn_spans_report spans;
	struct cn_durations times[CN_TIME_N]; /**< of a durable replica, since its start */
	struct cn_replica_activity activity;
	struct cn_refusal_report refusals;
	struct cn_fitness_report fitness;
	struct cn_past_report past;
	struct cn_damage_report damage;
	struct cn_snapshot_report snapshot;
};

/** The reported doubts, and those that follow from the verdict on the replies. @role any */
static inline uint32_t cn_doubts_of(const struct cn_report_sections *s)
{
	return s->fitness.doubts | cn_doubts_of_replies(s->logic.verdict);
}

/**
 * @param dst [CN_REPORT_SECTIONS_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_report_sections_encode(const struct cn_report_sections *s, uint8_t *dst);

/**
 * Accepts any bytes. A section that is cut off reads as zero: a daemon keeps only as much of a
 * report as its own release can produce.
 *
 * @param ret its counts are within their arrays, and its text is printable ASCII. Its enums are
 * unchecked, since a later release may know more values.
 * @role any
 */
void cn_report_sections_decode(const uint8_t *data, size_t len, struct cn_report_sections *ret);

#endif
