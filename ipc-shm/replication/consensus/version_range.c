/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The invariant is that a program gets no write and no snapshot of a version outside its range.
 * Versions only grow, so an entry without a write may be passed below the range.
 */
#include "ipc-shm/replication/consensus/parts.h"

bool cn_durable_expect_version(struct cn_durable *d, uint64_t version, enum cn_version_place place)
{
	if ((version < d->config.min_version || version > d->config.max_version) &&
		cn_durable_alive(d)) {
		d->versions.conflict =
			(struct cn_version_conflict){.place = place, .version = (uint32_t)version};
		cn_durable_fail(d, CORONET_REASON_VERSION, "");
	}
	return cn_durable_alive(d);
}

/** @return an index from which states have the group's version, as far as this replica knows */
static uint64_t present_since(const struct cn_durable *d)
{
	return CN_MIN(d->history.opened, d->history.commit);
}

bool cn_durable_version_admits_snapshot(struct cn_durable *d, const struct cn_snapshot_info *info)
{
	const uint64_t version = info->protocol[CN_SNAPSHOT_VERSION];

	/* The donor may still be replaying its log. */
	if (version < d->config.min_version && info->point.index < present_since(d)) {
		cn_durable_want_snapshot(d, present_since(d));
		return false;
	}
	return cn_durable_expect_version(d, version, CN_VERSION_OF_GROUP);
}

bool cn_durable_version_admits(struct cn_durable *d, const struct cn_entry *e)
{
	const uint32_t version = d->service.sessions.version;
	struct coronet_write write;

	if (e->kind == CN_ENTRY_UPGRADE) {
		const struct cn_upgrade *upgrade = cn_entry_data(e);

		return upgrade->version <= d->config.max_version ||
		       cn_durable_expect_version(d, upgrade->version, CN_VERSION_OF_GROUP);
	}
	if (e->index <= d->apply.skip_to || !cn_service_write_of(e, &write)) {
		return true;
	}
	/* Peers keep old entries behind their snapshots. Those must not keep a new replica out. */
	if (version < d->config.min_version && d->versions.loaded == 0) {
		if (cn_durable_serving(d) && d->log.snapshot.point.index < e->index) {
			cn_durable_want_snapshot(d, CN_MAX(e->index, present_since(d)));
		}
		return false;
	}
	return cn_durable_expect_version(d, version, CN_VERSION_OF_LOG);
}

uint32_t cn_durable_version_flags(const struct cn_durable *d)
{
	if (!d->config.service || cn_durable_is_voter(&d->history.voters, d->log.state.replica) ||
		(cn_durable_has_opening(d) &&
			d->service.sessions.version >= d->config.min_version)) {
		return 0;
	}
	return CN_RECORD_UNCHECKED | (d->config.min_version != 0 ? CN_RECORD_LACKS_0 : 0);
}

bool cn_durable_version_suits(const struct cn_durable *d, const struct cn_durable_record *r)
{
	if (!(r->flags & CN_RECORD_UNCHECKED)) {
		return true;
	}
	/* A group without versions does not wait until the new replica has loaded its state. */
	return cn_durable_has_opening(d) && d->service.sessions.version == 0 &&
	       !(r->flags & CN_RECORD_LACKS_0);
}

void cn_durable_version_range_tick(struct cn_durable *d)
{
	const struct cn_sessions *all = &d->service.sessions;

	/* A group without sessions and writes has yet to get its founders' version. */
	if (all->version > d->config.max_version ||
		(cn_durable_has_opening(d) &&
			(cn_sessions_begun(all) || d->apply.last_write != 0))) {
		(void)cn_durable_expect_version(d, all->version, CN_VERSION_OF_GROUP);
	}
}
