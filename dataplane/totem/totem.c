/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordering core's public calls, the dispatch of one frame, and the OPERATIONAL column of the
 * state table: only a frame that asks for a membership change, or silence, makes us give the ring
 * up.
 *
 * Every call that may change something ends in leave(): deliver what can be delivered, then give
 * the ring up if that was decided on the way.
 */
#include "dataplane/totem/totem.h"

#include "dataplane/totem/deliver.h"
#include "dataplane/totem/install.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/offer.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/park.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/token.h"
#include "dataplane/totem/token_forward.h"
#include "dataplane/totem/wire.h"
#include "rings/base/assert.h"
#include "rings/base/mutant.h"
#include "rings/base/scale.h"

#include <string.h>

size_t cn_totem_size(const struct cn_totem_conf *conf)
{
	(void)conf; /* nothing in it changes the size yet */
	return CN_ALIGN_UP(sizeof(struct cn_totem), CN_CACHE_LINE);
}

struct cn_totem *cn_totem_init(
	void *mem, const struct cn_totem_conf *conf, const struct cn_totem_ops *ops, void *env)
{
	struct cn_totem *t = mem;

	memset(t, 0, offsetof(struct cn_totem, tx));
	memset(&t->stats, 0, sizeof t->stats);
	cn_pack_tx_init(&t->tx[CN_OUT_SYNC]);
	cn_pack_tx_init(&t->tx[CN_OUT_NORMAL]);
	cn_pack_rx_init(&t->rx);
	t->ops = ops;
	t->env = env;
	t->sync_active = true;
	t->conf.me = conf->me;
	t->hold_limit = CN_NEVER;
	cn_totem_reconf(t, conf);
	return t;
}

static void derive_park_times(struct cn_totem *t)
{
	t->keepalive_ns =
		cn_ns_min(CN_MAX(t->conf.hold_ns, t->conf.retransmit_ns / 16), t->hold_limit);
	t->lease_ns = cn_ns_min(t->conf.lease_ns, t->keepalive_ns);
}

void cn_totem_reconf(struct cn_totem *t, const struct cn_totem_conf *conf)
{
	cn_assert(conf->size == sizeof *conf && conf->me == t->conf.me && conf->me != 0);
	cn_assert(conf->mcast_max >= CN_FRAME_MCAST_MIN && conf->mcast_max <= CN_FRAME_MAX);
	cn_assert(conf->window_size != 0 && conf->max_messages != 0);
	cn_assert(t->ring == NULL || conf->recovery == t->conf.recovery);
	t->conf = *conf;
	t->conf.window_size = CN_MIN(conf->window_size, CN_TOTEM_WINDOW_MAX);
	derive_park_times(t);
	if (t->ring != NULL && !t->announced) {
		t->ring->limits.window_size = t->conf.window_size;
		t->ring->limits.max_messages = t->conf.max_messages;
	}
}

/** Begins a public call. */
static void enter(struct cn_totem *t)
{
	cn_assert(!t->busy);
	t->busy = true;
}

/** Gives the ring up, once nothing of a configuration change is left to be delivered. */
static CN_NOINLINE void go_down(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;
	struct cn_frame *trigger = t->down_trigger;

	cn_pack_rx_release(&t->rx, r->high_delivered);
	t->ring = NULL;
	t->at = NULL;
	t->down_wanted = false;
	t->down_trigger = NULL;
	r->token_loss_at = CN_NEVER;
	r->retransmit_at = CN_NEVER;
	r->hold_at = CN_NEVER;
	r->merge_at = CN_NEVER;
	r->held = false;
	t->park = (struct cn_park){0};
	t->stats.token_holder = 0;
	t->ops->down(t->env, r, t->down_why, trigger);
}

/** Ends a public call. */
static void leave(struct cn_totem *t)
{
	if (t->ring != NULL) {
		if (t->ring->high_delivered != t->ring->high_seq || t->in != NULL || t->blocked) {
			cn_deliver_run(t);
		}
		if (t->down_wanted && t->in == NULL) {
			go_down(t);
		}
	}
	t->busy = false;
}

void cn_totem_install(struct cn_totem *t, struct cn_install *in, cn_ns now)
{
	enter(t);
	cn_install_begin(t, in, now);
	leave(t);
}

void cn_totem_recover(struct cn_totem *t, struct cn_ring *r, cn_ns now)
{
	cn_assert(t->ring == NULL && t->conf.recovery && r->me == t->conf.me);
	cn_instance_begin(t, r);
	t->at = r;
	r->token_loss_at = now + t->conf.token_ns;
	r->retransmit_at = now + t->conf.retransmit_ns;
}

void cn_totem_first_token(struct cn_totem *t, bool retrans_flg, cn_ns now)
{
	cn_assert(t->ring != NULL && t->conf.recovery);
	enter(t);
	cn_token_first(t, retrans_flg, now);
	leave(t);
}

struct cn_ring *cn_totem_release(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;

	cn_assert(!t->busy && t->in == NULL && !t->down_wanted);
	if (r != NULL) {
		cn_pack_rx_release(&t->rx, r->high_delivered);
	}
	t->park = (struct cn_park){0};
	t->ring = NULL;
	t->at = NULL;
	return r;
}

struct cn_ring *cn_totem_ring(struct cn_totem *t)
{
	return t->ring;
}

/** Answers a frame with a membership change, if its sender may cause one. It goes with the ring. */
static enum cn_verdict hand_over(
	struct cn_totem *t, struct cn_frame *f, enum cn_down why, uint32_t from)
{
	if (t->ops->admits != NULL && !t->ops->admits(t->env, from, why == CN_DOWN_FOREIGN_MCAST)) {
		return CN_DROP_RING;
	}
	cn_instance_give_up(t, why, f);
	return CN_HANDOVER;
}

/** A frame with this ring id is not of our ring: does a late one of the ring before explain it? */
static bool is_late(const struct cn_totem *t, const struct cn_ring_id *id, uint32_t from)
{
	return cn_ring_id_equal(id, &t->prev_id) && cn_ring_has(t->ring, from);
}

/** A frame of the old ring follows the header. Only the recovery looks at it. */
static CN_NOINLINE bool can_unpack_inner(struct cn_totem *t, const struct cn_frame *f)
{
	uint32_t len = f->total - CN_WIRE_MCAST_LEN;
	struct cn_frame inner = {.data = t->scratch, .len = len, .total = len};
	struct cn_mcast_hdr h;

	cn_frame_copy(f, CN_WIRE_MCAST_LEN, inner.data, len);
	return cn_wire_mcast_decode(inner.data, len, &h) == CN_OK &&
	       (h.recovery || cn_pack_wire_is_valid(&inner, CN_WIRE_MCAST_LEN, h.foreign));
}

/**
 * A frame counts as received only if it can be unpacked. Otherwise the path may have cut it short,
 * or joined it with the next, and other members deliver its messages. So it is requested like a
 * lost one. If no sound copy ever comes, conf.fail_recv ends the ring.
 */
static bool can_unpack(struct cn_totem *t, const struct cn_frame *f, const struct cn_mcast_hdr *h)
{
	if (CN_UNLIKELY(h->recovery)) {
		return !t->conf.recovery || can_unpack_inner(t, f);
	}
	return cn_pack_wire_is_valid(f, CN_WIRE_MCAST_LEN, h->foreign) &&
	       !cn_packet_is_open_offer(f->data, f->len);
}

/** An ordered frame. CN_OK: stored. */
static enum cn_verdict on_mcast(
	struct cn_totem *t, struct cn_frame *f, const uint8_t *head, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_mcast_hdr h;
	enum cn_verdict v = cn_wire_mcast_decode(head, f->total, &h);

	if (v != CN_OK) {
		return v;
	}
	if (CN_UNLIKELY(!cn_ring_id_equal(&h.ring, &r->id))) {
		if (t->conf.recovery) {
			return CN_DROP_RING;
		}
		return is_late(t, &h.ring, h.system_from)
			       ? CN_DROP_STALE
			       : hand_over(t, f, CN_DOWN_FOREIGN_MCAST, h.system_from);
	}
	if (CN_UNLIKELY(!can_unpack(t, f, &h))) {
		return CN_DROP_PACK;
	}
	t->stats.mcast_rx++;
	if (t->park.state != CN_PARK_ROTATING) {
		// NOLINTNEXTLINE(*-core.CallAndMessage): the decoder has checked the length
		cn_park_on_frame(
			t, &h, head[offsetof(struct cn_wire_layout_header, encapsulated)], now);
	}
	v = cn_window_put(&r->win, h.seq, f);
	if (v != CN_OK) {
		t->stats.window_full += v == CN_DROP_FULL;
		v = v == CN_DROP_BOUNDS && cn_seq_lte(h.seq, r->win.low) ? CN_DROP_DUP : v;
		t->got_twice |= v == CN_DROP_DUP;
		t->congestion.duplicates += v == CN_DROP_DUP;
		return v;
	}
	if (cn_seq_lt(r->high_seq, h.seq)) {
		r->high_seq = h.seq;
		cn_instance_seen(t, h.system_from, now);
		if (t->park.state == CN_PARK_ROTATING &&
			!cn_park_kind_is_parked(
				head[offsetof(struct cn_wire_layout_header, encapsulated)])) {
			cn_congestion_hear(&t->congestion, h.node_id);
		}
		if (cn_instance_is_hot(t)) {
			cn_offer_on_frame(t, f, &h);
		}
	}
	while (cn_window_get(&r->win, r->aru + 1) != NULL) {
		r->aru++;
	}
	if (cn_packet_has_trailer(head, f->total)) {
		cn_park_on_trailer(t, f, &h, now);
	}
	return CN_OK;
}

/** "I am a member of this ring." Our own says nothing new. */
static enum cn_verdict on_merge(struct cn_totem *t, struct cn_frame *f)
{
	struct cn_merge_detect m;
	enum cn_verdict v = cn_wire_merge_decode(cn_instance_flat(t, f), f->total, &m);

	if (v != CN_OK) {
		return v;
	}
	t->stats.memb_merge_detect_rx++;
	if (cn_ring_id_equal(&m.ring, &t->ring->id)) {
		return CN_OK;
	}
	if (t->conf.recovery) {
		return CN_DROP_RING;
	}
	return is_late(t, &m.ring, m.system_from)
		       ? CN_DROP_STALE
		       : hand_over(t, f, CN_DOWN_MERGE_DETECT, m.system_from);
}

/**
 * A JOIN. One from before the ring was formed, or one that wants us out, changes nothing.
 *
 * @source Corosync 3.1.7 exec/totemsrp.c, memb_join_process() and its filter in OPERATIONAL
 */
static enum cn_verdict on_join(struct cn_totem *t, struct cn_frame *f)
{
	struct cn_ring *r = t->ring;
	struct cn_join j;
	enum cn_verdict v = cn_wire_join_decode(cn_instance_flat(t, f), f->total, &j);

	if (v != CN_OK) {
		return v;
	}
	t->stats.memb_join_rx++;
	if (j.ring_seq > CN_RING_SEQ_MAX) {
		return CN_DROP_FIELD;
	}
	r->seen_ring_seq = CN_MAX(r->seen_ring_seq, j.ring_seq);
	if (t->conf.recovery) {
		return CN_DROP_STATE;
	}
	for (uint32_t i = 0; i < j.n_failed; i++) {
		if (j.failed[i] == r->me) {
			return CN_DROP_STATE;
		}
	}
	if (cn_ring_has(r, j.system_from) && j.ring_seq < r->id.seq) {
		return CN_DROP_STALE;
	}
	return hand_over(t, f, CN_DOWN_JOIN, j.system_from);
}

/** A member has something to send. */
static enum cn_verdict on_hold_cancel(struct cn_totem *t, const struct cn_frame *f, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_hold_cancel m;
	enum cn_verdict v = cn_wire_hold_cancel_decode(cn_instance_flat(t, f), f->total, &m);

	if (v != CN_OK) {
		return v;
	}
	if (!cn_ring_id_equal(&m.ring, &r->id)) {
		return CN_DROP_RING;
	}
	t->stats.token_hold_cancel_rx++;
	r->seq_unchanged = 0;
	if (r->rep) {
		cn_token_release(t, now);
	} else if (r->limits.features == 0) { /* as Corosync does */
		r->held = false;
		r->idle_visits = 0;
	}
	return CN_OK;
}

/** Any packet that on_mcast() does not get. CN_HANDOVER: it is the trigger of a change. */
static CN_NOINLINE enum cn_verdict on_other(
	struct cn_totem *t, struct cn_frame *f, const uint8_t *head, cn_ns now)
{
	struct cn_wire_header h;
	enum cn_verdict v = cn_wire_header_decode(head, f->total, &h);

	if (v != CN_OK) {
		return v;
	}
	if (t->down_wanted || f->total > CN_WIRE_MCAST_MAX) {
		return t->down_wanted ? CN_DROP_STATE : CN_DROP_LONG;
	}
	switch (h.type) {
	case CN_WIRE_TOKEN:
		v = cn_token_receive(t, f, now);
		break;
	case CN_WIRE_MERGE_DETECT:
		v = on_merge(t, f);
		break;
	case CN_WIRE_JOIN:
		v = on_join(t, f);
		break;
	case CN_WIRE_COMMIT:
		t->stats.memb_commit_token_rx++;
		v = CN_DROP_STATE;
		break;
	case CN_WIRE_HOLD_CANCEL:
		v = h.encapsulated == CN_PACKET_PARK ? cn_park_on_packet(t, f, now)
						     : on_hold_cancel(t, f, now);
		break;
	case CN_WIRE_MCAST:
	case CN_WIRE_TYPE_N:
		v = CN_DROP_TYPE;
		break;
	}
	return v;
}

enum cn_verdict cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now)
{
	enum cn_verdict v;
	bool ordered;
	uint8_t buf[CN_WIRE_MCAST_LEN];
	const uint8_t *head = cn_instance_head(f, buf, sizeof buf);

	if (t->ring == NULL) {
		t->stats.verdict[CN_DROP_STATE]++;
		return CN_DROP_STATE;
	}
	enter(t);
	ordered = cn_packet_classify(head, f->total) == CN_CLASS_ORDERED && !t->down_wanted;
	v = ordered ? on_mcast(t, f, head, now) : on_other(t, f, head, now);
	t->stats.verdict[v]++;
	if (v != CN_HANDOVER && !(ordered && v == CN_OK)) {
		t->ops->put(t->env, f);
	}
	leave(t);
	return v;
}

/** Tells other rings that ours is there. */
static CN_NOINLINE void send_merge_detect(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;
	struct cn_merge_detect m = {.nodeid = r->me, .system_from = r->me, .ring = r->id};
	struct cn_frame *f = t->ops->alloc(t->env, CN_WIRE_MERGE_LEN, true);

	if (f == NULL) {
		t->stats.tx_nobuf++;
		return;
	}
	(void)cn_wire_merge_encode(&m, f->data, f->len); /* its length is known */
	t->ops->tx(t->env, f, CN_TO_ALL);
	t->ops->put(t->env, f);
	t->stats.memb_merge_detect_tx++;
}

/** Timers that have come. */
static void run_timers(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;

	if (t->down_wanted) {
		return;
	}
	if (r->token_loss_at <= now) {
		cn_instance_give_up(t, CN_DOWN_TOKEN_LOSS, NULL);
		return;
	}
	if (r->retransmit_at <= now) {
		cn_token_repeat(t, now);
	}
	if (r->hold_at <= now) {
		r->hold_at = CN_NEVER;
		r->held = false;
		cn_token_pass(t, now);
	}
	if (t->park.state != CN_PARK_ROTATING && t->park.due_at <= now) {
		cn_park_run(t, now);
	}
	if (r->merge_at <= now) {
		/* A large ring synchronises for long, and its features are unknown until then. */
		bool mixed = r->limits.features == 0 &&
			     (t->announced || !cn_scale_is_large(r->n_members));

		r->merge_at = CN_NEVER;
		/* A Corosync that is the representative does not look for others under load. */
		if ((r->rep || mixed) && !t->conf.recovery) {
			send_merge_detect(t);
		}
	}
}

void cn_totem_on_time(struct cn_totem *t, cn_ns now)
{
	if (t->ring == NULL) {
		return;
	}
	enter(t);
	run_timers(t, now);
	leave(t);
}

bool cn_totem_blocked(const struct cn_totem *t)
{
	return t->ring != NULL && t->blocked;
}

cn_ns cn_totem_deadline(const struct cn_totem *t)
{
	const struct cn_ring *r = t->ring;

	if (r == NULL || t->down_wanted) {
		return CN_NEVER;
	}
	return cn_ns_min(cn_ns_min(r->token_loss_at, r->merge_at),
		t->park.state != CN_PARK_ROTATING ? t->park.due_at
						  : cn_ns_min(r->retransmit_at, r->hold_at));
}

void cn_totem_kick(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;

	if (r == NULL || t->down_wanted) {
		return;
	}
	if (t->park.state != CN_PARK_ROTATING) {
		enter(t);
		cn_park_run(t, now);
		leave(t);
		if (t->park.state != CN_PARK_ROTATING) {
			cn_park_release(t);
		}
	} else if (r->held && r->rep) {
		r->seq_unchanged = 0;
		cn_token_release(t, now);
	} else if (r->held) {
		cn_token_hold_cancel(t);
	}
}

bool cn_totem_sync_done(struct cn_totem *t, const struct cn_limits *limits)
{
	struct cn_limits *l;

	if (!t->sync_active || t->at == NULL || (t->in != NULL && t->stage != CN_INSTALL_OLD)) {
		return false;
	}
	l = &t->at->limits;
	*l = *limits;
	l->window_size = CN_MIN(CN_MAX(limits->window_size, 1u), CN_TOTEM_WINDOW_MAX);
	l->max_messages = CN_MIN(CN_MAX(limits->max_messages, 1u), l->window_size);
	t->sync_active = false;
	t->announced = true;
	t->park.due_at = 0; /* the token may be parked already, and our messages wait */
	t->stats.msg_interrupted += t->tx[CN_OUT_NORMAL].off != 0;
	/* A short header is valid in its own ring only. Whoever has the beginning of such a message
	 * was in that ring, and drops it here too. */
	if ((l->features & CN_FEATURE_RESTART) != 0 || t->short_ring) {
		cn_pack_tx_restart(&t->tx[CN_OUT_NORMAL]);
		cn_pack_rx_clear(&t->rx, CN_OUT_NORMAL);
	} else {
		cn_pack_tx_alone(&t->tx[CN_OUT_NORMAL]);
	}
	t->short_ring = (l->features & CN_FEATURE_SHORT_HEADERS) != 0;
	cn_pack_rx_interleave(&t->rx, (l->features & CN_FEATURE_INTERLEAVE) != 0);
	cn_congestion_start(t);
	return t->at == t->ring;
}

void cn_totem_order_down(struct cn_totem *t, enum cn_down why)
{
	if (t->ring == NULL) {
		return;
	}
	cn_instance_give_up(t, why, NULL);
	if (!t->busy) {
		enter(t);
		leave(t);
	}
}

void cn_totem_slow(struct cn_totem *t, uint32_t part)
{
	cn_assert(part <= CN_SLOW_ALL);
	t->slow = part;
}

void cn_totem_stay(struct cn_totem *t, cn_ns time)
{
	t->stay_ns = time;
}

void cn_totem_limit_hold(struct cn_totem *t, cn_ns time)
{
	t->hold_limit = time;
	derive_park_times(t);
}

void cn_totem_relay(struct cn_totem *t, bool relays)
{
	t->relays = relays;
}

uint8_t *cn_totem_slot_lend(struct cn_totem *t)
{
	cn_assert(!t->busy);
	if (t->ring == NULL || t->in != NULL) {
		return NULL; /* who may still send fragments is about to change */
	}
	return cn_pack_rx_lend(&t->rx, CN_PACK_SETS * t->ring->n_members);
}

void cn_totem_slot_return(struct cn_totem *t, uint8_t *slot)
{
	cn_pack_rx_return(&t->rx, slot);
}

const struct cn_totem_stats *cn_totem_stats(const struct cn_totem *t)
{
	return &t->stats;
}

void cn_totem_check(const struct cn_totem *t)
{
	const struct cn_ring *r = t->ring;

	cn_pack_rx_check(&t->rx);
	for (uint32_t set = 0; set < CN_PACK_SETS; set++) {
		cn_assert((t->tx[set].off != 0) == (t->tx[set].cont != 0));
		cn_assert(!t->tx[set].alone || t->tx[set].off != 0);
	}
	if (r == NULL) {
		cn_assert(t->in == NULL && !t->down_wanted && t->down_trigger == NULL);
		return;
	}
	cn_ring_check(r);
	cn_assert(t->unsent == 0);
	cn_park_check(t);
	cn_assert(r->offer.state != CN_OFFER_OPEN || r->offer.seq == r->high_seq + 1);
	cn_assert(r->me == t->conf.me);
	cn_assert(cn_seq_lte(r->high_delivered, r->aru) || CN_MUTANT(across_hole));
	cn_assert(cn_seq_lte(r->stable, r->aru));
	cn_assert(r->limits.window_size != 0 && r->limits.window_size <= CN_TOTEM_WINDOW_MAX);
	cn_assert(t->at == r || t->in != NULL);
	cn_assert(t->in == NULL || !t->conf.recovery);
}
