/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Votequorum on simulated nodes; see votes.h.
 */
#include "tests/sim/quorum/votes.h"

#include "controlplane/engines/votequorum/vote_outlook.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"

void cn_votes_start(struct cn_votes *v, const struct cn_node *n)
{
	struct cn_voter *voter = &v->voter[n->idx];
	const struct cn_votes_file *file = v->file[n->idx];
	struct cn_vote_conf conf = file != NULL ? file->conf : v->conf;

	cn_assert(n->idx < CN_VOTES_NODES_MAX);
	*voter = (struct cn_voter){.syncing = true, .started_at = n->sim->now};
	voter->version = file != NULL ? file->version : 0;
	conf.votes = v->weight[n->idx];
	cn_vote_init(&voter->vote, n->id, &conf, 0);
}

static void tell_detector(const struct cn_voter *voter, struct cn_node *n)
{
	struct cn_vote_outlook outlook = cn_vote_outlook(&voter->vote);
	struct cn_channel_item it = {.kind = CN_CMD_QUORATE,
		.quorum_rule = {.ring_seq = (uint32_t)voter->ring_seq,
			.needed = outlook.needed,
			.own_votes = cn_vote_self(&voter->vote)->votes,
			.device_votes = voter->vote.device,
			.tie_node = outlook.tie_node,
			.wait_for_all = outlook.wait_for_all,
			.may_split = cn_vote_may_split(&voter->vote),
			.contested = cn_vote_is_contested(&voter->vote),
			.quorate = voter->quorate}};
	bool sent = cn_channel_command(n->channel, &it);

	cn_assert(sent);
}

static void end_window(void *env, uint64_t arg)
{
	struct cn_node *n = env;
	struct cn_voter *voter = &n->sim->votes->voter[n->idx];

	(void)arg;
	if (n->up && !voter->syncing && voter->last_man_at != 0 &&
		n->sim->now >= voter->last_man_at && cn_node_runs(n)) {
		voter->last_man_at = 0;
		cn_vote_last_man(&voter->vote);
		tell_detector(voter, n);
		cn_node_wake(n, CN_PLANE_DATA);
	}
}

static void cast_device(struct cn_vote *vote, bool is_favoured)
{
	uint32_t cast = vote->conf.device_votes != 0 && is_favoured ? CN_VOTE_CAST : 0;

	(void)cn_vote_flags(vote, cast, CN_VOTE_CAST & ~cast); /* each view has a report */
}

static struct cn_vote_info report_of(const struct cn_vote *vote)
{
	const struct cn_vote_node *self = cn_vote_self(vote);

	return (struct cn_vote_info){.node = self->id,
		.votes = self->votes,
		.expected = self->expected,
		.flags = self->flags};
}

void cn_votes_view(struct cn_votes *v, struct cn_node *n, struct cn_ring_id ring,
	const uint32_t *members, uint32_t n_members)
{
	struct cn_voter *voter = &v->voter[n->idx];
	bool is_favoured = false;

	for (uint32_t i = 0; i < n_members; i++) {
		is_favoured |= members[i] == v->device_favours + 1;
	}
	if (!voter->syncing || voter->ring_seq == 0) {
		voter->settled = voter->vote;
	}
	voter->syncing = true;
	voter->forming = ring;
	if (cn_vote_view(&voter->vote, members, n_members)) {
		voter->last_man_at = n->sim->now + v->last_man_window;
		cn_sim_at(n->sim, voter->last_man_at, end_window, n, 0);
	}
	cast_device(&voter->vote, is_favoured);
	voter->report = report_of(&voter->vote);
}

void cn_votes_activate(struct cn_votes *v, struct cn_node *n)
{
	struct cn_voter *voter = &v->voter[n->idx];
	const struct cn_vote_view *view = &voter->vote.now;
	bool was_quorate = voter->quorate;
	uint64_t first = v->first_report != 0 ? v->first_report : voter->forming.seq;

	voter->members = 0;
	for (uint32_t i = 0; i < view->n; i++) {
		/* The order of the reports is the token's, from any member on. */
		uint32_t idx = view->id[(i + first) % view->n] - 1;

		cn_vote_hear(&voter->vote, &v->voter[idx].report);
		cn_vote_hear_device(&voter->vote, idx + 1, v->voter[idx].vote.device);
		voter->members |= 1ul << idx;
	}
	cn_vote_activate(&voter->vote);
	voter->syncing = false;
	voter->activated_at = n->sim->now;
	voter->ring_seq = voter->forming.seq;
	voter->quorate = voter->vote.quorate;
	cn_trace_note(&n->sim->trace, n->proc, "has %s", voter->quorate ? "quorum" : "no quorum");
	tell_detector(voter, n);
	v->activated(v->env, n->idx, was_quorate);
}

void cn_votes_suspend(struct cn_votes *v, const struct cn_node *n, bool suspended)
{
	struct cn_voter *voter = &v->voter[n->idx];
	bool claimed = cn_voter_claims(voter);

	if (suspended != voter->suspended) {
		cn_trace_note(&n->sim->trace, n->proc, suspended ? "yields" : "yields no longer");
	}
	voter->suspended = suspended;
	if (cn_voter_claims(voter) != claimed) {
		v->suspended(v->env, n->idx);
	}
}

/** Would a message of this node reach all members in their present view? */
static bool is_ring_steady(const struct cn_votes *v, const struct cn_node *n)
{
	const struct cn_voter *own = &v->voter[n->idx];
	bool steady = n->up && !own->syncing;

	for (uint64_t left = own->members; left != 0; left &= left - 1) {
		uint32_t i = (uint32_t)__builtin_ctzl(left);

		steady &= cn_node_runs(n->sim->node[i]) && !v->voter[i].syncing &&
			  cn_ring_id_equal(&v->voter[i].forming, &own->forming);
	}
	return steady;
}

/** Gives every member the expected votes, or if those are 0, the votes of the node. */
static void reconfigure(
	struct cn_votes *v, const struct cn_node *n, uint32_t expected, uint32_t votes)
{
	for (uint64_t left = v->voter[n->idx].members; left != 0; left &= left - 1) {
		struct cn_node *member = n->sim->node[__builtin_ctzl(left)];
		struct cn_voter *voter = &v->voter[member->idx];

		if (expected != 0) {
			cn_vote_set_expected(&voter->vote, expected);
		} else {
			cn_vote_set_votes(&voter->vote, n->id, votes);
		}
		voter->quorate = voter->vote.quorate;
		cn_trace_note(&n->sim->trace, member->proc, "is told by hand: %s %u; has %s",
			expected != 0 ? "expected votes" : "votes",
			expected != 0 ? expected : votes, voter->quorate ? "quorum" : "no quorum");
		tell_detector(voter, member);
		cn_node_wake(member, CN_PLANE_DATA);
	}
}

bool cn_votes_set_expected(struct cn_votes *v, const struct cn_node *n, uint32_t expected)
{
	bool works = is_ring_steady(v, n) && cn_vote_may_expect(&v->voter[n->idx].vote, expected);

	cn_assert(expected != 0);
	if (works) {
		reconfigure(v, n, expected, 0);
	}
	return works;
}

bool cn_votes_set_votes(struct cn_votes *v, const struct cn_node *n, uint32_t votes)
{
	bool works =
		is_ring_steady(v, n) && cn_vote_may_weigh(&v->voter[n->idx].vote, n->id, votes);

	if (works) {
		reconfigure(v, n, 0, votes);
	}
	return works;
}

uint32_t cn_votes_of(const struct cn_votes *v, uint64_t set)
{
	uint32_t votes = 0;

	for (; set != 0; set &= set - 1) {
		votes += v->weight[__builtin_ctzl(set)];
	}
	return votes;
}

static bool has_member(const struct cn_vote *vote, uint32_t id)
{
	bool has = false;

	for (uint32_t i = 0; i < vote->now.n; i++) {
		has |= vote->now.id[i] == id;
	}
	return has;
}

bool cn_votes_would_have(const struct cn_votes *v, const struct cn_vote *from, uint64_t members)
{
	static struct cn_vote vote;
	uint32_t ids[CN_VOTES_NODES_MAX];
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_VOTES_NODES_MAX; i++) {
		if ((members >> i & 1) != 0) {
			ids[n++] = i + 1;
		}
	}
	vote = *from;
	vote.conf.wait_for_all = false; /* the node had quorum, so it waits for nobody */
	bool window = cn_vote_view(&vote, ids, n);

	(void)window; /* it would end later */
	cast_device(&vote, (members >> v->device_favours & 1) != 0);
	for (uint32_t i = 0; i < n; i++) {
		/* A member has its own last_man_standing_window; a new daemon adopts our figure. */
		bool member = ids[i] != from->self && has_member(from, ids[i]) &&
			      v->voter[ids[i] - 1].vote.held.n != 0;
		const struct cn_vote *rule = member ? &v->voter[ids[i] - 1].vote : from;

		cn_vote_hear(
			&vote, &(struct cn_vote_info){.node = ids[i],
				       .votes = v->weight[ids[i] - 1],
				       .expected = CN_MAX(cn_vote_self(rule)->expected,
					       cn_vote_self(&vote)->expected),
				       .flags = member && v->conf.last_man ? CN_VOTE_QUORATE : 0});
	}
	cn_vote_activate(&vote);
	return vote.quorate;
}
