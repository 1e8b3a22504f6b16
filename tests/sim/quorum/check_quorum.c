/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Q1 to Q7, the predicates of runs with untidy faults; see untidy.h. They look at the running
 * nodes whenever a view comes into effect, and many times in each heartbeat interval.
 */
#include "controlplane/engines/votequorum/vote_outlook.h"
#include "dataplane/core/core_state.h"
#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/untidy.h"

/** Looks in a heartbeat interval. */
#define LOOKS 16u
/** Q4: changes of the others' ring, and token timeouts without one, that a lasting fault costs. */
#define CHANGES_MAX  5u
#define RINGLESS_MAX 2u
/** Two of the commit token, four of the recovery, and three of the synchronisation. */
#define ROTATIONS_TO_FORM 9u

static unsigned long ms(cn_ns time)
{
	return (unsigned long)(time / CN_MS(1));
}

static uint64_t all_nodes(const struct cn_untidy *u)
{
	return (1ul << u->sim->opt.n_nodes) - 1;
}

/** @return for how long after its end a fault can show in the detectors' view. */
static cn_ns aftermath(const struct cn_untidy *u)
{
	return u->sim->opt.silence * 3 / 2;
}

/** @return the time on the wire that a ring takes to form, where that can exceed a timeout. */
static cn_ns time_to_form(const struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	cn_ns rotation = o->n_nodes * (o->latency + o->jitter + o->plane_delay);

	return cn_scale_is_large(o->n_nodes) ? ROTATIONS_TO_FORM * rotation : 0;
}

/** @return the nodes whose paths to this one have had no fault, nor its aftermath, from `at` on;
 * nor have the two ends. */
static uint64_t sound_peers(const struct cn_untidy *u, uint32_t a, cn_ns at)
{
	uint64_t peers = 0;

	for (uint32_t b = 0; b < u->sim->opt.n_nodes; b++) {
		cn_ns ends = CN_MAX(u->sound_from[a][a], u->sound_from[b][b]);
		cn_ns from = CN_MAX(ends, u->sound_from[a][b]);

		peers |= (uint64_t)(from == 0 || from + aftermath(u) <= at) << b;
	}
	return peers;
}

/** @return the nodes of the set that have a fault within it. */
static uint64_t faulty_nodes(const struct cn_untidy *u, uint64_t set, cn_ns at)
{
	uint64_t faulty = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		faulty |= (set >> i & 1) != 0 ? set & ~sound_peers(u, i, at) : 0;
	}
	return faulty;
}

static uint32_t votes_of(const struct cn_untidy *u, uint64_t set)
{
	uint32_t votes = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		votes += (set >> i & 1) != 0 ? u->votes.weight[i] : 0;
	}
	return votes;
}

/** Would the set have quorum with the device's vote, which goes to node 1, but not without? */
static bool lacks_only_device(const struct cn_untidy *u, uint64_t set)
{
	return u->option == CN_UNTIDY_DEVICE && (set & 1) == 0 &&
	       votes_of(u, set) == u->votes.conf.expected / 2;
}

/** Is the node in a sound subset of `among` that has quorum by this rule, and at least so many
 * votes? A large cluster has too many sets to try those that lack a node without any fault. */
static bool has_sound_quorum_among(const struct cn_untidy *u, uint32_t idx, uint64_t among,
	const struct cn_vote *rule, uint32_t least)
{
	cn_ns now = u->sim->now;
	uint64_t peers = sound_peers(u, idx, now) & among;
	uint64_t optional = cn_scale_is_large(u->sim->opt.n_nodes) ? faulty_nodes(u, peers, now)
								   : peers & ~(1ul << idx);
	uint64_t absent = 0;

	do {
		if (votes_of(u, peers & ~absent) >= least &&
			faulty_nodes(u, peers & ~absent, now) == 0 &&
			cn_votes_would_have(&u->votes, rule, peers & ~absent)) {
			return true;
		}
		absent = (absent - optional) & optional; /* the next subset */
	} while (absent != 0);
	return false;
}

static bool has_sound_quorum(
	const struct cn_untidy *u, uint32_t idx, const struct cn_vote *rule, uint32_t least)
{
	return has_sound_quorum_among(u, idx, all_nodes(u), rule, least);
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
			bool same = v->quorate && !v->syncing &&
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

/** @return the rule with only that node of auto_tie_breaker_node which the detector is told. */
static const struct cn_vote *with_one_tie_breaker(const struct cn_vote *rule)
{
	static struct cn_vote vote;

	vote = *rule;
	vote.conf.list[0] = cn_vote_outlook(rule).tie_node;
	vote.conf.n_list = CN_MIN(vote.conf.n_list, 1u);
	return &vote;
}

/** Does each sound quorum with the node need a tie breaker that no heartbeat announces? */
static bool needs_unknown_tie_breaker(const struct cn_untidy *u, uint32_t idx)
{
	const struct cn_vote *rule = &u->votes.voter[idx].settled;
	uint32_t tie = cn_vote_outlook(rule).tie_node;
	bool silent = tie != 0 && !u->votes.voter[tie - 1].quorate &&
		      u->node[tie - 1].lost_at + u->sim->opt.interval < u->sim->now;

	return !has_sound_quorum(
		u, idx, with_one_tie_breaker(rule), silent ? u->votes.conf.expected / 2 + 1 : 1);
}

/** @return for how long after its cause a node may lose quorum: Q1's bound. */
static cn_ns time_to_give_way(const struct cn_untidy *u)
{
	return u->sim->opt.interval * 3 / 2;
}

/** Does each sound quorum with the node need one that Totem has just removed, because the other end
 * of a faulty path accused it and a third node believed that? */
static bool needs_accused(const struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;
	uint64_t accused = 0;

	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		const struct cn_untidy_node *node = &u->node[i];

		if (node->accused_at != 0 && node->accused_at + s->opt.silence > s->now &&
			node->believed_at + time_to_give_way(u) > s->now) {
			accused |= 1ul << i;
		}
	}
	return (accused >> idx & 1) != 0 ||
	       !has_sound_quorum_among(u, idx, ~accused, &u->votes.voter[idx].settled, 1);
}

/** @return the set with the votes that a node chooses, or has left the quorum to; or 0. */
static uint64_t choice_of(const struct cn_detector *d)
{
	struct cn_node_set others = cn_detector_members(d);
	/* A node without quorum knows the tie breaker only from that one's heartbeats. */
	bool wins_tie = cn_detector_announces(d, d->me, CN_HEARTBEAT_CHOICE_WINS_TIE) &&
			d->node[d->me].head.choice_votes + 1 >= d->rule.needed;

	cn_node_set_put(&others, d->me, false);
	if (d->resigned && cn_foresee_quorum(d, &others) == CN_FORESEE_YES) {
		return others.word[0];
	}
	return wins_tie || cn_foresee_quorum(d, &d->choice) != CN_FORESEE_NO ? d->choice.word[0]
									     : 0;
}

/** Does the node choose a set with the votes that ranks above these nodes? */
static bool chooses_better(const struct cn_detector *d, uint64_t nodes)
{
	struct cn_clique chosen = cn_clique_of(&d->graph, &(struct cn_node_set){{choice_of(d)}});
	struct cn_clique left = cn_clique_of(&d->graph, &(struct cn_node_set){{nodes}});

	return cn_clique_beats(&chosen, &left);
}

/** @return what one of its nodes has made of the set that `loser` is to give way to. */
static enum cn_rival_fate fate_at(const struct cn_untidy *u, uint32_t idx, uint32_t loser)
{
	const struct cn_detector *d = u->sim->node[idx]->core->detector;
	uint64_t nodes = u->node[loser].rival.nodes;
	uint64_t faulty = nodes & ~sound_peers(u, idx, u->sim->now) & ~(1ul << idx);
	bool overlap = (faulty_nodes(u, all_nodes(u) & ~(1ul << loser), u->sim->now) & nodes) != 0;

	if ((faulty & ~d->graph.connected[d->me].word[0]) != 0) {
		return CN_RIVAL_BROKEN;
	}
	return overlap && chooses_better(d, nodes) ? CN_RIVAL_LEFT : CN_RIVAL_INTACT;
}

/** A sound peer of the node has decided on these nodes, or one still chooses them. */
static void watch_rival(struct cn_untidy *u, uint32_t idx, uint64_t nodes)
{
	struct cn_rival *rival = &u->node[idx].rival;
	cn_ns now = u->sim->now;

	if (u->node[idx].wronged_at == 0 &&
		(nodes != rival->nodes || rival->until + time_to_give_way(u) < now)) {
		*rival = (struct cn_rival){.nodes = nodes, .from = now};
	}
	if (nodes != rival->nodes) {
		return;
	}
	rival->until = now;
	for (uint32_t i = 0; i < u->sim->opt.n_nodes && rival->fate == CN_RIVAL_INTACT; i++) {
		if ((nodes >> i & 1) != 0) {
			rival->fate = u->sim->node[i]->up ? fate_at(u, i, idx) : CN_RIVAL_BROKEN;
		}
	}
}

/** A node's decision is a rival for the sound peers that it leaves out. Once they have lost quorum,
 * the set is watched for as long as any node chooses it. */
static void watch_choice(struct cn_untidy *u, uint32_t idx)
{
	uint64_t nodes = u->node[idx].choice;

	for (uint64_t out = all_nodes(u) & ~nodes; nodes != 0 && out != 0; out &= out - 1) {
		uint32_t i = (uint32_t)__builtin_ctzl(out);

		if (u->node[i].wronged_at != 0 ||
			(u->node[idx].decided && u->votes.voter[i].quorate &&
				(sound_peers(u, i, u->sim->now) >> idx & 1) != 0)) {
			watch_rival(u, i, nodes);
		}
	}
}

static bool is_still_chosen(const struct cn_untidy *u, const struct cn_rival *rival)
{
	return rival->until + u->sim->opt.interval / LOOKS >= u->sim->now;
}

/** Is the set still chosen, with a fault within it since the decision? */
static bool is_stalled(const struct cn_untidy *u, const struct cn_rival *rival)
{
	return is_still_chosen(u, rival) &&
	       faulty_nodes(u, rival->nodes, rival->from + aftermath(u)) != 0;
}

/** Q2, when no ring has got the quorum that a node of a sound set has lost. */
static void judge_wronged(struct cn_untidy *u, uint32_t idx)
{
	struct cn_untidy_node *node = &u->node[idx];

	if (lacks_only_device(u, node->rival.nodes)) {
		u->marks[CN_SEEN_UNVOTED]++;
	} else if (node->rival.fate == CN_RIVAL_BROKEN) {
		u->marks[CN_SEEN_RIVAL_BROKEN]++;
	} else if (node->rival.fate == CN_RIVAL_LEFT) {
		u->marks[CN_SEEN_RIVAL_LEFT]++;
	} else {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses quorum, although a sound set with it has the "
			"votes",
			ms(node->wronged_at), idx + 1);
	}
	node->wronged_at = 0;
}

/** Q2, as a node loses quorum. */
static void on_quorum_lost(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *v = &u->votes.voter[idx];

	if (u->node[idx].wronged_at != 0) {
		judge_wronged(u, idx);
	}
	u->node[idx].lost_at = u->sim->now;
	if ((u->keepers >> idx & 1) != 0) {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses a quorum that it can keep", ms(u->sim->now),
			idx + 1);
	}
	if (!has_sound_quorum(u, idx, &v->settled, 1)) {
		return;
	}
	if (u->node[idx].rival.until + time_to_give_way(u) < u->sim->now) {
		u->node[idx].rival = (struct cn_rival){0};
	}
	if (is_outvoted(&u->node[idx])) {
		u->marks[CN_SEEN_OUTVOTED]++;
	} else if (is_quorum_elsewhere(u, idx)) {
		u->marks[CN_SEEN_SECOND_QUORUM]++;
	} else if (lacks_only_device(u, v->members)) {
		u->marks[CN_SEEN_UNVOTED]++;
	} else if (u->votes.conf.last_man &&
		   !has_sound_quorum(u, idx, &v->settled, u->node[idx].needed)) {
		u->marks[CN_SEEN_LOWERED_LATE]++;
	} else if (needs_unknown_tie_breaker(u, idx)) {
		u->marks[CN_SEEN_TIE_UNKNOWN]++;
	} else if (needs_accused(u, idx)) {
		u->marks[CN_SEEN_ACCUSED]++;
	} else {
		u->node[idx].wronged_at = u->sim->now;
	}
}

/** Has a sound node chosen the culprit, with no loss to be seen on its paths within that choice? */
static bool trusts_culprit(const struct cn_untidy *u, const struct cn_detector *d)
{
	return d->me != u->culprit && cn_node_set_has(&d->choice, u->culprit) &&
	       (d->paths.unsound[u->culprit].word[0] & d->choice.word[0]) == 0;
}

void cn_check_quorum_detector(struct cn_untidy *u, const struct cn_detector *d)
{
	struct cn_untidy_node *node = &u->node[d->me];
	uint64_t choice = choice_of(d);
	bool decided = d->resigned || cn_detector_has_decided(d, d->me);

	if (d->standing == CN_STANDING_WITHDRAWN) {
		node->withdrew_at = u->sim->now;
	}
	if (d->ring == CN_RING_CURRENT && !u->votes.voter[d->me].syncing) {
		node->needed = 1;
		for (uint32_t i = 0; i < d->n; i++) {
			node->needed = CN_MAX(
				node->needed, d->node[i].member ? d->node[i].head.needed : 0);
		}
	}
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].hold_down.failed && u->sound_from[d->me][i] > u->sim->now) {
			u->node[i].accused_at = u->sim->now;
		} else if (d->node[i].hold_down.failed) {
			u->node[i].believed_at = u->sim->now;
		}
	}
	if (choice != node->choice || decided != node->decided) {
		watch_choice(u, d->me); /* for what has ended the old one */
		node->choice = choice;
		node->decided = decided;
		watch_choice(u, d->me);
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

static bool has_quorum_with(const struct cn_untidy *u, const struct cn_voter *v, uint64_t nodes)
{
	return cn_votes_would_have(
		&u->votes, with_one_tie_breaker(v->syncing ? &v->settled : &v->vote), nodes);
}

/** Can the node's quorum rest on leases that the winner's daemons have forgotten by a restart? */
static bool is_unleased(
	const struct cn_untidy *u, const struct cn_voter *v, const struct cn_voter *winner)
{
	uint64_t waited = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		cn_ns started_at = u->votes.voter[i].started_at;
		bool expired = started_at + u->sim->opt.silence < u->sim->now;

		waited |= (uint64_t)(started_at < v->activated_at || expired) << i;
	}
	waited &= v->members & winner->members;
	return waited == 0 || has_quorum_with(u, v, v->members & ~waited);
}

/** A ring has quorum: the nodes outside it must lose theirs, and are not wronged. */
static void on_quorum(struct cn_untidy *u, const struct cn_voter *winner)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		struct cn_untidy_node *node = &u->node[i];
		const struct cn_voter *v = &u->votes.voter[i];
		bool first = !is_outvoted(node);

		if ((winner->members >> i & 1) != 0) {
			continue;
		}
		node->missed_seq = CN_MAX(node->missed_seq, winner->ring_seq);
		if (node->wronged_at != 0 && (winner->members == node->rival.nodes ||
						     (!v->quorate && is_outvoted(node)))) {
			u->marks[CN_SEEN_OUTVOTED]++;
			node->wronged_at = 0;
		}
		if (!u->sim->node[i]->up || !v->quorate || v->ring_seq >= winner->ring_seq) {
			continue;
		}
		if (u->option == CN_UNTIDY_DEVICE) {
			u->marks[CN_SEEN_DEVICE] += first;
			continue;
		}
		if (has_quorum_with(u, v, all_nodes(u) & ~winner->members)) {
			u->marks[CN_SEEN_TWO_QUORUMS] += first;
			continue;
		}
		if (node->outvoted_by == 0) {
			node->unleased = is_unleased(u, v, winner);
			u->marks[CN_SEEN_OVERLAP]++;
			u->marks[CN_SEEN_RESTARTED] += node->unleased;
		}
		node->outvoted_by = CN_MAX(node->outvoted_by, winner->ring_seq);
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
			2 * votes_of(u, sound) <= u->votes.conf.expected) {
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
	u->marks[CN_SEEN_MERGED] += node->merged;
	u->marks[CN_SEEN_FROZEN] += node->frozen;
	node->merged = false;
	node->frozen = false;
	node->outvoted_by = 0;
	node->outvoted_for = 0;
	if (v->quorate && node->wronged_at != 0 && !is_still_chosen(u, &node->rival)) {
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

/** Has the node installed one ring with all that have outvoted it? They are one side again, though
 * loss may delay that ring's view. */
static bool has_merged(const struct cn_untidy *u, uint32_t idx)
{
	uint32_t n_winners = 0;
	uint32_t n_merged = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		if (v->quorate && v->ring_seq >= u->node[idx].outvoted_by) {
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

	if (node->outvoted_by == 0 || !u->votes.voter[idx].quorate || !u->sim->node[idx]->up) {
		return;
	}
	if (!cn_node_runs(u->sim->node[idx])) {
		node->frozen = true;
		return;
	}
	if (has_merged(u, idx)) {
		node->merged = true;
		return;
	}
	node->outvoted_for += step;
	if (node->outvoted_for >
		o->interval * 3 / 2 + 2 * step + (node->unleased ? o->silence : 0)) {
		cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE,
			"at %lu ms node %u has quorum, %lu ms after ring %lu got it",
			ms(u->sim->now), idx + 1, ms(node->outvoted_for),
			(unsigned long)node->outvoted_by);
		node->outvoted_by = 0;
	}
}

/** Q2. The set that the node has given way to may wait for one timeout, for another's lease. A
 * fault that delays its ring only puts the verdict off. */
static void check_wronged(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;
	const struct cn_rival *rival = &u->node[idx].rival;
	cn_ns wronged_at = u->node[idx].wronged_at;

	if (wronged_at != 0 &&
		s->now > wronged_at + s->opt.silence + 2 * s->opt.interval + time_to_form(u) &&
		!is_stalled(u, rival)) {
		judge_wronged(u, idx);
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
	bool overdue =
		s->node[idx]->up && !node->decided && s->now > u->begin && are_rows_current(s);

	node->undecided_for = overdue ? node->undecided_for + step : 0;
	if (node->undecided_for > s->opt.silence + 2 * s->opt.interval) {
		cn_check_fail(&u->sim->check, "Q7", CN_TRACE_NONE,
			"at %lu ms node %u has still not decided", ms(s->now), idx + 1);
		node->undecided_for = 0;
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
		watch_choice(u, i);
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
	cn_sim_until(s, s->now + s->opt.silence * 3 / 2 + time_to_form(u)); /* for Q2's verdicts */
}
