/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether a replica that differs is barred from serving. Pure functions of what that
 * replica knows, so that tests/model/model_barring.c can try them in every state.
 *
 * The invariant: a replica is outvoted only after a majority of the voters was seen to agree over
 * entries in which it differs, and at most half of the voters are barred. So every majority has a
 * replica that may serve.
 */
#ifndef CN_DURABLE_BARRING_H
#define CN_DURABLE_BARRING_H

#include "ipc-shm/replication/disk_log/entry.h"

/** Whether a majority has found a replica's replies to differ, and nothing has refuted that. */
enum cn_outvoted {
	CN_OUTVOTED_NEVER,
	CN_OUTVOTED_EARLIER, /**< before its state was last loaded; the program may be mended */
	CN_OUTVOTED_NOW
};

/** What one replica knows. Each member is a set of voters, in which bit i is the set's ids[i]. */
struct cn_barring_facts {
	uint32_t voters;
	uint32_t self;        /**< empty if this replica does not vote */
	uint32_t wrong_state; /**< a check has outvoted them, or they wait for a peer's state */
	uint32_t outvoted;    /**< the others whose replies were outvoted, now or earlier */
	uint32_t differing;   /**< their replies were seen to differ from this replica's */
	uint32_t agreeing;    /**< seen to equal them; once it is outvoted, over those entries */
	uint32_t against;     /**< witnesses seen to agree over entries in which it differs */
	uint32_t conflicts[CN_VOTERS_MAX]; /**< for each voter, those seen to differ from it */
};

/** @return the voters whose replies count for or against this replica. @role any */
uint32_t cn_barring_witnesses(const struct cn_barring_facts *f);

/** @return whether these witnesses would outvote this replica if they were `against`. @role any */
bool cn_barring_could_outvote(const struct cn_barring_facts *f, uint32_t witnesses);

/** @return what follows from these facts for a replica that was `own` so far. @role any */
enum cn_outvoted cn_barring_next(const struct cn_barring_facts *f, enum cn_outvoted own);

/** @return whether this replica's replies bar it. @role any */
bool cn_barring_by_replies(const struct cn_barring_facts *f, enum cn_outvoted own);

/** @return whether a wrong state bars the replicas that have one. @role any */
bool cn_barring_by_state(uint32_t voters, uint32_t wrong_state);

#endif
