/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of barring.h for five voters, in every state. Two of them have faulty builds, the same
 * or different ones, or all have padding in their replies. Replicas restart, are mended, are
 * checked and are removed in any order, and each decides on any part of what it could know.
 */
#include "ipc-shm/replication/consensus/barring.h"
#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define N   5u
#define ALL ((1u << N) - 1)
/** Rounds in which replicas that know all come to rest. */
#define ROUNDS_MAX 8u

#define EACH(i, set)                     \
	for (uint32_t i = 0; i < N; i++) \
		if ((set) >> (i)&1)

enum state { SOUND, WAITS_FOR_PEERS, FAILED_CHECK, N_STATES };

struct group {
	uint32_t voters;
	uint32_t mended;
	enum cn_outvoted outvoted[N];
	enum state state[N];
};

/** Each replica's replies until it is mended; 0 are the right ones. */
static const uint32_t same_build[N] = {0, 0, 0, 1, 1};
static const uint32_t two_builds[N] = {0, 0, 0, 1, 2};
static const uint32_t padding[N] = {1, 2, 3, 4, 5};
static const uint32_t *builds;
/** The set of replicas for each value of `builds`. */
static uint32_t with_build[N + 1];

#define CODES_PER_REPLICA (1 + 3 * N_STATES)
#define N_CODES           (100000u << N)

static uint32_t encode(const struct group *g)
{
	uint32_t code = 0;

	for (uint32_t i = N; i-- > 0;) {
		code = code * CODES_PER_REPLICA +
		       (g->voters >> i & 1 ? 1 + g->outvoted[i] * (uint32_t)N_STATES + g->state[i]
					   : 0);
	}
	return code << N | (g->mended & g->voters);
}

static struct group decode(uint32_t code)
{
	struct group g = {.mended = code & ALL};

	code >>= N;
	for (uint32_t i = 0; i < N; i++, code /= CODES_PER_REPLICA) {
		if (code % CODES_PER_REPLICA != 0) {
			g.voters |= 1u << i;
			g.outvoted[i] = (code % CODES_PER_REPLICA - 1) / N_STATES;
			g.state[i] = (code % CODES_PER_REPLICA - 1) % N_STATES;
		}
	}
	return g;
}

static uint32_t count(uint32_t set)
{
	return (uint32_t)__builtin_popcount(set);
}

static bool is_majority(const struct group *g, uint32_t set)
{
	return 2 * count(set & g->voters) > count(g->voters);
}

static uint32_t replies_of(const struct group *g, uint32_t i)
{
	return g->mended >> i & 1 ? 0 : builds[i];
}

static uint32_t voters_with(const struct group *g, uint32_t replies)
{
	return g->voters &
	       (replies == 0 ? with_build[0] | g->mended : with_build[replies] & ~g->mended);
}

/** What a replica has learnt; it may lack any of it. */
struct knowledge {
	uint32_t compared; /**< the peers whose sums it has */
	uint32_t heard;    /**< those whose findings it has */
	bool has_evidence; /**< the sums are of the same entries */
};

static struct cn_barring_facts facts_of(const struct group *g, uint32_t self, struct knowledge k)
{
	const uint32_t alike = voters_with(g, replies_of(g, self));
	struct cn_barring_facts f = {.voters = g->voters, .self = 1u << self};

	f.agreeing = k.compared & alike & ~f.self;
	f.differing = k.compared & g->voters & ~alike;
	f.wrong_state = g->state[self] != SOUND ? f.self : 0;
	EACH(i, k.heard & g->voters & ~f.self)
	{
		f.outvoted |= (uint32_t)(g->outvoted[i] != CN_OUTVOTED_NEVER) << i;
		f.wrong_state |= (uint32_t)(g->state[i] != SOUND) << i;
		f.conflicts[i] = k.heard & ~voters_with(g, replies_of(g, i));
	}
	EACH(i, k.has_evidence ? f.differing : 0)
	{
		const uint32_t same = f.differing & voters_with(g, replies_of(g, i));

		f.against = count(same) > count(f.against) ? same : f.against;
	}
	return f;
}

/* Once the faults have ended. */

static bool is_barred(const struct group *g, uint32_t i, const struct cn_barring_facts *f)
{
	return cn_barring_by_replies(f, g->outvoted[i]) ||
	       (g->state[i] != SOUND && cn_barring_by_state(f->voters, f->wrong_state));
}

/** Lets the live replicas decide until nothing changes. No state is fetched. @return the barred */
static uint32_t come_to_rest(struct group g, uint32_t live, uint32_t heard)
{
	for (uint32_t round = 0; round < ROUNDS_MAX; round++) {
		const uint32_t before = encode(&g);
		uint32_t barred = 0;

		EACH(i, live)
		{
			const struct cn_barring_facts f =
				facts_of(&g, i, (struct knowledge){live, heard, true});

			if (g.state[i] != WAITS_FOR_PEERS) {
				g.outvoted[i] = cn_barring_next(&f, g.outvoted[i]);
			} else if (!cn_barring_by_state(f.voters, f.wrong_state)) {
				g.state[i] = SOUND;
			}
			barred |= (uint32_t)is_barred(&g, i, &f) << i;
		}
		if (encode(&g) == before) {
			return barred;
		}
	}
	fail_msg("the findings of group %u never come to rest", encode(&g));
	return live;
}

/** Any findings at all, so also those that were stored without a cause. */
static void check_every_majority_serves(void)
{
	for (uint32_t code = 1u << N; code < N_CODES; code += 1u << N) {
		const struct group g = decode(code);

		for (uint32_t live = g.voters; live != 0; live = (live - 1) & g.voters) {
			if (is_majority(&g, live)) {
				assert_false(is_majority(&g, come_to_rest(g, live, live)));
				assert_false(is_majority(&g, come_to_rest(g, live, g.voters)));
			}
		}
	}
}

/* Every order of events. */

static bool is_reached[N_CODES];
static uint32_t queue[N_CODES / 8];
static uint32_t n_queued;

static void reach(const struct group *g)
{
	const uint32_t code = encode(g);

	if (!is_reached[code]) {
		assert_true(n_queued < CN_ARRAY_LEN(queue));
		is_reached[code] = true;
		queue[n_queued++] = code;
	}
}

/** Whether right replies that nobody has outvoted are a majority. Else anybody may be right. */
static bool healthy_prevail(const struct group *g)
{
	uint32_t healthy = voters_with(g, 0);

	EACH(i, g->voters)
	{
		healthy &= ~((uint32_t)(g->outvoted[i] != CN_OUTVOTED_NEVER || g->state[i] != SOUND)
			     << i);
	}
	return is_majority(g, healthy);
}

static void decide(const struct group *g, uint32_t i, struct knowledge k)
{
	const struct cn_barring_facts f = facts_of(g, i, k);
	struct group next = *g;

	next.outvoted[i] = cn_barring_next(&f, g->outvoted[i]);
	if (g->outvoted[i] == CN_OUTVOTED_NEVER && next.outvoted[i] != CN_OUTVOTED_NEVER) {
		/* Only an agreeing majority outvotes, and so never one with padding. */
		assert_true(k.has_evidence && is_majority(g, f.against) && builds != padding);
		if (replies_of(g, i) == 0) {
			return; /* the operator has removed so many that the faulty are the majority
				 */
		}
	}
	if (replies_of(g, i) != 0 && healthy_prevail(g) && g->outvoted[i] != CN_OUTVOTED_NEVER) {
		/* No restart, removal or gap in its knowledge clears a faulty replica. */
		assert_int_not_equal(next.outvoted[i], CN_OUTVOTED_NEVER);
		assert_true(g->outvoted[i] != CN_OUTVOTED_NOW || is_barred(&next, i, &f));
	}
	reach(&next);
}

static void restart(const struct group *g, uint32_t i)
{
	struct group next = *g;

	next.outvoted[i] = CN_MIN(g->outvoted[i], CN_OUTVOTED_EARLIER);
	for (int mends = 0; mends < (builds == padding || builds[i] == 0 ? 1 : 2); mends++) {
		next.mended |= (uint32_t)mends << i;
		next.state[i] = SOUND;
		reach(&next);
		next.state[i] = WAITS_FOR_PEERS;
		if (g->outvoted[i] == CN_OUTVOTED_NOW || g->state[i] != SOUND) {
			reach(&next);
		}
	}
}

static void expand(const struct group *g, uint32_t i)
{
	const uint32_t others = g->voters & ~(1u << i);
	struct group next = *g;

	for (uint32_t known = 0; known <= others && g->state[i] != WAITS_FOR_PEERS; known++) {
		for (uint32_t part = 0; part < 8 && (known & ~others) == 0; part++) {
			decide(g, i,
				(struct knowledge){part & 1 ? known : others, part & 2 ? known : 0,
					(part & 4) != 0});
		}
	}
	restart(g, i);
	if (builds != padding && replies_of(g, i) != 0) {
		next.state[i] = FAILED_CHECK;
		reach(&next);
	}
	if (others != 0) {
		next.voters = others;
		reach(&next);
	}
}

static void check_every_order(void)
{
	memset(is_reached, 0, sizeof is_reached);
	n_queued = 0;
	reach(&(struct group){.voters = ALL});
	for (uint32_t at = 0; at < n_queued; at++) {
		const struct group g = decode(queue[at]);
		const uint32_t faulty = g.voters & ~voters_with(&g, 0);

		/* Once all have compared, just the faulty are barred, and those that lack a state.
		 */
		if (healthy_prevail(&g) && count(g.voters) >= 3) {
			uint32_t expected = faulty;

			EACH(i, g.voters)
			{
				expected |= (uint32_t)(g.state[i] != SOUND) << i;
			}
			assert_int_equal(come_to_rest(g, g.voters, g.voters), expected);
		}
		EACH(i, g.voters)
		{
			expand(&g, i);
		}
	}
	print_message("%u states\n", n_queued);
}

static void check(const uint32_t *chosen)
{
	builds = chosen;
	memset(with_build, 0, sizeof with_build);
	for (uint32_t i = 0; i < N; i++) {
		with_build[builds[i]] |= 1u << i;
	}
	check_every_order();
	check_every_majority_serves();
}

static void barring__two_with_one_faulty_build__bars_just_them(void **state)
{
	(void)state;
	check(same_build);
}

static void barring__two_faulty_builds__bars_just_them(void **state)
{
	(void)state;
	check(two_builds);
}

static void barring__padding_in_all_replies__bars_nobody(void **state)
{
	(void)state;
	check(padding);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(barring__two_with_one_faulty_build__bars_just_them),
		cmocka_unit_test(barring__two_faulty_builds__bars_just_them),
		cmocka_unit_test(barring__padding_in_all_replies__bars_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
