/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices that this node may have been restored from a snapshot of its memory. Pure.
 *
 * A restored node would use its counters and IVs a second time, so it has to begin a new epoch
 * (replay.h). Nothing on its own host need show the restore, but the pings of other Coronet nodes
 * carry their clocks. If the monotonic clock was restored too, theirs have jumped ahead of it. If
 * not, no ping has come for a long time. A pause or a partition looks the same; the new epoch then
 * costs one round trip.
 */
#ifndef CN_KNET_ROLLBACK_H
#define CN_KNET_ROLLBACK_H

#include "dataplane/transport/knet/replay.h"

/** A peer's clock that gains more than this at once counts as a jump. */
#define CN_ROLLBACK_JUMP CN_MS(500)

/** One peer's clock, relative to ours. Zeroed, it is unknown. */
struct cn_rollback_clock {
	uint64_t epoch; /**< the peer's, in which `lead` was measured; 0: none */
	uint64_t lead;  /**< its clock minus ours, modulo 2^64, at the least delayed ping [ns] */
	cn_ns at;       /**< when `lead` was last updated */
};

/** What all peers' pings share. Zeroed, none has come. */
struct cn_rollback {
	cn_ns ping_at; /**< when the last one came */
};

/**
 * Judges an authenticated ping with a trailer. Replays do no harm: those of the clock's epoch show
 * an earlier time, and the others are ignored.
 *
 * @param clock of the ping's sender
 * @param fresh replay protection has accepted the ping
 * @param limit so long a time without any ping is suspect
 * @return true: begin a new epoch before answering. @role owner
 */
CN_MUST_CHECK bool cn_rollback_suspected(struct cn_rollback *r, struct cn_rollback_clock *clock,
	const struct cn_knet_packet *ping, bool fresh, cn_ns limit, cn_ns now);

#endif
