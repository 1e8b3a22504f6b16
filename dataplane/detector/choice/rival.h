/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Leases rest on any two quorums sharing a node. With two_node, auto_tie_breaker, last_man_standing
 * or allow_downscale, votequorum does not ensure that. These rules restore it wherever two rings
 * hear each other. A node that is heard to report the other ring's quorum is a *rival*:
 *
 *   INCUMBENCY  A ring that reports no quorum does not begin to while it has a rival.
 *   RANK        Of two rings that both report quorum and do not merge, the lower one yields.
 *   RELAY       Members tell each other what they hear, and a rival what their ring reports.
 *   LOYALTY     A node takes its quorum to no outsider if the members that it leaves keep theirs.
 *
 * A node yields by suspending its quorum. The provider still counts it, so it returns when the
 * rival is gone.
 *
 * @source docs/internals/protocol.md, "Rival quorums"
 */
#ifndef CN_RIVAL_H
#define CN_RIVAL_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;

/** Updates what our heartbeats say of rivals, and whether we yield. O(n) @role owner */
void cn_rival_judge(struct cn_detector *d, cn_ns now);

/** @return true if the node has reported its quorum beside ours for longer than a merge takes. A
 * node without quorum has rivals too, but that is no split brain. @role owner */
bool cn_rival_is_second_quorum(const struct cn_detector *d, uint32_t idx);

/** @return true if the members that have left us, or that we cannot reach, have the votes. O(n)
 * @role owner */
bool cn_rival_is_among_members(const struct cn_detector *d);

#endif
