/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a durable replica is fit for a duty, and if not, why. The replica judges itself
 * (consensus/fitness.c) and reports its doubts. Its own server, its peers and the administrator's
 * commands all decide by cn_is_fit(). Pure.
 */
#ifndef CN_REPORT_FITNESS_H
#define CN_REPORT_FITNESS_H

#include "ipc-shm/proto/report_logic.h"

#include <stdbool.h>

/** Bits. The numbers travel. */
enum cn_replica_doubt {
	CN_DOUBT_DIFFERS = 1,    /**< its state or its replies, from an agreeing majority's */
	CN_DOUBT_UNCOMPARED = 2, /**< its replay is being compared, or only a peer has no finding */
	CN_DOUBT_HANDSHAKE = 4,  /**< the TLS handshakes of new clients fail */
	/* These bar no duty. The peers count them; see consensus/barring.h. */
	CN_DOUBT_OUTVOTED = 8,  /**< its replies were outvoted, now or before a restart */
	CN_DOUBT_REPLACING = 16 /**< its stored state differed, so it waits for a peer's */
};

/** Each duty is the set of doubts that bar a replica from it. */
enum cn_replica_duty {
	/** To vote, log, and send entries to peers: the log is right in any case. */
	CN_DUTY_VOTE = 0,
	/** To take writes and reads, serve clients, give peers a snapshot, and sequence. */
	CN_DUTY_SERVE = CN_DOUBT_DIFFERS,
	/** To fire timers, give a snapshot for a backup, and be what a stop relies on. */
	CN_DUTY_VOUCH = CN_DOUBT_DIFFERS | CN_DOUBT_UNCOMPARED,
	/** To be sent new clients. */
	CN_DUTY_ADMIT = CN_DOUBT_DIFFERS | CN_DOUBT_HANDSHAKE
};

struct cn_fitness_report {
	uint32_t doubts;        /**< enum cn_replica_doubt */
	uint64_t valid_until_s; /**< the earliest expiry among its certificates, since 1970; or 0 */
};

static inline bool cn_is_fit(uint32_t doubts, enum cn_replica_duty duty)
{
	return (doubts & (uint32_t)duty) == 0;
}

/** @param verdict enum cn_replies_verdict */
static inline uint32_t cn_doubts_of_replies(uint32_t verdict)
{
	return verdict == CN_REPLIES_DIFFER    ? CN_DOUBT_DIFFERS | CN_DOUBT_OUTVOTED
	       : verdict == CN_REPLIES_PENDING ? CN_DOUBT_UNCOMPARED
					       : 0;
}

#endif
