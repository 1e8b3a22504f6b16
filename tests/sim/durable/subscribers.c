/* SPDX-License-Identifier: BSD-3-Clause */
/* The program's results, their subscribers with their faults, and the predicates V12 to V14. */
#include "tests/sim/durable/service.h"

/** The longest frame of a result [bytes]. */
#define FRAME_MAX (sizeof(struct cn_service_frame) + sizeof(struct result))

struct result {
	uint64_t index, number, time_ns;
	uint8_t padding[64];
};

struct subscriber {
	struct cn_sim_caller caller;
	enum { STOPPED, CONNECTING, QUERYING, SUBSCRIBED, DEAD } phase;
	cn_ns frozen_until;
	/* What outlives a crash. */
	struct cn_result_point last; /**< zero: any write's first result may come next */
	bool must_query;             /**< it was too far behind */
};

static struct subscriber subscribers[SUBSCRIBERS];
static struct cn_rng rng;
static size_t least_cap;     /**< of the replicas' buffers [bytes] */
static uint64_t last_loaded; /**< the highest index that a program has got without apply() */

static uint64_t draw(uint64_t n)
{
	return cn_rng_range(&rng, 0, n - 1);
}

/* The program. */

/** Stretches of writes have none. */
static uint64_t n_results(uint64_t index)
{
	return index / 32 % 3 == 2 ? 0 : index % 4;
}

static size_t result_len(uint64_t index, uint64_t number)
{
	return offsetof(struct result, padding) + (index * 7 + number) % 65;
}

void subscribers_publish(struct slot *s, const struct coronet_write *w)
{
	for (uint64_t number = 1; number <= n_results(w->index); number++) {
		const struct result r = {w->index, number, w->time_ns, {0}};

		cn_assert(cn_sessions_publish(cn_durable_sessions(s->d), &r,
				  result_len(w->index, number)) == CS_OK);
	}
}

void subscribers_note_load(struct slot *s)
{
	last_loaded = CN_MAX(last_loaded, cn_durable_sessions(s->d)->state.index);
	last_loaded = CN_MAX(last_loaded, s->state.index);
}

size_t subscribers_draw_cap(void)
{
	return least_cap << draw(3);
}

bool subscribers_draw_age(void)
{
	return draw(8) == 0;
}

/* The predicates. */

/** @return the write of the history's first result behind a position, or NULL */
static const struct fact *write_behind(struct cn_result_point last)
{
	for (uint32_t i = 0; i < run.history.n; i++) {
		const uint64_t index = run.history.at[i].after.index;

		if (index >= last.index && cn_result_next_number(last, index) <= n_results(index)) {
			return &run.history.at[i];
		}
	}
	return NULL;
}

static void check_result(struct subscriber *c, const struct coronet_client_event *e)
{
	const struct cn_result_point last =
		c->last.index != 0 ? c->last : (struct cn_result_point){.index = e->index};
	const struct fact *write = write_behind(last);
	const struct result *r = e->data;

	EXPECT(write != NULL && e->index == write->after.index &&
			e->number == cn_result_next_number(last, e->index) &&
			e->len == result_len(e->index, e->number) && r->index == e->index &&
			r->number == e->number && r->time_ns == write->time_ns,
		"V12", "a subscriber gets result %lu.%lu behind %lu.%lu", e->index, e->number,
		last.index, last.number);
	c->last = (struct cn_result_point){e->index, e->number, e->serial};
	run.marks[MARK_RESULT]++;
}

/** A replica lacks a result only if it has loaded a later state, or its buffer has filled since. */
static void check_behind(const struct cn_service_follower *o)
{
	size_t len = 0;

	for (uint32_t i = 0; i < run.history.n; i++) {
		const uint64_t index = run.history.at[i].after.index;

		len += index >= o->next ? n_results(index) * FRAME_MAX : 0;
	}
	EXPECT(o->next <= last_loaded || len + 2 * FRAME_MAX > least_cap, "V13",
		"a subscriber at index %lu is too far behind without a cause", o->next);
	run.marks[MARK_BEHIND]++;
}

static void check_answer(const struct coronet_client_event *e)
{
	const uint64_t *n_applied = e->data;
	uint32_t n = 0;

	while (n < run.history.n && run.history.at[n].after.index <= e->index) {
		n++;
	}
	EXPECT(*n_applied == n, "V14", "the answer at index %lu has %lu of its %u writes", e->index,
		*n_applied, n);
}

/* The subscribers. */

static void start(struct subscriber *c)
{
	const cn_ns token = run.sim->opt.token;
	const cn_ns timeout = (8 + draw(32)) * token;
	const struct coronet_client_config config = {.read_only = true,
		.session_timeout_ms = (uint32_t)CN_MAX(timeout / CN_MS(1), 100u),
		.failover_ms = (uint32_t)(2 * token / CN_MS(1) + 1)};

	*c = (struct subscriber){.phase = CONNECTING, .last = c->last, .must_query = c->must_query};
	cn_service_client_init(&c->caller.protocol, &config, run.n_slots, cn_rng_u64(&rng));
	c->caller.protocol.address = (uint32_t)draw(run.n_slots);
}

static void stop(struct subscriber *c)
{
	cn_sim_caller_hang_up(&c->caller);
	cn_service_client_fini(&c->caller.protocol);
	c->phase = STOPPED;
}

static void subscribe(struct subscriber *c, struct cn_result_point from)
{
	cn_assert(cn_service_client_subscribe(&c->caller.protocol, from) == CS_OK);
	c->last = c->caller.protocol.follower.result;
	c->must_query = false;
	c->phase = SUBSCRIBED;
}

static void query(struct subscriber *c)
{
	cn_assert(cn_service_client_call(&c->caller.protocol, CN_SERVICE_QUERY, "", 0, NULL) ==
		  CS_OK);
	c->phase = QUERYING;
}

static void connected(struct subscriber *c)
{
	if (c->must_query) {
		query(c);
	} else if (c->last.index == 0 && draw(2) == 0) {
		subscribe(c, (struct cn_result_point){.index = CORONET_FOLLOW_NEW});
	} else {
		subscribe(c, c->last);
	}
}

static void take_event(struct subscriber *c, const struct coronet_client_event *e)
{
	if (e->type == CORONET_CLIENT_RESULT) {
		check_result(c, e);
	} else if (e->type != CORONET_CLIENT_ANSWER) {
		VIOLATE("V12", "a subscriber gets an event of type %u", e->type);
	} else if (e->result != CS_OK) {
		query(c);
	} else {
		check_answer(e);
		subscribe(c, (struct cn_result_point){.index = e->index + 1});
	}
}

static void ended(struct subscriber *c)
{
	const struct cn_service_client *p = &c->caller.protocol;

	EXPECT(p->error == CS_ERR_NO_SECTIONS, "V6", "a subscriber ends: %s", p->why);
	if (p->error == CS_ERR_NO_SECTIONS) {
		check_behind(&p->follower);
	}
	c->must_query = draw(4) != 0;
	c->last = (struct cn_result_point){0};
	stop(c);
}

static void strike(struct subscriber *c)
{
	struct cn_sim_socket *s = c->caller.socket;
	const uint64_t dice = is_healed() ? UINT64_MAX : draw(1000);

	if (dice < 4) {
		stop(c);
	} else if (dice < 7) {
		c->frozen_until = run.sim->now + cn_rng_scale(&rng, 30 * run.sim->opt.token);
	} else if (dice < 25 && s != NULL) {
		s->up_hangs |= dice % 4 == 0;
		s->down_hangs |= dice % 4 == 1;
		if (dice % 4 >= 2) {
			cn_sim_caller_hang_up(&c->caller);
		}
	}
}

static void poll_subscriber(struct subscriber *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	struct coronet_client_event event;
	const struct cn_sim_socket *s;

	cn_sim_caller_receive(&c->caller, run.sim->now, draw(4) == 0 ? 1 + draw(200) : SIZE_MAX);
	for (uint64_t n = 1 + draw(128);
		n != 0 && cn_service_client_next(p, run.sim->now, &event, NULL); n--) {
		take_event(c, &event);
	}
	if (p->phase == CN_PHASE_ENDED) {
		ended(c);
		return;
	}
	if (c->phase == CONNECTING && p->n_connections != 0) {
		connected(c);
	}
	(void)cn_sim_caller_transmit(&c->caller, run.sim->now, ports);
	s = c->caller.socket;
	if (s != NULL && s->is_old && s->connection.subscription.phase != CN_SUBSCRIPTION_OFF) {
		VIOLATE("V6",
			"a replica without results gets a SUBSCRIBE, and would end its client");
	}
	if (s != NULL && s->up.len + s->connection.output.len != 0) {
		process_wake(
			&run.slots[p->address], run.sim->now + 1 + draw(run.sim->opt.latency + 1));
	}
	strike(c);
}

static void turn(void *env, uint64_t arg)
{
	struct subscriber *c = env;

	if (run.sim->closing || c->phase == DEAD) {
		return;
	}
	if (c->phase == STOPPED) {
		start(c);
	}
	if (run.sim->now >= c->frozen_until) {
		poll_subscriber(c);
	}
	cn_sim_at(run.sim, run.sim->now + 1 + draw(run.sim->opt.token / 4), turn, c, arg);
}

void subscribers_begin(void)
{
	rng = cn_rng_init(cn_rng_u64(&run.rng), 0);
	least_cap = (size_t)1024 << draw(9);
	last_loaded = 0;
	memset(subscribers, 0, sizeof subscribers);
	for (uint32_t i = 0; i < SUBSCRIBERS; i++) {
		cn_sim_at(run.sim, run.sim->now + 1, turn, &subscribers[i], 0);
	}
}

bool subscribers_are_done(void)
{
	for (const struct subscriber *c = subscribers; c < subscribers + SUBSCRIBERS; c++) {
		const struct cn_result_point begun = c->caller.protocol.follower.result;

		if (c->phase != SUBSCRIBED || begun.index == 0 ||
			write_behind(c->last.index != 0 ? c->last : begun) != NULL) {
			return false;
		}
	}
	return true;
}

void subscribers_kill(void)
{
	for (struct subscriber *c = subscribers; c < subscribers + SUBSCRIBERS; c++) {
		stop(c);
		c->phase = DEAD;
	}
}
