/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Samples a run once a heartbeat interval, and compares a sweep with the ceilings; see rates.h.
 */
#include "tests/sim/quorum/rates.h"

#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/soundness.h"

#include <stdio.h>

/** `count` per 100 of `base` stays below `ceiling`, which `slack` cases raise in a small sweep. */
static const struct rate {
	const char *text;
	enum cn_untidy_mark count, base;
	double ceiling;
	uint32_t slack;
} rates[] = {
	{"% of a sound majority's time without a quorate ring", CN_SEEN_STALLED, CN_SEEN_SAMPLES, 7,
		500},
	{"% of the runs in which all lose quorum beside it", CN_SEEN_BLACKOUTS, CN_SEEN_RATED, 3,
		4},
	{"needless losses of quorum in 100 runs", CN_SEEN_WRONGED, CN_SEEN_RATED, 4, 6},
	{"running nodes left out in 100 runs", CN_SEEN_LEFT_OUT, CN_SEEN_RATED, 280, 30},
};

bool cn_rates_apply(const struct cn_untidy *u)
{
	return !u->directed && (u->kind == CN_UNTIDY_ANY || u->kind == CN_UNTIDY_CASCADE ||
				       u->kind == CN_UNTIDY_SPARE);
}

static void count_left_out(struct cn_untidy *u, uint64_t members)
{
	for (uint64_t out = u->last_quorum & ~members; out != 0; out &= out - 1) {
		u->marks[CN_SEEN_LEFT_OUT] += u->sim->node[__builtin_ctzl(out)]->up;
	}
	u->last_quorum = members;
}

static void sample(void *env, uint64_t arg)
{
	struct cn_untidy *u = env;
	const struct cn_voter *newest = NULL;
	bool majority = false;
	bool claimed = false;

	if (u->sim->closing || u->is_operated) {
		return;
	}
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_node *n = u->sim->node[i];
		const struct cn_voter *v = &u->votes.voter[i];
		bool claims = n->up && cn_voter_claims(v);

		majority = majority || cn_has_sound_quorum(u, i, NULL);
		claimed |= claims;
		if (claims && !v->syncing && (newest == NULL || v->ring_seq > newest->ring_seq) &&
			cn_memb_state(cn_effects_memb(n->effects)) == CN_STATE_OPERATIONAL) {
			newest = v;
		}
	}
	if (newest != NULL) {
		count_left_out(u, newest->members);
	}
	u->marks[CN_SEEN_SAMPLES] += majority;
	u->marks[CN_SEEN_STALLED] += majority && newest == NULL;
	u->marks[CN_SEEN_BLACKOUTS] += majority && !claimed && !u->blackout;
	u->blackout |= majority && !claimed;
	cn_sim_at(u->sim, u->sim->now + u->sim->opt.interval, sample, u, arg);
}

void cn_rates_begin(struct cn_untidy *u)
{
	if (cn_rates_apply(u)) {
		u->marks[CN_SEEN_RATED]++;
		cn_sim_at(u->sim, u->begin, sample, u, 0);
	}
}

uint32_t cn_rates_judge(const uint64_t *marks)
{
	uint32_t n_exceeded = 0;

	for (const struct rate *r = rates; r < rates + CN_ARRAY_LEN(rates); r++) {
		double hundreds = (double)marks[r->base] / 100;
		double rate = (double)marks[r->count] / hundreds;
		double ceiling = r->ceiling + r->slack / hundreds;
		bool exceeded = rate > ceiling;

		printf("%s%9.2f %s; ceiling %.2f\n", exceeded ? "EXCEEDED:" : "", rate, r->text,
			ceiling);
		n_exceeded += exceeded;
	}
	return n_exceeded;
}

void cn_rates_print_ceilings(void)
{
	for (const struct rate *r = rates; r < rates + CN_ARRAY_LEN(rates); r++) {
		printf("sim_quorum: under untidy faults, up to %.0f %s\n", r->ceiling, r->text);
	}
}
