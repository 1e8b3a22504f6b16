/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the rule of `coronet replica check` through some replica's membership: again and again under
 * the faults, and at the end on a difference that has to be named, to outlast a restart, and to go
 * with its repair. A difference is planted in the last part of one replica's digest.
 */
#include "ipc-shm/replication/consensus/comparison.h"
#include "tests/sim/durable/parts.h"

#define LAST_PART 2u
/** Of one part [token timeouts]. */
#define TIMEOUT_TOKENS 8u

static struct {
	struct cn_comparison c;
	const struct slot *odd;    /**< or NULL */
	uint32_t parts[SLOTS_MAX]; /**< bits of those that each has digested during this check */
} check;

bool compare_digest(void *context, uint64_t part, uint64_t *digest, uint64_t *next)
{
	struct slot *s = context;

	cn_assert(s->whole && part <= LAST_PART);
	if (!is_healed() && chance(CN_PPM / 50)) {
		return false;
	}
	*digest = s->state.hash + (s == check.odd && part == LAST_PART);
	s->was_faulty |= s == check.odd && part == LAST_PART;
	*next = part == 0 ? LAST_PART : 0;
	check.parts[s->idx] |= 1u << part;
	return true;
}

/**
 * A sole voter is the majority, whatever its state, so the others differ. The replies name the
 * voters of the moment of the request: more may have been added by the time of a replica's digest.
 */
static bool odd_is_majority(void)
{
	return check.odd != NULL && check.c.voters.n == 1 &&
	       check.c.voters.ids[0] == check.odd->node->id;
}

static void judge(const struct cn_compared *r)
{
	const struct slot *s = &run.slots[r->id - 1];

	if (r->difference != CN_DIFFERENCE_NONE && check.odd == NULL) {
		VIOLATE("D13", "equal replicas differ at index %lu", r->first_index);
	}
	if (!odd_is_majority() &&
		(s == check.odd ? cn_compared_is_equal(r) : r->difference == CN_DIFFERENCE_ODD)) {
		VIOLATE("D13", "the verdict on replica %u is wrong", r->id);
	}
	if (cn_compared_is_equal(r) && check.parts[s->idx] != (1u | 1u << LAST_PART)) {
		VIOLATE("D13", "replica %u is equal without its digests", r->id);
	}
	run.marks[MARK_EQUAL] += cn_compared_is_equal(r) && !is_healed();
	run.marks[MARK_OMITTED] += r->omission != CN_OMISSION_NONE;
}

static void begin_check(uint32_t timeout_tokens)
{
	memset(check.parts, 0, sizeof check.parts);
	check.c = (struct cn_comparison){.send = link_send,
		.env = &run.slots[below(run.n_slots)],
		.timeout = timeout_tokens * run.sim->opt.token,
		.nonce = cn_rng_u64(&run.rng)};
}

/** @return whether the check goes on */
static bool advance(void)
{
	const bool goes_on = cn_comparison_tick(&check.c, run.sim->now);

	if (check.c.phase >= CN_COMPARISON_TELLING && odd_is_majority()) {
		for (const struct cn_compared *r = check.c.replicas;
			r < check.c.replicas + check.c.n; r++) {
			run.slots[r->id - 1].was_faulty |=
				check.odd->was_faulty && r->difference == CN_DIFFERENCE_ODD;
		}
	}
	if (goes_on) {
		return true;
	}
	for (uint32_t i = 0; i < check.c.n; i++) {
		judge(&check.c.replicas[i]);
	}
	return false;
}

static void turn(void *env, uint64_t arg)
{
	if (run.sim->closing || is_healed()) {
		return;
	}
	if (!advance()) {
		begin_check(TIMEOUT_TOKENS);
	}
	cn_sim_at(run.sim, run.sim->now + 1 + below(run.sim->opt.token), turn, env, arg);
}

void compare_begin(void)
{
	check.odd = chance(CN_PPM / 2) ? &run.slots[below(run.n_slots)] : NULL;
	begin_check(TIMEOUT_TOKENS);
	cn_sim_at(run.sim, run.sim->opt.token, turn, NULL, 0);
}

void compare_message(const struct slot *s, const void *data, size_t len)
{
	if (run.compares && s == check.c.env) {
		cn_comparison_message(&check.c, data, len);
	}
}

static void check_once(void)
{
	begin_check(8 * TIMEOUT_TOKENS);
	while (advance() && run.sim->check.n == 0) {
		ending_wait(1);
	}
}

/** @return false if hidden damage has come to light, which excuses any omission */
static bool expect_warnings(const char *when, uint64_t n_incidents)
{
	if (!ending_settle()) {
		return false;
	}
	ending_wait(2);
	if (ending_n_incidents() != n_incidents) {
		return false;
	}
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (cn_durable_own_difference(s->d) !=
			(s == check.odd ? CN_DIFFERENCE_ODD : CN_DIFFERENCE_NONE)) {
			VIOLATE("D13", "replica %u has the wrong verdict %s", s->node->id, when);
		}
	}
	return true;
}

void compare_end(void)
{
	struct slot *odd = &run.slots[below(run.n_slots)];
	const uint64_t n_incidents = ending_n_incidents();

	if (odd->d->history.voters.n < 3) {
		return;
	}
	check.odd = odd;
	check_once();
	if (!expect_warnings("after a check", n_incidents)) {
		return;
	}
	process_end(odd, false);
	if (!expect_warnings("after a restart", n_incidents + 1)) {
		return;
	}
	check.odd = NULL;
	check_once();
	run.marks[MARK_NAMED] += expect_warnings("after the repair", n_incidents + 1);
}
