/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Members may have different timeouts, as while a setting is rolled out. They must still give a
 * silent node up together, or the first would give up the others too, for their delay. As in Totem,
 * the shortest timeout counts.
 */
#ifndef CN_TIMEOUTS_H
#define CN_TIMEOUTS_H

#include "dataplane/detector/detector_state.h"

/** @return for how long our ring keeps a silent node. O(n). @role owner */
cn_ns cn_timeouts_silence(const struct cn_detector *d);

/** @return true if our own settings keep a silent member beyond its lease. Unlike the ring's
 * patience, this does not change with the proposal. @role owner */
static inline bool cn_detector_is_patient(const struct cn_detector *d)
{
	return d->conf.patience_ns > d->conf.lease_ns;
}

/** @return how long a silent member is kept after its lease has run out. @role owner */
static inline cn_ns cn_detector_overtime(const struct cn_detector *d)
{
	return d->silence_ns - cn_ns_min(d->silence_ns, d->conf.lease_ns);
}

#endif
