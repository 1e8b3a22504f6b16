/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out which nodes do not hear which others, from what membership sees: one node gives up
 * another that everybody else hears. Called by gather.c; read by the status page. The protocol does
 * not depend on it. Pure.
 */
#ifndef CN_HEARING_H
#define CN_HEARING_H

#include "controlplane/membership/proc_set.h"
#include "rings/base/time.h"

/** Pairs that are remembered; the oldest is replaced first. */
#define CN_HEARING_PAIRS 16u
/** Age after which an observation no longer counts. */
#define CN_HEARING_FORGET CN_SEC(300)

/** One direction between two nodes. */
struct cn_hearing_pair {
	uint32_t deaf;  /**< does not hear; node id */
	uint32_t mute;  /**< is not heard, though somebody else hears it; node id */
	uint32_t times; /**< how often that was seen; 0: no pair */
	cn_ns at;       /**< last */
};

/** What has been seen. All zero but for `me`: nothing. A round lasts from one ring to the next. */
struct cn_hearing {
	uint32_t me; /**< own node id */
	struct cn_hearing_pair pair[CN_HEARING_PAIRS];
	struct cn_proc_set joined;  /**< whose JOINs came in this round */
	struct cn_proc_set merging; /**< whose merge detects came */
	struct cn_proc_set named;   /**< whom other nodes' JOINs want in the ring */
	struct cn_proc_set accused; /**< given up by somebody in this round */
	struct cn_proc_set leaving; /**< whose leave messages came in this round */
};

/** The ring is down: a round begins. @return nothing. @role control */
void cn_hearing_begin(struct cn_hearing *h);

/** A merge detect came. @return nothing. @role control */
void cn_hearing_merge(struct cn_hearing *h, uint32_t from);

/** A leave message came. @role control */
void cn_hearing_leave(struct cn_hearing *h, uint32_t from);

/**
 * A JOIN came that is no leave. The first node of a round to give up one that we hear does not hear
 * it; later ones may only repeat that, or react to being given up.
 *
 * @param from   its sender
 * @param proc   its members
 * @param failed those that it has given up
 * @return nothing
 * @role control
 */
void cn_hearing_join(struct cn_hearing *h, uint32_t from, const struct cn_proc_set *proc,
	const struct cn_proc_set *failed, cn_ns now);

/**
 * This node gives up nodes that have not agreed in time. One that sent a merge detect but does not
 * answer does not hear us; one that only others know is not heard by us.
 *
 * @param silent those nodes
 * @param memb   members of the last ring, whom others name anyway
 * @return nothing
 * @role control
 */
void cn_hearing_silent(struct cn_hearing *h, const struct cn_proc_set *silent,
	const struct cn_proc_set *memb, cn_ns now);

struct cn_memb;

/** @return what an instance of membership has seen, still the object's. @role control */
const struct cn_hearing *cn_memb_hearing(const struct cn_memb *m);

#endif
