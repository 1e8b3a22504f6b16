/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An epoch's entries: each replica numbers them in the order of the sequencer or the ring,
 * publishes how far its log has them, and learns from all records which are committed.
 *
 * @source Raft's commit rule (Ongaro's thesis, 3.6.2). tests/spin/durable.pml: MAJORITY,
 *   FIRST_ENTRY, SYNC_BEFORE_PUBLISHING; direct.pml: COMMIT_UP_TO_HEAD
 */
#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_number(struct cn_durable *d, const struct cn_entry *entry, const void *data)
{
	struct cn_durable_history *h = &d->history;
	struct cn_entry *e = cn_durable_queue_push(&h->cache, h->head.index + 1, entry->len);

	cn_assert(cn_durable_in_epoch(d));
	if (e == NULL) {
		e = h->scratch; /* for its checksum; the entry itself will be fetched from a peer */
	}
	*e = *entry;
	e->epoch = d->election.epoch;
	e->index = h->head.index + 1;
	e->time_ns = CN_MAX(entry->time_ns, h->head.time_ns);
	if (entry->len != 0) {
		memcpy(e + 1, data, entry->len);
	}
	cn_entry_seal(e, h->head.chain);
	h->head = cn_entry_point(e);
}

void cn_durable_begin_epoch(
	struct cn_durable *d, const struct cn_log_point *base, const struct cn_voters *voters)
{
	struct cn_durable_history *h = &d->history;
	struct cn_upgrade upgrade;
	const bool upgrades = cn_durable_decide_upgrade(d, base, voters, &upgrade);

	cn_assert(d->election.phase == CN_ELECTION_OPEN);
	if (!cn_durable_alive(d) || !cn_durable_roll_back(d, base->index)) {
		return;
	}
	if (!cn_durable_same_point(&h->head, base)) {
		cn_durable_queue_clear(&h->cache);
	}
	h->base = h->head = *base;
	h->voters = *voters;
	h->n_reads = 0;
	cn_durable_decide(d, voters);
	cn_direct_begin_epoch(d);
	d->counters.elections++;
	cn_durable_rematch(d);
	cn_durable_number(d,
		&(struct cn_entry){.kind = CN_ENTRY_EPOCH, .time_ns = d->election.time_ns}, NULL);
	if (upgrades) {
		cn_durable_number(d,
			&(struct cn_entry){.kind = CN_ENTRY_UPGRADE, .len = sizeof upgrade},
			&upgrade);
	} else if (cn_durable_begins_service(d, base)) {
		const struct cn_service_op op = {.kind = CN_OP_BEGIN};

		cn_durable_number(
			d, &(struct cn_entry){.kind = CN_ENTRY_SERVICE, .len = sizeof op}, &op);
	}
	h->opened = h->head.index;
}

static void publish(struct cn_durable *d)
{
	const struct cn_durable_log *log = &d->log;
	struct cn_durable_history *h = &d->history;
	const struct cn_durable_record before = h->published;
	struct cn_durable_record r = {.magic = CN_DURABLE_MAGIC,
		.sound = log->state.mark == CN_MARK_NONE && log->stored.mark == CN_MARK_NONE &&
			 !cn_durable_awaits_twin(d),
		.id = log->state.replica,
		.incarnation = d->host.incarnation,
		.epoch = d->election.epoch,
		.proposer = d->election.proposer,
		.logged = log->last.index,
		.n_reads = h->n_reads,
		.serial = before.serial,
		.n_served = d->donor.n_served,
		.flags = (cn_durable_offers_datagrams(d) ? CN_RECORD_HAS_DATAGRAMS : 0) |
			 (cn_durable_sequences(d) ? CN_RECORD_SEQUENCES : 0) |
			 (d->direct.choice.is_chosen ? CN_RECORD_CHOSEN : 0) |
			 (d->pace.lags ? CN_RECORD_LAGS : 0) | cn_durable_version_flags(d)};

	cn_assert(log->stored.promise == r.epoch);
	if (memcmp(&r, &before, sizeof r) != 0) {
		r.serial++;
		h->published = r;
		cn_direct_announce(d, &before);
	}
	/* Every replica waits for the epoch's first entry. */
	if (h->broadcast != r.serial &&
		(d->election.mode == CN_MODE_ORDERED || before.epoch != r.epoch ||
			before.logged <= h->base.index || cn_durable_reached(d, h->broadcast_at) ||
			(h->hastened_at != 0 && cn_durable_reached(d, h->hastened_at)))) {
		h->hastened_at = 0;
		h->broadcast = r.serial;
		h->broadcast_at = d->now + d->host.limits.record_delay;
		d->host.publish(d->host.env, &r, sizeof r);
	}
}

/** The highest index that a majority of the voters has published in this epoch. */
static uint64_t on_majority(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;
	uint64_t descending[CN_VOTERS_MAX] = {0};

	for (uint32_t v = 0; v < voters->n; v++) {
		const struct cn_durable_record *r = cn_durable_record_of(d, voters->ids[v]);
		uint64_t logged = r != NULL ? r->logged : 0;
		uint32_t i = v;

		for (; i > 0 && descending[i - 1] < logged; i--) {
			descending[i] = descending[i - 1];
		}
		descending[i] = logged;
	}
	return descending[voters->n / 2];
}

void cn_durable_history_tick(struct cn_durable *d)
{
	struct cn_durable_history *h = &d->history;
	uint64_t index;

	if (!cn_durable_in_epoch(d)) {
		return;
	}
	if (cn_durable_follows(d)) {
		publish(d);
	}
	index = on_majority(d);
	h->group_commit = CN_MAX(h->commit, index > h->base.index ? index : 0);
	/* A record can overtake the messages that it counts, and with them a change of the set. */
	index = CN_MIN(index, h->head.index);
	/* An earlier epoch's entry can still be replaced, until this epoch's first follows it. */
	if (index > h->commit && index > h->base.index) {
		h->commit = index;
		cn_durable_note_progress(d, true);
	}
	if (d->catch_up.match == CN_MATCH_EQUAL) {
		cn_durable_raise_safe(d, CN_MIN(h->commit, d->log.last.index));
	}
}
