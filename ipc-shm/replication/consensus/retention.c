/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log that is kept for voters that are absent or behind. While that log is shorter than the
 * state, they catch up faster from it than from a snapshot. Nothing here bears on safety.
 */
#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_retain(struct cn_durable *d, uint64_t len)
{
	d->retention.has_limit = true;
	d->retention.limit = len;
}

uint64_t cn_durable_retention_limit(const struct cn_durable *d)
{
	const struct cn_durable_retention *r = &d->retention;
	const uint64_t state_len = d->config.own_state ? 0 : d->log.snapshot_len;

	return CN_MIN(r->has_limit ? r->limit : state_len, cn_durable_room_for_others(d));
}

static struct cn_durable_retained position_of(const struct cn_durable *d, uint32_t id)
{
	const struct cn_durable_record *record = cn_durable_record_of(d, id);
	const struct cn_durable_retention *r = &d->retention;

	/* Entries beyond the commit may be replaced, and would then be fetched again. */
	if (record != NULL && cn_durable_serving(d)) {
		const uint64_t next = CN_MIN(record->logged, d->history.commit) + 1;

		/* A voter that takes part is beyond its record, or is being sent a snapshot. */
		return (struct cn_durable_retained){id, CN_MAX(next, d->log.first)};
	}
	for (uint32_t i = 0; i < r->n; i++) {
		if (r->voters[i].id == id) {
			return r->voters[i];
		}
	}
	/* It has been away since before this process or its log began, so it may need all of that.
	 */
	return (struct cn_durable_retained){id, d->log.first};
}

void cn_durable_note_positions(struct cn_durable *d)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);
	struct cn_durable_retention *r = &d->retention;
	struct cn_durable_retained positions[CN_VOTERS_MAX];
	uint32_t n = 0;

	for (uint32_t i = 0; i < voters->n; i++) {
		if (voters->ids[i] != d->log.state.replica) {
			positions[n++] = position_of(d, voters->ids[i]);
		}
	}
	memcpy(r->voters, positions, n * sizeof *positions);
	r->n = n;
	r->noted_for = d->log.snapshot.point.index;
	r->noted_set = voters->index;
}

void cn_durable_forget_positions(struct cn_durable *d)
{
	d->retention.n = 0;
	d->retention.noted_for = 0;
}

void cn_durable_release_voters(struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->retention.n; i++) {
		d->retention.voters[i].next = 0;
	}
}

uint64_t cn_durable_unneeded_by_voters(const struct cn_durable *d)
{
	const struct cn_durable_retention *r = &d->retention;
	uint64_t index = UINT64_MAX;

	if (cn_durable_retention_limit(d) == 0) {
		return index;
	}
	for (uint32_t i = 0; i < r->n; i++) {
		const uint64_t next = r->voters[i].next;

		/* One whose next entry is gone needs a snapshot, whatever else is kept. */
		if (next != 0 && next >= d->log.first) {
			index = CN_MIN(index, next - 1);
		}
	}
	return index;
}
