/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The outside of membership: one step is one look into the state table. What the states do stands
 * in gather.c, commit.c and recovery.c. Called by the control thread and by the simulator.
 */
#include "controlplane/membership/membership.h"

#include "controlplane/membership/memb_in.h"
#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/memb_state.h"
#include "controlplane/membership/recovery.h"
#include "controlplane/membership/state_table.h"
#include "rings/base/assert.h"

#include <string.h>

static size_t own_size(void)
{
	return CN_ALIGN_UP(sizeof(struct cn_memb), (size_t)CN_CACHE_LINE);
}

size_t cn_memb_size(const struct cn_memb_conf *conf)
{
	struct cn_totem_conf tc;

	cn_recovery_conf(conf, &tc);
	return own_size() + cn_totem_size(&tc);
}

struct cn_memb *cn_memb_init(
	void *mem, const struct cn_memb_conf *conf, const struct cn_memb_ops *ops, void *env)
{
	struct cn_memb *m = mem;
	struct cn_totem_conf tc;
	struct cn_ring *first;

	cn_assert(conf->size == sizeof *conf && conf->totem.me != 0);
	memset(m, 0, sizeof *m);
	m->conf = *conf;
	m->ops = ops;
	m->env = env;
	m->state = CN_STATE_START;
	m->random = conf->seed;
	m->hearing.me = conf->totem.me;
	m->chosen = (struct cn_proc_set){.n = 1, .id = {conf->totem.me}};
	m->send_at = m->join_at = m->consensus_at = CN_NEVER;
	m->loss_at = m->retransmit_at = CN_NEVER;
	cn_memb_saw_seq(m, conf->ring_seq);
	m->conf.ring_seq = m->seen_seq; /* what a damaged file says is not believed either */
	first = ops->ring_alloc(env);
	if (first == NULL) {
		return NULL;
	}
	cn_memb_out_keep(m, first);
	cn_recovery_conf(conf, &tc);
	m->rec = cn_totem_init((uint8_t *)mem + own_size(), &tc, &cn_recovery_ops, m);
	return m;
}

bool cn_memb_fini(struct cn_memb *m, struct cn_effects *ret)
{
	struct cn_ring *ring = cn_totem_release(m->rec);
	bool done;

	ret->n = 0;
	m->out = ret;
	if (ring != NULL) {
		cn_memb_out_bury(m, ring);
		m->ops->install_free(m->env, m->r.install);
		m->r.install = NULL;
	}
	if (m->old != NULL) {
		cn_memb_out_bury(m, m->old);
		m->old = NULL;
	}
	done = cn_memb_out_drain(m);
	while (done && m->n_spare != 0) {
		m->ops->ring_free(m->env, m->spare[--m->n_spare]);
	}
	m->out = NULL;
	return done;
}

void cn_memb_reconf(struct cn_memb *m, const struct cn_memb_conf *conf)
{
	uint64_t ring_seq = m->conf.ring_seq; /* the interface may still have to come */
	struct cn_totem_conf tc;

	cn_assert(conf->size == sizeof *conf && conf->totem.me == m->conf.totem.me);
	m->conf = *conf;
	m->conf.ring_seq = ring_seq;
	cn_recovery_conf(conf, &tc);
	cn_totem_reconf(m->rec, &tc);
}

enum cn_verdict cn_memb_step(
	struct cn_memb *m, const struct cn_memb_event *ev, cn_ns now, struct cn_effects *ret)
{
	enum cn_memb_class class = CN_ON_N;
	enum cn_verdict v;

	ret->n = 0;
	m->out = ret;
	m->now = now;
	m->frame = ev->frame;
	if (m->frame != NULL) {
		m->frame->refs = 1; /* it comes with one holder: us */
	}
	v = cn_memb_in_class(m, ev, &class);
	if (v == CN_OK) {
		v = cn_state_table_row(m->state)->cells[class].handler(m, ev);
	}
	if (m->frame != NULL) {
		cn_memb_out_put(m, m->frame);
		m->frame = NULL;
	}
	if (ev->frame != NULL) {
		m->stats.verdict[v]++;
	}
	(void)cn_memb_out_drain(m); /* the deadline says whether something is left */
	m->out = NULL;
	return v;
}

void cn_memb_move(struct cn_memb *m, enum cn_memb_state to, enum cn_memb_cause cause, uint32_t a)
{
	enum cn_memb_state from = m->state;

	cn_assert(cn_state_table_may(from, to));
	m->state = to;
	cn_memb_out_trace(m, from, cause, a);
}

uint64_t cn_memb_seq_top(const struct cn_memb *m)
{
	return CN_MAX(m->seen_seq, CN_MEMB_SEQ_FREE) + CN_MEMB_SEQ_JUMP;
}

void cn_memb_saw_seq(struct cn_memb *m, uint64_t seq)
{
	m->seen_seq = CN_MAX(m->seen_seq, CN_MIN(seq, cn_memb_seq_top(m)));
}

/* splitmix64: one word of state, any seed will do. */
uint64_t cn_memb_random(struct cn_memb *m)
{
	uint64_t z = m->random += 0x9E3779B97F4A7C15u;

	z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
	z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
	return z ^ (z >> 31);
}

cn_ns cn_memb_deadline(const struct cn_memb *m)
{
	cn_ns d = m->n_dying != 0 ? m->now : CN_NEVER;

	d = cn_ns_min(d, cn_ns_min(m->send_at, m->join_at));
	d = cn_ns_min(d, cn_ns_min(m->consensus_at, m->loss_at));
	d = cn_ns_min(d, m->retransmit_at);
	return cn_ns_min(d, cn_totem_deadline(m->rec));
}

enum cn_memb_state cn_memb_state(const struct cn_memb *m)
{
	return m->state;
}

const char *cn_memb_state_name(enum cn_memb_state s)
{
	return s < CN_STATE_N ? cn_state_table_row(s)->name : "?";
}

const char *cn_memb_cause_name(enum cn_memb_cause c)
{
	static const char *const names[] = {
		[CN_CAUSE_CONSENSUS_TIMEOUT] = "consensus timeout",
		[1] = NULL,
		[CN_CAUSE_TOKEN_LOST] = "token lost",
		[CN_CAUSE_TOKEN_LOST_GATHER] = "no commit token after consensus",
		[CN_CAUSE_TOKEN_LOST_COMMIT] = "commit token lost",
		[CN_CAUSE_TOKEN_LOST_RECOVERY] = "token lost in recovery",
		[CN_CAUSE_FAIL_RECV] = "this node failed to receive messages",
		[CN_CAUSE_FOREIGN] = "message from another ring",
		[CN_CAUSE_FOREIGN_GATHER] = "message from another ring while gathering",
		[CN_CAUSE_MERGE] = "another ring was found",
		[CN_CAUSE_MERGE_GATHER] = "another ring was found while gathering",
		[CN_CAUSE_JOIN] = "JOIN with a different member list",
		[CN_CAUSE_JOIN_OPERATIONAL] = "JOIN from a member",
		[CN_CAUSE_JOIN_COMMIT] = "JOIN from a member during COMMIT",
		[CN_CAUSE_JOIN_RECOVERY] = "JOIN from a member during RECOVERY",
		[CN_CAUSE_IFACE] = "network interface changed",
		[CN_CAUSE_HOLE] = "no member can retransmit a lost message",
		[CN_CAUSE_SUSPECT] = "the transport lost a member",
		[CN_CAUSE_ORDER] = "requested by this node",
		[CN_CAUSE_CONSENSUS] = "consensus reached, this node is the representative",
		[CN_CAUSE_COMMIT_TOKEN] = "commit token",
		[CN_CAUSE_RECOVERED] = "ring complete",
		[CN_CAUSE_LEAVE] = "this node leaves",
		[CN_CAUSE_DISK_LATE] = "the ring id is not on this node's disk yet",
		[CN_CAUSE_DISK_DONE] = "the ring id is on this node's disk",
		[CN_CAUSE_FAILURE] = "token lost with a failed member",
		[CN_CAUSE_DETECTOR] = "the failure detector changed the member list",
		[CN_CAUSE_OWED_OFFER] = "this node must first deliver a message by itself",
		[CN_CAUSE_DISK_FAILED] = "this node's disk cannot store the ring id",
	};
	const char *name = (size_t)c < CN_ARRAY_LEN(names) ? names[c] : NULL;

	return name != NULL ? name : "?";
}

const struct cn_memb_stats *cn_memb_stats(const struct cn_memb *m)
{
	return &m->stats;
}

const struct cn_hearing *cn_memb_hearing(const struct cn_memb *m)
{
	return &m->hearing;
}

uint64_t cn_memb_ring_seq(const struct cn_memb *m)
{
	return m->seen_seq;
}

bool cn_memb_waits_for_disk(const struct cn_memb *m)
{
	return m->disk_late;
}

void cn_memb_check(const struct cn_memb *m)
{
	bool gathering = m->state == CN_STATE_GATHER;
	const struct cn_ring *ring = cn_totem_ring(m->rec);

	cn_assert(m->state < CN_STATE_N && m->out == NULL && m->frame == NULL);
	cn_proc_set_check(&m->proc);
	cn_proc_set_check(&m->failed);
	cn_proc_set_check(&m->agreed);
	cn_proc_set_check(&m->memb);
	cn_proc_set_check(&m->fresh);
	cn_proc_set_check(&m->suspects);
	cn_proc_set_check(&m->owed);
	cn_assert(m->old == NULL || cn_proc_set_within(&m->owed, &m->memb));
	cn_assert(m->n_spare <= CN_MEMB_SPARES && m->n_dying <= CN_MEMB_DYING);
	cn_assert(m->seen_seq >= m->ring_id.seq);
	cn_assert((m->join_at != CN_NEVER) == (gathering && !m->disk_late));
	cn_assert((ring != NULL) == (m->state == CN_STATE_RECOVERY));
	cn_assert((m->r.install != NULL) == (m->state == CN_STATE_RECOVERY));
	cn_assert(!m->disk_late || gathering || m->state == CN_STATE_RECOVERY);
	cn_assert(!m->disk_late || (m->persisted < m->ring_id.seq && !m->disk_failed));
	cn_assert(m->persisted <= m->persisting);
	if (gathering) {
		cn_assert(cn_proc_set_has(&m->proc, m->conf.totem.me));
		cn_assert(cn_proc_set_has(&m->agreed, m->conf.totem.me));
		cn_assert(cn_proc_set_within(&m->agreed, &m->proc));
	}
	if (m->state == CN_STATE_OPERATIONAL || m->state == CN_STATE_LEFT) {
		cn_assert(m->old == NULL);
	}
	if (m->old != NULL) {
		cn_ring_check(m->old);
		cn_assert(cn_ring_id_equal(&m->old->id, &m->old_id));
	}
	if (ring != NULL) {
		cn_ring_check(ring);
		cn_assert(cn_ring_id_equal(&ring->id, &m->ring_id));
	}
}
