/* SPDX-License-Identifier: BSD-3-Clause */
/* The service at the replicas: their servers, and the program's replies and timers. */
#include "tests/sim/durable/service.h"

#include <stdlib.h>

/** Until the clients are done, and until their sessions have expired [token timeouts]. */
#define END_TOKENS 400u

struct event {
	enum { REQUEST, REPLY, END, TIMER_SET, TIMER_FIRED, TIMER_CANCELLED } kind;
	uint64_t subject; /**< a session, or a timer's tag */
	uint64_t value;   /**< an index, or a timer's time */
};

struct cn_sim_port ports[SLOTS_MAX];
static CN_TRACE_VEC(struct event) events;
static struct cn_sessions_limits limits;
static uint32_t cost_ppm;
static bool cancels;
static struct cn_buffer saved[SLOTS_MAX];

/** @return how many such events there are; *ret is the value of the nth */
static uint64_t count(uint32_t kind, uint64_t subject, uint64_t nth, uint64_t *ret)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < events.n; i++) {
		if (events.at[i].kind == kind && events.at[i].subject == subject && ++n == nth) {
			*ret = events.at[i].value;
		}
	}
	return n;
}

uint64_t service_reply_index(uint64_t session, uint64_t serial)
{
	uint64_t index = 0;

	(void)count(REPLY, session, serial, &index);
	return index;
}

uint32_t service_version_at(uint64_t index)
{
	uint32_t n = run.history.n;

	while (n != 0 && run.history.at[n - 1].after.index > index) {
		n--;
	}
	return n != 0 ? run.history.at[n - 1].version : 0;
}

bool service_sees_timers(void)
{
	return cancels || limits.timers != CN_SESSIONS_LIMITS.timers;
}

uint64_t service_n_requests(uint64_t session)
{
	return count(REQUEST, session, 0, &(uint64_t){0});
}

bool service_has_ended(uint64_t session)
{
	return count(END, session, 0, &(uint64_t){0}) != 0;
}

static bool is_cancelled(uint64_t tag)
{
	return count(TIMER_CANCELLED, tag, 0, &(uint64_t){0}) != 0;
}

void service_choose_timer(struct request *r)
{
	const uint64_t now = run.history.n != 0 ? run.history.at[run.history.n - 1].time_ns : 0;

	/* The next one that is due is the likeliest to have its entry under way. */
	for (uint32_t i = 0; cancels && i < events.n; i++) {
		const struct event *e = &events.at[i];

		if (e->kind == TIMER_SET && e->value > now &&
			(r->cancels_tag == 0 || e->value < r->cancels_ns)) {
			r->cancels_tag = e->subject;
			r->cancels_ns = e->value;
		}
	}
}

/** The outcomes enter the state, so D2 compares the replicas' sessions too. */
static void record(struct slot *s, bool is_first, cs_error_t err, struct event e)
{
	s->state.hash = s->state.hash * 31 + err;
	if (is_first && err == CS_OK) {
		*CN_TRACE_PUSH(&events) = e;
	}
}

/** Most callbacks are quick, and a few outlast all timeouts. */
static void spend(const struct slot *s)
{
	if (cost_ppm != 0 && !is_healed() && chance(cost_ppm)) {
		cn_sim_port_spend(&ports[s->idx],
			cn_rng_scale(&run.rng, run.sim->opt.token * (chance(CN_PPM / 20) ? 8 : 1)));
	}
}

static void cancel_timer(struct slot *s, const struct coronet_write *w, bool is_first)
{
	const struct request *r = w->data;
	const cs_error_t err =
		cn_sessions_cancel_timer(cn_durable_sessions(s->d), r->cancels_ns, r->cancels_tag);

	EXPECT(!is_first || (err == CS_OK) ==
				    (r->cancels_ns > w->time_ns && !is_cancelled(r->cancels_tag)),
		"V16", "timer %lu gets the result %d at index %lu", r->cancels_tag, err, w->index);
	record(s, is_first, err, (struct event){TIMER_CANCELLED, r->cancels_tag, w->index});
	run.marks[MARK_CANCELLED] += is_first && err == CS_OK;
}

static void apply_request(struct slot *s, const struct coronet_write *w, bool is_first)
{
	struct cn_sessions *all = cn_durable_sessions(s->d);
	const struct request *r = w->data;
	const uint64_t reply[16] = {w->index + ((uint64_t)w->version << 32)};
	const uint64_t to[] = {r->other, w->session};

	EXPECT(!is_first || w->request == service_n_requests(w->session) + 1, "V1",
		"index %lu is not its session's next request", w->index);
	record(s, is_first, CS_OK, (struct event){REQUEST, w->session, w->index});
	for (size_t i = 0; i < CN_ARRAY_LEN(to); i++) {
		record(s, is_first,
			cn_sessions_reply(all, to[i], reply, sizeof *reply + r->padding_len),
			(struct event){REPLY, to[i], w->index});
	}
	if (r->cancels_tag != 0) {
		cancel_timer(s, w, is_first);
	}
	if (r->delay != 0) {
		record(s, is_first,
			cn_sessions_wake_at(
				all, w->time_ns + upgrade_timer_delay(s, w, r->delay), w->index),
			(struct event){TIMER_SET, w->index, w->time_ns + r->delay});
	}
	for (size_t i = 0; i < cn_sessions_count(all); i++) {
		if (cn_sessions_at(all, i)->state.end != 0) {
			record(s, is_first, CS_OK,
				(struct event){END, cn_sessions_at(all, i)->state.id, w->index});
		}
	}
}

uint32_t service_apply(struct slot *s, const struct coronet_write *w, bool is_first)
{
	uint64_t due = UINT64_MAX;

	spend(s);
	if (w->session != 0) {
		access_check_write(s, w);
	}
	if (w->kind == CORONET_WRITE_REQUEST) {
		apply_request(s, w, is_first);
		return ((const struct request *)w->data)->id;
	}
	if (!is_first) {
		return 0;
	}
	if (w->kind == CORONET_WRITE_TIMER) {
		(void)count(TIMER_SET, w->tag, 1, &due);
		EXPECT((w->time_ns >= due && count(TIMER_FIRED, w->tag, 0, &due) == 0) ||
				upgrade_may_fire_wrongly(),
			"V4", "timer %lu fires early or again, at index %lu", w->tag, w->index);
		EXPECT(!is_cancelled(w->tag), "V16", "cancelled timer %lu fires at index %lu",
			w->tag, w->index);
		*CN_TRACE_PUSH(&events) = (struct event){TIMER_FIRED, w->tag, 0};
		run.marks[MARK_TIMER]++;
	} else {
		*CN_TRACE_PUSH(&events) = (struct event){END, w->session, w->index};
		run.marks[MARK_CLOSED + w->cause - CORONET_SESSION_CLOSED]++;
	}
	*CN_TRACE_PUSH(&run.writes) = (struct write){0};
	return run.writes.n - 1;
}

static long query(void *context, const void *data, size_t len, void *answer)
{
	const struct slot *s = context;

	cn_assert(s->whole);
	spend(s);
	memcpy(answer, &s->state.count, sizeof s->state.count);
	memcpy((uint64_t *)answer + 1, data, len);
	return (long)(sizeof s->state.count + len);
}

void service_configure(const struct slot *s, struct coronet_replica_config *config)
{
	config->service = true;
	config->cancels_timers = cancels;
	config->query = query;
	upgrade_configure(s, config);
	config->sessions = saved[s->idx].data;
	config->sessions_len = saved[s->idx].len;
}

void service_save(struct slot *s)
{
	cn_assert(cn_durable_save_sessions(s->d, &saved[s->idx]) == CS_OK);
	s->saved_sessions = cn_durable_sessions(s->d)->state.index;
}

void service_start(struct slot *s)
{
	const struct cn_server_limits server = {.clients = 4 + SUBSCRIBERS + (uint32_t)below(16),
		.followers = 4 + (uint32_t)below(4),
		.unwelcome = 4 + SUBSCRIBERS + (uint32_t)below(8),
		.output = (size_t)256 << below(6),
		.queued = (size_t)256 << below(8),
		.all_queued = (size_t)1024 << below(8),
		.recent = (size_t)1024 << below(4),
		.results = subscribers_draw_cap(),
		.sweep = run.limits.first_timeout / 4,
		.greeting = 5 * run.limits.first_timeout};

	cn_durable_sessions(s->d)->limits = limits;
	upgrade_start(s);
	cn_sim_port_open(&ports[s->idx], s->d, &server, (size_t)512 << below(5), &run.sim->now);
	ports[s->idx].handshake_cost = cost_ppm != 0 ? below(run.sim->opt.token / 8) : 0;
	ports[s->idx].send_cost = ports[s->idx].handshake_cost / 64;
	ports[s->idx].is_old = subscribers_draw_age();
	subscribers_note_load(s);
	ports[s->idx].pong_cost = ports[s->idx].handshake_cost;
	/* With so few clients, only this start makes for pauses that last as long as a crowd's. */
	ports[s->idx].server->pong_cost = ports[s->idx].pong_cost;
	access_start(s);
}

cn_ns service_busy_until(const struct slot *s)
{
	return ports[s->idx].busy_until;
}

void service_stop(struct slot *s, bool power_failure)
{
	run.marks[MARK_VOID] += cn_durable_sessions(s->d)->voids.len != 0;
	cn_sim_port_close(&ports[s->idx], power_failure);
}

cn_ns service_step(struct slot *s)
{
	ports[s->idx].is_old &= !is_healed();
	return cn_sim_port_step(&ports[s->idx], chance(CN_PPM / 4) ? below(100) : SIZE_MAX);
}

void service_begin(void)
{
	limits = CN_SESSIONS_LIMITS;
	cancels = chance(CN_PPM / 2);
	cost_ppm = chance(CN_PPM / 2) ? (uint32_t)cn_rng_scale(&run.rng, CN_PPM / 4) : 0;
	if (chance(CN_PPM / 4)) {
		limits = (struct cn_sessions_limits){.sessions = 4,
			.timers = 4,
			.void_ranges = 1 + below(4),
			.unread = 2000,
			.all_unread = 2000 + below(3000)};
	}
	access_begin();
	clients_begin();
	subscribers_begin();
}

static bool all_is_over(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && cn_durable_sessions(s->d)->table.len +
						    cn_durable_sessions(s->d)->timers.len !=
					    0) {
			return false;
		}
	}
	return true;
}

/** Damage that a follower brings to light may leave too few replicas. */
static bool comes_true(bool (*condition)(void))
{
	for (uint32_t i = 0; i < END_TOKENS && !condition() && run.sim->check.n == 0; i++) {
		ending_wait(1);
	}
	return condition() || !ending_settle();
}

void service_end(void)
{
	EXPECT(comes_true(clients_are_done), "V7", "a client makes no progress");
	EXPECT(comes_true(subscribers_are_done), "V7", "a subscriber lacks a result");
	if (access_is_on()) {
		access_remove_names();
		EXPECT(comes_true(access_is_enforced), "V8", "a session outlasts its name");
	}
	clients_kill();
	subscribers_kill();
	EXPECT(comes_true(all_is_over), "V7", "a session or a timer is left");
	for (uint32_t i = 0; i < events.n && all_is_over(); i++) {
		const struct event *e = &events.at[i];

		EXPECT(e->kind != TIMER_SET || is_cancelled(e->subject) ||
				count(TIMER_FIRED, e->subject, 0, &(uint64_t){0}) != 0,
			"V4", "timer %lu is lost", e->subject);
	}
}

void service_close(void)
{
	clients_kill();
	subscribers_kill();
	for (uint32_t i = 0; i < SLOTS_MAX; i++) {
		cn_buffer_free(&saved[i]);
	}
	access_close();
	free(events.at);
	memset(&events, 0, sizeof events);
}
