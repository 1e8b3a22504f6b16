/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Synchronisation of the services after a change. One phase after the other, each ended by
 * messages of all members, so that every member is in the same phase at the same place of the
 * order:
 *
 *   TRANSITIONAL -> wait for REGULAR -> service lists -> for each service of the union: state,
 * barrier, activation -> normal traffic
 *
 * Coronet's own service, which no list names, has its turn from REGULAR on: its state is sent
 * before our first barrier, and it is activated when all first barriers have come. The turn ends
 * early, without activation, as soon as a member turns out not to have that service.
 *
 * Called by the poll core, one call at a time. A further configuration change restarts it at any
 * point.
 */
#include "dataplane/sync/sync.h"

#include "dataplane/sync/sync_state.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"
#include "rings/base/mutant.h"

#include <string.h>

/* Services. */

/** The engine's ordered handlers, if it takes part in synchronisation on this plane. */
static const struct cn_sync_service *syncing(const struct cn_sync *s, uint32_t number)
{
	const struct cn_sync_service *svc = service_of(s, number);

	return svc != NULL && svc->engine->sync ? svc : NULL;
}

/** Coronet's own service; NULL: none, or none that takes part. */
static const struct cn_sync_service *early_service(const struct cn_sync *s)
{
	return syncing(s, CN_SERVICE_CORONET);
}

static void tell_running(struct cn_sync *s, bool running)
{
	for (uint32_t i = 0; i < s->n_services; i++) {
		const struct cn_engine_ordered *o = s->services[i].engine->ordered;
		if (on_this_plane(&s->services[i]) && o->sync_running != NULL) {
			o->sync_running(s->services[i].e, running);
		}
	}
}

/** Names the turn of a service in this synchronisation. */
static uint16_t turn_of(const struct cn_sync *s, uint32_t service)
{
	return (uint16_t)(s->round * CN_SERVICES_MAX + service);
}

static void forward_kind(struct cn_sync *s, enum cn_sync_event_kind kind, uint32_t service)
{
	forward(s,
		&(struct cn_sync_event){
			.kind = kind, .service = (uint16_t)service, .turn = turn_of(s, service)});
}

static void tell_init(struct cn_sync *s)
{
	struct cn_view v = {.rep = s->ring.rep,
		.ring_seq = s->ring.seq,
		.n_members = s->n_members,
		.n_trans = s->n_trans,
		.members = s->members,
		.trans = s->trans};

	forward(s, &(struct cn_sync_event){.kind = CN_SYNC_EV_REGULAR, .view = &v});
	for (uint32_t i = 0; i < s->n_services; i++) {
		const struct cn_sync_service *svc = &s->services[i];
		if (svc->engine->sync && on_this_plane(svc)) {
			svc->engine->ordered->sync_init(svc->e, &v);
		}
	}
}

/** Interrupts the services that have not been activated yet. */
static void tell_abort(struct cn_sync *s)
{
	for (uint32_t i = 0; i < s->n_services; i++) {
		const struct cn_sync_service *svc = &s->services[i];
		if (svc->engine->sync && on_this_plane(svc) &&
			(s->phase != PHASE_STATE || svc->engine->service >= s->current)) {
			svc->engine->ordered->sync_abort(svc->e);
		}
	}
}

/* Phases. */

static struct member *member_of(struct cn_sync *s, uint32_t node)
{
	uint32_t at = cn_ids_lower_bound(s->members, s->n_members, node);

	return at < s->n_members && s->members[at] == node ? &s->state[at] : NULL;
}

static void finish(struct cn_sync *s)
{
	struct cn_limits limits = s->conf.corosync;
	bool all = s->n_announced == s->n_members;

	s->phase = PHASE_IDLE;
	s->early = false;
	cn_sync_wait_end(&s->wait);
	s->stats.completed++;
	if (all) {
		/* Our own announcement may have been forged. */
		limits.features = s->offer.features & s->conf.features;
	}
	if (all || CN_MUTANT(window_raised)) {
		uint32_t window = CN_MIN(s->offer.window, s->offer.rx_frames / 2);
		if ((s->conf.fixed & CN_SYNC_FIXED_WINDOW) == 0) {
			limits.window_size = CN_MAX(limits.window_size, window);
		}
		if ((s->conf.fixed & CN_SYNC_FIXED_MESSAGES) == 0) {
			window = CN_MIN(window, limits.window_size);
			limits.max_messages = CN_MAX(limits.max_messages, window / 2);
		}
	}
	if ((limits.features & CN_FEATURE_SHORT_HEADERS) != 0) {
		s->short_headers->start(s->cpg);
	}
	if ((limits.features & CN_FEATURE_PROGRESS) != 0) {
		s->progress->start(s->cpg);
	}
	if ((limits.features & CN_FEATURE_DIRECT) != 0) {
		s->direct->start(s->cpg);
	}
	s->ops->done(s->env, &limits);
	s->ops->gate(s->env, false);
	tell_running(s, false);
	forward_kind(s, CN_SYNC_EV_DONE, 0);
	s->order.safe = (limits.features & CN_FEATURE_SAFE) != 0;
	cn_sync_ask_quorum(s);
}

/** Begins the turn of the current service, if we have it, on the other plane. */
static void begin_turn(struct cn_sync *s)
{
	const struct cn_sync_service *svc = syncing(s, s->current);

	if (svc != NULL && !on_this_plane(svc)) {
		forward_kind(s, CN_SYNC_EV_PROCESS, s->current);
	}
}

/** Tells the other plane whom the new phase waits for. */
static void tell_wait(struct cn_sync *s)
{
	cn_sync_wait_next(&s->wait, s->early ? CN_SERVICE_CORONET : s->current);
	for (uint32_t i = 0; i < s->n_members; i++) {
		if (s->early ? s->state[i].stated : s->state[i].barrier) {
			cn_sync_wait_heard(&s->wait, i);
		}
	}
}

/** Ends the turn of Coronet's own service. */
static void end_early(struct cn_sync *s)
{
	s->early = false;
	s->processed = false;
	if (s->phase == PHASE_STATE) {
		tell_wait(s);
		begin_turn(s);
	}
}

/** Ends that turn without activation: a member has no such service. */
static void leave_early(struct cn_sync *s)
{
	s->early_alike = false;
	if (s->early) {
		end_early(s);
	}
}

/** Continues with the next service of the union, from `number` on, or ends. */
static void next_service(struct cn_sync *s, uint32_t number)
{
	while (number < CN_SERVICES_MAX && (s->union_mask >> number & 1) == 0) {
		number++;
	}
	if (number == CN_SERVICES_MAX) {
		finish(s);
		return;
	}
	s->phase = PHASE_STATE;
	s->current = number;
	s->barrier_sent = false;
	s->processed = false;
	s->n_barriers = 0;
	for (uint32_t i = 0; i < s->n_members; i++) {
		s->state[i].barrier = false;
	}
	tell_wait(s);
	if (!s->early) {
		begin_turn(s);
	}
}

static void all_barriers(struct cn_sync *s)
{
	const struct cn_sync_service *svc = syncing(s, s->current);

	if (s->early) {
		leave_early(s); /* somebody has sent our barrier in our name */
	}
	if (s->early_alike) {
		s->early_alike = false;
		forward_kind(s, CN_SYNC_EV_ACTIVATE, CN_SERVICE_CORONET);
	}
	if (svc != NULL && on_this_plane(svc)) {
		svc->engine->ordered->sync_activate(svc->e);
	} else if (svc != NULL) {
		forward_kind(s, CN_SYNC_EV_ACTIVATE, s->current);
	}
	next_service(s, s->current + 1);
}

static void begin(struct cn_sync *s, const struct cn_conf_change *c)
{
	uint32_t kept = 0;

	s->ring = c->ring;
	cn_sync_order_regular(&s->order, c->ring.seq);
	s->n_members = c->n_members;
	memcpy(s->members, c->members, c->n_members * sizeof c->members[0]);
	for (uint32_t i = 0; i < s->n_trans; i++) {
		if (member_of(s, s->trans[i]) != NULL) {
			s->trans[kept++] = s->trans[i];
		}
	}
	s->n_trans = kept;
	memset(s->state, 0, c->n_members * sizeof s->state[0]);
	s->n_listed = 0;
	s->n_announced = 0;
	s->list_sent = false;
	s->announce_sent = false;
	s->union_mask = s->own_mask;
	s->offer = (struct cn_announce){
		.features = UINT64_MAX, .window = UINT32_MAX, .rx_frames = UINT32_MAX};
	s->phase = PHASE_LISTS;
	cn_sync_wait_begin(&s->wait, s->ring.seq, s->n_members);
	s->stats.started++;
	s->round++;
	s->early = early_service(s) != NULL;
	s->early_alike = s->early;
	s->processed = false;
	tell_init(s);
	if (s->early) {
		forward_kind(s, CN_SYNC_EV_PROCESS, CN_SERVICE_CORONET);
	}
}

void cn_sync_conf_change(struct cn_sync *s, const struct cn_conf_change *c)
{
	bool was_running = s->phase == PHASE_LISTS || s->phase == PHASE_STATE;

	/* A half-sent message must be completed: receivers wait for the rest. */
	s->cur_stale = s->cur != NULL;
	if (was_running) {
		s->stats.aborted++;
		tell_abort(s);
	}
	if (c->kind == CN_CONF_TRANSITIONAL) {
		struct cn_view v = {.rep = c->ring.rep,
			.ring_seq = c->ring.seq,
			.n_members = c->n_members,
			.members = c->members};
		forward(s, &(struct cn_sync_event){.kind = CN_SYNC_EV_TRANSITIONAL, .view = &v});
		if (s->phase == PHASE_IDLE) {
			s->ops->gate(s->env, true);
			tell_running(s, true);
		}
		s->phase = PHASE_TRANS;
		cn_sync_order_transitional(&s->order);
		cn_sync_wait_end(&s->wait);
		s->n_trans = c->n_members;
		memcpy(s->trans, c->members, c->n_members * sizeof c->members[0]);
	} else {
		cn_assert(s->phase == PHASE_TRANS);
		begin(s, c);
	}
}

/* Received messages. */

static void take_list(struct cn_sync *s, struct member *m, uint64_t services)
{
	if (s->phase != PHASE_LISTS || m->listed) {
		s->stats.stale++;
		return;
	}
	m->listed = true;
	cn_sync_wait_heard(&s->wait, (uint32_t)(m - s->state));
	s->union_mask |= services;
	if (++s->n_listed == s->n_members) {
		if (s->ops->installed != NULL) {
			s->ops->installed(s->env, s->ring.seq);
		}
		next_service(s, 0);
	}
}

static void take_barrier(struct cn_sync *s, struct member *m)
{
	if (s->phase != PHASE_STATE || m->barrier) {
		s->stats.stale++;
		return;
	}
	m->barrier = true;
	if (!s->early) {
		cn_sync_wait_heard(&s->wait, (uint32_t)(m - s->state));
	}
	if (!m->announced) {
		leave_early(s);
	}
	if (++s->n_barriers == s->n_members) {
		all_barriers(s);
	}
}

void cn_sync_take_sync(struct cn_sync *s, const struct cn_pack_body *body, const struct cn_msg *m)
{
	struct cn_sync_msg msg;
	struct member *from;

	if (cn_sync_wire_decode(body->data, body->len, m->swapped, &msg) != CN_OK) {
		s->stats.malformed++;
		return;
	}
	s->stats.lists_rx += msg.kind == CN_SYNC_BUILD;
	s->stats.barriers_rx += msg.kind == CN_SYNC_BARRIER;
	from = member_of(s, m->node);
	if (from == NULL || !cn_ring_id_equal(&msg.ring, &s->ring)) {
		s->stats.stale++;
	} else if (msg.kind == CN_SYNC_BUILD) {
		take_list(s, from, msg.services);
	} else {
		take_barrier(s, from);
	}
}

bool cn_sync_take_announce(
	struct cn_sync *s, const struct cn_pack_body *body, const struct cn_msg *m)
{
	struct cn_announce a;
	struct member *from = member_of(s, m->node);

	if (cn_sync_wire_announce_decode(body->data, body->len, m->swapped, &a) != CN_OK) {
		s->stats.malformed++;
		return false;
	}
	if (s->phase == PHASE_IDLE || s->phase == PHASE_TRANS || from == NULL || from->announced) {
		s->stats.stale++;
		return false;
	}
	from->announced = true;
	cn_sync_wait_announced(&s->wait, (uint32_t)(from - s->state));
	s->n_announced++;
	s->offer.features &= a.features;
	s->offer.window = CN_MIN(s->offer.window, a.window);
	s->offer.rx_frames = CN_MIN(s->offer.rx_frames, a.rx_frames);
	if ((a.features & CN_FEATURE_KEYS) == 0) {
		leave_early(s);
	}
	return true;
}

void cn_sync_hear_early(struct cn_sync *s, uint32_t node)
{
	struct member *from = s->early_alike ? member_of(s, node) : NULL;

	if (from != NULL) {
		cn_sync_wait_progress(&s->wait);
	}
	if (from != NULL && s->early) {
		from->stated = true;
		if (s->phase == PHASE_STATE) {
			cn_sync_wait_heard(&s->wait, (uint32_t)(from - s->state));
		}
	}
}

void cn_sync_limits(struct cn_sync *s, const struct cn_limits *limits, uint32_t fixed)
{
	s->conf.corosync = *limits;
	s->conf.fixed = fixed;
}

/* Own messages. */

static const struct cn_out *own_message(struct cn_sync *s, size_t len, enum sending what)
{
	s->sending = what;
	s->out = (struct cn_out){.head = s->buf, .head_len = (uint32_t)len};
	s->cur = &s->out;
	return s->cur;
}

static const struct cn_out *sync_message(
	struct cn_sync *s, enum cn_sync_kind kind, enum sending what)
{
	struct cn_sync_msg msg = {
		.kind = kind, .ring = s->ring, .services = kind == CN_SYNC_BUILD ? s->own_mask : 0};
	size_t len = cn_pack_wire_group_encode(s->buf, CN_PACK_GROUP_SYNC);

	len += cn_sync_wire_encode(&msg, s->buf + len, sizeof s->buf - len);
	return own_message(s, len, what);
}

static const struct cn_out *announcement(struct cn_sync *s)
{
	bool fixed = (s->conf.fixed & CN_SYNC_FIXED_WINDOW) != 0;
	struct cn_announce a = {.version = CN_SYNC_WIRE_ANNOUNCE_VERSION,
		.features = s->conf.features,
		.window = fixed ? s->conf.corosync.window_size : s->conf.window,
		.rx_frames = s->conf.rx_capacity,
		.release = s->conf.release,
		.oldest = s->conf.oldest};
	size_t len = cn_pack_wire_group_encode(s->buf, CN_PACK_GROUP_A);

	len += cn_sync_wire_announce_encode(&a, s->buf + len, sizeof s->buf - len);
	return own_message(s, len, SENDING_ANNOUNCE);
}

/** State of Coronet's own service. @return NULL: none waits, or its turn is over now */
static const struct cn_out *next_early(struct cn_sync *s)
{
	const struct cn_out *out;

	s->cur_control = true;
	out = s->ops->state(s->env, turn_of(s, CN_SERVICE_CORONET), &s->processed);
	if (out != NULL) {
		s->sending = SENDING_STATE;
		s->cur_service = CN_SERVICE_CORONET;
		s->cur = out;
	} else if (s->processed) {
		end_early(s);
	}
	return out;
}

/** State of the current service, then our barrier for it. */
static const struct cn_out *next_state(struct cn_sync *s)
{
	const struct cn_sync_service *svc = syncing(s, s->current);
	const struct cn_out *out;

	if (s->barrier_sent) {
		return NULL;
	}
	if (svc != NULL && !s->processed) {
		s->cur_control = !on_this_plane(svc);
		s->processed = !s->cur_control;
		out = s->cur_control ? s->ops->state(s->env, turn_of(s, s->current), &s->processed)
				     : svc->engine->ordered->sync_next(svc->e);
		if (out != NULL) {
			s->processed = false;
			s->sending = SENDING_STATE;
			s->cur_service = s->current;
			s->cur = out;
			return out;
		}
		if (!s->processed) {
			return NULL; /* its engine is not done yet */
		}
	}
	return sync_message(s, CN_SYNC_BARRIER, SENDING_BARRIER);
}

const struct cn_out *cn_sync_next(struct cn_sync *s)
{
	if (s->cur != NULL) {
		return s->cur;
	}
	if (s->phase == PHASE_LISTS && !s->list_sent) {
		return sync_message(s, CN_SYNC_BUILD, SENDING_LIST);
	}
	/* All lists may have come before its turn; it still precedes our first barrier. */
	if ((s->phase == PHASE_LISTS || s->phase == PHASE_STATE) && !s->announce_sent) {
		return announcement(s);
	}
	if ((s->phase == PHASE_LISTS || s->phase == PHASE_STATE) && s->early) {
		const struct cn_out *out = next_early(s);
		if (s->early) {
			return out;
		}
	}
	return s->phase == PHASE_STATE ? next_state(s) : NULL;
}

/**
 * Asks the engine for its next message, unless the others have moved on because somebody has sent
 * our barrier in our name.
 */
static void state_sent(struct cn_sync *s)
{
	const struct cn_sync_service *svc = syncing(s, s->cur_service);

	if (!s->cur_control && s->phase == PHASE_STATE && s->current == s->cur_service) {
		svc->engine->ordered->sync_sent(svc->e);
	}
}

void cn_sync_sent(struct cn_sync *s)
{
	cn_assert(s->cur != NULL);
	s->cur = NULL;
	if (s->sending == SENDING_STATE && s->cur_control) {
		s->ops->state_sent(s->env);
	}
	if (s->cur_stale) {
		s->cur_stale = false;
		return;
	}
	switch (s->sending) {
	case SENDING_LIST:
		s->list_sent = true;
		break;
	case SENDING_ANNOUNCE:
		s->announce_sent = true;
		break;
	case SENDING_BARRIER:
		s->barrier_sent = true;
		break;
	case SENDING_STATE:
		state_sent(s);
		break;
	}
}

uint32_t cn_sync_backlog(struct cn_sync *s)
{
	bool waits = (s->cur != NULL && s->phase != PHASE_IDLE) ||
		     (s->phase == PHASE_LISTS && (!s->announce_sent || s->early)) ||
		     (s->phase == PHASE_STATE && !s->barrier_sent);

	/* Asking an engine would commit it to a message, so this is a guess: a frame or none. */
	return waits ? CN_SYNC_WIRE_BUILD_LEN : 0;
}

/* The rest. */

size_t cn_sync_size(void)
{
	return sizeof(struct cn_sync);
}

struct cn_sync *cn_sync_init(void *mem, const struct cn_sync_conf *conf,
	const struct cn_sync_service *services, uint32_t n, const struct cn_sync_ops *ops,
	void *env)
{
	struct cn_sync *s = mem;

	cn_assert(conf->size == sizeof *conf);
	cn_assert(n <= CN_SERVICES_MAX);
	memset(s, 0, sizeof *s);
	s->conf = *conf;
	s->ops = ops;
	s->env = env;
	s->phase = PHASE_TRANS;
	s->n_services = n;
	for (uint32_t i = 0, n_ready = 0; i < n; i++) {
		uint16_t number = services[i].engine->service;
		cn_assert(number < CN_SERVICES_MAX);
		cn_assert(i == 0 || services[i - 1].engine->service < number);
		s->services[i] = services[i];
		s->index[number] = (uint8_t)(i + 1);
		cn_assert(number != CN_SERVICE_CORONET || !on_this_plane(&services[i]));
		if (services[i].engine->sync && number != CN_SERVICE_CORONET) {
			s->own_mask |= (uint64_t)1 << number;
		}
		if (on_this_plane(&services[i]) && services[i].engine->ordered->ready != NULL) {
			s->with_ready[n_ready++] = &s->services[i];
		}
		if (number == CN_SERVICE_CPG && on_this_plane(&services[i])) {
			s->short_headers = services[i].engine->short_headers;
			s->batches = services[i].engine->batches;
			s->progress = services[i].engine->progress;
			s->direct = services[i].engine->direct;
			s->cpg = services[i].e;
			s->order.ops = services[i].engine->order;
		}
	}
	if (s->order.ops != NULL) {
		s->order.engine = s->cpg;
		s->order.ops->attach(s->cpg, &s->order.now);
	}
	return s;
}

bool cn_sync_running(const struct cn_sync *s)
{
	return s->phase != PHASE_IDLE;
}

struct cn_sync_wait cn_sync_waits_for(const struct cn_sync *s)
{
	return cn_sync_wait_look(&s->wait);
}

const struct cn_sync_stats *cn_sync_stats(const struct cn_sync *s)
{
	return &s->stats;
}

void cn_sync_check(const struct cn_sync *s)
{
	uint32_t listed = 0;
	uint32_t barriers = 0;
	uint32_t announced = 0;

	for (uint32_t i = 0; i < s->n_members; i++) {
		listed += s->state[i].listed;
		barriers += s->state[i].barrier;
		announced += s->state[i].announced;
		cn_assert(i == 0 || s->members[i - 1] < s->members[i]);
	}
	cn_assert(listed == s->n_listed && announced == s->n_announced);
	cn_assert(
		s->phase != PHASE_STATE || (barriers == s->n_barriers && barriers < s->n_members));
	cn_assert(s->phase != PHASE_STATE || (s->union_mask >> s->current & 1) != 0);
}
