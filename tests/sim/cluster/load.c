/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulated clients. They come, join a group, send bursts, leave or die, as the run's options say.
 * Between them and the engine stands what the daemon's IPC server does: a queue of requests a
 * client, events out, and in load_source.c one source of messages for the core.
 */
#include "tests/sim/cluster/load.h"

#include "controlplane/engines/engine.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "rings/base/list.h"
#include "tests/sim/cluster/load_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/cluster/reader.h"
#include "tests/sim/sim.h"

#include <stdlib.h>
#include <string.h>

/** cpg_guarantee_t of AGREED and SAFE. */
#define GUARANTEE_AGREED 2u
#define GUARANTEE_SAFE   3u
/** The command that carries memory for the engine. */
#define CMD_GROW (CN_CMD_OTHER + 1)
/** Longest event body that a client takes [bytes]. */
#define EVENT_MAX (CN_EVENT_MAX)
/** Requests of one client that may wait. */
#define QUEUE_MAX 64u
/** Most messages that a client sends to the slow readers' group at once. */
#define FLOOD_MAX 20u
/**
 * Most dead clients of a node whose leave is not ordered yet. Without a bound, clients could come
 * and die faster than the ring orders their leaves, and the run would end before that backlog does.
 */
#define DEAD_MAX 1024u

/** What the engine's data half told its control half. */
struct note {
	struct cn_list all;
	uint32_t len;
	uint8_t data[];
};

/* What the engine may ask of a client's rings. */

static void *api_claim(struct cn_client *c, uint16_t type, uint32_t len)
{
	cn_assert(c->ev == NULL && len <= EVENT_MAX);
	if (c->dead) {
		return NULL;
	}
	c->ev = malloc(len + 1u);
	cn_assert(c->ev != NULL);
	c->ev_type = type;
	c->ev_len = len;
	return c->ev;
}

static void api_commit(struct cn_client *c)
{
	cn_assert(c->ev != NULL);
	cn_observe_event(c->load->node, c->pid, c->ev_type, c->ev, c->ev_len);
	c->report |= cn_reader_event(&c->reader, c->ev_len);
	free(c->ev);
	c->ev = NULL;
}

/** Joins and leaves are what is answered here. */
static void api_reply(struct cn_client *c, uint32_t error, const void *data, uint32_t len)
{
	(void)data;
	(void)len;
	if (c->asked) {
		c->asked = false;
		c->joined = error == CN_CS_OK;
	} else if (c->leaving && error != CN_CS_OK) {
		c->leaving = false;
	}
}

static bool api_gone(const struct cn_client *c)
{
	return c->dead;
}

static uint32_t api_pid(const struct cn_client *c)
{
	return c->pid;
}

static void *api_get(const struct cn_client *c)
{
	return c->priv;
}

static void api_set(struct cn_client *c, void *priv)
{
	c->priv = priv;
}

static void api_hold(struct cn_client *c)
{
	c->held = true;
	c->load->sim->cover.mark[CN_MARK_SENDER_HELD]++;
}

static void api_resume(struct cn_client *c)
{
	c->held = false;
}

static void api_schedule_report(struct cn_client *c)
{
	c->report = true;
}

/* What the engine may ask of the daemon. */

static cn_ns host_now(void *env)
{
	return cn_node_clock(((struct cn_load *)env)->node);
}

static bool host_note(void *env, const void *data, uint32_t len)
{
	struct cn_load *l = env;
	struct note *n = malloc(sizeof *n + len);

	cn_assert(n != NULL);
	n->len = len;
	memcpy(n->data, data, len);
	cn_list_init(&n->all);
	cn_list_add_tail(&l->notes, &n->all);
	cn_node_wake(l->node, CN_PLANE_CONTROL);
	return true;
}

static void host_want(void *env, size_t bytes)
{
	struct cn_load *l = env;

	l->wanted += bytes;
	cn_node_wake(l->node, CN_PLANE_CONTROL);
}

static void host_reply(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	(void)env;
	(void)client;
	(void)error;
	(void)data;
	(void)len; /* nobody asks */
}

static void host_log(void *env, int priority, const char *text)
{
	struct cn_load *l = env;

	cn_trace_note(&l->sim->trace, l->node->proc, "log %d: %s", priority, text);
}

/** The engine's activation is written down before it tells its clients. */
static void hook_activate(void *e)
{
	cn_observe_activate(cn_observe_node());
	cn_engine_v1.ordered->sync_activate(e);
}

void cn_load_control(struct cn_load *l)
{
	struct cn_channel_item it = {.kind = CMD_GROW};

	while (!cn_list_empty(&l->notes)) {
		struct note *n = CN_CONTAINER_OF(l->notes.next, struct note, all);
		cn_list_del(&n->all);
		l->engine.control->note(l->e, n->data, n->len);
		free(n);
	}
	if (l->wanted == 0) {
		return;
	}
	it.grow.mem = malloc(l->wanted);
	it.grow.bytes = l->wanted;
	cn_assert(it.grow.mem != NULL);
	if (!cn_channel_command(l->node->channel, &it)) {
		free(it.grow.mem); /* no room: the next turn tries again */
		cn_node_wake(l->node, CN_PLANE_CONTROL);
		return;
	}
	*CN_TRACE_PUSH(&l->memory) = it.grow.mem;
	l->wanted = 0;
}

void cn_load_command(struct cn_load *l, const struct cn_channel_item *it)
{
	if (it->kind == CMD_GROW) {
		l->engine.ordered->grow(l->e, it->grow.mem, it->grow.bytes);
	}
}

/* What clients ask for. */

/** @return the request's copy of the body, which is zero if `body` is NULL */
static uint8_t *ask(
	struct cn_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	struct pending *p = calloc(1, sizeof *p + len + 1u);

	cn_assert(p != NULL);
	if (body != NULL) {
		memcpy(p->body, body, len);
	}
	p->req = (struct cn_request){.type = type, .flags = flags, .len = len, .body = p->body};
	p->at = c->load->sim->now;
	cn_list_init(&p->all);
	cn_list_add_tail(&c->requests, &p->all);
	c->n_waiting++;
	cn_node_wake(c->load->node, CN_PLANE_DATA);
	return p->body;
}

static void ask_join(struct cn_client *c)
{
	struct cn_req_cpg_join join = {.group = {.len = 8}, .flags = 1, .pid = c->pid};

	memcpy(join.group.value, "group-", 6);
	join.group.value[6] = (uint8_t)('0' + c->group / 10);
	join.group.value[7] = (uint8_t)('0' + c->group % 10);
	c->asked = true;
	ask(c, CN_REQ_CPG_JOIN, 0, &join, sizeof join);
}

static struct cn_client *open_client(struct cn_load *l, uint32_t group)
{
	struct cn_client *c = calloc(1, sizeof *c);

	cn_assert(c != NULL);
	c->load = l;
	c->pid = ++l->sim->n_pids;
	c->group = group;
	c->reader = (struct cn_reader){.node = l->node, .pid = c->pid};
	cn_list_init(&c->all);
	cn_list_init(&c->requests);
	cn_list_add_tail(&l->clients, &c->all);
	if (l->engine.clients->opened(l->e, c) != 0) {
		cn_list_del(&c->all);
		free(c);
		return NULL;
	}
	return c;
}

/** A payload that tells itself from all others, if there is room for that. */
static void send_message(struct cn_client *c, uint32_t len, bool safe)
{
	uint8_t *data = malloc(len + 1u);
	uint64_t id = ++c->load->sim->n_messages;
	uint64_t fill = id * 0x9E3779B97F4A7C15u;

	cn_assert(data != NULL);
	for (uint32_t i = 0; i < len; i += 8) {
		fill = fill * 0xD1342543DE82EF95u + 1;
		memcpy(data + i, &fill, CN_MIN(8u, len - i));
	}
	if (len >= sizeof id) {
		memcpy(data, &id, sizeof id);
	}
	if (c->load->sim->opt.slow_readers) {
		struct cn_trace_rec *r =
			cn_trace_add(&c->load->sim->trace, CN_TR_SUBMIT, c->load->node->proc);
		r->a = c->pid;
		r->c = c->group;
	}
	ask(c, CN_REQ_CPG_MCAST, safe ? GUARANTEE_SAFE : GUARANTEE_AGREED, data, len);
	free(data);
}

static void die(struct cn_client *c)
{
	struct cn_load *l = c->load;

	c->dead = true;
	l->sim->cover.mark[CN_MARK_SLOW_DEATH] += c->reader.lag != CN_LAG_NONE;
	c->report |= cn_reader_clear(&c->reader);
	l->sim->cover.mark[CN_MARK_CLIENT_DEATH]++;
	cn_trace_add(&l->sim->trace, CN_TR_CUT, l->node->proc)->a = c->pid;
	cn_node_wake(l->node, CN_PLANE_DATA);
}

/** A client at random, or NULL. */
static struct cn_client *pick(struct cn_load *l)
{
	uint32_t n = 0;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		n += !c->dead;
	}
	if (n == 0) {
		return NULL;
	}
	n = (uint32_t)cn_rng_below(&l->rng, n);
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		if (!c->dead && n-- == 0) {
			return c;
		}
	}
	return NULL;
}

static bool room_for_client(const struct cn_load *l)
{
	uint32_t living = 0;
	uint32_t dead = 0;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		living += !c->dead;
		dead += c->dead;
	}
	return living < l->sim->opt.n_clients && dead < DEAD_MAX;
}

static uint32_t draw_length(struct cn_load *l)
{
	uint32_t roll = (uint32_t)cn_rng_below(&l->rng, 16);

	if (roll == 0) {
		return 0;
	}
	if (roll < 12) {
		return (uint32_t)cn_rng_scale(&l->rng, 400);
	}
	return (uint32_t)cn_rng_scale(&l->rng, l->sim->opt.load_max);
}

static void burst(struct cn_load *l, struct cn_client *c)
{
	bool flood = l->sim->opt.slow_readers && c->group == CN_READER_GROUP;
	uint64_t n = flood ? cn_rng_range(&l->rng, 1, FLOOD_MAX)
			   : cn_rng_scale(&l->rng, l->sim->opt.burst_max);

	while (n-- != 0 && l->sim->budget != 0 && c->n_waiting < QUEUE_MAX) {
		bool safe = cn_rng_chance(&l->rng, l->sim->opt.safe_ppm);
		uint32_t len = flood ? (uint32_t)cn_rng_below(&l->rng, CN_READER_PAYLOAD_MAX)
				     : draw_length(l);
		if (l->sim->opt.bulk_len != 0 && c->pid % 4 == 0) {
			len = l->sim->opt.bulk_len;
		}
		l->sim->budget--;
		send_message(c, len, safe);
	}
}

static void act(struct cn_load *l)
{
	const struct cn_sim_options *o = &l->sim->opt;
	struct cn_client *c;

	if (room_for_client(l)) {
		(void)open_client(l, (uint32_t)cn_rng_below(&l->rng, o->n_groups));
	}
	c = pick(l);
	if (c == NULL || c->asked) {
		return;
	}
	if (!c->joined && !c->leaving) {
		ask_join(c);
	} else if (cn_rng_chance(&l->rng, o->churn_ppm)) {
		if (cn_rng_chance(&l->rng, CN_PPM / 2)) {
			die(c);
		} else if (!c->leaving && c->joined) {
			c->leaving = true;
			ask(c, CN_REQ_CPG_LEAVE, 0, NULL, 0);
		}
	} else if (c->joined && !c->leaving && !l->gate) {
		burst(l, c);
	} else if (c->leaving && c->n_waiting == 0) {
		die(c); /* it has left: the handle goes */
	}
}

/** Lets the clients of the slow readers' group read; in the end they all catch up. */
static void step_readers(struct cn_load *l)
{
	bool quiet = l->sim->now >= l->sim->opt.quiet_at;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		if (c->group == CN_READER_GROUP && !c->dead) {
			c->report |= quiet ? cn_reader_clear(&c->reader)
					   : cn_reader_step(&c->reader, &l->rng);
		}
	}
	cn_node_wake(l->node, CN_PLANE_DATA);
}

/** Something happens among the clients. arg: which start of the node this is of. */
static void load_event(void *env, uint64_t arg)
{
	struct cn_node *n = env;
	struct cn_sim *s = n->sim;

	if (s->closing || !n->up || n->born != arg) {
		return;
	}
	if (s->opt.slow_readers) {
		step_readers(n->load);
	}
	if (s->now >= s->opt.quiet_at) {
		return;
	}
	if (n->paused_until <= s->now) {
		cn_observe_enter(n);
		act(n->load);
		cn_observe_leave(n);
	}
	cn_sim_at(s, s->now + 1 + cn_rng_below(&n->load->rng, 2 * s->opt.load_period), load_event,
		n, arg);
}

/* Open and close. */

struct cn_load *cn_load_open(struct cn_node *node)
{
	struct cn_load *l = calloc(1, sizeof *l);
	int rc;

	cn_assert(l != NULL);
	l->node = node;
	l->sim = node->sim;
	l->rng = cn_rng_init(node->sim->opt.seed, 1000 + node->id * 1000ul + node->born);
	l->gate = true;
	cn_list_init(&l->clients);
	cn_list_init(&l->notes);
	node->out[CN_OUT_NORMAL] = NULL;
	node->out[CN_OUT_SYNC] = NULL;
	l->api = (struct cn_client_api){.size = sizeof l->api,
		.event_claim = api_claim,
		.event_commit = api_commit,
		.reply = api_reply,
		.pid = api_pid,
		.get = api_get,
		.set = api_set,
		.gone = api_gone,
		.hold = api_hold,
		.resume = api_resume,
		.schedule_report = api_schedule_report};
	l->host = (struct cn_host){.size = sizeof l->host,
		.abi = CN_ENGINE_ABI,
		.node = node->id,
		.env = l,
		.clients = &l->api,
		.note = host_note,
		.want = host_want,
		.reply = host_reply,
		.log = host_log,
		.now = host_now};
	l->engine = cn_engine_v1;
	l->ordered = *cn_engine_v1.ordered;
	l->ordered.sync_activate = hook_activate;
	l->engine.ordered = &l->ordered;
	rc = cn_engine_v1.init(&l->host, &l->e);
	cn_assert(rc == 0);
	cn_sim_at(l->sim, l->sim->now + cn_rng_below(&l->rng, l->sim->opt.load_period + 1),
		load_event, node, node->born);
	return l;
}

void cn_load_close(struct cn_load *l)
{
	while (!cn_list_empty(&l->clients)) {
		struct cn_client *c = CN_CONTAINER_OF(l->clients.next, struct cn_client, all);
		while (first_request(c) != NULL) {
			drop_first(c);
		}
		cn_list_del(&c->all);
		free(c->ev);
		free(c);
	}
	while (!cn_list_empty(&l->notes)) {
		struct note *n = CN_CONTAINER_OF(l->notes.next, struct note, all);
		cn_list_del(&n->all);
		free(n);
	}
	l->engine.exit(l->e);
	for (uint32_t i = 0; i < l->memory.n; i++) {
		free(l->memory.at[i]);
	}
	free(l->memory.at);
	free(l);
}

uint32_t cn_load_service(struct cn_load *l, struct cn_sync_service *ret)
{
	*ret = (struct cn_sync_service){.engine = &l->engine, .e = l->e};
	return 1;
}

void cn_load_gate(struct cn_load *l, bool closed)
{
	l->gate = closed;
	l->backpressure = l->backpressure && !closed;
}

void cn_load_backpressure_start(struct cn_load *l)
{
	l->backpressure = true;
	l->engine.backpressure->clients->start(l->e);
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		bool lags = c->reader.lag != CN_LAG_NONE;
		c->report |= lags;
		l->sim->cover.mark[CN_MARK_SLOW_SYNC] += lags;
	}
}

uint32_t cn_load_waiting(const struct cn_load *l)
{
	uint32_t n = 0;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		n += c->n_waiting;
	}
	return n;
}

uint32_t cn_load_join(struct cn_load *l, uint32_t group)
{
	struct cn_client *c = open_client(l, group);

	cn_assert(c != NULL);
	ask_join(c);
	return c->pid;
}

static struct cn_client *client_with(struct cn_load *l, uint32_t pid)
{
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		if (c->pid == pid) {
			return c;
		}
	}
	cn_never("no such client");
}

void cn_load_send(struct cn_load *l, uint32_t pid, uint32_t len, bool safe)
{
	send_message(client_with(l, pid), len, safe);
}

uint8_t *cn_load_claim(struct cn_load *l, uint32_t pid, uint32_t len)
{
	return ask(client_with(l, pid), CN_REQ_CPG_MCAST, GUARANTEE_AGREED, NULL, len);
}

uint32_t cn_load_waiting_of(struct cn_load *l, uint32_t pid)
{
	return client_with(l, pid)->n_waiting;
}
