/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica snapshot`: each replica takes a snapshot with all that was committed before the
 * request. Its next start then needs no rules of an earlier version.
 */
#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_on_snapshot_request(struct cn_durable *d, const struct cn_durable_request *request)
{
	if (cn_version_request_renew(&d->versions.snapshot, request->nonce)) {
		d->versions.snapshot_index = 0;
	}
}

/** Behind a snapshot without a write, an empty own state would count as lost. */
static bool is_empty(const struct cn_durable *d)
{
	return d->apply.last_write == 0 && d->apply.point.index >= d->versions.snapshot_index;
}

bool cn_durable_snapshot_is_requested(const struct cn_durable *d)
{
	const struct cn_durable_versions *v = &d->versions;

	return v->snapshot.outcome == CN_UPGRADE_UNDER_WAY && !is_empty(d) &&
	       v->snapshot_index > d->log.snapshot.point.index &&
	       v->snapshot_index <= d->apply.point.index && d->apply.point.index <= d->log.safe;
}

static enum cn_upgrade_outcome outcome_of(const struct cn_durable *d)
{
	const struct cn_durable_snapshot *s = &d->snapshot;

	if (d->versions.snapshot.outcome == CN_UPGRADE_DONE) {
		return CN_UPGRADE_DONE;
	}
	if (s->planned && d->apply.stored < s->info.protocol[CN_SNAPSHOT_LAST_WRITE]) {
		return CN_UPGRADE_UNSTORED;
	}
	return s->n_failures != 0 ? CN_UPGRADE_FAILING : CN_UPGRADE_UNDER_WAY;
}

void cn_durable_snapshot_request_tick(struct cn_durable *d)
{
	struct cn_durable_versions *v = &d->versions;
	const struct cn_snapshot_info *stored = &d->log.snapshot;

	if (cn_version_request_is_open(d, &v->snapshot)) {
		if (v->snapshot_index == 0 && cn_durable_has_opening(d)) {
			v->snapshot_index = d->history.commit;
		}
		if (v->snapshot_index != 0 &&
			(stored->point.index >= v->snapshot_index || is_empty(d))) {
			v->snapshot.outcome = CN_UPGRADE_DONE;
			v->snapshot.reply_is_due = true;
		}
	}
	if (v->snapshot.reply_is_due) {
		cn_version_request_reply(d, &v->snapshot,
			(struct cn_upgrade_reply){.outcome = outcome_of(d),
				.id = d->log.state.replica,
				.is_empty = is_empty(d),
				.version = (uint32_t)stored->protocol[CN_SNAPSHOT_VERSION]});
	}
}
