/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * RECOVERY. Called through the state table and, by its operations, from the ordering core that runs
 * the new ring. Those operations only note what happened; the state changes once the core's call
 * has ended.
 *
 * A failed attempt keeps the old frames that it brought. Another member may have completed it and
 * delivered them, in a configuration that included us: then we have to deliver them, too.
 */
#include "controlplane/membership/recovery.h"

#include "controlplane/membership/commit.h"
#include "controlplane/membership/evs.h"
#include "controlplane/membership/gather.h"
#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/open_offer.h"
#include "controlplane/membership/proposed.h"
#include "controlplane/membership/ring_seq.h"
#include "dataplane/totem/deliver.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <string.h>

static void plan(struct cn_memb *m);
static void settle(struct cn_memb *m);
static void abandon(struct cn_memb *m, struct cn_ring *ring);

/* All memory that the new ring will need until it is installed. */
static struct cn_ring *take_memory(struct cn_memb *m)
{
	struct cn_ring *ring;
	struct cn_ring *later;

	if (m->n_dying > 1) {
		return NULL; /* the rings of earlier attempts are still being given back */
	}
	ring = cn_memb_out_ring(m);
	later = ring != NULL ? cn_memb_out_ring(m) : NULL;
	m->r.install = later != NULL ? m->ops->install_alloc(m->env, m->in.commit.n) : NULL;
	if (later != NULL) {
		cn_memb_out_keep(m, later);
	}
	if (m->r.install == NULL && ring != NULL) {
		cn_memb_out_keep(m, ring);
		ring = NULL;
	}
	return ring;
}

/** How long a missing frame, or a flag that belongs to nobody, is put up with: if we are patient,
 * until those that cannot receive have left. */
static uint32_t hole_rotations(const struct cn_memb *m)
{
	uint32_t enough = 2 * CN_MIN(m->conf.totem.fail_recv, UINT32_MAX / 2);

	return m->patient ? CN_MAX(enough, m->conf.totem.hole_rotations)
			  : m->conf.totem.hole_rotations;
}

enum cn_verdict cn_recovery_enter(struct cn_memb *m)
{
	struct cn_commit *c = &m->commit;
	struct cn_totem_conf tc;
	struct cn_ring *ring;

	memset(&m->r, 0, sizeof m->r);
	m->r.entered_at = m->now;
	ring = take_memory(m);
	if (ring == NULL) {
		return CN_DROP_NOBUF;
	}
	*c = m->in.commit;
	c->nodeid = m->conf.totem.me;
	c->token_seq++;
	cn_evs_transitional(m, c, &m->r.trans);
	m->r.safe = cn_evs_safe(m, c, &m->r.trans);
	plan(m);
	m->r.offer_unsent = cn_open_offer_exists(m);
	m->r.offer_owed = cn_open_offer_is_owed(m);
	m->r.backlog += m->r.offer_unsent;
	m->disk_late = !cn_ring_seq_usable(m);
	if (!m->disk_late) {
		cn_commit_send(m);
	} else {
		m->retransmit_at = CN_NEVER;
	}
	m->loss_at = CN_NEVER;
	cn_ring_init(ring, c->ring, m->conf.totem.me, c->addr, c->n);
	/* Nothing is freed before the end, and every member sends: more room than a ring has. */
	ring->win.max_held = CN_MIN(2 * m->conf.window_frames, CN_WINDOW_SLOTS - 1);
	cn_recovery_conf(&m->conf, &tc);
	tc.hole_rotations = hole_rotations(m);
	tc.retransmit_ns = cn_proposed_retransmit(m);
	cn_totem_reconf(m->rec, &tc);
	cn_totem_recover(m->rec, ring, m->now);
	m->stats.recovery_entered++;
	cn_memb_move(m, CN_STATE_RECOVERY, CN_CAUSE_COMMIT_TOKEN, m->in.commit.nodeid);
	return CN_OK;
}

void cn_recovery_conf(const struct cn_memb_conf *conf, struct cn_totem_conf *ret)
{
	*ret = conf->totem;
	ret->max_messages = CN_MIN(ret->max_messages, CN_MEMB_VISIT_MAX);
	ret->mcast_max = CN_FRAME_MAX;
	ret->recovery = true;
}

/* What is sent again. */

static uint32_t known_bit(uint32_t seq)
{
	return seq % CN_WINDOW_SLOTS;
}

/* The old frame, if it can be sent again: held, ordinary, and small enough with a second header. */
static struct cn_frame *sendable(const struct cn_memb *m, uint32_t seq)
{
	struct cn_frame *f = cn_window_get(&m->old->win, seq);
	struct cn_mcast_hdr h;

	if (f == NULL || f->total > CN_WIRE_MCAST_MAX - CN_WIRE_MCAST_LEN ||
		cn_wire_mcast_decode(f->data, f->total, &h) != CN_OK || h.recovery) {
		return NULL;
	}
	return f;
}

/*
 * If any transitional member lacks something, each of them sends again all that it holds above the
 * lowest aru among them. Duplicates are dropped by their old seq at the end.
 */
static void plan(struct cn_memb *m)
{
	const struct cn_commit *c = &m->commit;
	bool complete = true;
	uint32_t low;

	if (m->old == NULL) {
		return;
	}
	low = m->old->high_seq;
	for (uint32_t i = 0; i < c->n; i++) {
		if (cn_proc_set_has(&m->r.trans, c->addr[i])) {
			complete = complete && c->memb[i].received != 0;
			low = cn_seq_lt(c->memb[i].aru, low) ? c->memb[i].aru : low;
		}
	}
	if (complete) {
		return;
	}
	m->r.next = low + 1;
	m->r.end = m->old->high_seq + 1;
	for (uint32_t s = m->r.next; s != m->r.end; s++) {
		m->r.backlog += sendable(m, s) != NULL;
	}
}

/*
 * Every member sends what it holds, as peers expect. But once the new window fills, frames that
 * another member has already sent are left out, or the duplicates of a large ring would not fit.
 */
static bool superfluous(const struct cn_memb *m, uint32_t seq)
{
	const struct cn_window *w = &cn_totem_ring(m->rec)->win;
	uint32_t bit = known_bit(seq);

	return w->n_held >= m->conf.window_frames / 4 &&
	       (m->r.known[bit / 64] >> (bit % 64) & 1) != 0;
}

static void append(struct cn_frame *f, uint32_t at, const struct cn_frame *from)
{
	for (; from != NULL; from = from->next) {
		cn_frame_fill(f, at, from->data, from->len);
		at += from->len;
	}
}

/** Whether this frame tells the others that its sender's frames are owed. */
static bool tells_owed(const struct cn_memb *m, uint32_t sender)
{
	return (m->old->limits.features & CN_FEATURE_OWED) != 0 &&
	       cn_proc_set_has(&m->owed, sender) && !cn_proc_set_has(&m->r.trans, sender) &&
	       !cn_proc_set_has(&m->r.owed, sender);
}

/** A member owes this sender's frames, so all of us do, if the sender was one of us. */
static void note_owed(struct cn_memb *m, uint32_t sender)
{
	if (cn_proc_set_has(&m->memb, sender)) {
		bool fits = cn_proc_set_add(&m->r.owed, sender);
		cn_assert(fits);
	}
}

static struct cn_frame *encapsulate(struct cn_memb *m, const struct cn_frame *inner)
{
	uint32_t sender = cn_deliver_sender(inner);
	bool owed = tells_owed(m, sender);
	struct cn_mcast_hdr h = {
		.nodeid = m->conf.totem.me,
		.system_from = m->conf.totem.me,
		.ring = m->ring_id,
		.recovery = true,
		.guarantee = owed ? CN_WIRE_OWED : 0,
	};
	struct cn_frame *f = m->ops->frame_alloc(m->env, CN_WIRE_MCAST_LEN + inner->total);

	if (f == NULL) {
		return NULL;
	}
	if (owed) {
		note_owed(m, sender);
	}
	f->refs = 1;
	(void)cn_wire_mcast_encode(&h, f->data, f->len); /* its length is known */
	append(f, CN_WIRE_MCAST_LEN, inner);
	return f;
}

static struct cn_frame *op_recovery_next(void *env)
{
	struct cn_memb *m = env;
	struct cn_frame *f = NULL;

	if (m->r.offer_unsent) {
		f = cn_open_offer_frame(m);
		m->r.offer_unsent = f == NULL;
		m->r.backlog -= f != NULL;
		return f;
	}
	while (m->r.backlog != 0 && f == NULL) {
		uint32_t seq = m->r.next;
		const struct cn_frame *inner = sendable(m, seq);
		if (inner != NULL &&
			(!superfluous(m, seq) || tells_owed(m, cn_deliver_sender(inner)))) {
			f = encapsulate(m, inner);
			if (f == NULL) {
				return NULL; /* no memory: the next visit tries again */
			}
			m->stats.reoriginated++;
		}
		m->r.backlog -= inner != NULL;
		m->r.next++;
	}
	return f;
}

static uint32_t op_recovery_backlog(void *env)
{
	const struct cn_memb *m = env;
	return m->r.backlog;
}

/*
 * The token says that somebody has frames to send again, but none come. Whoever set the flag clears
 * it at its next visit with nothing left, so after many rotations the flag belongs to nobody and
 * would stay forever. Or its owner has no room, because frames are repeated all the time for a
 * member that cannot receive them.
 */
static bool flag_is_stale(struct cn_memb *m, const struct cn_token *tok)
{
	struct cn_memb_recovery *r = &m->r;

	if (tok->retrans_flg == 0 || r->flag_set || tok->seq != r->flag_seq) {
		r->flag_seq = tok->seq;
		r->flag_idle = 0;
		return false;
	}
	r->flag_idle++;
	return r->flag_idle >= hole_rotations(m);
}

/*
 * Recovery is over once the token has shown twice that nobody has anything left to send, and then
 * twice that all have received everything. Both counts begin at zero with every recovery.
 */
static void op_recovery_visit(void *env, struct cn_token *tok)
{
	struct cn_memb *m = env;
	struct cn_memb_recovery *r = &m->r;

	if (flag_is_stale(m, tok)) {
		cn_totem_order_down(m->rec, CN_DOWN_HOLE);
		return;
	}
	if (r->backlog != 0) {
		if (tok->retrans_flg == 0) {
			tok->retrans_flg = 1;
			r->flag_set = true;
		}
	} else if (tok->retrans_flg != 0 && r->flag_set) {
		tok->retrans_flg = 0;
		r->flag_set = false;
	}
	r->flag_count = tok->retrans_flg == 0 ? r->flag_count + 1 : 0;
	if (r->flag_count == 2) {
		r->install_seq = tok->seq;
	}
	if (r->flag_count >= 3 && cn_seq_lte(r->install_seq, tok->aru)) {
		r->rotations++;
	} else {
		r->rotations = 0;
	}
	if (r->rotations == 1) {
		/* The others are about to learn that we have all that was sent again: see evs.h. */
		r->has_all = true;
		m->owed = r->trans;
		bool fits = cn_proc_set_unite(&m->owed, &r->owed);
		cn_assert(fits);
	}
	r->complete = r->complete || r->rotations == 2;
}

/* The other operations of the core. */

static struct cn_frame *op_alloc(void *env, uint32_t len, bool reserve)
{
	struct cn_memb *m = env;
	struct cn_frame *f = m->ops->frame_alloc(m->env, len);

	(void)reserve; /* the control plane's pool has no other users */
	if (f != NULL) {
		f->refs = 1;
	}
	return f;
}

static void op_put(void *env, struct cn_frame *f)
{
	cn_memb_out_put(env, f);
}

/*
 * Sends frames that came from another member as copies: the data plane reads them a little later,
 * when cn_evs_absorb() may already have removed the outer header.
 */
static void op_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct cn_memb *m = env;
	struct cn_frame *copy;

	if (f->home == CN_PLANE_CONTROL) {
		cn_memb_out_send(m, f, to);
		return;
	}
	copy = op_alloc(m, f->total, true);
	if (copy != NULL) { /* else it will be requested again */
		append(copy, 0, f);
		cn_memb_out_send(m, copy, to);
		cn_memb_out_put(m, copy);
	}
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	struct cn_memb *m = env;

	m->r.lost = r;
	m->r.lost_why = why;
	if (trigger != NULL) {
		cn_memb_out_put(m, trigger);
	}
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	(void)env;
	(void)set;
	return NULL;
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	(void)env;
	(void)set;
	return 0;
}

static void op_never_done(void *env, enum cn_out_set set)
{
	(void)env;
	(void)set;
	cn_never("messages are not sent in recovery");
}

static void op_never_deliver(void *env, const struct cn_msg *msg)
{
	(void)env;
	(void)msg;
	cn_never("messages are not delivered in recovery");
}

static void op_never_conf(void *env, const struct cn_conf_change *c)
{
	(void)env;
	(void)c;
	cn_never("configurations are not delivered in recovery");
}

static void op_never_installed(void *env, struct cn_install *in)
{
	(void)env;
	(void)in;
	cn_never("nothing is installed in recovery");
}

const struct cn_totem_ops cn_recovery_ops = {
	.alloc = op_alloc,
	.put = op_put,
	.tx = op_tx,
	.next = op_next,
	.done = op_never_done,
	.backlog = op_backlog,
	.deliver = op_never_deliver,
	.conf = op_never_conf,
	.installed = op_never_installed,
	.down = op_down,
	.recovery_next = op_recovery_next,
	.recovery_backlog = op_recovery_backlog,
	.recovery_visit = op_recovery_visit,
};

/* Its end. */

/*
 * The data plane gets a fresh ring, which begins after the recovery messages; the ring that
 * recovery ran gives their frames back.
 */
static struct cn_ring *begin_behind(struct cn_memb *m, struct cn_ring *ring, uint32_t last)
{
	struct cn_ring *to = cn_memb_out_ring(m);
	uint32_t n = ring->high_seq - last;
	struct cn_mcast_hdr h;
	struct cn_window win;

	cn_assert(to != NULL); /* reserved when recovery began */
	win = to->win;
	*to = *ring;
	to->win = win;
	cn_window_reset(&to->win, last);
	to->high_delivered = last;
	to->last_released = last;
	to->seen_ring_seq = m->seen_seq;
	for (uint32_t i = 1; i <= CN_MIN(n, to->win.max_held); i++) {
		struct cn_frame *f = cn_window_get(&ring->win, last + i);
		if (f != NULL && cn_wire_mcast_decode(f->data, f->total, &h) == CN_OK &&
			!h.recovery) {
			enum cn_verdict v = cn_window_put(&to->win, last + i, f);
			cn_assert(v == CN_OK);
			(void)cn_window_take(&ring->win, last + i); /* it is f */
		}
	}
	/* Frames that could not be moved count as not received. */
	to->aru = last;
	while (to->aru != ring->aru && cn_window_get(&to->win, to->aru + 1) != NULL) {
		to->aru++;
	}
	return to;
}

static void install(struct cn_memb *m)
{
	struct cn_ring *ring = cn_totem_release(m->rec);
	struct cn_install *in = m->r.install;
	uint32_t last = cn_evs_absorb(m, ring, ring->aru);
	struct cn_ring *to = begin_behind(m, ring, last);

	cn_evs_absorb_offer(m, ring, last);
	cn_memb_out_bury(m, ring);
	cn_evs_install(m, in, to);
	m->r.install = NULL;
	m->old = NULL;
	m->old_id = m->ring_id;
	m->memb = m->fresh;
	m->proc = m->fresh;
	cn_proc_set_clear(&m->failed);
	cn_proc_set_clear(&m->agreed);
	cn_proc_set_clear(&m->suspects);
	cn_proc_set_clear(&m->owed);
	m->failed_to_recv = false;
	m->retransmit_at = CN_NEVER;
	m->disk_late = false;
	cn_memb_out_add(m, CN_EF_INSTALL)->install = in;
	m->stats.operational_entered++;
	m->stats.continuous_gather = 0;
	m->patient = false;
	cn_memb_move(m, CN_STATE_OPERATIONAL, CN_CAUSE_RECOVERED, 0);
}

static void abandon(struct cn_memb *m, struct cn_ring *ring)
{
	(void)cn_evs_absorb(m, ring, ring->high_seq); /* it does not matter where they ended */
	cn_evs_keep_offer(m, ring);
	cn_memb_out_bury(m, ring);
	m->ops->install_free(m->env, m->r.install);
	m->r.install = NULL;
	m->r.lost = NULL;
}

/* If our disk has held up the others, that is the cause, not their reaction. */
static void gather(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a)
{
	if (m->disk_late) {
		cn_gather_enter(m, CN_CAUSE_DISK_LATE, 0);
	} else {
		cn_gather_enter(m, cause, a);
	}
}

void cn_recovery_interrupt(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a)
{
	abandon(m, cn_totem_release(m->rec));
	gather(m, cause, a);
}

static void lost(struct cn_memb *m)
{
	enum cn_memb_cause cause = CN_CAUSE_TOKEN_LOST_RECOVERY;

	abandon(m, m->r.lost);
	if (m->r.lost_why == CN_DOWN_FAIL_RECV) {
		m->failed_to_recv = cn_proc_set_add(&m->failed, m->conf.totem.me);
		cause = CN_CAUSE_FAIL_RECV;
	} else if (m->r.lost_why == CN_DOWN_HOLE) {
		cause = CN_CAUSE_HOLE;
		m->patient = true;
	} else {
		m->stats.recovery_token_lost++;
	}
	gather(m, cause, 0);
}

/** Leaves the others before we have a frame that contradicts the offer which we owe. */
static void stay_apart(struct cn_memb *m)
{
	abandon(m, cn_totem_release(m->rec));
	m->failed_to_recv = cn_proc_set_add(&m->failed, m->conf.totem.me);
	gather(m, CN_CAUSE_OWED_OFFER, 0);
}

/* Acts on what the operations noted during a call of the core. */
static void settle(struct cn_memb *m)
{
	if (m->r.lost != NULL) {
		lost(m);
	} else if (m->r.complete) {
		install(m);
	}
}

/* Handlers. */

static enum cn_verdict to_core(struct cn_memb *m)
{
	struct cn_frame *f = m->frame;
	enum cn_verdict v;

	m->frame = NULL; /* the core takes it, whatever the verdict */
	v = cn_totem_on_frame(m->rec, f, m->now);
	settle(m);
	return v;
}

enum cn_verdict cn_recovery_token(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	/*
	 * This ring must not start before its number is on disk; and its first token comes from the
	 * representative, so before we as such have sent one there is none.
	 */
	if (m->disk_late || (m->commit.addr[0] == m->conf.totem.me && !m->r.originated)) {
		return CN_DROP_STATE;
	}
	return to_core(m);
}

enum cn_verdict cn_recovery_hold_cancel(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	return to_core(m);
}

enum cn_verdict cn_recovery_mcast(struct cn_memb *m, const struct cn_memb_event *ev)
{
	struct cn_mcast_hdr inner;
	uint32_t bit = CN_WINDOW_SLOTS;
	enum cn_verdict v;

	(void)ev;
	if (!cn_ring_id_equal(&m->in.mcast.ring, &m->ring_id)) {
		return CN_DROP_RING;
	}
	if (m->in.mcast.recovery && m->frame->len >= 2 * CN_WIRE_MCAST_LEN &&
		cn_wire_inner_decode(m->frame->data, m->frame->total, &inner) == CN_OK &&
		cn_ring_id_equal(&inner.ring, &m->old_id) && !cn_open_offer_is_in(m->frame)) {
		if (m->r.offer_owed && cn_open_offer_is_refuted(m, &inner)) {
			stay_apart(m);
			return CN_DROP_STATE;
		}
		bit = known_bit(inner.seq);
	}
	v = to_core(m);
	if (v == CN_OK && bit != CN_WINDOW_SLOTS) {
		m->r.known[bit / 64] |= (uint64_t)1 << (bit % 64);
		if (m->in.mcast.guarantee == CN_WIRE_OWED) {
			note_owed(m, inner.system_from);
		}
	}
	return v;
}

enum cn_verdict cn_recovery_commit_token(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	m->stats.memb_commit_token_rx++;
	if (m->commit.addr[0] != m->conf.totem.me || m->r.originated || m->disk_late ||
		!cn_commit_newer(m)) {
		return CN_DROP_DUP;
	}
	m->r.originated = true;
	m->r.flag_set = m->r.backlog != 0;
	m->retransmit_at = CN_NEVER;
	cn_totem_first_token(m->rec, m->r.flag_set, m->now);
	settle(m);
	return CN_OK;
}

enum cn_verdict cn_recovery_join(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_gather_look_back(m, ev);
	uint32_t from = m->in.join.system_from;

	if (v != CN_OK) {
		return v;
	}
	cn_gather_rejoin(m);
	cn_recovery_interrupt(m, CN_CAUSE_JOIN_RECOVERY, from);
	return CN_OK;
}

enum cn_verdict cn_recovery_time(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	cn_totem_on_time(m->rec, m->now);
	settle(m);
	if (m->state == CN_STATE_RECOVERY && cn_proposed_is_overdue(m)) {
		cn_recovery_interrupt(m, CN_CAUSE_DETECTOR, 0);
	}
	if (m->state == CN_STATE_RECOVERY && m->now >= m->retransmit_at) {
		/* Until we have sent a token of the ring, the commit token was sent last. */
		if (cn_totem_ring(m->rec)->token_len == 0) {
			cn_commit_send(m);
		} else {
			m->retransmit_at = CN_NEVER;
		}
	}
	return CN_OK;
}

enum cn_verdict cn_recovery_persisted(struct cn_memb *m, const struct cn_memb_event *ev)
{
	cn_ring_seq_written(m, ev);
	if (m->disk_late && cn_ring_seq_usable(m)) {
		m->disk_late = false;
		cn_commit_send(m);
	} else if (m->disk_late && m->disk_failed) {
		m->disk_late = false;
		abandon(m, cn_totem_release(m->rec));
		cn_gather_enter(m, CN_CAUSE_DISK_FAILED, 0); /* to choose a private number */
	}
	return CN_OK;
}

enum cn_verdict cn_recovery_suspect(struct cn_memb *m, const struct cn_memb_event *ev)
{
	if (cn_gather_suspects(m, ev->node)) {
		cn_recovery_interrupt(m, CN_CAUSE_SUSPECT, ev->node);
	}
	return CN_OK;
}

enum cn_verdict cn_recovery_iface(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	cn_recovery_interrupt(m, CN_CAUSE_IFACE, m->conf.totem.me);
	return CN_OK;
}

enum cn_verdict cn_recovery_leave(struct cn_memb *m, const struct cn_memb_event *ev)
{
	abandon(m, cn_totem_release(m->rec));
	m->disk_late = false; /* the others are still waiting for it */
	return cn_gather_leave(m, ev);
}
