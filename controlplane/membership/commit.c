/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * COMMIT. Called through the state table, by GATHER when everybody agrees and by RECOVERY for the
 * second round. What a member writes into the token is what it had when it left its old ring:
 * nothing of the old ring changes from here until the attempt ends.
 */
#include "controlplane/membership/commit.h"

#include "controlplane/membership/evs.h"
#include "controlplane/membership/gather.h"
#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/proposed.h"
#include "controlplane/membership/recovery.h"
#include "controlplane/membership/ring_seq.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"

#include <string.h>

/* Writes our entry, and marks whoever of our old ring has less than another. */
static void fill_entry(struct cn_memb *m)
{
	struct cn_commit *c = &m->commit;
	struct cn_commit_memb *e = &c->memb[c->memb_index];
	uint32_t high;

	e->ring = m->old_id;
	e->aru = m->old != NULL ? m->old->aru : 0;
	e->high_delivered = m->old != NULL ? m->old->high_delivered : 0;
	e->received = m->old == NULL || m->old->aru == m->old->high_seq;
	high = e->aru;
	for (uint32_t i = 0; i < c->memb_index; i++) {
		if (cn_ring_id_equal(&c->memb[i].ring, &m->old_id) &&
			cn_seq_lt(high, c->memb[i].aru)) {
			high = c->memb[i].aru;
		}
	}
	for (uint32_t i = 0; i <= c->memb_index; i++) {
		if (cn_ring_id_equal(&c->memb[i].ring, &m->old_id) &&
			cn_seq_lt(c->memb[i].aru, high)) {
			c->memb[i].received = 0;
		}
	}
	c->memb_index++;
}

/* m->commit is ready but for our entry. */
static void enter(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a)
{
	struct cn_commit *c = &m->commit;

	cn_assert(c->memb_index < c->n && c->addr[c->memb_index] == m->conf.totem.me);
	fill_entry(m);
	c->nodeid = m->conf.totem.me;
	c->token_seq++;
	m->next = c->addr[c->memb_index % c->n];
	cn_commit_send(m);
	m->send_at = m->join_at = m->consensus_at = CN_NEVER;
	m->loss_at = m->now + m->conf.totem.token_ns;
	m->ring_id = c->ring;
	m->seen_seq = c->ring.seq;
	bool ok = cn_proc_set_from(&m->fresh, c->addr, c->n);
	cn_assert(ok);
	cn_ring_seq_write_ahead(m);
	m->stats.commit_entered++;
	cn_memb_move(m, CN_STATE_COMMIT, cause, a);
}

void cn_commit_create(struct cn_memb *m, const struct cn_proc_set *wanted)
{
	struct cn_commit *c = &m->commit;

	memset(c, 0, sizeof *c);
	c->ring.rep = m->conf.totem.me;
	c->ring.seq = cn_ring_seq_choose(m);
	c->n = wanted->n;
	memcpy(c->addr, wanted->id, wanted->n * sizeof wanted->id[0]);
	enter(m, CN_CAUSE_CONSENSUS, m->conf.totem.me);
}

void cn_commit_send(struct cn_memb *m)
{
	uint8_t bytes[CN_WIRE_COMMIT_MAX];
	size_t len = cn_wire_commit_encode(&m->commit, bytes, sizeof bytes);
	struct cn_frame *f = cn_memb_out_frame(m, bytes, len);

	m->retransmit_at = m->now + cn_proposed_retransmit(m);
	if (f == NULL) {
		return; /* as good as lost: the timer repeats it */
	}
	m->stats.memb_commit_token_tx++;
	cn_memb_out_send(m, f, m->next);
	cn_memb_out_put(m, f);
}

bool cn_commit_newer(const struct cn_memb *m)
{
	const struct cn_commit *c = &m->in.commit;

	if (!cn_ring_id_equal(&c->ring, &m->ring_id) || c->memb_index != c->n) {
		return false;
	}
	if (c->n == 1) {
		return c->token_seq == m->commit.token_seq;
	}
	return cn_seq_lt(m->commit.token_seq, c->token_seq);
}

/*
 * Entries of our old ring must lie within a window of what we have ourselves: anything else is a
 * lie, and would make us send again what nobody can hold.
 */
static bool entries_sane(const struct cn_memb *m, const struct cn_commit *c, uint32_t n)
{
	uint32_t high = m->old != NULL ? m->old->high_seq : 0;

	for (uint32_t i = 0; i < n; i++) {
		uint32_t aru = c->memb[i].aru;
		if (!cn_ring_id_equal(&c->memb[i].ring, &m->old_id)) {
			continue;
		}
		uint32_t apart = cn_seq_lt(aru, high) ? high - aru : aru - high;
		if (apart >= CN_WINDOW_SLOTS) {
			return false;
		}
	}
	return true;
}

enum cn_verdict cn_commit_first(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_commit *c = &m->in.commit;
	struct cn_proc_set wanted;

	(void)ev;
	m->stats.memb_commit_token_rx++;
	if (m->disk_late) {
		return CN_DROP_STATE;
	}
	cn_gather_wanted(m, &wanted);
	if (c->n != wanted.n || memcmp(c->addr, wanted.id, c->n * sizeof c->addr[0]) != 0) {
		return CN_DROP_STATE;
	}
	if (c->ring.seq <= m->ring_id.seq) {
		return CN_DROP_STALE;
	}
	if (c->ring.seq > cn_memb_seq_top(m) + CN_MEMB_SEQ_LEAD) {
		cn_memb_saw_seq(m, c->ring.seq); /* the next ones bring us closer */
		return CN_DROP_FIELD;
	}
	/* A complete token, one not meant for us, or one that its own ring id does not fit. */
	if (c->memb_index >= c->n || c->addr[c->memb_index] != m->conf.totem.me ||
		c->ring.rep != c->addr[0] || !entries_sane(m, c, c->memb_index)) {
		return CN_DROP_FIELD;
	}
	m->commit = *c;
	enter(m, CN_CAUSE_COMMIT_TOKEN, c->nodeid);
	return CN_OK;
}

/* The complete token must still say what we wrote into it. */
static bool entries_kept(const struct cn_memb *m)
{
	const struct cn_commit *c = &m->in.commit;

	if (c->n != m->fresh.n || memcmp(c->addr, m->fresh.id, c->n * sizeof c->addr[0]) != 0) {
		return false;
	}
	for (uint32_t i = 0; i < c->n; i++) {
		if (c->addr[i] == m->conf.totem.me) {
			return cn_ring_id_equal(&c->memb[i].ring, &m->commit.memb[i].ring) &&
			       c->memb[i].aru == m->commit.memb[i].aru &&
			       c->memb[i].high_delivered == m->commit.memb[i].high_delivered;
		}
	}
	return false;
}

/**
 * A later commit token of our representative shows that it has given ours up. Its JOIN from in
 * between may have been lost, or have overtaken the first token. Both of us would then wait in
 * COMMIT for the token timeout.
 */
static bool is_superseded(const struct cn_memb *m)
{
	const struct cn_ring_id *ring = &m->in.commit.ring;

	return ring->rep == m->ring_id.rep && ring->seq > m->ring_id.seq;
}

enum cn_verdict cn_commit_second(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_commit *c = &m->in.commit;

	(void)ev;
	m->stats.memb_commit_token_rx++;
	if (is_superseded(m)) {
		/* GATHER takes the token when it is retransmitted. */
		cn_gather_enter(m, CN_CAUSE_TOKEN_LOST_COMMIT, 0);
		return CN_OK;
	}
	if (!cn_ring_id_equal(&c->ring, &m->ring_id)) {
		return CN_DROP_RING;
	}
	if (!cn_commit_newer(m)) {
		return CN_DROP_DUP;
	}
	if (!entries_kept(m) || !entries_sane(m, c, c->n)) {
		return CN_DROP_FIELD;
	}
	if (m->disk_failed && !cn_ring_seq_usable(m)) {
		cn_gather_enter(m, CN_CAUSE_DISK_FAILED, 0); /* to choose a private number */
		return CN_OK;
	}
	return cn_recovery_enter(m);
}

enum cn_verdict cn_commit_join(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_gather_look_back(m, ev);
	uint32_t from = m->in.join.system_from;

	if (v != CN_OK) {
		return v;
	}
	cn_gather_rejoin(m);
	cn_gather_enter(m, CN_CAUSE_JOIN_COMMIT, from);
	return CN_OK;
}

enum cn_verdict cn_commit_time(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	if (m->now >= m->loss_at) {
		m->stats.commit_token_lost++;
		cn_gather_enter(m, CN_CAUSE_TOKEN_LOST_COMMIT, 0);
	} else if (m->now >= m->retransmit_at) {
		cn_commit_send(m);
	}
	return CN_OK;
}
