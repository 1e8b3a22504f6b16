/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of another node's daemon.
 *
 * A ring with the short patience drops the node at once, and so does any ring after a clean stop.
 *
 * A patient ring takes a member's crash for a silence, because Corosync cannot tell them apart. If
 * the ring went on sooner, Pacemaker would begin to fence a node whose daemon is about to return.
 * sbd on that node would then see no reason to reboot, and its resources would run twice.
 *
 * A new daemon hears its peers one by one, so its first heartbeats report broken paths. A patient
 * ring would drop the member for those. It therefore ignores them, and keeps the last heartbeat of
 * the old daemon until the new one has found its peers.
 */
#ifndef CN_ENDING_H
#define CN_ENDING_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;
struct cn_heartbeat;

/** A notice says that the daemon which we know has ended. @role owner */
void cn_ending_hear(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now);

/** The node is given up for its silence. If a notice has explained that, its daemon has ended.
 * @role owner */
void cn_ending_silent(struct cn_detector *d, uint32_t idx, cn_ns now);

/**
 * A heartbeat has come from another daemon than the one that we know.
 *
 * @return true if that daemon has taken the old one's place; otherwise the heartbeat is ignored
 * @role owner
 */
bool cn_ending_replace(
	struct cn_detector *d, uint32_t idx, const struct cn_heartbeat *m, cn_ns now);

#endif
