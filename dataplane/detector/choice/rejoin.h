/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A patient daemon that starts while its peers still wait for its crashed predecessor stays in a
 * ring of its own for a while, as Corosync does until its knet links are up.
 *
 * Pacemaker needs that time. Its daemons take up to two seconds to notice the new daemon and to
 * join their groups again. If the ring merged before that, the DC would find a member without a
 * controller, and fence it. The peers hear the new daemon meanwhile, so they do not drop it.
 */
#ifndef CN_REJOIN_H
#define CN_REJOIN_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;

/** All zero: no peer has taken this daemon for its predecessor. */
struct cn_rejoin {
	uint64_t ring_seq; /**< of the peers' ring that had the predecessor */
	cn_ns until;
	bool awaited; /**< this node proposes only itself */
};

/** The first heartbeat that this daemon has had from a node is in the matrix. @role owner */
void cn_rejoin_note(struct cn_detector *d, uint32_t idx, cn_ns now);

/** Updates d->rejoin. O(n). @role owner */
void cn_rejoin_judge(struct cn_detector *d, cn_ns now);

#endif
