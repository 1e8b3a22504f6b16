/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules that the leases need only beside older releases. Each says which release needs it, so
 * that it can go when that release no longer shares a ring with this one.
 */
#ifndef CN_LEASE_COMPAT_H
#define CN_LEASE_COMPAT_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;
struct cn_detector_node;

/** @return for how long the node idx, as a grantor, waits for its holder at least. @role owner */
cn_ns cn_lease_compat_grant(const struct cn_detector *d, uint32_t idx, cn_ns patience);

/** @return the end of a lease of this length that the node idx renews now. O(n). @role owner */
cn_ns cn_lease_compat_end(const struct cn_detector *d, uint32_t idx, cn_ns length, cn_ns now);

/** @return true if the lease of a node outside our ring may count. @role owner */
bool cn_lease_compat_may_back(const struct cn_detector *d, const struct cn_detector_node *outsider);

/** @return true if we have outvoted a peer that is left behind. @role owner */
bool cn_lease_compat_is_outvoted(const struct cn_detector *d, const struct cn_detector_node *node);

#endif
