/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An operator who forces quorum by hand, and restarts daemons with other quorum options or an older
 * file, amid faults; see untidy.h. Two quorums are then the operator's doing, so Q12 asks only that
 * the nodes find each other again.
 */
#include "tests/sim/quorum/plays/steps.h"

/** A random run has so many rounds of faults and actions. The network is repaired after each, since
 * a later restart could bring nodes together that would have stayed apart. */
#define ROUNDS 4u
#define STEPS  4u

/* Files. */

const struct cn_votes_file *cn_operator_write(struct cn_untidy *u, const struct cn_vote_conf *conf)
{
	uint32_t last = u->n_files != 0 ? u->file[u->n_files - 1].version : 0;

	cn_assert(u->n_files < CN_UNTIDY_FILES_MAX);
	u->file[u->n_files] = (struct cn_votes_file){.conf = *conf, .version = last + (last != 0)};
	return &u->file[u->n_files++];
}

void cn_operator_restart(
	struct cn_untidy *u, uint32_t idx, const struct cn_votes_file *file, cn_ns length)
{
	cn_trace_note(&u->sim->trace, u->sim->node[idx]->proc, "gets file %u",
		(uint32_t)(file - u->file));
	u->marks[CN_SEEN_OTHER_FILE] += file != u->votes.file[idx];
	u->votes.file[idx] = file;
	cn_untidy_stop(u, idx, length);
}

static void leave(void *env, uint64_t born)
{
	struct cn_node *n = env;

	if (n->born == born && !n->sim->closing) {
		cn_node_leave(n);
		cn_node_wake(n, CN_PLANE_DATA);
	}
}

/** The simulator runs no cmap engine. This stands for its rule: a daemon leaves if its file is
 * older than that of a node in its first ring with others. */
static void compare_versions(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *own = &u->votes.voter[idx];
	struct cn_node *n = u->sim->node[idx];
	uint32_t highest = 0;

	if (own->members == 1ul << idx || u->node[idx].has_met == n->born) {
		return;
	}
	u->node[idx].has_met = n->born;
	for (uint64_t left = own->members; left != 0; left &= left - 1) {
		highest = CN_MAX(highest, u->votes.voter[__builtin_ctzl(left)].version);
	}
	if (own->version != 0 && own->version < highest) {
		u->marks[CN_SEEN_OUTDATED]++;
		cn_sim_at(u->sim, u->sim->now, leave, n, n->born);
	}
}

/* The predicates. */

static void check_keeper(void *env, uint32_t idx)
{
	struct cn_untidy *u = env;

	if ((u->keepers >> idx & 1) != 0 && !cn_voter_claims(&u->votes.voter[idx])) {
		cn_check_fail(&u->sim->check, "Q2", CN_TRACE_NONE,
			"at %lu ms node %u loses a quorum that it can keep", ms(u->sim->now),
			idx + 1);
	}
}

static void on_activated(void *env, uint32_t idx, bool was_quorate)
{
	(void)was_quorate;
	check_keeper(env, idx);
	compare_versions(env, idx);
}

void cn_operator_begin(struct cn_untidy *u)
{
	const struct cn_votes_file *first = cn_operator_write(u, &u->votes.conf);

	u->is_operated = true;
	u->votes.activated = on_activated;
	u->votes.suspended = check_keeper;
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		u->votes.file[i] = first;
		u->node[i].has_met = u->sim->node[i]->born;
	}
}

/** @return the number of the ring in which all running nodes are; 0 if there is none */
static uint64_t common_ring(const struct cn_untidy *u)
{
	uint64_t running = 0;
	uint64_t seq = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		running |= (uint64_t)u->sim->node[i]->up << i;
	}
	for (uint64_t left = running; left != 0; left &= left - 1) {
		uint32_t i = (uint32_t)__builtin_ctzl(left);
		const struct cn_voter *v = &u->votes.voter[i];

		if (v->syncing || v->members != running || (seq != 0 && v->ring_seq != seq) ||
			state(u, i) != CN_STATE_OPERATIONAL) {
			return 0;
		}
		seq = v->ring_seq;
	}
	return seq;
}

void cn_operator_end(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;
	cn_ns deadline = CN_MAX(s->now, u->end) + cn_untidy_longest_wait(u);
	cn_ns since = 0;
	uint64_t ring = 0;

	cn_sim_until(s, CN_MAX(s->now, u->end));
	while (ring == 0 || s->now < since + s->opt.patience * 3 / 2) {
		if (ring == 0 || common_ring(u) != ring) {
			ring = common_ring(u);
			since = s->now;
		}
		if (since > deadline || s->n_events >= s->max_events) {
			cn_check_fail(&s->check, "Q12", CN_TRACE_NONE,
				"the nodes that run have no lasting ring %lu ms after the last "
				"fault",
				ms(s->now - u->end));
			return;
		}
		pass(u, s->opt.interval);
	}
}

/* Random runs. */

static uint32_t draw_node(struct cn_untidy *u)
{
	return (uint32_t)cn_rng_below(&u->rng, u->sim->opt.n_nodes);
}

/** A device or any option, with or without wait_for_all. Some files expect the votes of a smaller
 * cluster. */
static const struct cn_votes_file *draw_file(struct cn_untidy *u)
{
	uint64_t option = cn_rng_chance(&u->rng, CN_PPM / 4)
				  ? CN_UNTIDY_DEVICE
				  : cn_rng_below(&u->rng, CN_UNTIDY_OPTION_N);
	struct cn_vote_conf conf = cn_untidy_conf(u, (enum cn_untidy_option)option);

	if (u->n_files == CN_UNTIDY_FILES_MAX) {
		return &u->file[u->n_files - 1];
	}
	conf.two_node &= u->sim->opt.n_nodes == 2;
	conf.wait_for_all &= cn_rng_chance(&u->rng, CN_PPM / 2);
	if (cn_rng_chance(&u->rng, CN_PPM / 4)) {
		conf.expected = (uint32_t)cn_rng_range(&u->rng, 1, conf.expected);
	}
	return cn_operator_write(u, &conf);
}

/** One node gets a new file, or any earlier one. */
static void restart_one(struct cn_untidy *u)
{
	uint32_t idx = draw_node(u);
	const struct cn_votes_file *file = cn_rng_chance(&u->rng, CN_PPM / 2)
						   ? draw_file(u)
						   : &u->file[cn_rng_below(&u->rng, u->n_files)];

	cn_operator_restart(u, idx, file, tokens(u, 1, 150));
}

static void restart_in_turn(struct cn_untidy *u)
{
	const struct cn_votes_file *file = draw_file(u);
	uint32_t n = u->sim->opt.n_nodes;
	uint32_t first = draw_node(u);

	for (uint32_t i = 0; i < CN_MIN(n, 7u); i++) {
		cn_operator_restart(u, (first + i) % n, file, tokens(u, 1, 50));
		pass(u, tokens(u, 20, 200));
	}
}

/** One side hears nothing of the other, and mostly that is mutual. */
static void partition(struct cn_untidy *u)
{
	uint64_t side = cn_rng_range(&u->rng, 1, all_nodes(u) - 1);
	bool is_mutual = cn_rng_chance(&u->rng, CN_PPM * 2 / 3);
	cn_ns length = tokens(u, 300, 900);

	for (uint32_t a = 0; a < u->sim->opt.n_nodes; a++) {
		for (uint32_t b = 0; b < u->sim->opt.n_nodes; b++) {
			if ((side >> a & 1) != (side >> b & 1) &&
				(is_mutual || (side >> b & 1) != 0)) {
				cn_untidy_lose(u, a, b, 100, length);
			}
		}
	}
}

/** Lowers the expected votes, or sets a node's own. A node without quorum comes first. */
static void force_quorum(struct cn_untidy *u)
{
	uint32_t n = u->sim->opt.n_nodes;
	uint32_t idx = draw_node(u);
	const struct cn_voter *v;
	struct cn_vote_sums sums;
	bool had_quorum;
	bool is_set;

	for (uint32_t i = 0; i < n && u->votes.voter[idx].quorate; i++) {
		idx = (idx + 1) % n;
	}
	v = &u->votes.voter[idx];
	had_quorum = v->quorate;
	sums = cn_vote_sum(&v->vote, cn_vote_self(&v->vote));
	if (cn_rng_chance(&u->rng, CN_PPM / 2)) {
		is_set =
			cn_votes_set_expected(&u->votes, u->sim->node[idx], CN_MAX(sums.total, 1u));
	} else {
		is_set = cn_votes_set_votes(&u->votes, u->sim->node[idx],
			(uint32_t)cn_rng_range(&u->rng, 1, CN_MIN(sums.highest, 2 * n)));
	}
	u->marks[CN_SEEN_FORCED] += is_set && v->quorate && !had_quorum;
}

void cn_operator_play(struct cn_untidy *u, uint64_t seed)
{
	static void (*const steps[])(struct cn_untidy *) = {cn_untidy_draw_fault,
		cn_untidy_draw_fault, partition, partition, force_quorum, force_quorum,
		force_quorum, restart_one, restart_one, restart_in_turn};

	u->rng = cn_rng_init(seed, 41);
	if (u->directed || u->sim->check.n != 0 || cn_rng_chance(&u->rng, CN_PPM / 2)) {
		return;
	}
	u->marks[CN_SEEN_OPERATED]++;
	u->sim->max_events += u->sim->n_events;
	u->keepers = 0;
	cn_operator_begin(u);
	u->file[0].version = cn_rng_chance(&u->rng, CN_PPM / 3);
	for (uint32_t round = 0; round < ROUNDS && u->sim->check.n == 0; round++) {
		for (uint32_t i = 0; i < STEPS; i++) {
			steps[cn_rng_below(&u->rng, CN_ARRAY_LEN(steps))](u);
			pass(u, tokens(u, 5, 250));
		}
		cn_operator_end(u);
	}
}
