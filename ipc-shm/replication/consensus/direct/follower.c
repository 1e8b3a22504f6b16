/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the peers' streams. A message stays in its buffer, as backpressure on that one stream,
 * until this replica has seen the decision of its epoch and has room for it.
 *
 * @source tests/spin/direct.pml: EPOCH_OF_MESSAGE, NEXT_MESSAGE, SET_OF_POSITION
 */
#include "ipc-shm/replication/consensus/parts.h"

static void take_position(struct cn_durable *d, const struct cn_durable_position *p)
{
	struct cn_durable_history *h = &d->history;

	if (p->head.index != h->head.index || !cn_durable_same_point(&p->head, &h->head)) {
		cn_durable_queue_clear(&h->cache);
	}
	h->head = p->head;
	h->n_reads = p->n_reads;
	h->voters = p->voters;
	d->counters.skips++;
	/* Own messages may be among the skipped. Writes come back as fetched entries. */
	d->window.n_delivered = d->window.n_sent;
	if (d->reads.round == CN_ROUND_SENT) {
		d->reads.round = CN_ROUND_NONE;
	}
	cn_durable_skip_digests(d);
}

static void note_origin(struct cn_durable *d, const struct cn_durable_header *header)
{
	struct cn_durable_peer *p = cn_durable_peer(d, header->incarnation);

	if (p != NULL) {
		p->connection.awaited_index = d->history.head.index;
		p->connection.awaited_reads = d->history.n_reads;
	}
	if (header->kind == CN_DURABLE_WRITES) {
		cn_direct_note_writer(d, header->incarnation);
	}
}

void cn_direct_follow(
	struct cn_durable *d, const struct cn_direct_frame *frame, const struct cn_durable_msg *m)
{
	cn_assert(cn_durable_in_direct_epoch(d));
	d->direct.n_followed = frame->serial;
	if (m->header.kind == CN_DURABLE_CHECK) {
		cn_durable_place_check(d, &m->check);
	} else if (cn_durable_route(m->header.kind) == CN_ROUTE_ORDER) {
		cn_durable_dispatch(d, frame->origin, m);
		note_origin(d, &m->header);
	}
}

/**
 * Entries that the log lacks must not give way to later ones: a follower that catches up would
 * receive each entry twice, and on a full link never arrive.
 */
static bool cache_has_room(struct cn_durable *d)
{
	struct cn_durable_queue *q = &d->history.cache;

	while (q->ring.end - q->ring.start > q->ring.cap / 4 * 3) {
		if (q->first > d->log.last.index) {
			return false;
		}
		cn_durable_queue_release(q, q->first);
	}
	return true;
}

/** @return false if the message has to wait */
static bool on_sequenced(
	struct cn_durable *d, const struct cn_direct_frame *frame, const struct cn_durable_msg *m)
{
	const struct cn_durable_history *h = &d->history;
	const bool skips = frame->serial > d->direct.n_followed + 1;

	if (skips && m->header.kind == CN_DURABLE_POSITION) {
		if (m->position.head.epoch != h->head.epoch ||
			m->position.head.index < h->head.index) {
			d->n_refused++;
			return true;
		}
		if (d->log.last.index < h->head.index) {
			return false; /* the cache would be dropped */
		}
		take_position(d, &m->position);
	} else if (frame->serial != d->direct.n_followed + 1) {
		return true;
	} else if (!cache_has_room(d)) {
		return false;
	}
	cn_direct_follow(d, frame, m);
	return true;
}

/** Also a snapshot waits: it may hold entries of the epoch that this replica has not seen yet. */
static bool has_overtaken_election(struct cn_durable *d, uint64_t epoch)
{
	const struct cn_durable_election *e = &d->election;

	return epoch > e->epoch || (epoch == e->epoch && e->phase == CN_ELECTION_OPEN);
}

/** @return false if the message has to wait */
static bool on_frame(struct cn_durable *d, const struct cn_durable_peer *p,
	enum cn_direct_stream stream, const struct cn_direct_frame *frame)
{
	const struct cn_durable_election *e = &d->election;
	const bool of_this_epoch = cn_durable_in_direct_epoch(d) && frame->epoch == e->epoch &&
				   frame->proposer == e->proposer;
	struct cn_durable_msg m;

	if (!cn_durable_note_epoch(d, frame->epoch)) {
		return true;
	}
	if (has_overtaken_election(d, frame->epoch)) {
		d->direct.overtaken = true;
		return false;
	}
	if (!cn_durable_wire_decode(frame + 1, frame->len, &m) ||
		(stream == CN_STREAM_UNICAST && (m.header.incarnation != p->incarnation ||
							cn_durable_is_foreign(d, &m.header)))) {
		d->n_refused++;
	} else if (stream == CN_STREAM_SEQUENCED) {
		return !of_this_epoch || p->incarnation != e->sequencer ||
		       on_sequenced(d, frame, &m);
	} else if (cn_durable_route(m.header.kind) == CN_ROUTE_ORDER) {
		return !of_this_epoch || cn_direct_on_submission(d, p, frame->serial, &m);
	} else if (cn_durable_route(m.header.kind) == CN_ROUTE_PEER) {
		cn_durable_dispatch(d, p->member, &m);
	}
	return true;
}

/** @return whether it has taken a frame from the stream */
static bool read_frame(
	struct cn_durable *d, struct cn_durable_peer *p, enum cn_direct_stream stream)
{
	struct cn_direct_inbound *in = &p->connection.in[stream];
	const size_t readable = cn_stream_readable(&in->state);
	const struct cn_direct_frame *frame;
	size_t size = readable;

	if (readable < sizeof *frame || d->log.phase != CN_LOG_OPEN) {
		return false;
	}
	frame = cn_stream_view(&in->buffer, in->state.consumed, sizeof *frame, d->direct.scratch);
	if (frame->len > d->host.limits.stream / 2 - sizeof *frame) {
		d->n_refused++;
	} else {
		size = cn_direct_frame_size(frame->len);
		if (size > readable) {
			return false;
		}
		frame = cn_stream_view(&in->buffer, in->state.consumed, size, d->direct.scratch);
		if (!on_frame(d, p, stream, frame)) {
			return false;
		}
	}
	in->state.consumed += size;
	in->ack_at = cn_ns_min(in->ack_at, d->now + d->host.limits.ack_delay);
	return true;
}

void cn_direct_read_streams(struct cn_durable *d)
{
	d->direct.overtaken = false;
	/* One frame of each stream in turn, so that the writers share the sequencer's room. */
	for (bool more = true; more;) {
		more = false;
		for (uint32_t i = 0; i < d->group.n_peers; i++) {
			more |= read_frame(d, &d->group.peers[i], CN_STREAM_SEQUENCED);
			more |= read_frame(d, &d->group.peers[i], CN_STREAM_UNICAST);
		}
	}
}
