/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hooks on frames, tokens and membership. What a frame says is read with the daemon's decoders,
 * which are proven apart from the protocol (against captured packets).
 */
#include "tests/sim/cluster/observe.h"

#include "controlplane/membership/gather.h"
#include "dataplane/core/channel.h"
#include "dataplane/core/pacer.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/park_wire.h"
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/packets.h"
#include "tests/sim/sim.h"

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

	if (h->system_from != n->id || f->offered_by != 0 ||
		(!moved && (int32_t)(h->seq - n->tail_seq) <= 0)) {
		return; /* another's, or sent again */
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
	f.offered_by = h.nodeid != h.system_from ? h.nodeid : 0;
	f.recovery = h.recovery;
	f.asks = cn_park_kind_asks(data[CN_PACKET_KIND_AT]);
	f.asks_all = cn_park_kind_asks_all(data[CN_PACKET_KIND_AT]);
	f.parked = cn_park_kind_is_parked(data[CN_PACKET_KIND_AT]);
	f.hands_over = cn_packet_has_trailer(data, len);
	f.stable = h.node_id;
	if (!h.recovery) {
		read_packet(data, len, h.foreign, &f);
		note_tail(s->node[t->proc.at[proc].node - 1], &h, &f);
	} else if (len >= 2 * CN_WIRE_MCAST_LEN) {
		struct cn_mcast_hdr inner;

		if (data[CN_WIRE_MCAST_LEN + CN_PACKET_KIND_AT] == CN_WIRE_OPEN_OFFER &&
			cn_wire_inner_decode(data, len, &inner) == CN_OK) {
			s->cover.mark[CN_MARK_OFFER_OPEN]++;
			s->cover.mark[CN_MARK_SAFE_OFFER_OPEN] += inner.guarantee == 1;
		}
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

/** @return false: it is no PARK packet */
static bool tx_park(struct cn_trace *t, uint32_t proc, const uint8_t *data, uint32_t len)
{
	struct cn_park_packet m;
	uint64_t hash;
	uint32_t idx;
	struct cn_trace_rec *r;

	if (cn_park_wire_decode(data, len, &m) != CN_OK) {
		return false;
	}
	hash = cn_trace_bytes(0, data, len);
	idx = cn_trace_map_get(&t->park_of, hash);
	if (idx == CN_TRACE_NONE) {
		struct cn_trace_park k = {.from = m.nodeid,
			.target = m.target,
			.flags = m.flags,
			.token_seq = m.token_seq,
			.seq = m.seq,
			.aru = m.aru,
			.stable = m.stable,
			.missing = cn_trace_list(t, m.missing, m.n_missing)};

		idx = t->park.n;
		*CN_TRACE_PUSH(&t->park) = k;
		cn_trace_map_set(&t->park_of, hash, idx);
	}
	r = cn_trace_add(t, CN_TR_PARK, proc);
	r->ring = cn_trace_ring(t, m.ring);
	r->a = idx;
	return true;
}

/**
 * The HANDOVER packet that says what a frame's trailer says. The trace has that packet behind the
 * frame, so that the checkers know one form of hand-over.
 *
 * @param ret [CN_PARK_WIRE_BYTES(0) bytes]
 * @return its target; 0: the frame has no trailer
 */
static uint32_t handover_in(const struct cn_frame *f, uint8_t *ret)
{
	struct cn_mcast_hdr h;
	struct cn_park_packet m;

	if (!cn_packet_has_trailer(f->data, f->len) ||
		cn_wire_mcast_decode(f->data, f->total, &h) != CN_OK || h.system_from == 0 ||
		!cn_pack_wire_is_valid(f, CN_WIRE_MCAST_LEN, h.foreign)) {
		return 0;
	}
	cn_park_wire_trailer_decode(f, &h, &m);
	cn_park_wire_encode(&m, ret);
	return m.target;
}

static void tx_trailer(struct cn_trace *t, uint32_t proc, const uint8_t *data, uint32_t len)
{
	struct cn_frame f = {.data = (uint8_t *)(uintptr_t)data, .len = len, .total = len};
	uint8_t packet[CN_PARK_WIRE_BYTES(0)];

	if (handover_in(&f, packet) != 0 && tx_park(t, proc, packet, sizeof packet)) {
		t->rec.at[t->rec.n - 1].b = 1;
	}
}

void cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	if (len <= 3) {
		return;
	}
	if (data[3] == CN_WIRE_MCAST) {
		tx_mcast(s, proc, data, len);
		tx_trailer(&s->trace, proc, data, len);
	} else if (data[3] == CN_WIRE_TOKEN) {
		tx_token(s, proc, data, len);
	} else if (!tx_park(&s->trace, proc, data, len) && s->trace.packets) {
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
		[CN_EV_PROPOSAL] = CN_COVER_EVENT_N,
		[CN_EV_LEAVE] = CN_COVER_LEAVE,
	};

	return ev->kind == CN_EV_FRAME ? frame_event(ev->frame) : by_kind[ev->kind];
}

/** X11: counts the JOINs to all in each `totem.join`. A leave is not limited. */
static void count_joins(struct cn_node *n, const struct cn_effects *effects, cn_ns now)
{
	if (now - n->joins_since >= n->sim->opt.join) {
		n->joins_since = now;
		n->joins = 0;
	}
	for (uint32_t i = 0; i < effects->n; i++) {
		const struct cn_effect *e = &effects->e[i];

		if (e->kind == CN_EF_SEND && e->to == CN_TO_ALL &&
			frame_event(e->frame) == CN_COVER_JOIN &&
			++n->joins == CN_JOIN_BURST + CN_JOIN_RATE + 2) {
			cn_check_fail(&n->sim->check, "X11", CN_TRACE_NONE,
				"node %u sends %u JOINs in one interval", n->id, n->joins);
		}
	}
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
void __real_cn_outbox_send_lent(struct cn_core *c, struct cn_frame *f, uint32_t to);
void __wrap_cn_outbox_send_lent(struct cn_core *c, struct cn_frame *f, uint32_t to);
const uint8_t *__real_cn_path_mtu_reassemble(
	struct cn_detector *d, const uint8_t *data, uint32_t len, uint32_t *ret_len);
const uint8_t *__wrap_cn_path_mtu_reassemble(
	struct cn_detector *d, const uint8_t *data, uint32_t len, uint32_t *ret_len);

const uint8_t *__wrap_cn_path_mtu_reassemble(
	struct cn_detector *d, const uint8_t *data, uint32_t len, uint32_t *ret_len)
{
	const uint8_t *packet = __real_cn_path_mtu_reassemble(d, data, len, ret_len);

	if (running != NULL && packet != NULL) {
		cn_observe_rx(running->sim, running->proc, packet, *ret_len);
	}
	return packet;
}

/** A frame of a recovery that finds the send buffer full is dropped, and yet it has its number. */
void __wrap_cn_outbox_send_lent(struct cn_core *c, struct cn_frame *f, uint32_t to)
{
	static uint8_t flat[CN_WIRE_MCAST_MAX];
	uint64_t dropped = cn_core_stats(c)->tx_dropped;

	__real_cn_outbox_send_lent(c, f, to);
	if (running != NULL && cn_core_stats(c)->tx_dropped != dropped &&
		cn_packet_classify(f->data, f->len) == CN_CLASS_ORDERED) {
		cn_frame_copy(f, 0, flat, f->total);
		cn_observe_tx(running->sim, running->proc, flat, f->total);
	}
}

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
	if (running != NULL) {
		count_joins(running, ret, now);
	}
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

static void rx_park(struct cn_node *n, const uint8_t *data, uint32_t len)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_park_packet m;
	uint32_t idx;

	if (cn_park_wire_decode(data, len, &m) != CN_OK) {
		return;
	}
	idx = cn_trace_map_get(&t->park_of, cn_trace_bytes(0, data, len));
	if (idx != CN_TRACE_NONE && m.nodeid != n->id) { /* neither damaged nor looped back */
		struct cn_trace_rec *r = cn_trace_add(t, CN_TR_PARK_RX, n->proc);

		r->ring = cn_trace_ring(t, m.ring);
		r->a = idx;
	}
}

/** A node learns from tokens what the others have received. So the trace shows between which
 * deliveries each token reached the ordering core. */
enum cn_verdict __wrap_cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now)
{
	static uint8_t flat[CN_WIRE_MCAST_MAX];
	uint8_t handover[CN_PARK_WIRE_BYTES(0)];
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
	if (running != NULL && handover_in(f, handover) == running->id) {
		rx_park(running, handover, sizeof handover);
	} else if (running != NULL && cn_packet_classify(f->data, f->len) == CN_CLASS_PARK &&
		   f->total <= sizeof flat) {
		cn_frame_copy(f, 0, flat, f->total); /* a long offer may come in pieces */
		rx_park(running, flat, f->total);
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
