/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * GATHER, and the JOIN in every state. Called through the state table and by the files of COMMIT
 * and RECOVERY. Changes the two lists of the proposal; creates the commit token once they are
 * agreed.
 */
#include "controlplane/membership/gather.h"

#include "controlplane/membership/commit.h"
#include "controlplane/membership/evs.h"
#include "controlplane/membership/memb_in.h"
#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/open_offer.h"
#include "controlplane/membership/proposed.h"
#include "controlplane/membership/ring_seq.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "rings/base/mutant.h"

static void join_request(struct cn_memb *m);
static void join_send(struct cn_memb *m, bool leave, uint32_t to);
static bool add_foreign(struct cn_memb *m, uint32_t node);
static void give_up_silent(struct cn_memb *m);
static void suspects_add(struct cn_memb *m);

/* All of entering but the JOIN. */
static void enter(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a)
{
	bool fits = cn_proc_set_add(&m->proc, m->conf.totem.me);
	cn_assert(fits); /* lists from the wire leave room for us */

	cn_proposed_follow(m);
	m->gather_at = m->now;
	m->retransmit_at = CN_NEVER;
	m->loss_at = CN_NEVER;
	m->join_at = m->disk_late ? CN_NEVER : m->now + cn_proposed_join_interval(m);
	m->consensus_at = m->disk_late ? CN_NEVER : m->now + cn_proposed_consensus(m);
	cn_proc_set_clear(&m->agreed);
	fits = cn_proc_set_add(&m->agreed, m->conf.totem.me);
	cn_assert(fits);
	m->stats.gather_entered++;
	m->stats.continuous_gather++;
	cn_memb_move(m, CN_STATE_GATHER, cause, a);
}

void cn_gather_enter(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a)
{
	enter(m, cause, a);
	if (m->disk_late) {
		return;
	}
	if (cn_proposed_first_receiver(m) != CN_TO_ALL) {
		join_send(m, false, cn_proposed_first_receiver(m));
	} else {
		join_request(m);
	}
}

/*
 * Sends a JOIN to all as soon as the rate limit allows. Every node answers news with a JOIN, so
 * JOINs that are damaged on the way, each naming a node that nobody knew, would multiply.
 */
static void join_send_all(struct cn_memb *m)
{
	cn_ns spacing = m->conf.join_ns / CN_JOIN_RATE;
	cn_ns repaid_at = CN_MAX(m->joins_repaid_at, m->now) + spacing;

	if (repaid_at > m->now + CN_JOIN_BURST * spacing) {
		m->send_at = repaid_at - CN_JOIN_BURST * spacing;
		return;
	}
	m->joins_repaid_at = repaid_at;
	m->send_at = CN_NEVER;
	join_send(m, false, CN_TO_ALL);
}

/* A JOIN goes out after the configured random delay; one that waits already serves for both. */
static void join_request(struct cn_memb *m)
{
	if (m->conf.send_join_ns != 0) {
		cn_ns delay = cn_memb_random(m) % m->conf.send_join_ns;
		m->send_at = cn_ns_min(m->send_at, m->now + delay);
		return;
	}
	join_send_all(m);
}

/* A leave is told apart by node id 0, and names the leaver last among the failed. */
static void join_send(struct cn_memb *m, bool leave, uint32_t to)
{
	struct cn_join *j = &m->in.join;
	struct cn_frame *f;
	uint8_t bytes[CN_WIRE_JOIN_MAX];
	size_t len;

	j->nodeid = leave ? 0 : m->conf.totem.me;
	j->system_from = m->conf.totem.me;
	j->ring_seq = m->ring_id.seq;
	j->n_proc = 0;
	for (uint32_t i = 0; i < m->proc.n; i++) {
		if (!leave || m->proc.id[i] != m->conf.totem.me) {
			j->proc[j->n_proc++] = m->proc.id[i];
		}
	}
	j->n_failed = 0;
	for (uint32_t i = 0; i < m->failed.n; i++) {
		if (!leave || m->failed.id[i] != m->conf.totem.me) {
			j->failed[j->n_failed++] = m->failed.id[i];
		}
	}
	if (leave) {
		j->n_failed = CN_MIN(j->n_failed, CN_NODES_MAX - 1);
		j->failed[j->n_failed++] = m->conf.totem.me;
	}
	len = cn_wire_join_encode(j, bytes, sizeof bytes);
	bytes[offsetof(struct cn_wire_layout_header, encapsulated)] = cn_proposed_mark(m);
	f = cn_memb_out_frame(m, bytes, len);
	if (f == NULL) {
		return; /* as good as lost: the join timer repeats it */
	}
	m->stats.memb_join_tx++;
	cn_memb_out_send(m, f, to);
	cn_memb_out_put(m, f);
}

enum cn_verdict cn_gather_look(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_join *j = &m->in.join;

	m->stats.memb_join_rx++;
	if (ev->waited > m->conf.totem.token_ns / 2) {
		return CN_DROP_STALE; /* we did not run, and were thought gone */
	}
	if (!cn_proc_set_from(&m->in.proc, j->proc, j->n_proc) ||
		!cn_proc_set_from(&m->in.failed, j->failed, j->n_failed)) {
		return CN_DROP_FIELD;
	}
	if (j->ring_seq > CN_RING_SEQ_MAX) {
		return CN_DROP_FIELD;
	}
	cn_memb_saw_seq(m, j->ring_seq);
	if (j->nodeid != 0) {
		cn_hearing_join(&m->hearing, j->system_from, &m->in.proc, &m->in.failed, m->now);
	} else {
		cn_hearing_leave(&m->hearing, j->system_from);
	}
	return CN_OK;
}

enum cn_verdict cn_gather_look_back(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_gather_look(m, ev);
	const struct cn_join *j = &m->in.join;

	if (v != CN_OK) {
		return v;
	}
	return cn_proc_set_has(&m->fresh, j->system_from) && j->ring_seq >= m->ring_id.seq
		       ? CN_OK
		       : CN_DROP_STALE;
}

static bool everybody_agreed(const struct cn_memb *m)
{
	struct cn_proc_set wanted;

	cn_gather_wanted(m, &wanted);
	return cn_proc_set_within(&wanted, &m->agreed);
}

/*
 * Adds to those given up; true if that is news. If they are too many, names that are not proposed
 * go first, the highest of them: they came in leaves or were never anybody's. So whom we wait for
 * no more stays given up, whatever others still have on their lists.
 */
static bool give_up(struct cn_memb *m, const struct cn_proc_set *nodes)
{
	struct cn_proc_set wanted;
	struct cn_proc_set left;
	struct cn_proc_set all;
	struct cn_proc_set strangers;
	struct cn_proc_set more;
	bool news;

	if (cn_proc_set_within(nodes, &m->failed)) {
		return false;
	}
	cn_gather_wanted(m, &wanted);
	cn_proc_set_minus(&left, &wanted, nodes);
	cn_proc_set_minus(&all, &m->proc, &left);
	cn_proc_set_minus(&strangers, &m->failed, &m->proc);
	cn_proc_set_minus(&more, nodes, &m->proc);
	news = cn_proc_set_merge(&strangers, &more, 0);
	cn_assert(!news || more.n != 0); /* but there may be no room for them */
	for (uint32_t i = 0; i < strangers.n && cn_proc_set_add(&all, strangers.id[i]);) {
		i++;
	}
	news = !cn_proc_set_equal(&all, &m->failed);
	m->failed = all;
	return news;
}

/**
 * Answers a JOIN that marks us failed. Its sender forms another ring, so we learn no further ids
 * from it. One of them may be a dead host's. We would wait a consensus timeout for that host, and
 * then teach its id to the ring that has just dropped it, which would teach it to us again.
 *
 * @return true if our lists have changed
 * @source a rule of our own (docs/internals/protocol.md)
 */
static bool give_up_accuser(struct cn_memb *m, uint32_t from)
{
	const struct cn_proc_set sender = {.n = 1, .id = {from}};
	bool news = cn_proc_set_merge(&m->proc, &sender, m->conf.totem.me);

	return cn_proc_set_add(&m->failed, from) || news;
}

/*
 * Takes up what a JOIN says; true if that is news. Lists that are full drop their highest numbers
 * (more names than a ring has room for are not all of nodes): if the JOIN were not heard instead,
 * nodes with different full lists would never agree, and would teach these names to every ring that
 * had just given them up.
 */
static bool take_lists(struct cn_memb *m, uint32_t from)
{
	bool news;

	if (cn_proc_set_has(&m->in.failed, m->conf.totem.me)) {
		return give_up_accuser(m, from);
	}
	news = cn_proc_set_merge(&m->proc, &m->in.proc, m->conf.totem.me);
	if (cn_proc_set_has(&m->memb, from)) {
		news = give_up(m, &m->in.failed) || news;
	}
	return news;
}

enum cn_gather_result cn_gather_apply(struct cn_memb *m)
{
	const struct cn_join *j = &m->in.join;
	uint32_t from = j->system_from;
	bool fits = true;

	if (!cn_proposed_takes_join(m)) {
		return CN_GATHER_NOTHING;
	}
	if (cn_proc_set_equal(&m->in.proc, &m->proc) &&
		cn_proc_set_equal(&m->in.failed, &m->failed)) {
		if (j->nodeid != 0 && cn_proc_set_has(&m->proc, from)) {
			fits = cn_proc_set_add(&m->agreed, from);
		}
		cn_assert(fits); /* agreed stays within proc */
		return everybody_agreed(m) ? CN_GATHER_AGREED : CN_GATHER_NOTHING;
	}
	if (cn_proc_set_within(&m->in.proc, &m->proc) &&
		cn_proc_set_within(&m->in.failed, &m->failed)) {
		return CN_GATHER_NOTHING;
	}
	/* nobody tells us news in our own name; and a node that was given up is not listened to */
	if (from == m->conf.totem.me || cn_proc_set_has(&m->failed, from)) {
		return CN_GATHER_NOTHING;
	}
	/*
	 * Corosync answers even if its own lists stay as they are (a stranger's failed list does
	 * not count). Three nodes of different rings that have given up different nodes then answer
	 * each other without end, and no consensus timer ever runs out.
	 */
	return take_lists(m, from) ? CN_GATHER_CHANGED : CN_GATHER_NOTHING;
}

void cn_gather_rejoin(struct cn_memb *m)
{
	struct cn_proc_set unshared;
	struct cn_proc_set proc = m->fresh;

	cn_proc_set_minus(&unshared, &m->failed, &m->in.failed);
	for (uint32_t i = 0; i < unshared.n; i++) {
		cn_proc_set_remove(&m->failed, unshared.id[i]);
	}
	if (cn_proc_set_unite(&proc, &m->failed)) {
		m->proc = proc;
	}
	(void)cn_gather_apply(m); /* whatever it says: a member has gone back to gathering */
}

void cn_gather_wanted(const struct cn_memb *m, struct cn_proc_set *ret)
{
	cn_proc_set_minus(ret, &m->proc, &m->failed);
}

/* Handlers. */

enum cn_verdict cn_gather_iface(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	/* One further than what is stored: a ring of ours with the stored number may still be
	 * known. */
	uint64_t seq = CN_MUTANT(ring_id_reused) ? 1 : cn_ring_seq_ordinary(m->conf.ring_seq + 1);

	m->ring_id = (struct cn_ring_id){.rep = m->conf.totem.me, .seq = seq};
	m->old_id = m->ring_id;
	m->seen_seq = seq;
	m->persisted = m->conf.ring_seq;
	m->persisting = m->conf.ring_seq;
	cn_proposed_begin(m);
	cn_gather_enter(m, CN_CAUSE_IFACE, m->conf.totem.me);
	return CN_OK;
}

enum cn_verdict cn_gather_iface_again(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	cn_gather_enter(m, CN_CAUSE_IFACE, m->conf.totem.me);
	return CN_OK;
}

/* The JOIN that brought the ring down; its lists count even if they say nothing new. */
static enum cn_verdict down_by_join(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_gather_look(m, ev);
	bool news = v == CN_OK && cn_gather_apply(m) == CN_GATHER_CHANGED;

	cn_gather_enter(
		m, news ? CN_CAUSE_JOIN : CN_CAUSE_JOIN_OPERATIONAL, m->in.join.system_from);
	return v;
}

static enum cn_verdict down_by_foreign(
	struct cn_memb *m, uint32_t from, uint64_t ring_seq, enum cn_memb_cause cause)
{
	m->foreign = from;
	m->foreign_seq = ring_seq;
	m->by_proposal &= cn_proc_set_has(&m->watched, from);
	(void)add_foreign(m, from); /* known or not, the ring is down */
	cn_gather_enter(m, cause, from);
	return CN_OK;
}

static enum cn_verdict down_by_token_loss(struct cn_memb *m)
{
	m->stats.operational_token_lost++;
	cn_memb_out_add(m, CN_EF_CHECK);
	cn_gather_enter(m, CN_CAUSE_TOKEN_LOST, 0);
	return CN_OK;
}

/*
 * Whoever took the ring back has something to tell us next (a leave, an interface, a suspicion):
 * our JOIN waits for it, so that it says all of that at once.
 */
static enum cn_verdict down_by_order(struct cn_memb *m)
{
	enter(m, CN_CAUSE_ORDER, 0);
	m->send_at = m->now;
	return CN_OK;
}

enum cn_verdict cn_gather_ring_down(struct cn_memb *m, const struct cn_memb_event *ev)
{
	cn_assert(ev->ring != NULL && m->old == NULL);
	cn_assert(cn_ring_id_equal(&ev->ring->id, &m->old_id));
	m->old = ev->ring;
	cn_open_offer_begin(m);
	m->foreign = 0;
	cn_memb_saw_seq(m, m->old->seen_ring_seq);
	suspects_add(m);
	cn_hearing_begin(&m->hearing);
	cn_proposed_begin(m);
	cn_proposed_follow(m);
	switch (cn_memb_in_why(m, ev)) {
	case CN_DOWN_TOKEN_LOSS:
		return down_by_token_loss(m);
	case CN_DOWN_FAIL_RECV:
		m->failed_to_recv = cn_proc_set_add(&m->failed, m->conf.totem.me);
		cn_gather_enter(m, CN_CAUSE_FAIL_RECV, m->conf.totem.me);
		return CN_OK;
	case CN_DOWN_HOLE:
		cn_gather_enter(m, CN_CAUSE_HOLE, 0);
		return CN_OK;
	case CN_DOWN_FOREIGN_MCAST:
		return down_by_foreign(
			m, m->in.mcast.system_from, m->in.mcast.ring.seq, CN_CAUSE_FOREIGN);
	case CN_DOWN_MERGE_DETECT:
		cn_hearing_merge(&m->hearing, m->in.merge.system_from);
		cn_proposed_on_merge(m);
		return down_by_foreign(
			m, m->in.merge.system_from, m->in.merge.ring.seq, CN_CAUSE_MERGE);
	case CN_DOWN_JOIN:
		return down_by_join(m, ev);
	case CN_DOWN_DETECTOR:
		cn_gather_enter(m, CN_CAUSE_DETECTOR, 0);
		return CN_OK;
	case CN_DOWN_ORDER:
		break;
	}
	return down_by_order(m);
}

/* Begins again alone: the others go on without us, or tell us whom they want. */
static void propose_alone(struct cn_memb *m)
{
	m->failed_to_recv = false;
	cn_proc_set_clear(&m->failed);
	cn_proc_set_clear(&m->proc);
	bool fits = cn_proc_set_add(&m->proc, m->conf.totem.me);
	cn_assert(fits);
}

/**
 * Does the JOIN give us up, although its sender has formed a ring since? The first frame of that
 * ring has overtaken it. If we gave the sender up in return, both would end alone at the same
 * moment, and their last JOINs could be overtaken again, round after round.
 * @source a rule of our own (docs/internals/protocol.md); seed 6110 of the simulator
 */
static bool is_overtaken(const struct cn_memb *m)
{
	const struct cn_join *j = &m->in.join;

	return m->foreign != 0 && j->system_from == m->foreign && j->ring_seq < m->foreign_seq &&
	       cn_proc_set_has(&m->in.failed, m->conf.totem.me);
}

/* The representative ignored our JOIN if that came before its proposal; now it has the same. */
static void answer_representative(struct cn_memb *m)
{
	uint32_t rep = m->proc.id[0];

	if (m->by_proposal && m->state == CN_STATE_GATHER && rep != m->conf.totem.me &&
		m->in.join.system_from == rep && cn_proc_set_equal(&m->in.proc, &m->proc)) {
		join_send(m, false, rep);
	}
}

enum cn_verdict cn_gather_join(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_gather_look(m, ev);
	struct cn_proc_set wanted;

	if (v != CN_OK || m->disk_late) {
		return v; /* they give us up meanwhile, and we do not hold it against them */
	}
	if (is_overtaken(m)) {
		return CN_DROP_STALE;
	}
	switch (cn_gather_apply(m)) {
	case CN_GATHER_NOTHING:
		break;
	case CN_GATHER_CHANGED:
		cn_gather_enter(m, CN_CAUSE_JOIN, m->in.join.system_from);
		break;
	case CN_GATHER_AGREED:
		if (m->failed_to_recv) {
			propose_alone(m);
		}
		cn_gather_wanted(m, &wanted);
		if (wanted.n != 0 && wanted.id[0] == m->conf.totem.me) {
			cn_commit_create(m, &wanted);
		}
		break;
	}
	answer_representative(m);
	return CN_OK;
}

/* A frame of another ring shows a node that we do not know of. */
static bool add_foreign(struct cn_memb *m, uint32_t node)
{
	if (node == 0 || m->by_proposal || cn_proc_set_has(&m->watched, node) ||
		cn_proc_set_has(&m->proc, node) || m->proc.n >= CN_NODES_MAX - 1) {
		return false;
	}
	return cn_proc_set_add(&m->proc, node);
}

enum cn_verdict cn_gather_mcast(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_mcast_hdr *h = &m->in.mcast;

	(void)ev;
	if (cn_ring_id_equal(&h->ring, &m->old_id)) {
		return cn_evs_store_late(m);
	}
	if (cn_ring_id_equal(&h->ring, &m->ring_id)) {
		return CN_DROP_STALE;
	}
	if (!add_foreign(m, h->system_from)) {
		return CN_DROP_RING;
	}
	cn_gather_enter(m, CN_CAUSE_FOREIGN_GATHER, h->system_from);
	return CN_OK;
}

enum cn_verdict cn_gather_merge(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_merge_detect *d = &m->in.merge;

	(void)ev;
	cn_hearing_merge(&m->hearing, d->system_from);
	if (cn_ring_id_equal(&d->ring, &m->ring_id) || cn_ring_id_equal(&d->ring, &m->old_id)) {
		return CN_DROP_STALE;
	}
	if (!add_foreign(m, d->system_from)) {
		return CN_DROP_RING;
	}
	cn_gather_enter(m, CN_CAUSE_MERGE_GATHER, d->system_from);
	return CN_OK;
}

/* Who has not sent our lists within the consensus timeout counts as failed. */
static void give_up_silent(struct cn_memb *m)
{
	struct cn_proc_set silent;

	m->stats.consensus_timeouts++;
	cn_proc_set_minus(&silent, &m->proc, &m->agreed);
	cn_hearing_silent(&m->hearing, &silent, &m->memb, m->now);
	(void)give_up(m, &silent); /* the round begins anew in any case */
}

static void consensus_expired(struct cn_memb *m)
{
	m->consensus_at = CN_NEVER;
	if (everybody_agreed(m)) {
		/* The lists were equal, but no commit token came: give the representative one token
		 * time. */
		m->stats.consensus_timeouts++;
		cn_proc_set_clear(&m->agreed);
		bool fits = cn_proc_set_add(&m->agreed, m->conf.totem.me);
		cn_assert(fits);
		m->loss_at = m->now + m->conf.totem.token_ns;
		return;
	}
	give_up_silent(m);
	cn_gather_enter(m, CN_CAUSE_CONSENSUS_TIMEOUT, 0);
}

enum cn_verdict cn_gather_time(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	if (m->now >= m->loss_at) {
		m->stats.gather_token_lost++;
		if (!everybody_agreed(m)) {
			give_up_silent(m);
		}
		cn_gather_enter(m, CN_CAUSE_TOKEN_LOST_GATHER, 0);
		return CN_OK;
	}
	if (m->now >= m->consensus_at) {
		consensus_expired(m);
	}
	if (m->now >= m->send_at) {
		join_send_all(m);
	}
	if (m->now >= m->join_at) {
		m->join_at = m->now + cn_proposed_join_interval(m);
		join_request(m);
	}
	return CN_OK;
}

enum cn_verdict cn_gather_persisted(struct cn_memb *m, const struct cn_memb_event *ev)
{
	cn_ring_seq_written(m, ev);
	if (m->disk_late && (m->disk_failed || cn_ring_seq_usable(m))) {
		m->disk_late = false;
		propose_alone(m);
		cn_gather_enter(m, m->disk_failed ? CN_CAUSE_DISK_FAILED : CN_CAUSE_DISK_DONE, 0);
	}
	return CN_OK;
}

/* Suspected members go onto our failed list, as if they had left. */
static void suspects_add(struct cn_memb *m)
{
	struct cn_proc_set failed = m->failed;

	if (cn_proc_set_unite(&failed, &m->suspects)) {
		m->failed = failed;
	}
	cn_proc_set_clear(&m->suspects);
}

static bool suspect(struct cn_memb *m, uint32_t node)
{
	bool known = cn_proc_set_has(&m->memb, node) || cn_proc_set_has(&m->proc, node);

	return node != m->conf.totem.me && known && !cn_proc_set_has(&m->failed, node) &&
	       cn_proc_set_add(&m->suspects, node);
}

enum cn_verdict cn_gather_suspect_later(struct cn_memb *m, const struct cn_memb_event *ev)
{
	/* acts once the ring has been taken back */
	return suspect(m, ev->node) ? CN_OK : CN_DROP_STALE;
}

bool cn_gather_suspects(struct cn_memb *m, uint32_t node)
{
	bool news = suspect(m, node);

	if (news) {
		suspects_add(m);
	}
	return news;
}

enum cn_verdict cn_gather_suspect(struct cn_memb *m, const struct cn_memb_event *ev)
{
	if (cn_gather_suspects(m, ev->node)) {
		cn_gather_enter(m, CN_CAUSE_SUSPECT, ev->node);
	}
	return CN_OK;
}

enum cn_verdict cn_gather_leave(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	/* A disk that is late has kept us out of the others' ring: a leave would only end it. */
	if (m->state != CN_STATE_START && !m->disk_late) {
		join_send(m, true, CN_TO_ALL);
	}
	m->send_at = m->join_at = m->consensus_at = CN_NEVER;
	m->loss_at = m->retransmit_at = CN_NEVER;
	m->disk_late = false;
	cn_memb_move(m, CN_STATE_LEFT, CN_CAUSE_LEAVE, m->conf.totem.me);
	if (m->old != NULL) {
		cn_memb_out_bury(m, m->old);
		m->old = NULL;
	}
	return CN_OK;
}
