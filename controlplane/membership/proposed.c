/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Applies the failure detector's proposal to membership's lists; see proposed.h.
 */
#include "controlplane/membership/proposed.h"

#include "controlplane/membership/gather.h"
#include "controlplane/membership/recovery.h"
#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/detector/proposal.h"
#include "rings/base/assert.h"
#include "rings/base/scale.h"

#include <string.h>

/** The commit token and the representative's JOIN are repeated within so many `totem.join`. */
#define RETRY_JOINS_MAX 4u
/** Each member sends all others at least so many JOINs before they would give it up. */
#define JOINS_A_CONSENSUS 8u

void cn_proposed_begin(struct cn_memb *m)
{
	m->by_proposal = m->conf.detector && cn_proc_set_within(&m->memb, &m->watched);
	memset(m->joined_at, 0, sizeof m->joined_at);
}

void cn_proposed_follow(struct cn_memb *m)
{
	if (!m->by_proposal) {
		bool news = cn_proc_set_merge(&m->proc, &m->chosen, m->conf.totem.me);

		(void)news; /* a JOIN follows in any case */
		return;
	}
	if (!cn_proc_set_equal(&m->proc, &m->chosen)) {
		memset(m->joined_at, 0, sizeof m->joined_at);
	}
	m->proc = m->chosen;
	for (uint32_t i = m->failed.n; i-- != 0;) {
		if (!cn_proc_set_has(&m->proc, m->failed.id[i])) {
			cn_proc_set_remove(&m->failed, m->failed.id[i]);
		}
	}
}

static bool sender_has_heartbeats(const struct cn_memb *m)
{
	return m->in.mark == CN_MARK_HEARTBEATS || m->in.mark == CN_MARK_CHOSEN;
}

void cn_proposed_on_merge(struct cn_memb *m)
{
	uint32_t from = m->in.merge.nodeid;

	if (!sender_has_heartbeats(m) && from != m->conf.totem.me) {
		cn_proc_set_remove(&m->watched, from);
	}
}

/** Proposals differ while one node waits for a lease, which may begin long after GATHER did. The
 * sender of such a JOIN is not silent, so GATHER waits up to one more consensus timeout. */
static void await_leases(struct cn_memb *m)
{
	cn_ns timeout = cn_proposed_consensus(m);

	if (m->state == CN_STATE_GATHER) {
		m->consensus_at = CN_MAX(
			m->consensus_at, cn_ns_min(m->now, m->gather_at + timeout) + timeout);
	}
}

/**
 * Does the JOIN give up a node that we hear, and spare others? Its sender may be nearly deaf, and
 * have heard those by chance. If we took its list over, the sound nodes would give each other up.
 * The detector leaves out one end of that path instead, or our own timeout gives the sender up.
 *
 * A member is believed about a node that wants to join. Otherwise that node could take its place.
 *
 * A node in COMMIT sends no JOIN for a token timeout, so it counts as heard for that long.
 */
static bool is_disputed(const struct cn_memb *m)
{
	cn_ns lately = m->conf.totem.token_ns + 2 * cn_proposed_join_interval(m);
	bool from_member = cn_proc_set_has(&m->memb, m->in.join.system_from);
	bool accuses = false;
	bool spares = false;

	for (uint32_t i = 0; i < m->proc.n; i++) {
		uint32_t id = m->proc.id[i];
		bool is_heard = id == m->conf.totem.me ||
				(m->joined_at[i] != 0 && m->now < m->joined_at[i] + lately);

		if (id != m->in.join.system_from && !cn_proc_set_has(&m->failed, id)) {
			accuses |= cn_proc_set_has(&m->in.failed, id) && is_heard &&
				   (!from_member || cn_proc_set_has(&m->memb, id));
			spares |= !cn_proc_set_has(&m->in.failed, id);
		}
	}
	return accuses && spares;
}

/** For a JOIN with our proposal. The sender of a disputed one no longer counts as heard, so that we
 * follow those who give it up. @return false if it is disputed */
static bool weigh_join(struct cn_memb *m)
{
	bool is_believed = m->in.join.nodeid == 0 || !is_disputed(m);

	for (uint32_t i = 0; i < m->proc.n; i++) {
		if (m->proc.id[i] == m->in.join.system_from) {
			m->joined_at[i] = is_believed && m->in.join.nodeid != 0 ? m->now : 0;
		}
	}
	return is_believed;
}

/** A node that a larger ring has marked failed, as after its leave, waits until that ring has
 * formed. If the node marked that ring's members failed in return, the detector would end each of
 * the node's rings to try those members again. */
static bool awaits_senders_ring(const struct cn_memb *m)
{
	struct cn_proc_set theirs;
	struct cn_proc_set outsiders;

	if (!cn_proc_set_has(&m->in.failed, m->conf.totem.me) ||
		cn_proc_set_has(&m->memb, m->in.join.system_from) ||
		cn_proc_set_within(&m->chosen, &m->memb)) {
		return false;
	}
	cn_proc_set_minus(&theirs, &m->in.proc, &m->in.failed);
	cn_proc_set_minus(&outsiders, &theirs, &m->memb);
	return outsiders.n > m->memb.n;
}

bool cn_proposed_takes_join(struct cn_memb *m)
{
	const struct cn_join *j = &m->in.join;
	struct cn_proc_set theirs;

	if (!m->conf.detector) {
		return true;
	}
	if (sender_has_heartbeats(m) && !cn_proc_set_has(&m->proc, j->system_from)) {
		return false;
	}
	if (m->in.mark != CN_MARK_CHOSEN && j->system_from != m->conf.totem.me) {
		m->by_proposal = false;
	}
	if (!m->by_proposal) {
		return !awaits_senders_ring(m);
	}
	theirs = m->in.proc;
	/* A leave does not list its sender. */
	if (cn_proc_set_add(&theirs, j->system_from) && cn_proc_set_equal(&theirs, &m->proc)) {
		return weigh_join(m);
	}
	await_leases(m);
	return false;
}

bool cn_proposed_is_overdue(const struct cn_memb *m)
{
	return m->by_proposal && m->now - m->r.entered_at > m->silence_ns &&
	       !cn_proc_set_within(&m->chosen, &m->fresh);
}

/** A JOIN to all also reaches the nodes outside the proposal. */
static uint32_t scale_factor(const struct cn_memb *m)
{
	return m->by_proposal ? cn_scale_factor(m->watched.n) : 1;
}

uint32_t cn_proposed_first_receiver(const struct cn_memb *m)
{
	bool collected = scale_factor(m) > 1 && m->failed.n == 0 && m->conf.send_join_ns == 0 &&
			 m->proc.id[0] != m->conf.totem.me;

	return collected ? m->proc.id[0] : CN_TO_ALL;
}

cn_ns cn_proposed_join_interval(const struct cn_memb *m)
{
	uint32_t factor = scale_factor(m);
	uint32_t joins = m->proc.id[0] == m->conf.totem.me || m->failed.n != 0
				 ? CN_MIN(factor, RETRY_JOINS_MAX)
				 : 2 * factor * factor;
	cn_ns longest = CN_MAX(cn_proposed_consensus(m) / JOINS_A_CONSENSUS, m->conf.join_ns);
	/* Answers that stay away are more likely late than lost. */
	cn_ns backoff = cn_ns_min(m->now - m->gather_at, m->silence_ns) / 2;

	if (factor == 1) {
		return m->conf.join_ns;
	}
	return cn_ns_min(joins * m->conf.join_ns + backoff, longest);
}

cn_ns cn_proposed_retransmit(const struct cn_memb *m)
{
	cn_ns soon = CN_MIN(scale_factor(m), RETRY_JOINS_MAX) * m->conf.join_ns;

	return cn_ns_min(m->conf.totem.retransmit_ns, m->by_proposal ? soon : CN_NEVER);
}

cn_ns cn_proposed_consensus(const struct cn_memb *m)
{
	return CN_MAX(m->conf.consensus_ns, m->by_proposal ? m->silence_ns * 6 / 5 : 0);
}

uint8_t cn_proposed_mark(const struct cn_memb *m)
{
	if (!m->conf.detector) {
		return 0;
	}
	return m->by_proposal ? CN_MARK_CHOSEN : CN_MARK_HEARTBEATS;
}

enum cn_verdict cn_proposed_keep(struct cn_memb *m, const struct cn_memb_event *ev)
{
	const struct cn_proposal *p = ev->proposal;
	bool valid = cn_proc_set_from(&m->chosen, p->chosen, p->n_chosen) &&
		     cn_proc_set_from(&m->watched, p->watched, p->n_watched);

	cn_assert(valid && cn_proc_set_has(&m->chosen, m->conf.totem.me));
	m->silence_ns = p->silence_ns;
	m->n_awaited = p->n_awaited;
	cn_totem_stay(m->rec, p->stay_ns);
	return CN_OK;
}

enum cn_verdict cn_proposed_gather(struct cn_memb *m, const struct cn_memb_event *ev)
{
	bool waits_anew = ev->proposal->n_awaited > m->n_awaited;
	enum cn_verdict v = cn_proposed_keep(m, ev);

	/* The ordinary way leaves COMMIT only for a member's JOIN, since others may have gone on.
	 */
	if (m->by_proposal ? !cn_proc_set_equal(&m->chosen, &m->proc)
			   : m->state == CN_STATE_GATHER &&
				     !cn_proc_set_within(&m->chosen, &m->proc)) {
		cn_gather_enter(m, CN_CAUSE_DETECTOR, 0);
	} else if (m->by_proposal && waits_anew) {
		m->gather_at = m->now;
		await_leases(m);
	}
	return v;
}

enum cn_verdict cn_proposed_recovery(struct cn_memb *m, const struct cn_memb_event *ev)
{
	enum cn_verdict v = cn_proposed_keep(m, ev);

	if (m->by_proposal && !cn_proc_set_within(&m->fresh, &m->chosen)) {
		cn_recovery_interrupt(m, CN_CAUSE_DETECTOR, 0);
	}
	return v;
}
