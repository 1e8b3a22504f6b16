/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The generators: flood (throughput, integrity), one in flight (latency, pingpong), paced (rate,
 * arrivals). Called by the session's loop; never wait and never dispatch.
 */
#include "apps/bench/load_modes.h"

#include "apps/bench/load_session.h"
#include "rings/base/assert.h"

/** What is sent before deliveries are looked at again: a client that does not take what it has sent
 * is a slow receiver, and the daemon holds it back or cuts it off. */
#define BURST       64u
#define BURST_BYTES 262144u

static enum cn_load_next flood(struct cn_load_generator *g, struct cn_load_session *s);
static enum cn_load_next one_in_flight(struct cn_load_generator *g, struct cn_load_session *s);
static enum cn_load_next paced(struct cn_load_generator *g, struct cn_load_session *s);
static enum cn_load_sent send_next(struct cn_load_generator *g, struct cn_load_session *s);
static bool is_over(const struct cn_load_generator *g, cn_ns now);
static cn_ns intended(const struct cn_load_generator *g, uint64_t seq);

void cn_load_modes_start(struct cn_load_generator *g, const struct cn_load_options *opt, cn_ns now)
{
	g->opt = opt;
	g->random = opt->seed;
	g->began_at = now;
	g->due_at = CN_NEVER;
}

enum cn_load_next cn_load_modes_pump(struct cn_load_generator *g, struct cn_load_session *s)
{
	enum cn_load_next next = CN_LOAD_NEXT_WAIT;

	if (g->is_done) {
		return CN_LOAD_NEXT_WAIT;
	}
	switch (g->opt->mode) {
	case CN_LOAD_THROUGHPUT:
	case CN_LOAD_INTEGRITY:
		next = flood(g, s);
		break;
	case CN_LOAD_LATENCY:
	case CN_LOAD_PINGPONG:
		next = one_in_flight(g, s);
		break;
	case CN_LOAD_RATE:
	case CN_LOAD_ARRIVALS:
		next = paced(g, s);
		break;
	case CN_LOAD_RECEIVE:
	case CN_LOAD_ECHO_MODE:
	case CN_LOAD_MODE_N:
	default:
		break;
	}
	g->is_done = next == CN_LOAD_NEXT_DONE;
	return next;
}

void cn_load_modes_delivered(struct cn_load_generator *g, uint64_t seq, cn_ns now)
{
	cn_ns from = g->sent_at;

	if (g->opt->mode == CN_LOAD_RATE) {
		from = intended(g, seq);
	} else if (!g->in_flight || seq + 1 != g->n_next) {
		return; /* a repeat, which the tally counts as an error */
	}
	g->in_flight = false;
	g->sent_at = 0;
	if (g->opt->pause_ns != 0) {
		g->due_at = now + g->opt->pause_ns;
	}
	if (seq >= g->opt->warmup) {
		cn_histogram_record(&g->latency, now > from ? now - from : 0);
	}
}

void cn_load_modes_arrived(struct cn_load_generator *g, const struct cn_load_header *h, cn_ns wall)
{
	cn_ns took = wall > h->stamp ? wall - h->stamp : 0;

	if (wall < h->stamp) {
		g->early_ns = CN_MAX(g->early_ns, h->stamp - wall);
	}
	if (h->kind == CN_LOAD_DATA) {
		cn_histogram_record(&g->latency, took);
		g->n_late += took > CN_LOAD_LATE;
	}
}

bool cn_load_modes_timed(enum cn_load_mode mode, bool answer)
{
	if (answer) {
		return mode == CN_LOAD_PINGPONG;
	}
	return mode == CN_LOAD_LATENCY || mode == CN_LOAD_RATE;
}

static enum cn_load_next flood(struct cn_load_generator *g, struct cn_load_session *s)
{
	if (is_over(g, cn_load_session_now())) {
		return CN_LOAD_NEXT_DONE;
	}
	for (uint32_t i = 0, n_bytes = 0; i < BURST && n_bytes < BURST_BYTES; i++) {
		if (g->opt->count != 0 && g->n_next == g->opt->count) {
			return CN_LOAD_NEXT_DONE;
		}
		if (send_next(g, s) != CN_LOAD_SENT) {
			return CN_LOAD_NEXT_BUSY;
		}
		n_bytes += g->len_sent;
	}
	return CN_LOAD_NEXT_NOW;
}

static enum cn_load_next one_in_flight(struct cn_load_generator *g, struct cn_load_session *s)
{
	cn_ns now;

	if (g->in_flight) {
		return CN_LOAD_NEXT_WAIT;
	}
	now = cn_load_session_now();
	if (g->opt->rate != 0) {
		g->due_at = intended(g, g->n_next);
		g->sent_at = g->due_at; /* however late the one before has made it */
	}
	if (is_over(g, g->opt->rate != 0 ? g->due_at : now)) {
		return CN_LOAD_NEXT_DONE;
	}
	if (g->due_at != CN_NEVER && now < g->due_at) {
		return CN_LOAD_NEXT_WAIT;
	}
	g->due_at = CN_NEVER;
	/* Time runs from the first attempt: a client that is told to try again waits, too. */
	if (g->sent_at == 0) {
		g->sent_at = now;
	}
	if (send_next(g, s) != CN_LOAD_SENT) {
		return CN_LOAD_NEXT_BUSY;
	}
	g->in_flight = true;
	return CN_LOAD_NEXT_WAIT;
}

/* When the next message is due. Each member draws its own times, also with the same --seed. */
static cn_ns next_due(struct cn_load_generator *g, const struct cn_load_session *s)
{
	if (g->opt->mode != CN_LOAD_ARRIVALS) {
		return intended(g, g->n_next);
	}
	if (g->times.rate == 0) {
		g->times = (struct cn_poisson){
			.random = g->opt->seed * CN_LOAD_MEMBERS_MAX + s->own_idx,
			.rate = g->opt->rate};
	}
	if (g->arrival_at == 0) {
		g->arrival_at = g->began_at + cn_poisson_next(&g->times);
	}
	return g->arrival_at;
}

static enum cn_load_next paced(struct cn_load_generator *g, struct cn_load_session *s)
{
	cn_ns now = cn_load_session_now();

	for (uint32_t i = 0, n_bytes = 0; i < BURST && n_bytes < BURST_BYTES; i++) {
		cn_ns due = next_due(g, s);
		if (is_over(g, due)) {
			return CN_LOAD_NEXT_DONE;
		}
		if (due > now) {
			g->due_at = due;
			return CN_LOAD_NEXT_WAIT;
		}
		if (send_next(g, s) != CN_LOAD_SENT) {
			return CN_LOAD_NEXT_BUSY;
		}
		n_bytes += g->len_sent;
	}
	return CN_LOAD_NEXT_NOW;
}

/* Sends the next message. Its length stays the same over attempts, so that the sequence of lengths
 * is that of the seed. */
static enum cn_load_sent send_next(struct cn_load_generator *g, struct cn_load_session *s)
{
	const struct cn_load_options *opt = g->opt;

	if (g->len_next == 0) {
		uint32_t span = opt->size_max - opt->size_min + 1u;
		g->random =
			g->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
		g->len_next = opt->size_min + (uint32_t)((g->random >> 33) % span);
	}
	cn_assert(g->len_next >= opt->size_min && g->len_next <= opt->size_max);
	enum cn_load_sent sent = cn_load_session_send(s, CN_LOAD_DATA, g->n_next, g->len_next);
	if (sent == CN_LOAD_SENT) {
		g->n_next++;
		g->len_sent = g->len_next;
		g->len_next = 0;
		g->arrival_at = 0;
	}
	return sent;
}

static bool is_over(const struct cn_load_generator *g, cn_ns now)
{
	const struct cn_load_options *opt = g->opt;

	return (opt->count != 0 && g->n_next >= opt->count) ||
	       (opt->duration_ns != 0 && now - g->began_at >= opt->duration_ns);
}

/* When a message of the fixed rate is due, whatever became of those before it. */
static cn_ns intended(const struct cn_load_generator *g, uint64_t seq)
{
	return g->began_at + (cn_ns)((double)seq * 1e9 / g->opt->rate);
}
