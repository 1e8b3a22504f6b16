/* SPDX-License-Identifier: BSD-3-Clause */
/* The leases beside older releases; see lease_compat.h. */
#include "dataplane/detector/choice/lease_compat.h"

#include "dataplane/detector/detector_state.h"

/* Release 0.5.0. */

cn_ns cn_lease_compat_grant(const struct cn_detector *d, uint32_t idx, cn_ns patience)
{
	return d->node[idx].head.grants_patience ? patience
						 : cn_ns_min(patience, d->conf.short_patience_ns);
}

/** @return when the first of the members may give us up. A path is left out once the ring has
 * outlasted its silence. */
static cn_ns first_loss_at(const struct cn_detector *d, cn_ns now)
{
	cn_ns first = CN_NEVER;

	for (uint32_t i = 0; i < d->n; i++) {
		cn_ns renewed_at = d->node[i].lease.renewed_at;
		cn_ns at = renewed_at + d->conf.interval_ns + d->silence_ns;

		if (i != d->me && d->node[i].member &&
			(renewed_at == 0 || now < at + d->conf.short_patience_ns)) {
			first = cn_ns_min(first, renewed_at != 0 ? at : 0);
		}
	}
	return first;
}

/*
 * SHORT_GRANT. A grantor of release 0.5.0 keeps a silent member for the long patience. But once
 * some member has given the holder up, it waits only for the short one. So beyond the short
 * patience, its lease lasts only until a member may have given us up. With the whole length, a
 * holder whose paths break one by one would keep its quorum long after the others have theirs.
 * With the short length alone, it would lose quorum in an outage that the ring sits out.
 */
cn_ns cn_lease_compat_end(const struct cn_detector *d, uint32_t idx, cn_ns length, cn_ns now)
{
	cn_ns sure = cn_lease_compat_grant(d, idx, length);

	if (sure < length) {
		return cn_ns_min(now + length, CN_MAX(now + sure, first_loss_at(d, now)));
	}
	return now + length;
}

/* Release 0.3.0. */

/*
 * OUTVOTING, for the holder. A grantor of release 0.3.0 goes on renewing the lease of a node that
 * it has outvoted. So the holder itself does not count the lease of an outsider that has had quorum
 * in a later ring than ours. If it did, both sides would have quorum for as long as they hear each
 * other.
 */
bool cn_lease_compat_may_back(const struct cn_detector *d, const struct cn_detector_node *outsider)
{
	return outsider->head.quorum_seq <= d->node[d->me].head.ring.seq;
}

/*
 * OUTVOTING, for the grantor. A holder of release 0.3.0 does not announce its quorum. So a peer
 * that has installed no ring since we left it out is taken to have quorum still. Otherwise we would
 * renew its lease beside our own quorum, and it would never give way.
 */
bool cn_lease_compat_is_outvoted(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return d->rule.quorate || node->left_seq < node->outvoted_seq;
}
