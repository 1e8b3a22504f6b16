/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timeouts that a ring's members have in common; see timeouts.h.
 */
#include "dataplane/detector/heartbeat/timeouts.h"

#include "rings/base/mutant.h"

/** No peer shortens our timeout below so many of our heartbeat intervals. */
#define INTERVALS_MIN 10u
/** Well below the shortest time for which Totem waits for a token. */
#define HOLD_MIXED CN_MS(25)

/* MEMBERS_ONLY: a holder of our lease need not know of the nodes that we propose. */
cn_ns cn_timeouts_silence(const struct cn_detector *d)
{
	const cn_ns unannounced = d->conf.short_patience_ns;
	cn_ns least = cn_ns_min(unannounced, INTERVALS_MIN * d->conf.interval_ns);
	cn_ns silence = d->conf.patience_ns;

	/* A member that our node list lacks announces nothing to us. */
	if (silence == 0 || d->has_unconfigured_members) {
		return unannounced;
	}
	for (uint32_t i = 0; i < d->n && !CN_MUTANT(patient_alone); i++) {
		const struct cn_detector_node *node = &d->node[i];

		if (i == d->me || !node->member) {
			continue;
		}
		/* Up to release 0.4.0 a node has the short patience, and announces nothing. */
		if (node->kind != CN_KIND_WATCHED || node->head.patience_ms == 0) {
			silence = cn_ns_min(silence, unannounced);
		} else {
			silence = cn_ns_min(silence, CN_MS(node->head.patience_ms));
		}
	}
	return CN_MAX(silence, least);
}

cn_ns cn_detector_hold_limit(const struct cn_detector *d)
{
	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		if (node->member && node->unicast_at != 0 &&
			cn_heartbeat_settings_differ(&node->head, d->conf.digest)) {
			return HOLD_MIXED;
		}
	}
	return CN_NEVER;
}
