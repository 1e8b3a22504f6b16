/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timeouts that a ring's members have in common; see timeouts.h.
 */
#include "dataplane/detector/heartbeat/timeouts.h"

/** No peer shortens our timeout below so many of our heartbeat intervals. */
#define INTERVALS_MIN 10u
/** Well below the shortest time for which Totem waits for a token. */
#define HOLD_MIXED CN_MS(25)

cn_ns cn_timeouts_patience_of(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];
	cn_ns least = cn_ns_min(d->conf.short_patience_ns, INTERVALS_MIN * d->conf.interval_ns);

	/* A node's patience is unknown until its first heartbeat. */
	if (node->kind == CN_KIND_CLASSIC || node->head.patience_ms == 0) {
		return d->conf.short_patience_ns;
	}
	return CN_MAX(CN_MS(node->head.patience_ms), least);
}

/* MEMBERS_ONLY: a holder of our lease need not know of the nodes that we propose. */
cn_ns cn_timeouts_silence(const struct cn_detector *d)
{
	cn_ns silence = d->conf.patience_ns;

	/* A member that our node list lacks announces nothing to us. */
	if (d->has_unconfigured_members) {
		return d->conf.short_patience_ns;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		if (i == d->me || !d->node[i].member) {
			continue;
		}
		silence = cn_ns_min(silence, cn_timeouts_patience_of(d, i));
	}
	return silence;
}

/* Others may install the proposed ring before we do, and its patience then ends our leases. */
cn_ns cn_timeouts_lease(const struct cn_detector *d)
{
	cn_ns lease = cn_timeouts_silence(d);

	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me && d->node[i].chosen) {
			lease = cn_ns_min(lease, cn_timeouts_patience_of(d, i));
		}
	}
	return lease;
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
