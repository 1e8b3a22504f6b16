/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sequencer puts the submitted messages into one stream, and follows that stream like any other
 * replica. It keeps the stream until its entries are committed, and waits for no single follower:
 * one that falls behind the buffer restarts at a POSITION, and fetches the entries between.
 *
 * @source tests/spin/direct.pml: NEXT_SUBMISSION, END_AT_PROMISE
 */
#include "ipc-shm/replication/consensus/parts.h"

void cn_direct_begin_epoch(struct cn_durable *d)
{
	struct cn_direct_sequencer *s = &d->direct.sequencer;

	d->direct.n_submitted = d->direct.n_followed = 0;
	cn_direct_reset_choice(d);
	d->direct.throttle = (struct cn_direct_throttle){0};
	s->start = s->consumed = s->committed = s->checkpoint = s->end;
	s->serial = s->checkpoint_index = s->n_submitters = 0;
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		struct cn_direct_connection *c = &d->group.peers[i].connection;

		cn_stream_restart(&c->out[CN_STREAM_SEQUENCED], s->start);
		c->awaited_index = c->awaited_reads = 0;
		if (c->returning.phase == CN_RETURN_HELPED) {
			c->returning = (struct cn_direct_return){.phase = CN_RETURN_UNAIDED};
		}
	}
}

static void put(struct cn_durable *d, struct coronet_member origin, const struct cn_durable_msg *m)
{
	struct cn_direct_sequencer *s = &d->direct.sequencer;

	cn_assert(cn_durable_sequences(d));
	cn_direct_put(&s->buffer, &s->end,
		(struct cn_direct_frame){.epoch = d->election.epoch,
			.proposer = d->election.proposer,
			.serial = ++s->serial,
			.origin = origin},
		m);
	cn_assert(s->end - s->consumed <= s->buffer.cap);
}

/** What is left holds the longest message, and the POSITIONs, which cannot wait for a commit. */
static bool has_room(const struct cn_durable *d)
{
	const struct cn_direct_sequencer *s = &d->direct.sequencer;

	return cn_durable_sequences(d) &&
	       s->end - s->committed <= s->buffer.cap - d->host.limits.stream;
}

bool cn_direct_submit(struct cn_durable *d, const struct cn_durable_msg *m)
{
	cn_assert(cn_durable_in_direct_epoch(d));
	if (d->election.sequencer != d->host.incarnation) {
		if (!cn_direct_unicast(d, d->election.sequencer, d->direct.n_submitted + 1, m)) {
			return false;
		}
		d->direct.n_submitted++;
	} else if (has_room(d)) {
		put(d, d->group.self, m);
	} else {
		return false;
	}
	if (!d->ticking) {
		cn_direct_transmit(d);
	}
	return true;
}

/** A connection ends with a membership, so this table is what lasts for the epoch. */
static struct cn_direct_submitter *submitter(struct cn_direct_sequencer *s, uint64_t incarnation)
{
	for (uint32_t i = 0; i < s->n_submitters; i++) {
		if (s->submitters[i].incarnation == incarnation) {
			return &s->submitters[i];
		}
	}
	if (s->n_submitters == CN_DURABLE_PEERS_MAX) {
		return NULL; /* a peer has left, so an election is due */
	}
	s->submitters[s->n_submitters] = (struct cn_direct_submitter){.incarnation = incarnation};
	return &s->submitters[s->n_submitters++];
}

bool cn_direct_on_submission(struct cn_durable *d, const struct cn_durable_peer *p, uint64_t serial,
	const struct cn_durable_msg *m)
{
	struct cn_direct_submitter *from = submitter(&d->direct.sequencer, p->incarnation);

	if (from == NULL || d->election.sequencer != d->host.incarnation ||
		serial != from->serial + 1) {
		return true;
	}
	if (!has_room(d)) {
		return false;
	}
	from->serial++;
	put(d, p->member, m);
	return true;
}

static bool is_overrun(const struct cn_direct_sequencer *s, const struct cn_durable_peer *p)
{
	return s->end - p->connection.out[CN_STREAM_SEQUENCED].start > s->buffer.cap;
}

bool cn_direct_streams_to(const struct cn_durable *d, const struct cn_durable_peer *p)
{
	return cn_durable_sequences(d) && p->spoke && p->has_datagrams &&
	       !is_overrun(&d->direct.sequencer, p);
}

static void follow_own_stream(struct cn_durable *d)
{
	struct cn_direct_sequencer *s = &d->direct.sequencer;

	while (s->consumed != s->end) {
		const struct cn_direct_frame *frame =
			cn_stream_view(&s->buffer, s->consumed, sizeof *frame, d->direct.scratch);
		const size_t size = cn_direct_frame_size(frame->len);
		struct cn_durable_msg m;

		frame = cn_stream_view(&s->buffer, s->consumed, size, d->direct.scratch);
		if (!cn_durable_wire_decode(frame + 1, frame->len, &m)) {
			cn_never("the sequencer has ordered a malformed message");
		}
		cn_direct_follow(d, frame, &m);
		s->consumed += size;
	}
}

static void restart_follower(struct cn_durable *d, struct cn_durable_peer *p)
{
	struct cn_durable_msg m = {.header = cn_durable_header(d, CN_DURABLE_POSITION),
		.position = {.head = d->history.head,
			.n_reads = d->history.n_reads,
			.voters = d->history.voters}};

	cn_stream_restart(&p->connection.out[CN_STREAM_SEQUENCED], d->direct.sequencer.end);
	put(d, d->group.self, &m);
	follow_own_stream(d);
	cn_durable_wake(d, d->now);
}

void cn_direct_sequencer_tick(struct cn_durable *d)
{
	struct cn_direct_sequencer *s = &d->direct.sequencer;

	if (!cn_durable_sequences(d)) {
		return;
	}
	cn_direct_throttle_tick(d);
	if (s->consumed != s->end) {
		cn_direct_transmit(d); /* the followers' disks are a hop further away */
		follow_own_stream(d);
		cn_durable_wake(d, d->now); /* for the steps of this tick that are over */
	}
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (is_overrun(s, &d->group.peers[i])) {
			restart_follower(d, &d->group.peers[i]);
		}
	}
	if (d->history.commit >= s->checkpoint_index) {
		const bool was_full = !has_room(d);

		s->committed = d->history.commit == d->history.head.index ? s->end : s->checkpoint;
		s->checkpoint = s->end;
		s->checkpoint_index = d->history.head.index;
		if (was_full && has_room(d)) {
			cn_durable_wake(d, d->now);
		}
	}
}
