/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a durable replica measures for its operator: commits, times and elections. The protocol
 * reads none of it. Every write and every call of apply() is counted, but the clock is not read for
 * each, since that would cost several percent of a small write.
 */
#ifndef CN_DURABLE_METER_H
#define CN_DURABLE_METER_H

#include "ipc-shm/proto/replica_report.h"

struct cn_durable;

/** Enough for writes that stay open for hours; see STAMP_PRECISION. A power of 2. */
#define CN_METER_STAMPS 1024u
/** Own proposals on their way whose causes are remembered. */
#define CN_METER_PROPOSALS 8u

struct cn_durable_meter {
	struct cn_durations times[CN_TIME_N];
	struct cn_replica_activity activity;

	/* The time in apply() is taken in laps, between two readings of the clock. */
	cn_ns lap_began;
	uint32_t n_lapped;   /**< calls of this tick before the lap */
	uint32_t lap_bucket; /**< of the last single call; the next is likely to be there too */
	cn_ns usual_call;    /**< the mean of the last lap with several calls */

	/* The rate of commits. */
	cn_ns rate_since;
	uint64_t rate_base; /**< `activity.commits` at that time */

	enum cn_election_cause due;                          /**< of the next own proposal */
	enum cn_election_cause proposed[CN_METER_PROPOSALS]; /**< by epoch */

	/* When the open writes were made. A stamp holds until the next stamp's first write. */
	uint64_t n_timed; /**< own writes whose commit time has been counted */
	uint32_t oldest, n_stamps;
	struct cn_meter_stamp {
		uint64_t n_before; /**< own writes */
		cn_ns at;
	} stamps[CN_METER_STAMPS];
};

/** Notes the time of the next own write, and of those that will share its message. @role owner */
void cn_meter_stamp_write(struct cn_durable *d);
/** Counts the calls of apply() since `lap_began`, and begins the next lap. @role owner */
void cn_meter_lap(struct cn_durable *d, cn_ns now);
/**
 * Ends a tick's calls of apply() and done().
 *
 * @param now 0 if there was no call of apply()
 * @role owner
 */
void cn_meter_end_slice(struct cn_durable *d, cn_ns now);

/** Notes that an own proposal of this epoch was sent. @role owner */
void cn_meter_note_proposal(struct cn_durable *d, uint64_t epoch);
/** Counts the election that has just opened, if this replica has proposed it. @role owner */
void cn_meter_count_election(struct cn_durable *d);
/** Counts the election of a sequencer that has left as planned, at one replica. @role owner */
void cn_meter_count_hand_over(struct cn_durable *d, uint64_t leaver);

#endif
