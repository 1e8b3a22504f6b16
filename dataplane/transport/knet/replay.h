/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replay protection for the packets of one other node. Pure.
 *
 * A Coronet node with a key ends each packet with a trailer (wire.h): its epoch, which is random
 * for each run, a counter, and its receivers. A packet is accepted if its epoch is the one that
 * the node has proven, and its counter is new. The proof is a pong that echoes our current nonce.
 * The same pong without a trailer proves a Corosync node, whose packets cannot be checked.
 *
 * docs/internals/decisions/030-replay-protection.md has the reasons for each rule.
 */
#ifndef CN_KNET_REPLAY_H
#define CN_KNET_REPLAY_H

#include "dataplane/transport/address.h"
#include "dataplane/transport/knet/wire.h"
#include "rings/base/time.h"

/** Data may be overtaken by so many of its sender's packets, and for one to two CN_REPLAY_AGE. */
#define CN_REPLAY_WINDOW 4096u
#define CN_REPLAY_AGE    CN_SEC(1)

/** Counter of an epoch's last packet, which reports its end and is sealed in advance. */
#define CN_REPLAY_LAST CN_KNET_COUNTER_MAX

/** Counter of a watcher's probe, which is sealed in advance too. No other packet has it. */
#define CN_REPLAY_PROBE 0u

/** Where a ping's `echo` has our clock, and our nonce. */
#define CN_REPLAY_CLOCK_AT 0u
#define CN_REPLAY_NONCE_AT 8u

/** What a node has proven. */
enum cn_replay_state {
	CN_REPLAY_UNKNOWN,
	CN_REPLAY_PLAIN, /**< it sends no trailers, and must get none with data */
	CN_REPLAY_EPOCH  /**< it runs `epoch` */
};

/** What to do with a packet. */
enum cn_replay_verdict {
	CN_REPLAY_ACCEPT,
	CN_REPLAY_PROVEN,   /**< accept; the state or the epoch is a new one */
	CN_REPLAY_HARMLESS, /**< accept a watcher's probe; it may be a copy, so it proves nothing */
	CN_REPLAY_DUPLICATE, /**< it was accepted before */
	CN_REPLAY_STALE,     /**< too old, or for another node */
	CN_REPLAY_UNPROVEN,  /**< a replay, or the node has restarted: a ping finds out which */
	CN_REPLAY_ANSWER     /**< an unproven ping: answer it, so that its sender gets our proof */
};

/** One node. Zeroed, it is unknown. */
struct cn_replay {
	enum cn_replay_state state;
	uint64_t epoch;
	uint64_t lapsed_epoch; /**< whose proof a silence ended; its last packet still counts */
	uint64_t nonce;        /**< for pings; 0: used up, the caller draws another */
	uint64_t previous; /**< the nonce that proved the state; pings with it may be under way */
	cn_ns heard_at;    /**< when a packet was last accepted */

	uint64_t last[CN_LINKS_MAX]; /**< highest counter of the pings and probes on each link */
	uint64_t highest;            /**< of data */
	uint64_t newest;             /**< of any type */
	uint64_t floor;              /**< data up to here is refused */
	uint64_t next_floor;         /**< `newest` at floor_at */
	cn_ns floor_at;
	uint64_t seen[CN_REPLAY_WINDOW / 64 + 1]; /**< a ring of bits, by counter */
};

/**
 * Judges an authenticated packet of the node, and records it if it is accepted.
 *
 * @param me    own node id
 * @param limit a proof lapses after so long a silence, and a pong counts for so long
 * @return the verdict
 * @role owner
 */
CN_MUST_CHECK enum cn_replay_verdict cn_replay_check(struct cn_replay *r,
	const struct cn_knet_packet *packet, uint32_t me, cn_ns limit, cn_ns now);

#endif
