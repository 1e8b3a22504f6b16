/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Begins a new epoch (replay.h) if this node may have been restored from a snapshot of its memory,
 * after which it would use its counters, IVs and AES-GCM nonces a second time. Pure.
 *
 * If the monotonic clock was not restored, it has jumped. If it was, nothing on this host need show
 * the restore; but the pings of other Coronet nodes carry their clocks, which have jumped ahead of
 * ours. A long pause looks the same, and the new epoch then costs one round trip.
 */
#ifndef CN_KNET_ROLLBACK_H
#define CN_KNET_ROLLBACK_H

#include "dataplane/transport/knet/replay.h"

struct cn_knet;
struct cn_knet_peer;

/** One peer's clock, relative to ours. Zeroed, it is unknown. */
struct cn_rollback_clock {
	uint64_t epoch; /**< the peer's, in which `lead` was measured; 0: none */
	uint64_t lead;  /**< its clock minus ours, modulo 2^64, at the least delayed ping [ns] */
	cn_ns at;       /**< when `lead` was last updated */
};

/** Checks our own clock. To be called before the timers send anything. @role owner */
void cn_rollback_on_time(struct cn_knet *k, cn_ns now);

/**
 * Checks both clocks, before an authenticated ping with a trailer is answered. Replays do no harm:
 * those of the peer's known epoch show an earlier time, and the others are ignored.
 *
 * @param fresh replay protection has accepted the ping
 * @role owner
 */
void cn_rollback_on_ping(struct cn_knet *k, struct cn_knet_peer *p,
	const struct cn_knet_packet *ping, bool fresh, cn_ns now);

#endif
