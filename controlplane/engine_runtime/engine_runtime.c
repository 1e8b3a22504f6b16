/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The office; see engine_runtime.h. Messages of engines leave through a port that the data plane's
 * desk empties ahead of its clients. State for a synchronisation leaves through a second port, each
 * message with the name of its turn, so that what an interrupted one has left there is known and
 * thrown away; an empty message is the engine's word that it is done.
 */
#include "controlplane/engine_runtime/engine_runtime.h"

#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "ipc-shm/server/flow.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Events of the desk that wait for the server. */
#define EVENTS_MAX 64u
/** Events of the relay handed over by one poll. */
#define RELAY_BURST 1024u
/** Polls of the desk at one call. */
#define POLLS_MAX 8u
/** Requests of clients may take so long at one call: membership waits meanwhile. */
#define SERVE_MAX CN_MS(1)
/** Longest request of a client [bytes]: two of the longest values, a key, and the headers. */
#define REQUEST_MAX (40u << 10)
/** Nobody has its turn. */
#define NO_TURN UINT16_MAX

struct cn_office {
	struct cn_office_conf conf;
	struct cn_loader *loader;
	struct cn_desk *desk;
	struct cn_ipc_page *page; /**< the desk's; nobody else sees it */
	struct cn_port *port;
	struct cn_port *state_port;
	struct cn_relay *relay;
	cn_ns now;
	cn_ns serve_end; /**< requests that are not served by then wait for the next call */

	bool polling; /**< the desk may give events */
	uint32_t n_events;
	struct cn_desk_item events[EVENTS_MAX];

	bool running;       /**< a synchronisation runs */
	bool begun;         /**< its view is known to the engines */
	uint16_t turn_name; /**< of this turn; its messages carry it */
	uint16_t turn;      /**< service that has its turn, or NO_TURN */
	bool done_due;      /**< the word that it is done had no room yet */
	uint32_t activate;  /**< services of a lower rank have been activated in it */

	/* The answer to the last CN_SYNC_EV_QUORUM. */
	bool quorum_due; /**< it has not been passed on yet */
	bool quorate;
	uint16_t quorum_ticket;

	uint8_t *message; /**< a message is put together here */
};

/* Engines. */

/** The n-th engine of this plane with ordered handlers, in the order of services; NULL: no more. */
static const struct cn_loader_engine *ordered_engine(const struct cn_office *o, uint32_t *at)
{
	while (*at < cn_loader_count(o->loader)) {
		const struct cn_loader_engine *e = cn_loader_get(o->loader, (*at)++);
		if (e->engine->plane == CN_PLANE_CONTROL && e->engine->ordered != NULL) {
			return e;
		}
	}
	return NULL;
}

static const struct cn_loader_engine *engine_of(const struct cn_office *o, uint16_t service)
{
	const struct cn_loader_engine *e = cn_loader_find(o->loader, service);

	return e != NULL && e->engine->plane == CN_PLANE_CONTROL && e->engine->ordered != NULL
		       ? e
		       : NULL;
}

static void tell_running(struct cn_office *o, bool running)
{
	const struct cn_loader_engine *e;

	for (uint32_t at = 0; (e = ordered_engine(o, &at)) != NULL;) {
		if (e->engine->ordered->sync_running != NULL) {
			e->engine->ordered->sync_running(e->e, running);
		}
	}
}

/** Its place in the order of turns: Coronet's own service comes ahead of all others. */
static uint32_t rank(uint16_t service)
{
	return service == CN_SERVICE_CORONET ? 0 : service + 1u;
}

static void tell_abort(struct cn_office *o)
{
	const struct cn_loader_engine *e;

	for (uint32_t at = 0; (e = ordered_engine(o, &at)) != NULL;) {
		if (e->engine->sync && rank(e->engine->service) >= o->activate) {
			e->engine->ordered->sync_abort(e->e);
		}
	}
}

static void tell_change(struct cn_office *o, bool transitional, const struct cn_view *v)
{
	const struct cn_loader_engine *e;

	if (o->conf.change != NULL) {
		o->conf.change(o->conf.env, transitional, v);
	}
	for (uint32_t at = 0; (e = ordered_engine(o, &at)) != NULL;) {
		if (e->engine->ordered->change != NULL) {
			e->engine->ordered->change(e->e, transitional, v);
		}
	}
}

/* The ordered stream. */

/** What the last turn still had to say is of no use any more. */
static void begin_turn(struct cn_office *o, uint16_t service)
{
	o->turn = service;
	o->done_due = false;
}

static void take_transitional(struct cn_office *o, const struct cn_view *v)
{
	begin_turn(o, NO_TURN);
	if (o->begun) {
		o->begun = false;
		tell_abort(o);
	}
	if (!o->running) {
		o->running = true;
		tell_running(o, true);
	}
	tell_change(o, true, v);
}

static void take_regular(struct cn_office *o, const struct cn_view *v)
{
	const struct cn_loader_engine *e;

	tell_change(o, false, v);
	o->begun = true;
	o->activate = 0;
	for (uint32_t at = 0; (e = ordered_engine(o, &at)) != NULL;) {
		if (e->engine->sync) {
			e->engine->ordered->sync_init(e->e, v);
		}
	}
}

static void take_done(struct cn_office *o)
{
	o->running = false;
	o->begun = false;
	begin_turn(o, NO_TURN);
	tell_running(o, false);
}

/** Whether a message is for the control plane itself. */
static bool is_own(const struct cn_sync_event *ev)
{
	return cn_sync_wire_is_for_daemon(ev->service, ev->msg->function);
}

static void take_event(void *arg, const struct cn_sync_event *ev)
{
	struct cn_office *o = arg;
	const struct cn_loader_engine *e = engine_of(o, ev->service);

	switch (ev->kind) {
	case CN_SYNC_EV_TRANSITIONAL:
		take_transitional(o, ev->view);
		break;
	case CN_SYNC_EV_REGULAR:
		take_regular(o, ev->view);
		break;
	case CN_SYNC_EV_MESSAGE:
		if (is_own(ev)) {
			cn_loader_took(o->loader, o->conf.agree == NULL
							  ? CN_DROP_SERVICE
							  : o->conf.agree(o->conf.env, ev->msg));
		} else if (e != NULL && e->engine->ordered->message != NULL) {
			cn_loader_took(o->loader, e->engine->ordered->message(e->e, ev->msg));
		}
		break;
	case CN_SYNC_EV_PROCESS:
		cn_assert(e != NULL);
		begin_turn(o, ev->service);
		o->turn_name = ev->turn;
		e->engine->ordered->sync_process(e->e);
		break;
	case CN_SYNC_EV_ACTIVATE:
		cn_assert(e != NULL);
		begin_turn(o, NO_TURN);
		o->activate = rank(ev->service) + 1u;
		e->engine->ordered->sync_activate(e->e);
		break;
	case CN_SYNC_EV_DONE:
		take_done(o);
		break;
	case CN_SYNC_EV_QUORUM:
		o->quorum_due = true;
		o->quorate = cn_loader_has_votes(o->loader);
		o->quorum_ticket = ev->turn;
		break;
	}
}

/* Messages. */

/** Puts prefix, header and body in one piece. @return bytes */
static uint32_t build(struct cn_office *o, const struct cn_loader_msg *m)
{
	size_t at = cn_pack_wire_group_encode(o->message, CN_PACK_GROUP_A);
	struct cn_wr w = cn_wr_init(o->message + at, CN_EXEC_WIRE_LEN);

	cn_assert(m->len <= CN_SVC_BODY_MAX);
	cn_exec_wire_put(&w, m->service, m->function, CN_EXEC_WIRE_LEN + m->len);
	return (uint32_t)at + CN_EXEC_WIRE_LEN;
}

bool cn_office_send(struct cn_office *o, const struct cn_loader_msg *m)
{
	uint32_t head_len = build(o, m);

	return cn_port_send(o->port, o->message, head_len, m->body, m->len, m->safe);
}

bool cn_office_sync_send(struct cn_office *o, const struct cn_loader_msg *m)
{
	uint32_t head_len;

	if (o->turn != m->service) {
		return true; /* a newer change has come in between: its round asks again */
	}
	head_len = build(o, m);
	if (m->len != 0) {
		memcpy(o->message + head_len, m->body, m->len);
	}
	return cn_port_send_tagged(o->state_port, o->turn_name, o->message, head_len + m->len);
}

void cn_office_sync_done(struct cn_office *o, uint16_t service)
{
	if (o->turn != service) {
		return;
	}
	/* Eight bytes; if there is no room for them the engine's state is on its way out. */
	if (cn_port_send_tagged(o->state_port, o->turn_name, NULL, 0)) {
		o->turn = NO_TURN;
	} else {
		o->done_due = true;
	}
}

const struct cn_out *cn_office_state(struct cn_office *o, uint16_t turn, bool *ret_done)
{
	const struct cn_out *out;

	while ((out = cn_port_next(o->state_port)) != NULL) {
		bool stale = cn_port_tag(o->state_port) != turn;

		if (!stale && out->head_len != 0) {
			return out;
		}
		cn_port_sent(o->state_port);
		if (!stale) {
			*ret_done = true;
			return NULL;
		}
	}
	return NULL;
}

void cn_office_state_sent(struct cn_office *o)
{
	cn_port_sent(o->state_port);
}

/* Clients. */

/** The server may be in the middle of a call to the desk: only a poll gives events. */
static bool desk_event(void *env, const struct cn_desk_item *it)
{
	struct cn_office *o = env;

	if (!o->polling || o->n_events == EVENTS_MAX) {
		return false;
	}
	o->events[o->n_events++] = *it;
	return true;
}

static bool desk_enough(void *env)
{
	struct cn_office *o = env;

	return o->conf.clock(o->conf.env) >= o->serve_end;
}

static struct cn_flow_chunk *desk_chunk(void *env)
{
	(void)env;
	return cn_flow_chunk_alloc();
}

/** Memory for slow clients is ours to give; the rest is the server's. */
static void take_desk_event(struct cn_office *o, const struct cn_desk_item *it)
{
	struct cn_desk_item cmd = {.kind = CN_DESK_CMD_STARVED};

	if (it->kind == CN_DESK_EVT_CHUNK) {
		cn_flow_chunk_free(it->chunk);
		return;
	}
	if (it->kind != CN_DESK_EVT_WANT) {
		o->conf.event(o->conf.env, it);
		return;
	}
	for (cmd.n_chunks = it->n_chunks; cmd.n_chunks != 0; cmd.n_chunks--) {
		struct cn_desk_item chunk = {
			.kind = CN_DESK_CMD_CHUNK, .chunk = cn_flow_chunk_alloc()};
		if (chunk.chunk == NULL) {
			cn_desk_command(o->desk, &cmd);
			return;
		}
		cn_desk_command(o->desk, &chunk);
	}
}

static uint32_t poll_desk(struct cn_office *o)
{
	struct cn_desk_item events[EVENTS_MAX];
	uint32_t work;
	uint32_t n;

	o->polling = true;
	work = cn_desk_poll(o->desk, o->now);
	o->polling = false;
	n = o->n_events;
	memcpy(events, o->events, n * sizeof events[0]);
	o->n_events = 0;
	for (uint32_t i = 0; i < n; i++) {
		take_desk_event(o, &events[i]);
	}
	return work + n;
}

/* The loop. */

static void look_at_clocks(struct cn_office *o)
{
	for (uint32_t i = 0; i < cn_loader_count(o->loader); i++) {
		const struct cn_loader_engine *e = cn_loader_get(o->loader, i);
		const struct cn_engine_control *c = e->engine->control;
		if (c != NULL && c->deadline != NULL && c->on_time != NULL &&
			o->now >= c->deadline(e->e)) {
			c->on_time(e->e, o->now);
		}
	}
}

uint32_t cn_office_poll(struct cn_office *o, cn_ns now)
{
	uint32_t work = 1;
	uint32_t all;

	o->now = now;
	all = cn_relay_drain(o->relay, take_event, o, RELAY_BURST);
	if (o->quorum_due) {
		o->quorum_due = !o->conf.quorum(o->conf.env, o->quorum_ticket, o->quorate);
	}
	if (o->done_due) {
		o->done_due = false;
		cn_office_sync_done(o, o->turn);
	}
	o->serve_end = o->conf.clock(o->conf.env) + SERVE_MAX;
	/* If we come late: what clients have said in time counts before the time is over. */
	all += poll_desk(o);
	look_at_clocks(o);
	/* Answers and events that the calls above have made go out here too, or next time. */
	for (uint32_t i = 0; i < POLLS_MAX && work != 0 && !desk_enough(o); i++) {
		work = poll_desk(o);
		all += work;
	}
	return all;
}

cn_ns cn_office_deadline(struct cn_office *o)
{
	cn_ns at = o->done_due || o->quorum_due ? o->now + CN_MS(1) : cn_desk_deadline(o->desk);

	for (uint32_t i = 0; i < cn_loader_count(o->loader); i++) {
		const struct cn_loader_engine *e = cn_loader_get(o->loader, i);
		const struct cn_engine_control *c = e->engine->control;
		if (c != NULL && c->deadline != NULL) {
			at = cn_ns_min(at, c->deadline(e->e));
		}
	}
	return at;
}

int cn_office_fd(struct cn_office *o)
{
	return cn_desk_fd(o->desk);
}

bool cn_office_arm(struct cn_office *o)
{
	return cn_desk_arm(o->desk);
}

void cn_office_disarm(struct cn_office *o)
{
	cn_desk_disarm(o->desk, true);
}

/* Life. */

int cn_office_open(const struct cn_office_conf *conf, struct cn_office **ret)
{
	struct cn_office *o = calloc(1, sizeof *o);
	struct cn_desk_conf dc = {.size = sizeof dc,
		.n_clients = conf->n_clients,
		.backlog = conf->backlog,
		.patience = conf->patience,
		.copy_max = REQUEST_MAX,
		.event = desk_event,
		.enough = desk_enough,
		.chunk = desk_chunk,
		.env = o};
	int rc = -ENOMEM;

	cn_assert(conf->size == sizeof *conf);
	if (o == NULL) {
		return -ENOMEM;
	}
	o->conf = *conf;
	o->turn = NO_TURN;
	o->running = true;
	o->page = aligned_alloc(CN_CACHE_LINE, CN_IPC_PAGE_SIZE);
	o->message = malloc(CN_PACK_WIRE_PREFIX_A_LEN + CN_EXEC_WIRE_LEN + CN_SVC_BODY_MAX);
	if (o->page != NULL && o->message != NULL) {
		memset(o->page, 0, CN_IPC_PAGE_SIZE);
		dc.page = o->page;
		rc = cn_desk_open(&dc, &o->desk);
	}
	if (rc == 0) {
		rc = cn_port_open(&o->port);
	}
	if (rc == 0) {
		rc = cn_port_open(&o->state_port);
	}
	if (rc == 0) {
		rc = cn_relay_open(conf->tell, conf->env, &o->relay);
	}
	if (rc != 0) {
		cn_office_close(o);
		return rc;
	}
	*ret = o;
	return 0;
}

int cn_office_engines(struct cn_office *o, struct cn_loader *l)
{
	o->loader = l;
	for (uint32_t i = 0; i < cn_loader_count(l); i++) {
		const struct cn_loader_engine *e = cn_loader_get(l, i);
		int rc = 0;
		if (e->engine->plane == CN_PLANE_CONTROL && e->engine->clients != NULL) {
			rc = cn_desk_service(o->desk, e->engine->service, e->engine->clients, e->e);
		}
		if (rc != 0) {
			return rc;
		}
	}
	tell_running(o, true);
	return 0;
}

void cn_office_close(struct cn_office *o)
{
	if (o == NULL) {
		return;
	}
	cn_desk_close(o->desk);
	cn_relay_close(o->relay);
	cn_port_close(o->state_port);
	cn_port_close(o->port);
	free(o->message);
	free(o->page);
	free(o);
}

struct cn_desk *cn_office_desk(struct cn_office *o)
{
	return o->desk;
}

struct cn_port *cn_office_port(struct cn_office *o)
{
	return o->port;
}

struct cn_relay *cn_office_relay(struct cn_office *o)
{
	return o->relay;
}

uint64_t cn_office_services(const struct cn_office *o)
{
	uint64_t mask = 0;

	for (uint32_t i = 0; i < cn_loader_count(o->loader); i++) {
		const struct cn_engine *e = cn_loader_get(o->loader, i)->engine;
		if (e->plane == CN_PLANE_CONTROL && e->clients != NULL) {
			mask |= (uint64_t)1 << e->service;
		}
	}
	return mask;
}

const struct cn_ipc_stats *cn_office_stats(const struct cn_office *o)
{
	return &o->page->stats;
}
