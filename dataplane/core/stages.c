/* SPDX-License-Identifier: BSD-3-Clause */
/* Times the stages of sampled messages; see stages.h. */
#include "dataplane/core/stages.h"

#include "dataplane/core/core_state.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/clock.h"

#include <string.h>

static cn_ns read_clock(const struct cn_core *c)
{
	return c->reads_clock ? cn_clock_now() : c->now;
}

/** Notes a stage's duration. The histograms may miss the CPU's cache, so they are updated only
 * after the step's messages have been sent. */
static void record(struct cn_core *c, enum cn_stage stage, cn_ns duration)
{
	c->stages.has_ended[stage] = true;
	c->stages.duration[stage] = duration;
	c->stages.sampling = true;
}

CN_NOINLINE void cn_stages_framed(struct cn_core *c)
{
	const struct cn_ring *r = cn_totem_ring(c->totem);

	if (c->probe.stage != CN_LATENCY_QUEUED || c->conf.latency == NULL) {
		return;
	}
	record(c, CN_STAGE_WAIT, read_clock(c) - c->probe.began);
	if (c->stages.send.state == CN_STAGES_SEND_IDLE && r != NULL) {
		c->stages.send = (struct cn_stages_send){
			.state = CN_STAGES_SEND_FRAMED, .after_seq = r->high_seq};
	}
}

CN_NOINLINE void cn_stages_received(struct cn_core *c)
{
	struct cn_stages_receive *s = &c->stages.receive;
	const struct cn_ring *r = cn_totem_ring(c->totem);

	s->due = c->now + CN_LATENCY_INTERVAL;
	if (s->state == CN_STAGES_RECEIVE_IDLE && r != NULL && c->conf.latency != NULL) {
		s->state = CN_STAGES_RECEIVE_BEGUN;
		s->ring_seq = r->id.seq;
		s->began = read_clock(c);
		c->stages.sampling = true;
	}
}

/** @return the sampled frame's index in the outbox; UINT32_MAX: it is not there */
static uint32_t find_frame(const struct cn_core *c)
{
	if (c->stages.send.state == CN_STAGES_SEND_IDLE) {
		return UINT32_MAX;
	}
	for (uint32_t i = 0; i < c->n_outbox; i++) {
		const struct cn_frame *f = c->outbox[i].frame;
		uint32_t seq;

		if (f->len >= CN_WIRE_MCAST_LEN && type_of(f) == CN_WIRE_MCAST) {
			memcpy(&seq, f->data + offsetof(struct cn_wire_layout_mcast, seq),
				sizeof seq);
			if (cn_seq_lt(c->stages.send.after_seq, seq)) {
				return i;
			}
		}
	}
	return UINT32_MAX;
}

CN_NOINLINE uint32_t cn_stages_transmit(struct cn_core *c, uint32_t n)
{
	struct cn_stages *s = &c->stages;
	const uint32_t idx = find_frame(c);
	const bool timed = idx != UINT32_MAX || s->receive.state == CN_STAGES_RECEIVE_BEGUN;
	const cn_ns before = timed ? read_clock(c) : 0;
	const uint32_t done = c->conf.transport_ops->tx(c->conf.transport, c->outbox, n);
	const cn_ns after = timed ? read_clock(c) : 0;

	/* A step may pass the token on before it delivers. The time spent in sending must not count
	 * towards the receive stage. */
	if (s->receive.state == CN_STAGES_RECEIVE_BEGUN) {
		s->receive.began += after - before;
	}
	if (idx != UINT32_MAX && s->send.state == CN_STAGES_SEND_FRAMED) {
		s->send.state = CN_STAGES_SEND_BEGUN;
		s->send.began = before;
	}
	if (idx < done) {
		s->send.state = CN_STAGES_SEND_IDLE;
		record(c, CN_STAGE_SEND, after - s->send.began);
	}
	return done;
}

static void follow_send(struct cn_core *c)
{
	struct cn_stages_send *s = &c->stages.send;

	if (find_frame(c) == UINT32_MAX) {
		s->state = CN_STAGES_SEND_IDLE;
	} else if (s->state == CN_STAGES_SEND_FRAMED) { /* pacing has allowed no attempt */
		s->state = CN_STAGES_SEND_BEGUN;
		s->began = read_clock(c);
	}
}

static void follow_receive(struct cn_core *c)
{
	struct cn_stages_receive *s = &c->stages.receive;
	const struct cn_ring *r = cn_totem_ring(c->totem);

	if (r == NULL || r->id.seq != s->ring_seq) {
		s->state = CN_STAGES_RECEIVE_IDLE;
		return;
	}
	if (s->state == CN_STAGES_RECEIVE_BEGUN) {
		s->state = CN_STAGES_RECEIVE_HELD;
		s->seq = r->high_seq;
	}
	if (!cn_seq_lt(r->high_delivered, s->seq)) {
		s->state = CN_STAGES_RECEIVE_IDLE;
		record(c, CN_STAGE_RECEIVE, read_clock(c) - s->began);
	}
}

CN_NOINLINE void cn_stages_follow(struct cn_core *c)
{
	struct cn_stages *s = &c->stages;

	if (s->receive.state != CN_STAGES_RECEIVE_IDLE) {
		follow_receive(c);
	}
	if (s->send.state != CN_STAGES_SEND_IDLE) {
		follow_send(c);
	}
	for (uint32_t i = 0; i < CN_STAGE_N; i++) {
		if (s->has_ended[i]) {
			s->has_ended[i] = false;
			cn_stage_times_add(&c->conf.latency->stage[i], s->duration[i]);
		}
	}
	s->sampling =
		s->send.state != CN_STAGES_SEND_IDLE || s->receive.state != CN_STAGES_RECEIVE_IDLE;
}
