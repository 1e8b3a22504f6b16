/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Brings the log in line with an epoch's history: finds the last entry that they share, has the
 * rest removed, and fetches from a peer what the cache does not hold. Checksums are chained, so if
 * the history's next entry follows one of the log, all up to that one are equal. One request is
 * open at a time, which paces the traffic by the network, the donor and the own disk.
 *
 * @source Raft's log matching (Ongaro's thesis, 3.5). tests/spin/durable.pml: EQUAL_LOG,
 *   KEEPING_EQUAL_ENTRIES
 */
#include "ipc-shm/replication/consensus/parts.h"

/** The search steps back from the end by this factor, since a conflict is mostly short. */
#define STEP_FACTOR 8u
/** How often the wait for a donor doubles, so that repeated requests do not swamp a slow ring. */
#define BACKOFF_MAX 4u

void cn_durable_rematch(struct cn_durable *d)
{
	d->catch_up.match = CN_MATCH_UNKNOWN;
	d->catch_up.distrust = false;
	d->catch_up.asked = 0;
	d->log.appending = false;
	d->receiver.wanted = false;
	cn_durable_queue_clear(&d->catch_up.fetched);
}

void cn_durable_mismatch(struct cn_durable *d)
{
	bool searched = d->catch_up.distrust;

	cn_durable_rematch(d);
	if (d->log.last.epoch == d->election.epoch ||
		(searched && d->log.last.index != d->log.snapshot.point.index)) {
		/*
		 * A message was damaged on its way. Entries that are published in this epoch must
		 * stay, so the replica waits for the next, which its timeout calls.
		 */
		d->n_refused++;
		cn_durable_end_epoch(d);
	} else if (searched) {
		cn_durable_diverged(d); /* the snapshot itself is not of this history */
	} else {
		d->catch_up.distrust = true;
	}
}

/** @return whether this point is not the history's, as far as the epoch's base shows */
static bool contradicts_base(const struct cn_durable *d, const struct cn_log_point *point)
{
	return point->index == d->history.base.index &&
	       !cn_durable_same_point(point, &d->history.base);
}

static void begin_search(struct cn_durable *d)
{
	struct cn_durable_catch_up *c = &d->catch_up;
	const struct cn_log_point *last = &d->log.last;
	const struct cn_log_point *base = &d->history.base;

	cn_assert(c->match == CN_MATCH_UNKNOWN && !d->log.appending);
	/* An epoch numbers its entries once, so of two logs that end in it, one is a prefix. */
	if (!c->distrust && !contradicts_base(d, last) &&
		(last->epoch == d->election.epoch ||
			(last->epoch == base->epoch && last->index <= base->index))) {
		c->match = CN_MATCH_EQUAL;
		return;
	}
	c->lo = d->log.snapshot.point.index;
	c->hi = CN_MIN(last->index, base->index) + 1;
	c->step = 1;
	c->match = CN_MATCH_SEARCHING;
	if (c->lo >= c->hi || contradicts_base(d, &d->log.snapshot.point)) {
		cn_durable_diverged(d);
	}
}

/** The entries up to here are never removed. */
static uint64_t irrevocable(const struct cn_durable *d)
{
	return d->config.no_sync ? 0 : CN_MAX(d->log.safe, d->log.committed);
}

static void narrow(struct cn_durable *d, bool equal)
{
	struct cn_durable_catch_up *c = &d->catch_up;

	cn_assert(c->match == CN_MATCH_PROBING && c->lo < c->probe.index && c->probe.index < c->hi);
	if (equal) {
		c->lo = c->probe.index;
	} else {
		d->log.diverged |= c->probe.index <= irrevocable(d);
		c->hi = c->probe.index;
		c->step = CN_MIN(c->step, c->hi) * STEP_FACTOR;
	}
	c->match = CN_MATCH_SEARCHING;
	c->asked = 0;
}

static void probe_at(struct cn_durable *d, struct cn_log_point point)
{
	cn_assert(d->catch_up.match == CN_MATCH_SEARCHING || d->catch_up.match == CN_MATCH_READING);
	d->catch_up.probe = point;
	d->catch_up.match = CN_MATCH_PROBING;
	if (point.index == d->history.base.index) {
		narrow(d, cn_durable_same_point(&point, &d->history.base));
	}
}

static void probe_read(struct cn_durable *d, const struct cn_store_request *r)
{
	if (d->catch_up.match != CN_MATCH_READING) {
		return;
	}
	if (r->result == CN_STORE_OK && r->len != 0) {
		probe_at(d, cn_entry_point(r->buf));
	} else {
		cn_durable_rematch(d); /* a snapshot has overtaken the search */
	}
}

static void search(struct cn_durable *d)
{
	struct cn_durable_catch_up *c = &d->catch_up;
	uint64_t index = c->hi - CN_MIN(c->step, (c->hi - c->lo) / 2);

	cn_assert(c->match == CN_MATCH_SEARCHING && c->lo < c->hi);
	/* An earlier probe may be trimmed, and a snapshot then replace committed entries unseen. */
	if (irrevocable(d) < c->hi) {
		index = CN_MAX(index, irrevocable(d));
	}
	if (c->hi == c->lo + 1) {
		c->match = CN_MATCH_TRUNCATING;
	} else if (index == d->log.last.index) {
		probe_at(d, d->log.last);
	} else {
		c->match = CN_MATCH_READING;
		c->io.request.index = index;
		c->io.request.buf = c->buf;
		c->io.request.cap = d->host.limits.batch;
		cn_durable_submit(d, &c->io, CN_STORE_READ, probe_read);
	}
}

/** The point that the next fetched entry must follow. */
static const struct cn_log_point *fetch_point(const struct cn_durable *d)
{
	const struct cn_durable_catch_up *c = &d->catch_up;

	if (c->match == CN_MATCH_PROBING) {
		return &c->probe;
	}
	return cn_durable_queue_empty(&c->fetched) ? &d->log.last : &c->fetched_last;
}

/** @return whether a donor has trimmed the entry that is to be fetched next */
static bool awaits_snapshot(const struct cn_durable *d)
{
	return d->receiver.wanted && d->receiver.pull.min_index > fetch_point(d)->index;
}

bool cn_durable_is_compared(const struct cn_durable *d)
{
	const struct cn_durable_catch_up *c = &d->catch_up;
	const uint64_t last = d->log.last.index;
	/* An entry is checked against the log when it is fetched, and before each append. */
	const bool next_fits = !cn_durable_queue_empty(&c->fetched) ||
			       (d->log.full && cn_durable_queue_has(&d->history.cache, last + 1));

	return awaits_snapshot(d) ||
	       (c->match == CN_MATCH_EQUAL && (last >= d->history.base.index || next_fits));
}

static void take(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_catch_up *c = &d->catch_up;

	c->fetched_last = *fetch_point(d);
	for (size_t at = 0; at < m->len;) {
		const struct cn_entry *e = (const void *)(m->data + at);
		struct cn_entry *copy;

		if (e->index > d->history.head.index) {
			return; /* the donor has more of the sequencer's stream, maybe with another
				   set */
		}
		if (!cn_entry_follows(e, &c->fetched_last)) {
			if (at == 0) {
				cn_durable_mismatch(d);
			}
			d->n_refused += at != 0;
			return;
		}
		copy = cn_durable_queue_push(&c->fetched, e->index, e->len);
		if (copy == NULL) {
			return;
		}
		memcpy(copy, e, cn_entry_size(e->len));
		at += cn_entry_size(e->len);
		c->fetched_last = cn_entry_point(e);
		d->counters.fetched++;
	}
}

void cn_durable_pace_catch_up(struct cn_durable *d, size_t len)
{
	struct cn_durable_catch_up *c = &d->catch_up;

	if (d->config.catch_up_rate != 0) {
		const cn_ns cost = CN_SEC(len) / d->config.catch_up_rate;

		/* The time of the transfer itself counts towards the pause. */
		c->paced_until = CN_MAX(c->paced_until + cost, d->now);
	}
}

void cn_durable_on_entries(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_catch_up *c = &d->catch_up;

	if (!cn_durable_epoch_is(d, m->fetch.epoch)) {
		return;
	}
	cn_durable_note_progress(d, m->len != 0); /* the majority may be waiting for this replica */
	if (m->fetch.to != d->host.incarnation || m->fetch.index != c->asked) {
		return;
	}
	c->asked = 0;
	cn_durable_pace_catch_up(d, m->len);
	c->backoff -= c->backoff != 0 && !c->repeated;
	if (m->fetch.index != fetch_point(d)->index + 1) {
		return;
	}
	if (m->len == 0) {
		c->donor = m->header.incarnation;
		cn_durable_want_snapshot(d, m->fetch.index);
	} else if (c->match == CN_MATCH_PROBING) {
		narrow(d, cn_entry_follows((const void *)m->data, &c->probe));
	} else {
		take(d, m);
	}
}

static bool lacks_entries(const struct cn_durable *d)
{
	const struct cn_durable_ring *fetched = &d->catch_up.fetched.ring;
	uint64_t next = fetch_point(d)->index + 1;

	return next <= d->history.head.index && !cn_durable_queue_has(&d->history.cache, next) &&
	       fetched->end - fetched->start <= d->host.limits.batch;
}

static void ask(struct cn_durable *d)
{
	struct cn_durable_catch_up *c = &d->catch_up;
	uint64_t index = fetch_point(d)->index + 1;
	const struct cn_durable_peer *donor;
	struct cn_durable_msg m = {.fetch = {.epoch = d->election.epoch,
					   .index = index,
					   .only_one = c->match == CN_MATCH_PROBING}};

	if (c->asked == index) {
		if (!cn_durable_reached(d, c->deadline)) {
			return;
		}
		cn_durable_change_donor(d);
	}
	donor = cn_durable_choose_donor(d, index, CN_DUTY_VOTE);
	if (donor == NULL) {
		return; /* until a record shows one */
	}
	m.fetch.to = donor->incarnation;
	if (cn_durable_send(d, CN_DURABLE_FETCH, &m)) {
		c->repeated = c->asked == index;
		c->backoff += c->repeated && c->backoff < BACKOFF_MAX;
		c->asked = index;
		c->deadline = d->now + cn_durable_paced(d, CN_TIME_FETCH(d) << c->backoff);
		cn_durable_wake(d, c->deadline);
	}
}

void cn_durable_catch_up_tick(struct cn_durable *d)
{
	struct cn_durable_catch_up *c = &d->catch_up;

	if (!cn_durable_in_epoch(d)) {
		return;
	}
	/* The search needs a log that stands still. */
	if (c->match == CN_MATCH_UNKNOWN && !d->log.io.open && !c->io.open) {
		begin_search(d);
	}
	while (c->match == CN_MATCH_SEARCHING && cn_durable_alive(d)) {
		search(d);
	}
	if (c->match == CN_MATCH_TRUNCATING && d->log.last.index == c->lo) {
		c->match = CN_MATCH_EQUAL;
	}
	if (awaits_snapshot(d)) {
		return;
	}
	if (c->match == CN_MATCH_PROBING || (c->match == CN_MATCH_EQUAL && lacks_entries(d) &&
						    cn_durable_reached(d, c->paced_until))) {
		ask(d);
	}
}
