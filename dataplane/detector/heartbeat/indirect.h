/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A running Totem ring needs only the paths that its token takes: a frame that is lost on another
 * path is retransmitted by a member that has it. Corosync therefore drops no member for such a
 * path, and neither does a patient ring. Its members judge only their predecessor. All paths count
 * again as soon as the ring ends or a member wants another one.
 *
 * The leases do not change: a member that is not heard renews none.
 */
#ifndef CN_INDIRECT_H
#define CN_INDIRECT_H

#include "dataplane/detector/node_set.h"
#include "rings/base/time.h"

struct cn_detector;

/** @return the members that stay although they are silent or lossy here. O(n). @role owner */
struct cn_node_set cn_indirect_members(const struct cn_detector *d, cn_ns now);

#endif
