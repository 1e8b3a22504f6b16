/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Members may have different timeouts, as while a setting is rolled out. They must still give a
 * silent node up together, or the first would give up the others too, for their delay. As in Totem,
 * the shortest timeout counts.
 */
#ifndef CN_TIMEOUTS_H
#define CN_TIMEOUTS_H

#include "dataplane/detector/detector_state.h"

/** @return for how long a peer's own settings keep a silent node. @role owner */
cn_ns cn_timeouts_patience_of(const struct cn_detector *d, uint32_t idx);

/** @return for how long our ring keeps a silent node, and grants a lease. O(n). @role owner */
cn_ns cn_timeouts_silence(const struct cn_detector *d);

/** @return for how long we hold a lease at most: the proposed nodes count too. O(n). @role owner */
cn_ns cn_timeouts_lease(const struct cn_detector *d);

/** @return true if our own settings have Corosync's patience. Unlike the ring's patience, this does
 * not change with the members. @role owner */
static inline bool cn_detector_is_patient(const struct cn_detector *d)
{
	return d->conf.patience_ns > d->conf.short_patience_ns;
}

/** @return true if all members have more than the short patience. @role owner */
static inline bool cn_detector_ring_is_patient(const struct cn_detector *d)
{
	return d->silence_ns > d->conf.short_patience_ns;
}

#endif
