/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Q2 to Q11, the predicates on availability in runs with untidy faults; see untidy.h. They look at
 * the running nodes whenever a view comes into effect, and many times in each heartbeat interval.
 */
#include "controlplane/engines/votequorum/vote_outlook.h"
#include "dataplane/core/core_state.h"
#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/rates.h"
#include "tests/sim/quorum/soundness.h"

/** Looks in a heartbeat interval. */
#define LOOKS 16u
/** Q4: changes of the others' ring, and token timeouts without one, that a lasting fault costs. */
#define CHANGES_MAX  5u
#define RINGLESS_MAX 2u
/** Q4: timeouts without a ring that heavy loss can explain. A patient ring counts at most
 * totem.token of each gap as loss, so it may need six gaps to find a path lossy. */
#define RINGLESS_KNOWN (RINGLESS_MAX + 6u)
/** Two of the commit token, four of the recovery, and three of the synchronisation. */
#define ROTATIONS_TO_FORM 9u

/** @return the time on the wire that a ring takes to form, where that can exceed a timeout. */
static cn_ns time_to_form(const struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	cn_ns rotation = o->n_nodes * (o->latency + o->jitter + o->plane_delay);

	return cn_scale_is_large(o->n_nodes) ? ROTATIONS_TO_FORM * rotation : 0;
}

/** Has a ring without the node got quorum, which is not older than the node's last with quorum? */
static bool is_outvoted(const struct cn_untidy_node *node)
{
	return node->missed_seq >= node->quorum_seq;
}

/** Does a ring without the node have quorum on all its members, which run and are forming no other?
 * It can be older than the node's own where an option allows two quorums. */
static bool is_quorum_elsewhere(const struct cn_untidy *u, uint32_t idx)
{
	for (uint32_t a = 0; a < u->sim->opt.n_nodes; a++) {
		const struct cn_voter *first = &u->votes.voter[a];
		uint64_t settled = 0;

		for (uint32_t b = 0; b < u->sim->opt.n_nodes; b++) {
			const struct cn_voter *v = &u->votes.voter[b];
			bool same = cn_voter_claims(v) && !v->syncing &&
				    cn_ring_id_equal(&v->forming, &first->forming);

			settled |= (uint64_t)(same && b != idx && cn_node_runs(u->sim->node[b]))
				   << b;
		}
		if (settled != 0 && settled == first->members) {
			return true;
		}
	}
	return false;
}

/** @return for how long after its cause a node may lose quorum: Q1's bound. */
static cn_ns time_to_give_way(const struct cn_untidy *u)
{
	return u->sim->opt.interval * 3 / 2;
}

/**
 * A sweep of new seeds excuses a few violations whose text ends in CN_UNTIDY_HEAVY_LOSS. Only those
 * during such loss may have these words, or a new fault with the same symptom would pass too.
 *
 * @return the end of the text of a violation at this time
 */
static const char *cause_at(const struct cn_untidy *u, cn_ns at)
{
	return at >= u->lossy_from && at < u->lossy_until ? CN_UNTIDY_HEAVY_LOSS : "";
}

/** Q2, when no ring has got the quorum that a node of a sound set has lost. */
static void judge_wronged(struct cn_untidy *u, uint32_t idx)
{
	if (cn_rates_apply(u)) {
		u->marks[CN_SEEN_WRONGED]++;
	} else {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses quorum, although a sound set with it has the "
			"votes%s",
			ms(u->node[idx].wronged_at), idx + 1, cause_at(u, u->node[idx].wronged_at));
	}
	u->node[idx].wronged_at = 0;
}

/** Q2, as a node loses the quorum that it had by this rule. */
static void on_quorum_lost(struct cn_untidy *u, uint32_t idx, const struct cn_vote *rule)
{
	if ((u->keepers >> idx & 1) != 0) {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses a quorum that it can keep", ms(u->sim->now),
			idx + 1);
	}
	if (u->node[idx].wronged_at != 0 || (u->losers >> idx & 1) != 0 ||
		!cn_has_sound_quorum(u, idx, rule)) {
		return;
	}
	if (is_outvoted(&u->node[idx]) || is_quorum_elsewhere(u, idx)) {
		u->marks[CN_SEEN_OUTVOTED]++;
	} else {
		u->node[idx].wronged_at = u->sim->now;
	}
}

/** A ring has quorum, so the nodes outside it were right to give theirs up. */
static void on_quorum(struct cn_untidy *u, const struct cn_voter *winner)
{
	for (uint64_t out = all_nodes(u) & ~winner->members; out != 0; out &= out - 1) {
		struct cn_untidy_node *node = &u->node[__builtin_ctzl(out)];

		node->missed_seq = CN_MAX(node->missed_seq, winner->ring_seq);
		if (node->wronged_at != 0 && is_outvoted(node)) {
			u->marks[CN_SEEN_OUTVOTED]++;
			node->wronged_at = 0;
		}
	}
}

/** Q2. The set that the node has given way to may wait for one timeout, for another's lease. */
static void check_wronged(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;
	cn_ns wronged_at = u->node[idx].wronged_at;

	if (wronged_at != 0 &&
		s->now > wronged_at + s->opt.patience + 2 * s->opt.interval + time_to_form(u)) {
		judge_wronged(u, idx);
	}
}

/** Has a sound node chosen the culprit, with no loss to be seen on its paths within that choice? */
static bool trusts_culprit(const struct cn_untidy *u, const struct cn_detector *d)
{
	return d->me != u->culprit && cn_node_set_has(&d->choice, u->culprit) &&
	       (d->paths.unsound[u->culprit].word[0] & d->choice.word[0]) == 0;
}

/** Q10 */
static void check_alarms(struct cn_untidy *u, const struct cn_detector *d)
{
	bool is_ordinary = u->kind == CN_UNTIDY_OUTAGES || u->kind == CN_UNTIDY_BLIPS;
	bool has_one_quorum = u->sole_quorum ||
			      (is_ordinary && !d->rule.may_split && u->option != CN_UNTIDY_DEVICE);

	for (uint32_t i = 0; i < d->n && has_one_quorum && !u->is_operated; i++) {
		if (cn_rival_is_second_quorum(d, i)) {
			cn_check_fail(&u->sim->check, "Q10", CN_TRACE_NONE,
				"at %lu ms node %u takes node %u for a second quorum",
				ms(u->sim->now), d->me + 1, i + 1);
		}
	}
}

void cn_check_quorum_detector(struct cn_untidy *u, const struct cn_detector *d)
{
	struct cn_untidy_node *node = &u->node[d->me];

	check_alarms(u, d);
	node->decided = d->resigned || cn_detector_has_decided(d, d->me);
	if (d->standing == CN_STANDING_WITHDRAWN) {
		node->withdrew_at = u->sim->now;
	}
	if (!cn_detector_has_decided(d, d->me) ||
		cn_foresee_quorum(d, &d->choice) == CN_FORESEE_NO) {
		return;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		if (trusts_culprit(u, d) && d->node[i].member && !cn_node_set_has(&d->choice, i) &&
			(!cn_node_set_has(&d->paths.working[u->culprit], i) ||
				cn_node_set_has(&d->paths.unsound[u->culprit], i))) {
			u->misjudged |= 1ul << i;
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
	uint64_t sound = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		sound |= (uint64_t)(i != u->culprit && u->sound_from[i][i] == 0) << i;
	}
	if ((sound & ~u->votes.voter[idx].members) == 0) {
		u->misjudged &= ~(1ul << idx);
		u->node[idx].withdrew_at = 0;
	}
	for (uint64_t out = sound & ~u->votes.voter[idx].members; out != 0; out &= out - 1) {
		uint32_t i = (uint32_t)__builtin_ctzl(out);
		cn_ns withdrew_at = CN_MAX(u->node[i].withdrew_at, u->node[idx].withdrew_at);

		if (withdrew_at + time_to_give_way(u) > u->sim->now &&
			2 * cn_votes_of(&u->votes, sound) <= u->votes.conf.expected) {
			u->marks[CN_SEEN_WITHDREW]++;
		} else if ((u->misjudged & (1ul << i | 1ul << idx)) != 0) {
			u->marks[CN_SEEN_MISJUDGED]++;
		} else {
			cn_check_fail(&u->sim->check, "Q3", CN_TRACE_NONE,
				"at %lu ms node %u leaves node %u out, for node %u's faults",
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
		if (cn_rates_apply(u)) {
			u->marks[CN_SEEN_WRONGED]++;
			return;
		}
		cn_check_fail(&u->sim->check, "Q6", CN_TRACE_NONE,
			"node %u rejoins at %lu ms, and loses quorum at %lu ms without a fault",
			idx + 1, ms(node->rejoined_at), ms(now));
	}
}

/** Q11. Corosync's links need two pings, which are a quarter of totem.token apart. */
static void check_returned(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;
	const struct cn_voter *v = &u->votes.voter[idx];
	struct cn_untidy_node *own = &u->node[idx];

	for (uint32_t i = 0; i < s->opt.n_nodes && own->returns_at == 0; i++) {
		const struct cn_untidy_node *node = &u->node[i];
		bool is_member = (v->members >> i & 1) != 0;
		bool is_early = s->now < node->returns_at + s->opt.silence / 2;

		if (node->returns_at != 0 && (!is_member || is_early)) {
			cn_check_fail(&u->sim->check, "Q11", CN_TRACE_NONE,
				"at %lu ms node %u has a ring %s node %u, which starts at %lu ms",
				ms(s->now), idx + 1, is_member ? "with" : "without", i + 1,
				ms(node->returns_at));
		}
	}
	if (v->members != 1ul << idx && s->now >= own->returns_at + s->opt.silence / 2) {
		own->returns_at = 0;
	}
}

static void on_activated(void *env, uint32_t idx, bool was_quorate)
{
	struct cn_untidy *u = env;
	const struct cn_voter *v = &u->votes.voter[idx];
	struct cn_untidy_node *node = &u->node[idx];

	check_rejoined(u, idx, was_quorate);
	check_returned(u, idx);
	if (was_quorate && !v->quorate) {
		on_quorum_lost(u, idx, &v->settled);
	}
	cn_check_fencing_view(u, idx);
	if (cn_voter_claims(v)) {
		cn_check_fencing_claim(u, idx);
	}
	if ((u->together >> idx & 1) != 0 && (u->together & ~v->members) != 0) {
		cn_check_fail(&u->sim->check, "Q8", CN_TRACE_NONE,
			"at %lu ms node %u drops a member that it can keep", ms(u->sim->now),
			idx + 1);
	}
	if (v->quorate && node->wronged_at != 0) {
		judge_wronged(u, idx);
	}
	if (v->quorate) {
		node->quorum_seq = v->ring_seq;
		on_quorum(u, v);
	}
	if (u->sim->now > u->begin && has_culprit(u) && idx != u->culprit &&
		u->sound_from[idx][idx] == 0) {
		check_left_out(u, idx);
		node->changes++;
	}
}

static void on_suspended(void *env, uint32_t idx)
{
	struct cn_untidy *u = env;
	const struct cn_voter *v = &u->votes.voter[idx];

	u->marks[CN_SEEN_YIELDED] += v->suspended;
	if (cn_voter_claims(v)) {
		u->marks[CN_SEEN_RESUMED]++;
		cn_check_fencing_claim(u, idx);
	} else {
		on_quorum_lost(u, idx, v->syncing ? &v->settled : &v->vote);
	}
}

/** Does every daemon run, with a recent heartbeat of each node that it has not given up? */
static bool are_rows_current(const struct cn_sim *s)
{
	for (uint32_t a = 0; a < s->opt.n_nodes; a++) {
		const struct cn_detector *d = s->node[a]->up ? s->node[a]->core->detector : NULL;

		for (uint32_t b = 0; d != NULL && b < d->n; b++) {
			if (!cn_node_runs(s->node[a]) ||
				(d->node[b].unicast_at != 0 &&
					d->node[b].heartbeat_at + s->opt.interval * 9 / 8 <
						d->awake_at)) {
				return false;
			}
		}
	}
	return true;
}

/** Q7 */
static void check_decided(struct cn_untidy *u, uint32_t idx, cn_ns step)
{
	const struct cn_sim *s = u->sim;
	struct cn_untidy_node *node = &u->node[idx];
	bool chooses = s->node[idx]->up && s->node[idx]->core->detector != NULL;
	bool overdue = chooses && !node->decided && s->now > u->begin && are_rows_current(s);

	node->undecided_for = overdue ? node->undecided_for + step : 0;
	if (node->undecided_for > s->opt.patience + 2 * s->opt.interval) {
		cn_check_fail(&u->sim->check, "Q7", CN_TRACE_NONE,
			"at %lu ms node %u has still not decided", ms(s->now), idx + 1);
		node->undecided_for = 0;
	}
}

static void look(void *env, uint64_t step)
{
	struct cn_untidy *u = env;
	struct cn_sim *s = u->sim;

	if (s->closing || u->is_operated) {
		return;
	}
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		const struct cn_node *n = s->node[i];

		cn_check_fencing_step(u, i, step);
		check_wronged(u, i);
		check_decided(u, i, step);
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
	u->votes.suspended = on_suspended;
	u->votes.env = u;
	cn_rates_begin(u);
	cn_sim_at(u->sim, 0, look, u, u->sim->opt.interval / LOOKS);
}

/** Q4, at the end of a lasting fault. A hung node is missed only after a few seconds. */
static void check_harm(struct cn_untidy *u)
{
	/* Like Corosync, a patient ring takes a flapping node back each time, and waits for it
	 * again. */
	uint32_t n_returns = u->sim->opt.patience > u->sim->opt.silence ? u->n_flaps : 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_untidy_node *node = &u->node[i];
		bool is_restless = node->changes > CHANGES_MAX + 2 * n_returns;
		bool is_known = !is_restless && u->timeout > u->sim->opt.silence &&
				node->ringless_for <= RINGLESS_KNOWN * u->timeout;

		if (i != u->culprit && u->sound_from[i][i] == 0 &&
			(is_restless || node->ringless_for > (RINGLESS_MAX + n_returns) *
								     u->sim->opt.patience)) {
			cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE,
				"node %u costs node %u %u changes, and %lu ms without a ring%s",
				u->culprit + 1, i + 1, node->changes, ms(node->ringless_for),
				is_known ? cause_at(u, u->begin) : "");
		}
	}
}

static bool is_whole(const struct cn_untidy *u)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		if (!u->sim->node[i]->up || v->members != all_nodes(u) || !cn_voter_claims(v)) {
			return false;
		}
	}
	return true;
}

void cn_check_quorum_end(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;
	cn_ns deadline = u->end + u->whole_within + time_to_form(u);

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
	cn_sim_until(s, s->now + s->opt.patience * 3 / 2 + time_to_form(u)); /* for Q2's verdicts */
}
