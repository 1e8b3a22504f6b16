/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The streams to and from each peer. They last as long as the peer is in the view, so a snapshot's
 * transfer outlives elections and rings. Every ACK carries the progress record: with a fast disk,
 * a follower answers a write with one datagram.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** So many retransmits of one byte are no chance loss: the node should send in another way. */
#define STALL_RETRANSMITS 6u

void cn_direct_configure(struct cn_durable *d)
{
	const size_t max = d->host.datagram_max(d->host.env) & ~(size_t)7;
	const bool hot = d->host.is_hot != NULL && d->host.is_hot(d->host.env);

	d->direct.limits = (struct cn_stream_limits){.buffer = d->host.limits.stream,
		.segment = max >= CN_DURABLE_DATAGRAM_MIN ? max - CN_DATAGRAM_DATA_HEAD : 0,
		.ack_delay = d->host.limits.ack_delay,
		.probe_max = CN_TIME_PROBE_MAX(d),
		.hot_floor = hot ? d->host.limits.hot_floor : 0};
}

void cn_direct_connect(struct cn_durable *d, struct cn_durable_peer *p)
{
	struct cn_direct_connection *c = &p->connection;

	/* The peer may not have seen us leave, and must not take new bytes for old ones. */
	c->unicast_end = d->direct.n_unicast;
	cn_stream_restart(&c->out[CN_STREAM_UNICAST], c->unicast_end);
	cn_stream_restart(&c->out[CN_STREAM_SEQUENCED], d->direct.sequencer.start);
	c->in[CN_STREAM_UNICAST].ack_at = c->in[CN_STREAM_SEQUENCED].ack_at = CN_NEVER;
}

void cn_direct_disconnect(struct cn_durable *d, struct cn_durable_peer *p)
{
	struct cn_direct_connection *c = &p->connection;

	d->host.release(c->unicast.mem);
	d->host.release(c->in[CN_STREAM_UNICAST].buffer.mem);
	d->host.release(c->in[CN_STREAM_SEQUENCED].buffer.mem);
}

static bool provide(const struct cn_durable *d, struct cn_stream_buffer *b)
{
	if (b->mem == NULL) {
		b->cap = d->host.limits.stream;
		b->mem = d->host.allocate(b->cap);
	}
	return b->mem != NULL;
}

void cn_direct_put(const struct cn_stream_buffer *b, uint64_t *end, struct cn_direct_frame frame,
	const struct cn_durable_msg *m)
{
	const size_t head_len = cn_durable_wire_head_len(m->header.kind);
	const uint64_t at = *end;
	const uint64_t padding = 0;

	frame.len = head_len + m->len;
	*end += cn_direct_frame_size(frame.len);
	cn_stream_put(b, *end - sizeof padding, &padding, sizeof padding);
	cn_stream_put(b, at, &frame, sizeof frame);
	cn_stream_put(b, at + sizeof frame, m, head_len);
	cn_stream_put(b, at + sizeof frame + head_len, m->data, m->len);
}

bool cn_direct_unicast(
	struct cn_durable *d, uint64_t to, uint64_t serial, const struct cn_durable_msg *m)
{
	const size_t size = cn_direct_frame_size(cn_durable_wire_head_len(m->header.kind) + m->len);
	struct cn_durable_peer *p = cn_durable_peer(d, to);
	struct cn_direct_connection *c = p != NULL ? &p->connection : NULL;

	cn_assert(size <= d->host.limits.stream / 2);
	if (c == NULL || !provide(d, &c->unicast) ||
		c->unicast_end + size - c->out[CN_STREAM_UNICAST].start > c->unicast.cap) {
		return false;
	}
	cn_direct_put(&c->unicast, &c->unicast_end,
		(struct cn_direct_frame){.epoch = d->election.epoch,
			.proposer = d->election.proposer,
			.serial = serial,
			.origin = d->group.self},
		m);
	d->direct.n_unicast += size;
	return true;
}

/* Receiving. */

static void on_ack(struct cn_durable *d, struct cn_durable_peer *p, const struct cn_datagram *g)
{
	const cn_ns now = d->host.clock(d->host.env);

	if (g->ack.to != d->host.incarnation) {
		return;
	}
	cn_stream_acked(&p->connection.out[g->stream], &d->direct.limits, &g->ack.state,
		CN_US(g->late_us) + now - cn_ns_min(now, d->wake_at), now);
	d->direct.choice.heard |=
		p->incarnation == d->election.sequencer && g->ack.sequences == d->election.epoch;
	if (g->ack.record.incarnation == p->incarnation && g->ack.record.id == p->id) {
		cn_durable_progress(d, p->member, &g->ack.record, sizeof g->ack.record);
	}
}

static void on_segment(struct cn_durable *d, struct cn_direct_inbound *in,
	const struct cn_datagram *g, const uint8_t *data)
{
	const struct cn_stream_range range = g->segment.range;

	if (range.to - range.from > d->host.limits.stream) {
		d->n_refused++;
		return;
	}
	if (g->kind == CN_DATAGRAM_PROBE) {
		cn_stream_probed(&in->state, range);
	} else if (provide(d, &in->buffer)) {
		cn_stream_receive(&in->state, &in->buffer, range.from, data, range.to - range.from);
	} else {
		return;
	}
	in->state.echo = CN_MAX(in->state.echo, g->segment.timestamp);
	if (g->wants_ack || in->state.holes.n != 0) {
		in->ack_at = 0;
	} else if (in->ack_at == CN_NEVER) {
		in->ack_at = d->host.clock(d->host.env) + d->host.limits.ack_delay;
	}
}

void cn_durable_datagram(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len)
{
	struct cn_durable_peer *p;
	struct cn_datagram g;

	if (!cn_durable_alive(d) || !cn_durable_has_datagrams(d)) {
		return;
	}
	if (!cn_datagram_decode(data, len, &g)) {
		d->n_refused++;
		return;
	}
	p = cn_durable_peer(d, g.incarnation);
	if (p == NULL || !cn_durable_same_member(p->member, sender)) {
		return; /* it has overtaken its sender's first message, and is retransmitted */
	}
	if (g.kind == CN_DATAGRAM_ACK) {
		on_ack(d, p, &g);
		return;
	}
	on_segment(
		d, &p->connection.in[g.stream], &g, (const uint8_t *)data + CN_DATAGRAM_DATA_HEAD);
	d->direct.choice.heard |=
		p->incarnation == d->election.sequencer && g.stream == CN_STREAM_SEQUENCED;
}

/* Sending. */

/*
 * Nothing acknowledges an ACK. If the one with an awaited record is lost and no other follows, the
 * write waits for that record's broadcast. In a hot ring the broadcast therefore leaves once no
 * peer has been answered for hot_floor. A steady flow of writes postpones it, and so costs nothing
 * more.
 */
static void hasten_broadcast(struct cn_durable *d)
{
	if (d->direct.limits.hot_floor != 0) {
		d->history.hastened_at = d->now + d->direct.limits.hot_floor;
	}
}

void cn_direct_announce(struct cn_durable *d, const struct cn_durable_record *before)
{
	const struct cn_durable_record *now = &d->history.published;

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		struct cn_durable_peer *p = &d->group.peers[i];
		struct cn_direct_connection *c = &p->connection;

		if (before->logged < CN_MIN(now->logged, c->awaited_index) ||
			before->n_reads < CN_MIN(now->n_reads, c->awaited_reads)) {
			const bool orders = p->incarnation == d->election.sequencer;

			c->in[orders ? CN_STREAM_SEQUENCED : CN_STREAM_UNICAST].ack_at = 0;
			hasten_broadcast(d);
		}
	}
	cn_direct_transmit(d);
}

static bool emit(struct cn_durable *d, struct cn_datagram *g, struct cn_durable_packet *packet)
{
	g->magic = CN_DURABLE_MAGIC;
	g->incarnation = d->host.incarnation;
	packet->head = g;
	if (!d->host.send_datagram(d->host.env, packet)) {
		cn_durable_wake(d, d->now + d->host.limits.ack_delay);
		return false;
	}
	d->direct.unflushed = true;
	return true;
}

static void send_ack(struct cn_durable *d, struct cn_durable_peer *p, enum cn_direct_stream stream)
{
	struct cn_direct_inbound *in = &p->connection.in[stream];
	struct cn_datagram g = {.kind = CN_DATAGRAM_ACK,
		.stream = (uint8_t)stream,
		.late_us = (uint32_t)cn_ns_min(d->direct.late / CN_US(1), UINT32_MAX),
		.ack = {.to = p->incarnation,
			.sequences = cn_durable_sequences(d) ? d->election.epoch : 0,
			.record = d->history.published,
			.state = in->state}};
	struct cn_durable_packet packet = {.to = &p->member,
		.n_to = 1,
		.head_len = CN_DATAGRAM_ACK_HEAD + in->state.holes.n * sizeof *in->state.holes.at};

	if (emit(d, &g, &packet)) {
		in->ack_at = CN_NEVER;
	}
}

/** @return the end of what may be sent to this peer */
static uint64_t end_of(
	const struct cn_durable *d, const struct cn_durable_peer *p, enum cn_direct_stream stream)
{
	return stream == CN_STREAM_UNICAST ? p->connection.unicast_end : cn_direct_released(d);
}

/** The peers of one datagram, and what it is to each. */
struct recipients {
	uint32_t n;
	struct coronet_member members[CN_DURABLE_PEERS_MAX];
	struct cn_stream_sender *senders[CN_DURABLE_PEERS_MAX];
	struct cn_stream_segment segments[CN_DURABLE_PEERS_MAX];
};

/**
 * Followers that keep up need the same bytes, which the node then copies and encrypts once.
 *
 * @return false if the first has nothing to get
 */
static CN_NOINLINE bool gather(struct cn_durable *d, struct cn_durable_peer *first,
	enum cn_direct_stream stream, struct recipients *to)
{
	const struct cn_durable_peer *end =
		stream == CN_STREAM_UNICAST ? first + 1 : d->group.peers + d->group.n_peers;

	to->n = 0;
	for (struct cn_durable_peer *p = first; p < end; p++) {
		const struct cn_stream_segment *s = &to->segments[to->n];

		to->segments[to->n] = cn_stream_next(&p->connection.out[stream], &d->direct.limits,
			end_of(d, p, stream), d->now);
		if (to->segments[0].kind == CN_SEGMENT_NONE) {
			return false;
		}
		if (p == first || (cn_direct_streams_to(d, p) && s->kind == to->segments[0].kind &&
					  s->range.from == to->segments[0].range.from &&
					  s->range.to == to->segments[0].range.to)) {
			to->members[to->n] = p->member;
			to->senders[to->n++] = &p->connection.out[stream];
		}
	}
	return to->n != 0;
}

static CN_NOINLINE bool send_segment(struct cn_durable *d, const struct cn_stream_buffer *buffer,
	enum cn_direct_stream stream, const struct recipients *to)
{
	const struct cn_stream_range range = to->segments[0].range;
	struct cn_durable_packet packet = {
		.to = to->members, .n_to = to->n, .head_len = CN_DATAGRAM_PROBE_LEN};
	struct cn_datagram g;

	g.kind = CN_DATAGRAM_PROBE;
	g.stream = (uint8_t)stream;
	g.wants_ack = false;
	g.segment.timestamp = d->direct.timestamp = CN_MAX(d->direct.timestamp + 1, d->now);
	g.segment.range = range;
	if (to->segments[0].kind != CN_SEGMENT_PROBE) {
		g.kind = CN_DATAGRAM_DATA;
		packet.head_len = CN_DATAGRAM_DATA_HEAD;
		packet.len = range.to - range.from;
		packet.body = buffer->mem + (range.from & (buffer->cap - 1));
	}
	for (uint32_t i = 0; i < to->n; i++) {
		g.wants_ack |= to->segments[i].wants_ack;
	}
	if (!emit(d, &g, &packet)) {
		return false;
	}
	for (uint32_t i = 0; i < to->n; i++) {
		cn_stream_sent(
			to->senders[i], &d->direct.limits, &to->segments[i], g.segment.timestamp);
	}
	d->counters.retransmits += to->segments[0].kind == CN_SEGMENT_RETRANSMIT;
	return true;
}

static CN_ALWAYS_INLINE void send_stream(struct cn_durable *d, struct cn_durable_peer *p,
	const struct cn_stream_buffer *buffer, enum cn_direct_stream stream)
{
	struct cn_stream_sender *s = &p->connection.out[stream];
	struct recipients to;

	while (!cn_stream_is_idle(s, end_of(d, p, stream), d->now) && gather(d, p, stream, &to)) {
		if (!send_segment(d, buffer, stream, &to)) {
			return;
		}
	}
	if (s->stall.n_retransmits >= STALL_RETRANSMITS && d->host.stalled != NULL) {
		s->stall.n_retransmits = 0;
		d->host.stalled(d->host.env, p->member.node);
	}
	cn_durable_wake(d, s->probe_at);
}

void cn_direct_transmit(struct cn_durable *d)
{
	struct cn_durable_peer *const end = d->group.peers + d->group.n_peers;

	if (!cn_durable_alive(d) || !cn_durable_has_datagrams(d) ||
		d->group.link != CN_LINK_REGULAR) {
		return;
	}
	if (!d->ticking) {
		d->now = d->host.clock(d->host.env);
	}
	for (struct cn_durable_peer *p = d->group.peers; p < end; p++) {
		for (enum cn_direct_stream stream = 0; stream < CN_N_STREAMS; stream++) {
			if (cn_durable_reached(d, p->connection.in[stream].ack_at)) {
				send_ack(d, p, stream);
			}
		}
		if (cn_direct_streams_to(d, p)) {
			send_stream(d, p, &d->direct.sequencer.buffer, CN_STREAM_SEQUENCED);
		}
		if (p->has_datagrams && cn_durable_offers_datagrams(d)) {
			send_stream(d, p, &p->connection.unicast, CN_STREAM_UNICAST);
		}
	}
	if (d->direct.unflushed) {
		d->direct.unflushed = false;
		d->host.flush(d->host.env);
		/* How late that tick comes tells a slow program from a queue in the network. */
		cn_durable_wake(d, d->now + 2 * d->host.limits.ack_delay);
	}
}
