/* SPDX-License-Identifier: BSD-3-Clause */
/* Both ends of a reliable stream; see stream.h. */
#include "ipc-shm/replication/consensus/direct/stream.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <string.h>

/** The least congestion window [segments]. */
#define WINDOW_MIN 8u
/** A queue of so many ACK delays shrinks the window, but others' traffic cannot push it below so
 * many segments. */
#define QUEUE_DELAYS_MAX 8u
#define WINDOW_QUEUED    24u
/** The interval between probes doubles after so many, since loss is likelier than a dead peer. */
#define PROBES_PER_DOUBLING 4u
#define DOUBLINGS_MAX       16u

void cn_stream_put(const struct cn_stream_buffer *b, uint64_t offset, const void *data, size_t len)
{
	const size_t at = offset & (b->cap - 1);
	const size_t first = CN_MIN(len, b->cap - at);

	if (len != 0) {
		memcpy(b->mem + at, data, first);
		memcpy(b->mem, (const uint8_t *)data + first, len - first);
	}
}

const void *cn_stream_view(
	const struct cn_stream_buffer *b, uint64_t offset, size_t len, void *scratch)
{
	const size_t at = offset & (b->cap - 1);
	const size_t first = b->cap - at;

	if (len <= first) {
		return b->mem + at;
	}
	memcpy(scratch, b->mem + at, first);
	memcpy((uint8_t *)scratch + first, b->mem, len - first);
	return scratch;
}

/** Takes a range out of the holes. A hole stays whole if the list has no room to split it. */
static void fill(struct cn_stream_holes *holes, struct cn_stream_range range)
{
	for (uint64_t i = holes->n; i-- > 0;) {
		struct cn_stream_range *h = &holes->at[i];

		if (range.from <= h->from && range.to >= h->to) {
			memmove(h, h + 1, (--holes->n - i) * sizeof *h);
		} else if (range.from <= h->from) {
			h->from = CN_MAX(h->from, range.to);
		} else if (range.to >= h->to) {
			h->to = CN_MIN(h->to, range.from);
		} else if (holes->n < CN_STREAM_HOLES_MAX) {
			memmove(h + 1, h, (holes->n++ - i) * sizeof *h);
			h[0].to = range.from;
			h[1].from = range.to;
		}
	}
}

/* The receiver. */

static void miss_until(struct cn_stream_ack *r, uint64_t offset)
{
	struct cn_stream_holes *holes = &r->holes;

	if (offset <= r->seen) {
		return;
	}
	if (holes->n < CN_STREAM_HOLES_MAX) {
		holes->at[holes->n++].from = r->seen;
	}
	holes->at[holes->n - 1].to = r->seen = offset;
}

void cn_stream_receive(struct cn_stream_ack *r, const struct cn_stream_buffer *b, uint64_t offset,
	const void *data, size_t len)
{
	if (offset < r->consumed || offset + len > r->consumed + b->cap) {
		return;
	}
	cn_stream_put(b, offset, data, len);
	miss_until(r, offset);
	fill(&r->holes, (struct cn_stream_range){offset, offset + len});
	r->seen = CN_MAX(r->seen, offset + len);
}

void cn_stream_probed(struct cn_stream_ack *r, struct cn_stream_range range)
{
	r->consumed = CN_MAX(r->consumed, range.from);
	miss_until(r, range.to);
	fill(&r->holes, (struct cn_stream_range){0, r->consumed});
}

/* The sender. */

static uint64_t window(const struct cn_stream_sender *s, const struct cn_stream_limits *limits)
{
	return CN_MAX(s->congestion.window, WINDOW_MIN * limits->segment);
}

void cn_stream_restart(struct cn_stream_sender *s, uint64_t offset)
{
	cn_assert(offset >= s->sent);
	/* A silent receiver must not get a full window at each restart. */
	if (s->n_probes > PROBES_PER_DOUBLING) {
		s->congestion.window = 0;
	}
	s->start = s->received = s->seen = s->sent = offset;
	s->holes.n = s->n_retransmitted = s->probe_at = s->n_probes = 0;
}

struct cn_stream_segment cn_stream_next(const struct cn_stream_sender *s,
	const struct cn_stream_limits *limits, uint64_t end, cn_ns now)
{
	struct cn_stream_segment next = {
		.kind = CN_SEGMENT_NEW, .range = {s->sent, CN_MIN(end, s->start + limits->buffer)}};

	if (now >= s->probe_at) {
		return (struct cn_stream_segment){CN_SEGMENT_PROBE, true, {s->start, s->sent}};
	}
	if (s->sent - s->seen + s->n_retransmitted >= window(s, limits) ||
		(s->holes.n == 0 && next.range.to <= s->sent)) {
		return (struct cn_stream_segment){.kind = CN_SEGMENT_NONE};
	}
	if (s->holes.n != 0) {
		next = (struct cn_stream_segment){CN_SEGMENT_RETRANSMIT, true, s->holes.at[0]};
	}
	next.range.to = CN_MIN(next.range.to, next.range.from + limits->segment);
	next.range.to = CN_MIN(next.range.to, (next.range.from | (limits->buffer - 1)) + 1);
	next.wants_ack |= next.range.to >= s->seen + window(s, limits) / 2;
	return next;
}

/*
 * A sender normally waits for a delayed ACK before it probes. In a hot ring it waits for two round
 * trips only, so that a lost tail costs no milliseconds. These are the round trips between the two
 * programs, and so they include the time that a sleeping one needs to wake up. An early probe costs
 * two short datagrams and no copy, since only the holes that an ACK names are retransmitted.
 *
 * A full queue may pass probes and drop data. Each copy of the same byte therefore doubles the hot
 * timeout, up to the normal one. Otherwise the sender would repeat its window in every round trip.
 */
static cn_ns first_timeout(const struct cn_stream_sender *s, const struct cn_stream_limits *limits)
{
	const cn_ns normal = 2 * (s->rtt + limits->ack_delay);
	const uint32_t doublings = CN_MIN(s->stall.n_copies, DOUBLINGS_MAX);
	const cn_ns hot = CN_MAX(limits->hot_floor, 2 * s->rtt);

	if (limits->hot_floor == 0 || s->rtt == 0) {
		return normal;
	}
	return cn_ns_min(hot << doublings, normal);
}

static cn_ns probe_timeout(const struct cn_stream_sender *s, const struct cn_stream_limits *limits)
{
	const uint32_t doublings = CN_MIN(s->n_probes / PROBES_PER_DOUBLING, DOUBLINGS_MAX);

	return cn_ns_min(first_timeout(s, limits) << doublings, limits->probe_max);
}

void cn_stream_sent(struct cn_stream_sender *s, const struct cn_stream_limits *limits,
	const struct cn_stream_segment *segment, uint64_t timestamp)
{
	s->stall.retried |= segment->kind != CN_SEGMENT_NEW;
	if (segment->kind == CN_SEGMENT_PROBE) {
		s->n_probes++;
		s->probe_at = CN_NEVER;
	} else if (segment->kind == CN_SEGMENT_RETRANSMIT) {
		fill(&s->holes, segment->range);
		s->stall.n_retransmits += segment->range.from == s->received;
		s->stall.n_copies += segment->range.from == s->received;
		s->retransmitted_at = timestamp;
		s->n_retransmitted += segment->range.to - segment->range.from;
	} else {
		s->sent = segment->range.to;
		s->congestion.filled |= segment->wants_ack;
	}
	if (s->probe_at == CN_NEVER) {
		s->probe_at = timestamp + probe_timeout(s, limits);
	}
}

/**
 * The window follows twice the most that is acknowledged within the least round trip and one ACK
 * delay. A slow link thus queues little, and the ring's token and heartbeats pass. ACKs that come
 * in bursts overstate the rate, so a long queue also shrinks the window.
 *
 * @source BBR's window of two bandwidth-delay products (Cardwell et al., ACM Queue 2016)
 */
static void adapt_window(struct cn_stream_sender *s, const struct cn_stream_limits *limits,
	uint64_t n_acked, cn_ns now)
{
	struct cn_stream_congestion *c = &s->congestion;
	const uint64_t shrunk = window(s, limits) / 4 * 3;

	if (now >= c->period_end) {
		c->period_end = now + s->min_rtt + limits->ack_delay;
		c->in_period = 0;
	}
	c->in_period += n_acked;
	c->peak = CN_MAX(c->peak, c->in_period);
	if (s->seen <= c->round_end) {
		return;
	}
	if (c->lost) {
		c->window = c->ceiling = shrunk;
	} else if (c->filled) {
		c->ceiling = CN_MIN(c->ceiling + c->ceiling / 8, limits->buffer);
		c->window = CN_MAX(2 * c->peak, shrunk);
		c->window = CN_MIN(c->window, c->ceiling);
		if (!c->drained) {
			c->window =
				CN_MIN(c->window, CN_MAX(shrunk, WINDOW_QUEUED * limits->segment));
		}
	}
	c->round_end = s->sent;
	c->peak = 0;
	c->filled = c->lost = c->drained = false;
}

static void time_round_trip(
	struct cn_stream_sender *s, const struct cn_stream_limits *limits, uint64_t echo, cn_ns now)
{
	/* The round trip to a peer that was frozen says nothing about the next. */
	const cn_ns sample = cn_ns_min(now - cn_ns_min(now, echo) + 1, limits->probe_max);

	if (s->rtt == 0) {
		s->rtt = s->min_rtt = sample;
		s->congestion.ceiling = limits->buffer;
	} else if (echo != s->echo) {
		s->rtt = s->rtt - s->rtt / 8 + sample / 8;
		s->min_rtt = cn_ns_min(s->min_rtt, sample);
	}
	s->echo = echo;
}

static void plan_retransmits(struct cn_stream_sender *s, const struct cn_stream_holes *holes)
{
	s->holes.n = s->n_retransmitted = 0;
	for (const struct cn_stream_range *h = holes->at; h < holes->at + holes->n; h++) {
		if (h->from >= s->start && h->from < h->to && h->to <= s->seen) {
			s->holes.at[s->holes.n++] = *h;
			s->congestion.lost = true;
		}
	}
}

void cn_stream_acked(struct cn_stream_sender *s, const struct cn_stream_limits *limits,
	const struct cn_stream_ack *ack, cn_ns unread, cn_ns now)
{
	const uint64_t n_acked = ack->seen - CN_MIN(ack->seen, s->seen);
	const uint64_t received = ack->consumed + cn_stream_readable(ack);
	const bool moved = n_acked != 0 || ack->consumed != s->start ||
			   (ack->holes.n != 0 && ack->echo != s->echo);

	if (ack->echo == 0 || ack->echo < s->echo || ack->consumed < s->start ||
		ack->consumed > ack->seen || ack->seen > s->sent) {
		return; /* overtaken, or from before a restart */
	}
	time_round_trip(s, limits, ack->echo, now);
	s->congestion.drained |=
		now <= ack->echo + s->min_rtt + unread + QUEUE_DELAYS_MAX * limits->ack_delay;
	if (received > s->received || received == s->sent) {
		s->stall = (struct cn_stream_stall){0};
	}
	s->start = ack->consumed;
	s->received = received;
	s->seen = ack->seen;
	fill(&s->holes, (struct cn_stream_range){0, s->start});
	/* An earlier ACK would name holes whose retransmits are still on their way. */
	if (ack->echo >= s->retransmitted_at || ack->holes.n == 0) {
		plan_retransmits(s, &ack->holes);
	}
	adapt_window(s, limits, n_acked, now);
	if (moved || s->start == s->sent) {
		s->n_probes = 0;
		s->probe_at = s->start == s->sent ? CN_NEVER : now + probe_timeout(s, limits);
	}
}
