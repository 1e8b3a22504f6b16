/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gets a snapshot from a peer. Its chunks go to the directory, and the program is given them only
 * when the file is whole. A snapshot holds committed entries, so a transfer outlives elections.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** The wait for a donor doubles so often: its snapshot_begin() may be slow. */
#define DOUBLINGS_MAX 4u

void cn_durable_want_snapshot(struct cn_durable *d, uint64_t min_index)
{
	struct cn_durable_receiver *r = &d->receiver;

	r->pull.min_index = r->wanted ? CN_MAX(r->pull.min_index, min_index) : min_index;
	r->wanted = true;
}

void cn_durable_receiver_give_up(struct cn_durable *d)
{
	struct cn_durable_receiver *r = &d->receiver;

	if (r->phase != CN_RECEIVER_ACTIVE) {
		return;
	}
	r->phase = CN_RECEIVER_ENDED;
	if (r->pull.n_received != 0) {
		d->n_restarts++;
		cn_durable_file_abandon(d);
	}
	cn_durable_change_donor(d);
}

static bool is_ours(const struct cn_durable *d, uint64_t to, uint64_t transfer)
{
	return d->receiver.phase == CN_RECEIVER_ACTIVE && to == d->host.incarnation &&
	       transfer == d->receiver.pull.transfer;
}

void cn_durable_on_cancel(struct cn_durable *d, const struct cn_durable_msg *m)
{
	if (is_ours(d, m->pull.to, m->pull.transfer)) {
		cn_durable_receiver_give_up(d);
	}
}

void cn_durable_on_chunk(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_receiver *r = &d->receiver;
	const struct cn_durable_chunk *c = &m->chunk;

	cn_durable_note_progress(d, true); /* the majority may be waiting for this transfer */
	if (!is_ours(d, c->to, c->transfer)) {
		return;
	}
	if (c->n_before != r->pull.n_received || c->n_before >= r->pull.limit ||
		c->snapshot.point.index < d->log.snapshot.point.index ||
		(c->n_before != 0 && d->snapshot.file != CN_FILE_OPEN)) {
		cn_durable_receiver_give_up(d);
		return;
	}
	if (!cn_durable_version_admits_snapshot(d, &c->snapshot)) {
		cn_durable_receiver_give_up(d);
		return;
	}
	if (c->n_before == 0) {
		cn_durable_forget_epochs(d);
		cn_durable_file_begin(d, &c->snapshot, true);
	}
	cn_durable_file_add(d, m->data, m->len);
	r->pull.n_received++;
	r->bytes += m->len;
	cn_durable_pace_catch_up(d, m->len);
	r->heard = true;
	if (m->len == 0) {
		r->phase = CN_RECEIVER_IDLE;
		r->deadline = d->now + cn_durable_backoff(d, r->n_attempts++);
	}
}

static bool pull(struct cn_durable *d, uint64_t limit)
{
	struct cn_durable_msg m = {.pull = d->receiver.pull};

	m.pull.limit = limit;
	if (!cn_durable_send(d, CN_DURABLE_PULL, &m)) {
		return false;
	}
	d->receiver.pull.limit = limit;
	return true;
}

static void begin(struct cn_durable *d)
{
	struct cn_durable_receiver *r = &d->receiver;
	const struct cn_durable_peer *donor;

	/* The mark and the group's id must be on the disk before a snapshot is. */
	if (!r->wanted || !cn_durable_in_epoch(d) || d->election.vote < CN_VOTE_STORED ||
		!cn_durable_reached(d, r->deadline)) {
		return;
	}
	/* The peers have trimmed the entries that differ, and a snapshot would replace the log. */
	if (d->log.diverged) {
		cn_durable_diverged(d);
		return;
	}
	/* A replica that only lacks its state may yet find that its log has diverged. */
	if (!cn_durable_is_compared(d)) {
		return;
	}
	r->pull.min_index = CN_MAX(r->pull.min_index, d->log.snapshot.point.index);
	donor = cn_durable_choose_donor(d, r->pull.min_index, CN_DUTY_SERVE);
	if (donor == NULL) {
		return;
	}
	if (d->snapshot.reader == CN_READER_DISK) {
		cn_durable_snapshot_close(d);
	}
	if (!cn_durable_file_idle(d)) {
		return;
	}
	cn_assert(r->phase == CN_RECEIVER_IDLE && donor->incarnation != d->host.incarnation);
	r->pull.to = donor->incarnation;
	r->pull.transfer++;
	r->pull.n_received = 0;
	if (pull(d, CN_DURABLE_CHUNKS)) {
		r->phase = CN_RECEIVER_ACTIVE;
		r->donor = donor->member;
		r->bytes = 0;
		r->heard = true;
	}
}

static void go_on(struct cn_durable *d)
{
	struct cn_durable_receiver *r = &d->receiver;
	const struct cn_durable_peer *donor = cn_durable_peer(d, r->pull.to);
	uint64_t limit = r->pull.n_received + cn_durable_file_room(d);

	cn_assert(r->phase == CN_RECEIVER_ACTIVE && r->pull.n_received <= r->pull.limit);
	if (r->heard) {
		r->heard = false;
		r->deadline =
			d->now + cn_durable_paced(d, CN_MS(d->config.timeout_ms) << r->n_timeouts);
	}
	if (cn_durable_reached(d, r->deadline)) {
		r->n_timeouts += r->n_timeouts < DOUBLINGS_MAX;
		cn_durable_receiver_give_up(d);
	} else if (donor == NULL || !cn_durable_may_take_state(d, donor) ||
		   (r->pull.n_received != 0 && d->snapshot.file != CN_FILE_OPEN)) {
		cn_durable_receiver_give_up(d);
	} else if (limit >= r->pull.limit + CN_DURABLE_CHUNKS / 2 &&
		   cn_durable_reached(d, d->catch_up.paced_until)) {
		(void)pull(d, limit); /* else at the next tick */
	}
}

void cn_durable_receiver_tick(struct cn_durable *d)
{
	struct cn_durable_receiver *r = &d->receiver;

	/* The snapshot would erase committed writes of which this may be the last copy. */
	if (r->wanted && cn_durable_past_shows_fork(d)) {
		cn_durable_receiver_give_up(d);
		cn_durable_diverged(d);
		return;
	}
	if (!r->wanted && cn_durable_current(d)) {
		r->n_attempts = r->n_timeouts = 0;
	}
	if (r->phase == CN_RECEIVER_IDLE) {
		begin(d);
	}
	if (r->phase == CN_RECEIVER_ACTIVE) {
		go_on(d);
	}
	if (r->phase == CN_RECEIVER_ENDED) {
		(void)pull(d, 0); /* else the donor's timeout ends its part */
		r->phase = CN_RECEIVER_IDLE;
		r->deadline = d->now + cn_durable_backoff(d, r->n_attempts++);
		cn_durable_wake(d, r->deadline);
	}
}
