/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hooks. What a frame or a message says is read with the daemon's decoders, which are proven
 * apart from the protocol (against captured packets).
 */
#include "tests/sim/observe.h"

#include "controlplane/engines/cpg/cpg_wire.h"
#include "controlplane/sync/exec_wire.h"
#include "dataplane/core/channel.h"
#include "dataplane/core/pacer.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/packets.h"
#include "tests/sim/sim.h"

#include <stdlib.h>
#include <string.h>

/** Payloads shorter than this cannot tell themselves from others. */
#define UNIQUE_MIN 8u
/** Invariants that take a walk over a window are looked at in one event of so many. */
#define CHECK_EVERY 64u

static struct cn_node *running;

void cn_observe_enter(struct cn_node *n)
{
	cn_assert(running == NULL);
	running = n;
}

void cn_observe_leave(struct cn_node *n)
{
	cn_assert(running == n);
	running = NULL;
}

struct cn_node *cn_observe_node(void)
{
	return running;
}

/* Frames. */

/** What a packet holds, without looking into messages: how many end, does the last one go on. */
static void read_packet(const uint8_t *data, uint32_t len, bool foreign, struct cn_trace_frame *ret)
{
	struct cn_frame f = {
		.data = (uint8_t *)(uintptr_t)data, .len = len, .total = len, .refs = 1};
	struct cn_pack_packet p;

	if (cn_pack_wire_decode(&f, CN_WIRE_MCAST_LEN, foreign, &p) != CN_OK) {
		return; /* a damaged one: nothing is delivered of it */
	}
	ret->fragment = p.fragmented != 0;
	ret->begins = p.continuation == 0;
	ret->n_complete = p.count - (p.fragmented != 0 ? 1u : 0u);
}

/**
 * Follows what a node sends for the first time: does its newest frame end in the middle of a
 * message, and does it still go on with a message that it began on an earlier ring? Nobody delivers
 * the end of such.
 */
static void note_tail(struct cn_node *n, const struct cn_mcast_hdr *h, struct cn_trace_frame *f)
{
	bool moved = !cn_ring_id_equal(&n->tail_ring, &h->ring);

	if (h->system_from != n->id || (!moved && (int32_t)(h->seq - n->tail_seq) <= 0)) {
		return; /* sent again */
	}
	if (f->begins) {
		n->tail_old = false;
	} else if (moved) {
		n->tail_old = true;
	}
	if (n->tail_old && f->n_complete != 0) {
		f->n_complete--;
		n->tail_old = false;
	}
	if (n->cut_ends && !f->begins && f->n_complete != 0) {
		f->cut = true;
		n->cut_ends = false;
	}
	n->tail_ring = h->ring;
	n->tail_seq = h->seq;
	n->tail_open = f->fragment;
}

static void tx_mcast(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	struct cn_trace *t = &s->trace;
	struct cn_mcast_hdr h;
	struct cn_trace_frame f = {0};
	struct cn_trace_rec *r;

	if (cn_wire_mcast_decode(data, len, &h) != CN_OK) {
		return;
	}
	uint32_t ring = cn_trace_ring(t, h.ring);
	f.originator = h.system_from;
	f.recovery = h.recovery;
	if (!h.recovery) {
		read_packet(data, len, h.foreign, &f);
		note_tail(s->node[t->proc.at[proc].node - 1], &h, &f);
	}
	*CN_TRACE_PUSH(&t->frame) = f;
	r = cn_trace_add(t, CN_TR_FRAME_TX, proc);
	r->ring = ring;
	r->a = h.seq;
	r->b = t->frame.n - 1;
	r->hash = cn_trace_bytes(0, data, len);
}

static void tx_token(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	struct cn_trace *t = &s->trace;
	struct cn_token tok;
	struct cn_trace_token k;
	uint32_t want[CN_WIRE_RTR_MAX];
	uint32_t n = 0;
	struct cn_trace_rec *r;

	if (cn_wire_token_decode(data, len, &tok) != CN_OK) {
		return;
	}
	for (uint32_t i = 0; i < tok.n_rtr; i++) {
		if (cn_ring_id_equal(&tok.rtr[i].ring, &tok.ring)) {
			want[n++] = tok.rtr[i].seq;
		}
	}
	k = (struct cn_trace_token){.token_seq = tok.token_seq,
		.seq = tok.seq,
		.aru = tok.aru,
		.aru_addr = tok.aru_addr,
		.fcc = tok.fcc,
		.backlog = tok.backlog,
		.rtr = cn_trace_list(t, want, n)};
	*CN_TRACE_PUSH(&t->token) = k;
	r = cn_trace_add(t, CN_TR_TOKEN, proc);
	r->ring = cn_trace_ring(t, tok.ring);
	r->a = t->token.n - 1;
	r->hash = cn_trace_bytes(0, data, len);
}

void cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	if (len <= 3) {
		return;
	}
	if (data[3] == CN_WIRE_MCAST) {
		tx_mcast(s, proc, data, len);
	} else if (data[3] == CN_WIRE_TOKEN) {
		tx_token(s, proc, data, len);
	} else if (s->trace.packets) {
		cn_packets_note(&s->trace, proc, data, len);
	}
}

void cn_observe_rx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	struct cn_mcast_hdr h;
	struct cn_trace_rec *r;

	if (len > 3 && data[3] == CN_WIRE_MCAST && cn_wire_mcast_decode(data, len, &h) == CN_OK) {
		r = cn_trace_add(&s->trace, CN_TR_FRAME_RX, proc);
		r->ring = cn_trace_ring(&s->trace, h.ring);
		r->a = h.seq;
	}
}

/* Messages: what they say, and what tells them apart. */

static uint32_t group_number(const struct cn_cpg_wire_name *name)
{
	return name->len < 8 ? 0 : (name->value[6] - '0') * 10u + (name->value[7] - '0');
}

static void read_list(struct cn_sim *s, const struct cn_pack_body *body, struct cn_trace_msg *ret)
{
	struct cn_cpg_wire_joinlist l;
	struct cn_cpg_wire_entry e;
	uint32_t v[2];

	if (cn_cpg_wire_joinlist_decode(body->data, body->len, false, &l) != CN_OK) {
		return;
	}
	ret->what = CN_TRACE_LIST;
	ret->list.first = s->trace.pool.n;
	for (uint32_t i = 0; i < l.count; i++) {
		cn_cpg_wire_entry(&l, i, &e);
		v[0] = e.pid;
		v[1] = group_number(&e.group);
		(void)cn_trace_list(&s->trace, v, 2);
		ret->list.n += 2;
	}
}

/** Reads a message of the cpg service. Returns true if its contents occur once in a run. */
static bool read_cpg(struct cn_sim *s, const struct cn_pack_body *body, uint32_t function,
	struct cn_trace_msg *ret)
{
	struct cn_cpg_wire_proc p;
	struct cn_cpg_wire_mcast m;

	if (function == CN_CPG_FN_MCAST) {
		if (cn_cpg_wire_mcast_decode(body->data, body->len, false, &m) != CN_OK) {
			return false;
		}
		ret->what = CN_TRACE_MCAST;
		ret->group = group_number(&m.group);
		ret->pid = m.pid;
		ret->len = m.len;
		return m.len >= UNIQUE_MIN;
	}
	if (function == CN_CPG_FN_PROCJOIN || function == CN_CPG_FN_PROCLEAVE) {
		if (cn_cpg_wire_proc_decode(body->data, body->len, false, &p) != CN_OK) {
			return false;
		}
		ret->what = function == CN_CPG_FN_PROCJOIN ? CN_TRACE_JOIN : CN_TRACE_LEAVE;
		ret->group = group_number(&p.group);
		ret->pid = p.pid;
		return true;
	}
	if (function == CN_CPG_FN_JOINLIST) {
		read_list(s, body, ret);
	}
	return false;
}

/** Reads a message about a slow reader, if it is one. */
static void read_lag(const struct cn_pack_body *body, struct cn_trace_msg *ret)
{
	static const uint8_t kinds[] = {[CN_CPG_LAG_SLOW] = CN_TRACE_SLOW,
		[CN_CPG_LAG_READY] = CN_TRACE_READY,
		[CN_CPG_LAG_CAUGHT_UP] = CN_TRACE_CAUGHT_UP};
	struct cn_cpg_wire_lag lag;

	if (cn_cpg_wire_lag_decode(body->data, body->len, false, &lag) == CN_OK) {
		ret->lag = kinds[lag.kind];
		ret->group = group_number(&lag.group);
		ret->pid = lag.pid;
	}
}

/** Index of a message in the trace. like: how often its contents have occurred in this
 * configuration. */
static uint32_t message_index(struct cn_node *n, const uint8_t *data, uint32_t len, uint32_t sender,
	bool safe, struct cn_trace_map *like)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_pack_body body;
	struct cn_exec_header h;
	/* Beside a member that announces nothing SAFE is AGREED. */
	struct cn_trace_msg msg = {.sender = sender, .safe = safe && n->announced, .len = len};
	bool unique = false;
	uint32_t count;

	msg.id = cn_trace_mix(cn_trace_bytes(0, data, len), sender);
	if (cn_pack_wire_group_decode(data, len, false, &body) == CN_OK &&
		(body.groups & CN_PACK_GROUP_A) != 0 &&
		cn_exec_wire_decode(body.data, body.len, false, &h) == CN_OK) {
		unique = h.service == CN_EXEC_CPG && read_cpg(n->sim, &body, h.function, &msg);
		read_lag(&body, &msg);
	}
	if (!unique) {
		uint32_t conf = t->last_conf[n->proc];
		count = cn_trace_map_get(like, msg.id);
		count = count == CN_TRACE_NONE ? 0 : count + 1;
		cn_trace_map_set(like, msg.id, count);
		msg.id = cn_trace_mix(msg.id, (uint64_t)conf << 32 | count);
	}
	return cn_trace_msg(t, &msg);
}

void cn_observe_sent(struct cn_node *n, const struct cn_out *out)
{
	uint32_t len = out->head_len + out->body_len;
	uint32_t msg;

	if (n->scratch_cap < len) {
		n->scratch_cap = len * 2;
		n->scratch = realloc(n->scratch, n->scratch_cap);
		cn_assert(n->scratch != NULL);
	}
	if (out->head_len != 0) {
		memcpy(n->scratch, out->head, out->head_len);
	}
	if (out->body_len != 0) {
		memcpy(n->scratch + out->head_len, out->body, out->body_len);
	}
	msg = message_index(n, n->scratch, len, n->id, out->safe, &n->sent_like);
	cn_trace_send(&n->sim->trace, n->proc, msg);
	if (n->cut && out == n->out[CN_OUT_NORMAL]) {
		n->cut = false;
		n->cut_ends = !n->announced;
		n->sim->trace.msg.at[msg].cut = n->cut_ends;
	}
}

void cn_observe_message(struct cn_node *n, const struct cn_msg *m)
{
	uint32_t msg = message_index(n, m->data, m->len, m->node, m->safe, &n->got_like);
	struct cn_trace_msg *known = &n->sim->trace.msg.at[msg];

	/* A joiner may have missed an interrupted message; then this is the next one of its bytes.
	 */
	if (known->cut && known->delivered && known->frame != m->seq) {
		msg = message_index(n, m->data, m->len, m->node, m->safe, &n->got_like);
		known = &n->sim->trace.msg.at[msg];
	}
	if (!known->delivered) {
		known->delivered = true;
		known->frame = m->seq;
	}
	cn_trace_deliver(&n->sim->trace, n->proc, msg, m->seq);
	n->message = msg;
	n->message_data = m->data;
	n->message_len = m->len;
}

void cn_observe_conf(struct cn_node *n, const struct cn_conf_change *c)
{
	cn_trace_conf_change(&n->sim->trace, n->proc, c);
	if (c->kind == CN_CONF_REGULAR) {
		cn_trace_map_fini(&n->sent_like);
		cn_trace_map_fini(&n->got_like);
	}
}

void cn_observe_activate(struct cn_node *n)
{
	(void)cn_trace_add(&n->sim->trace, CN_TR_ACTIVATE, n->proc);
}

/* Events of clients. */

static struct cn_trace_list read_addresses(
	struct cn_trace *t, const struct cn_ipc_cpg_address *a, uint32_t n)
{
	struct cn_trace_list l = {.first = t->pool.n, .n = 2 * n};

	for (uint32_t i = 0; i < n; i++) {
		uint32_t v[2] = {a[i].nodeid, a[i].pid};
		(void)cn_trace_list(t, v, 2);
	}
	return l;
}

static uint32_t name_number(const struct cn_ipc_cpg_name *name)
{
	struct cn_cpg_wire_name w = {.len = name->len};

	memcpy(w.value, name->value, sizeof w.value);
	return group_number(&w);
}

static void event_confchg(struct cn_node *n, uint32_t pid, const uint8_t *body, uint32_t len)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_event_cpg_confchg c;
	const struct cn_ipc_cpg_address *a = (const void *)(body + sizeof c);
	struct cn_trace_view v;
	struct cn_trace_rec *r;

	cn_assert(len >= sizeof c);
	memcpy(&c, body, sizeof c);
	cn_assert(len == sizeof c + (c.n_members + c.n_left + c.n_joined) * sizeof *a);
	v.group = name_number(&c.group);
	v.members = read_addresses(t, a, c.n_members);
	v.left = read_addresses(t, a + c.n_members, c.n_left);
	v.joined = read_addresses(t, a + c.n_members + c.n_left, c.n_joined);
	*CN_TRACE_PUSH(&t->view) = v;
	r = cn_trace_add(t, CN_TR_VIEW, n->proc);
	r->a = pid;
	r->b = t->view.n - 1;
}

static void event_deliver(struct cn_node *n, uint32_t pid, const uint8_t *body, uint32_t len)
{
	struct cn_event_cpg_deliver d;
	uint32_t payload = len - (uint32_t)sizeof d;
	struct cn_trace_rec *r = cn_trace_add(&n->sim->trace, CN_TR_RECEIVE, n->proc);

	memcpy(&d, body, sizeof d);
	r->a = pid;
	r->c = name_number(&d.group);
	r->msg = n->message;
	/* The payload is the end of the message that is being delivered. */
	r->b = payload > n->message_len ||
	       memcmp(body + sizeof d, n->message_data + n->message_len - payload, payload) != 0 ||
	       n->sim->trace.msg.at[n->message].len != payload ||
	       n->sim->trace.msg.at[n->message].sender != d.nodeid ||
	       n->sim->trace.msg.at[n->message].pid != d.pid;
}

void cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len)
{
	if (type == CN_EVENT_CPG_CONFCHG) {
		event_confchg(n, pid, body, len);
	} else if (type == CN_EVENT_CPG_DELIVER) {
		event_deliver(n, pid, body, len);
	}
}

/* Membership. */

void cn_observe_state(struct cn_node *n, const struct cn_memb_trace *t)
{
	struct cn_trace_rec *r = cn_trace_add(&n->sim->trace, CN_TR_STATE, n->proc);

	r->a = t->from;
	r->b = t->state;
	r->c = t->cause;
	if (t->from == CN_STATE_RECOVERY && t->state == CN_STATE_GATHER) {
		n->sim->cover.mark[CN_MARK_INTERRUPTED]++;
	}
}

void cn_observe_install(struct cn_node *n, const struct cn_install *in)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_trace_install i = {
		.old = in->old != NULL ? cn_trace_ring(t, in->old->id) : CN_TRACE_NONE,
		.old_high = in->old_high,
		.old_safe = in->old_safe,
		.obliged = cn_trace_list(t, in->obliged, in->n_obliged),
		.trans = cn_trace_list(t, in->trans.members, in->trans.n_members),
		.members = cn_trace_list(t, in->regular.members, in->regular.n_members)};

	*CN_TRACE_PUSH(&t->install) = i;
	struct cn_trace_rec *r = cn_trace_add(t, CN_TR_INSTALL, n->proc);
	r->ring = cn_trace_ring(t, in->regular.ring);
	r->a = t->install.n - 1;
}

void cn_observe_storage_lost(struct cn_sim *s, uint32_t node)
{
	s->rings_at_loss[node - 1] = s->trace.ring.n;
}

static enum cn_cover_event frame_event(const struct cn_frame *f)
{
	static const enum cn_cover_event by_type[CN_WIRE_TYPE_N] = {
		[CN_WIRE_TOKEN] = CN_COVER_TOKEN,
		[CN_WIRE_MCAST] = CN_COVER_MCAST_FOREIGN,
		[CN_WIRE_MERGE_DETECT] = CN_COVER_MERGE_FOREIGN,
		[CN_WIRE_JOIN] = CN_COVER_JOIN,
		[CN_WIRE_COMMIT] = CN_COVER_COMMIT,
		[CN_WIRE_HOLD_CANCEL] = CN_COVER_HOLD_CANCEL,
	};
	struct cn_mcast_hdr mcast;
	struct cn_merge_detect merge;
	struct cn_ring_id own = running != NULL ? running->ring : (struct cn_ring_id){0};

	if (f->len <= 3 || f->data[3] >= CN_WIRE_TYPE_N) {
		return CN_COVER_EVENT_N;
	}
	if (f->data[3] == CN_WIRE_MCAST &&
		cn_wire_mcast_decode(f->data, f->total, &mcast) == CN_OK &&
		cn_ring_id_equal(&mcast.ring, &own)) {
		return CN_COVER_MCAST_OWN;
	}
	if (f->data[3] == CN_WIRE_MERGE_DETECT &&
		cn_wire_merge_decode(f->data, f->total, &merge) == CN_OK &&
		cn_ring_id_equal(&merge.ring, &own)) {
		return CN_COVER_MERGE_OWN;
	}
	return by_type[f->data[3]];
}

static enum cn_cover_event event_of(const struct cn_memb_event *ev)
{
	static const enum cn_cover_event by_kind[CN_EV_KIND_N] = {
		[CN_EV_IFACE] = CN_COVER_IFACE,
		[CN_EV_RING_DOWN] = CN_COVER_RING_DOWN,
		[CN_EV_FRAME] = CN_COVER_EVENT_N,
		[CN_EV_TIME] = CN_COVER_TIME,
		[CN_EV_PERSISTED] = CN_COVER_PERSISTED,
		[CN_EV_INSTALLED] = CN_COVER_INSTALLED,
		[CN_EV_SUSPECT] = CN_COVER_SUSPECT,
		[CN_EV_LEAVE] = CN_COVER_LEAVE,
	};

	return ev->kind == CN_EV_FRAME ? frame_event(ev->frame) : by_kind[ev->kind];
}

/* Calls that the linker sends here. */

enum cn_verdict __real_cn_memb_step(
	struct cn_memb *m, const struct cn_memb_event *ev, cn_ns now, struct cn_effects *ret);
enum cn_verdict __wrap_cn_memb_step(
	struct cn_memb *m, const struct cn_memb_event *ev, cn_ns now, struct cn_effects *ret);
bool __real_cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it);
bool __wrap_cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it);
bool __real_cn_channel_event(struct cn_channel *ch, const struct cn_channel_item *it);
bool __wrap_cn_channel_event(struct cn_channel *ch, const struct cn_channel_item *it);
enum cn_verdict __real_cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now);
enum cn_verdict __wrap_cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now);
void __real_cn_ring_init(
	struct cn_ring *r, struct cn_ring_id id, uint32_t me, const uint32_t *members, uint32_t n);
void __wrap_cn_ring_init(
	struct cn_ring *r, struct cn_ring_id id, uint32_t me, const uint32_t *members, uint32_t n);
uint32_t __real_cn_pacer_admit(
	const struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now);
uint32_t __wrap_cn_pacer_admit(
	const struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now);

uint32_t __wrap_cn_pacer_admit(
	const struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now)
{
	uint32_t admitted = __real_cn_pacer_admit(p, tx, n, now);

	if (running != NULL && admitted < n) {
		cn_net_held(
			running->net, tx, n); /* all of them, so that the trace has them in order */
	}
	return admitted;
}

enum cn_verdict __wrap_cn_memb_step(
	struct cn_memb *m, const struct cn_memb_event *ev, cn_ns now, struct cn_effects *ret)
{
	enum cn_cover_event what = event_of(ev);
	enum cn_memb_state state = cn_memb_state(m);
	enum cn_verdict v;

	if (running != NULL && what != CN_COVER_EVENT_N) {
		running->sim->cover.cell[state][what]++;
		if (ev->kind == CN_EV_RING_DOWN) {
			running->sim->cover.down[ev->why]++;
		}
	}
	v = __real_cn_memb_step(m, ev, now, ret);
	if (running == NULL || running->sim->n_events % CHECK_EVERY == 0) {
		cn_memb_check(m); /* it looks at whole windows: not at every step */
	}
	return v;
}

bool __wrap_cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it)
{
	bool sent;

	sent = __real_cn_channel_command(ch, it);
	if (running != NULL) {
		cn_node_wake(running, CN_PLANE_DATA);
	}
	return sent;
}

bool __wrap_cn_channel_event(struct cn_channel *ch, const struct cn_channel_item *it)
{
	if (running != NULL && it->kind == CN_EVT_DOWN && it->down.ring != NULL) {
		const struct cn_ring *ring = it->down.ring;
		struct cn_trace_rec *r =
			cn_trace_add(&running->sim->trace, CN_TR_RELEASE, running->proc);
		r->ring = cn_trace_ring(&running->sim->trace, ring->id);
		r->a = ring->last_released;
		r->b = ring->stable;
		r->c = it->down.why;
		running->ring = ring->id;
		if (running->sim->n_events % CHECK_EVERY == 0) {
			cn_ring_check(ring);
		}
	}
	if (running != NULL) {
		cn_node_wake(running, CN_PLANE_CONTROL);
	}
	return __real_cn_channel_event(ch, it);
}

/** A node learns from tokens what the others have received. So the trace shows between which
 * deliveries each token reached the ordering core. */
enum cn_verdict __wrap_cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now)
{
	struct cn_token tok;

	if (running != NULL && running->sim->n_events % CHECK_EVERY == 0) {
		cn_totem_check(t);
	}
	if (running != NULL && f->next == NULL && f->len > 3 && f->data[3] == CN_WIRE_TOKEN &&
		cn_wire_token_decode(f->data, f->len, &tok) == CN_OK) {
		struct cn_trace *trace = &running->sim->trace;
		struct cn_trace_rec *r = cn_trace_add(trace, CN_TR_TOKEN_RX, running->proc);
		r->ring = cn_trace_ring(trace, tok.ring);
		r->a = tok.token_seq;
	}
	return __real_cn_totem_on_frame(t, f, now);
}

/** A ring whose first frame is not number 1: so the wrap is near from the beginning. */
static void move_base(struct cn_ring *r, uint32_t base)
{
	cn_window_reset(&r->win, base);
	r->aru = base;
	r->high_seq = base;
	r->high_delivered = base;
	r->last_released = base;
	r->stable = base;
	r->last_aru = base;
	r->last_seq = base;
	r->sent_seq = base;
	r->sent_aru = base;
}

void __wrap_cn_ring_init(
	struct cn_ring *r, struct cn_ring_id id, uint32_t me, const uint32_t *members, uint32_t n)
{
	__real_cn_ring_init(r, id, me, members, n);
	if (running == NULL) {
		return;
	}
	running->ring = id;
	struct cn_sim *s = running->sim;
	uint32_t known = cn_trace_ring_find(&s->trace, id);
	uint32_t ring = cn_trace_ring(&s->trace, id);

	if (id.rep == me && known < s->rings_at_loss[me - 1]) {
		s->trace.ring.at[ring].doubtful = true;
		s->trace.ring.at[ring].again++;
	}
	s->trace.ring.at[ring].base = s->opt.seq_base;
	if (s->opt.seq_base != 0) {
		move_base(r, s->opt.seq_base);
	}
}
