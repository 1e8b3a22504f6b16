/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Q1 to Q6, the predicates of runs with untidy faults; see untidy.h. They look at the running
 * nodes whenever a view comes into effect, and many times in each heartbeat interval.
 */
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/untidy.h"

/** Looks in a heartbeat interval. */
#define LOOKS 16u
/** Q4: changes of the others' ring, and token timeouts without one, that a lasting fault costs. */
#define CHANGES_MAX  5u
#define RINGLESS_MAX 2u

static unsigned long ms(cn_ns time)
{
	return (unsigned long)(time / CN_MS(1));
}

static uint32_t all_nodes(const struct cn_untidy *u)
{
	return (1u << u->sim->opt.n_nodes) - 1;
}

/** Have these nodes, and the paths between them, had no fault for one and a half timeouts? */
static bool is_sound(const struct cn_untidy *u, uint32_t set)
{
	const struct cn_sim *s = u->sim;

	for (uint32_t a = 0; a < s->opt.n_nodes; a++) {
		for (uint32_t b = 0; b <= a && (set >> a & 1) != 0; b++) {
			if ((set >> b & 1) != 0 && u->sound_from[a][b] != 0 &&
				u->sound_from[a][b] + s->opt.silence * 3 / 2 > s->now) {
				return false;
			}
		}
	}
	return true;
}

/** Is the quorum with a ring that lacks the node? Where faults are on any node and path, one that
 * stays with any ring will do: the node may have given way to a set that a further fault broke. */
static bool is_quorum_elsewhere(const struct cn_untidy *u, uint32_t idx)
{
	bool elsewhere = u->node[idx].outvoted_by != 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		elsewhere |= u->sim->node[i]->up && v->quorate &&
			     ((v->members >> idx & 1) == 0 || u->kind == CN_UNTIDY_ANY);
	}
	return elsewhere;
}

/** Q2, as a node loses quorum. */
static void on_quorum_lost(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *v = &u->votes.voter[idx];
	/* A quorum that is lowered too late does not count; see docs/limits.md. */
	const struct cn_vote *rule = v->lowered_late ? &v->unlowered : &v->settled;

	if ((u->keepers >> idx & 1) != 0) {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses a quorum that it can keep", ms(u->sim->now),
			idx + 1);
	}
	for (uint32_t set = 1; set <= all_nodes(u) && !is_quorum_elsewhere(u, idx); set++) {
		if ((set >> idx & 1) != 0 && is_sound(u, set) &&
			cn_votes_would_have(&u->votes, rule, set)) {
			u->node[idx].wronged_at = u->sim->now;
		}
	}
}

/**
 * Must a node give way to a newer ring that has quorum without it? Not if votequorum's options give
 * the rest of its own ring a quorum too, and a quorum device has timeouts of its own. Leases bind
 * only the daemons that the node has shared its ring with.
 */
static bool must_give_way(
	const struct cn_untidy *u, const struct cn_voter *v, const struct cn_voter *winner)
{
	bool shared = false;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		shared |= ((v->members & winner->members) >> i & 1) != 0 &&
			  u->votes.voter[i].started_at < v->activated_at;
	}
	return shared && v->quorate && v->ring_seq < winner->ring_seq &&
	       u->option != CN_UNTIDY_DEVICE &&
	       !cn_votes_would_have(&u->votes, v->syncing ? &v->settled : &v->vote,
		       all_nodes(u) & ~winner->members);
}

/** A ring has quorum: the nodes outside it must lose theirs, and are not wronged. */
static void on_quorum(struct cn_untidy *u, const struct cn_voter *winner)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if ((winner->members >> i & 1) != 0) {
			continue;
		}
		u->node[i].wronged_at = 0;
		if (u->sim->node[i]->up && must_give_way(u, &u->votes.voter[i], winner)) {
			u->node[i].outvoted_by = CN_MAX(u->node[i].outvoted_by, winner->ring_seq);
		}
	}
}

/** Are all faults one node's, and do the other nodes have the votes without it? */
static bool has_culprit(const struct cn_untidy *u)
{
	const struct cn_votes *v = &u->votes;

	return (u->kind == CN_UNTIDY_CULPRIT || u->kind == CN_UNTIDY_LASTING) &&
	       v->conf.expected - v->conf.device_votes - v->weight[u->culprit] >
		       v->conf.expected / 2;
}

/** Q3, as the view of a sound node comes into effect. */
static void check_left_out(struct cn_untidy *u, uint32_t idx)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if (i != u->culprit && u->sound_from[i][i] == 0 &&
			(u->votes.voter[idx].members >> i & 1) == 0) {
			cn_check_fail(&u->sim->check, "Q3", CN_TRACE_NONE,
				"at %lu ms node %u leaves node %u out, but the faults are node "
				"%u's",
				ms(u->sim->now), idx + 1, i + 1, u->culprit + 1);
		}
	}
}

/** Q6. Q2 takes a node for sound only some time after its start. */
static void check_rejoined(struct cn_untidy *u, uint32_t idx, bool was_quorate)
{
	const struct cn_voter *v = &u->votes.voter[idx];
	struct cn_untidy_node *node = &u->node[idx];
	cn_ns now = u->sim->now;

	if (!was_quorate && v->quorate && v->members == all_nodes(u) && now >= u->end &&
		v->started_at > u->struck_at) {
		node->rejoined_at = now;
	} else if (was_quorate && !v->quorate && node->rejoined_at > u->struck_at) {
		cn_check_fail(&u->sim->check, "Q6", CN_TRACE_NONE,
			"node %u rejoins at %lu ms, and loses quorum at %lu ms without a fault",
			idx + 1, ms(node->rejoined_at), ms(now));
	}
}

static void on_activated(void *env, uint32_t idx, bool was_quorate)
{
	struct cn_untidy *u = env;
	const struct cn_voter *v = &u->votes.voter[idx];
	struct cn_untidy_node *node = &u->node[idx];

	check_rejoined(u, idx, was_quorate);
	if (was_quorate && !v->quorate) {
		on_quorum_lost(u, idx);
	}
	node->outvoted_by = 0;
	node->outvoted_for = 0;
	if (v->quorate) {
		on_quorum(u, v);
	}
	if (u->sim->now > u->begin && has_culprit(u) && idx != u->culprit &&
		u->sound_from[idx][idx] == 0) {
		check_left_out(u, idx);
		node->changes++;
	}
}

/** Has the node installed one ring with all that have outvoted it? They are one side again, though
 * loss may delay that ring's view. */
static bool has_merged(const struct cn_untidy *u, uint32_t idx)
{
	uint32_t n_winners = 0;
	uint32_t n_merged = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		if (v->quorate && v->ring_seq == u->node[idx].outvoted_by) {
			n_winners++;
			n_merged += cn_ring_id_equal(&v->forming, &u->votes.voter[idx].forming);
		}
	}
	return n_winners != 0 && n_merged == n_winners;
}

/** Q1. The node forms a ring by itself in a few turns of its planes. */
static void check_overlap(struct cn_untidy *u, uint32_t idx, cn_ns step)
{
	const struct cn_sim_options *o = &u->sim->opt;
	struct cn_untidy_node *node = &u->node[idx];

	if (node->outvoted_by == 0 || !u->votes.voter[idx].quorate ||
		!cn_node_runs(u->sim->node[idx]) || has_merged(u, idx)) {
		return;
	}
	node->outvoted_for += step;
	u->worst_overlap = CN_MAX(u->worst_overlap, node->outvoted_for);
	if (node->outvoted_for > o->interval * 3 / 2 + 2 * step) {
		cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE,
			"at %lu ms node %u has quorum, %lu ms after ring %lu got it",
			ms(u->sim->now), idx + 1, ms(node->outvoted_for),
			(unsigned long)node->outvoted_by);
		node->outvoted_by = 0;
	}
}

/** Q2. The other set may wait for one timeout, and a new fault may keep it from forming. */
static void check_wronged(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;
	struct cn_untidy_node *node = &u->node[idx];

	if (node->wronged_at != 0 && u->struck_at > node->wronged_at) {
		node->wronged_at = 0;
	} else if (node->wronged_at != 0 &&
		   s->now > node->wronged_at + s->opt.silence + 2 * s->opt.interval) {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses quorum, although a sound set with it has the "
			"votes",
			ms(node->wronged_at), idx + 1);
		node->wronged_at = 0;
	}
}

static void look(void *env, uint64_t step)
{
	struct cn_untidy *u = env;
	struct cn_sim *s = u->sim;

	if (s->closing) {
		return;
	}
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		const struct cn_node *n = s->node[i];

		check_overlap(u, i, step);
		check_wronged(u, i);
		if (n->up && s->now > u->begin &&
			cn_memb_state(cn_effects_memb(n->effects)) != CN_STATE_OPERATIONAL) {
			u->node[i].ringless_for += step;
		}
	}
	cn_sim_at(s, s->now + step, look, u, step);
}

void cn_check_quorum_begin(struct cn_untidy *u)
{
	u->votes.activated = on_activated;
	u->votes.env = u;
	cn_sim_at(u->sim, 0, look, u, u->sim->opt.interval / LOOKS);
}

/** Q4, at the end of a lasting fault. A hung node is missed only after a few seconds. */
static void check_harm(struct cn_untidy *u)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_untidy_node *node = &u->node[i];

		if (i != u->culprit && u->sound_from[i][i] == 0 &&
			(node->changes > CHANGES_MAX ||
				node->ringless_for > RINGLESS_MAX * u->sim->opt.silence)) {
			cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE,
				"node %u costs node %u %u changes, and %lu ms without a ring",
				u->culprit + 1, i + 1, node->changes, ms(node->ringless_for));
		}
	}
}

static bool is_whole(const struct cn_untidy *u)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		if (!u->sim->node[i]->up || v->members != all_nodes(u) || !v->quorate) {
			return false;
		}
	}
	return true;
}

void cn_check_quorum_end(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;
	cn_ns deadline = u->end + u->whole_within;

	cn_sim_until(s, CN_MAX(s->now, u->end));
	if (u->kind == CN_UNTIDY_LASTING && has_culprit(u)) {
		check_harm(u);
	}
	while (!is_whole(u) && s->now < deadline && s->n_events < s->max_events) {
		cn_sim_until(s, s->now + s->opt.interval);
	}
	if (!is_whole(u)) {
		cn_check_fail(&s->check, "Q5", CN_TRACE_NONE,
			"the ring is not whole %lu ms after the last fault", ms(s->now - u->end));
	}
	cn_sim_until(s, s->now + s->opt.silence * 3 / 2); /* for what Q2 still waits for */
}
