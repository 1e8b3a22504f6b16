/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How long to wait for a synchronisation: silent members are named after a while and later given
 * up, if that can be right. Pure; used by the control loop. Role control.
 */
#ifndef CN_SYNC_TIMEOUT_H
#define CN_SYNC_TIMEOUT_H

#include "dataplane/sync/sync_wait.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

/** Silence after which a member is named. */
#define CN_PATIENCE_NAME CN_MS(2000)

/** What is to be done. */
enum cn_patience_verdict {
	CN_PATIENCE_NOTHING,
	CN_PATIENCE_TELL,   /**< say who is silent; once for each wait */
	CN_PATIENCE_ENDED,  /**< they were named, and are no longer waited for */
	CN_PATIENCE_GIVE_UP /**< the silent ones hold up the others: they must go; once */
};

/** What has been seen so far. Zeroed: nothing. Treat the fields as private. */
struct cn_patience {
	struct cn_sync_wait last;
	cn_ns since;  /**< since when nothing has changed */
	cn_ns ran_at; /**< of the last cn_patience_running() */
	bool told;
	bool given_up;
};

/**
 * The caller runs; to be called before each look. A gap of several seconds is its own pause, which
 * does not count as waiting. Otherwise a host that resumes would evict the members that had stood
 * still with it, or itself.
 *
 * @role control
 */
void cn_patience_running(struct cn_patience *p, cn_ns now);

/**
 * Looks at a synchronisation; to be called about once a second.
 *
 * @param w     what cn_sync_waits_for() says
 * @param ring  sequence of the ring that is up; 0: none, a ring is being formed. Nobody can answer
 *              then, so that time does not count, and neither does a wait that belongs to another
 *              ring
 * @param limit how long to wait; CN_NEVER: forever
 * @return what is to be done. CN_PATIENCE_GIVE_UP only if some member waits for others, and all
 *   that do not are known to be Coronet
 * @role control
 */
CN_MUST_CHECK enum cn_patience_verdict cn_patience_look(
	struct cn_patience *p, const struct cn_sync_wait *w, uint64_t ring, cn_ns now, cn_ns limit);

#endif
