/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Programs whose replies are faulty, and the predicate that no guard does harm (D18). Who is faulty
 * is the simulator's own knowledge, in slot.was_faulty; the replicas' findings are only judged.
 *
 * In some runs of a service the replies have stray bytes from the start: all of every replica, as
 * with padding, or a few, as with a stale buffer. Others end with two faulty builds among five.
 */
#include "rings/base/hash.h"
#include "tests/sim/durable/parts.h"

/** Until the replicas have compared their replies [token timeouts]. */
#define COMPARE_TOKENS 40u
/** Stops of a minority in one run. */
#define ROUNDS 3u

static struct {
	enum { STRAYS_NONE, STRAYS_ALWAYS, STRAYS_SOMETIMES } strays;
	uint64_t one_in;            /**< of the replies, with STRAYS_SOMETIMES */
	uint64_t builds[SLOTS_MAX]; /**< not 0: a faulty one */
	uint64_t nonce;
} plan;

void faulty_begin(uint64_t seed)
{
	memset(&plan, 0, sizeof plan);
	if (has_service && run.has_reports) {
		plan.strays = seed % 8 == 0                      ? STRAYS_ALWAYS
			      : seed % 8 == 4 || seed % 16 == 11 ? STRAYS_SOMETIMES
								 : STRAYS_NONE;
		plan.one_in = (uint64_t)8 << seed / 16 % 6;
	}
}

bool faulty_has_strays(void)
{
	return plan.strays != STRAYS_NONE;
}

/** With padding no two replicas ever agree, so none counts as faulty, and none may be barred. */
uint64_t faulty_word(struct slot *s, const struct coronet_write *w)
{
	const uint64_t stray = cn_hash(s->incarnation, &w->index, sizeof w->index);

	if (plan.strays == STRAYS_SOMETIMES && stray % plan.one_in == 0) {
		s->was_faulty = true;
		return stray;
	}
	return plan.strays == STRAYS_ALWAYS ? stray : plan.builds[s->idx];
}

void faulty_watch(const struct slot *s)
{
	if (!s->was_faulty && cn_durable_reason(s->d) == CORONET_REASON_DIFFERS) {
		VIOLATE("D18", "replica %u is barred without a cause", s->node->id);
	}
}

/* A majority serves. */

static bool is_voter(const struct slot *s, const struct cn_voters *voters)
{
	return cn_durable_is_voter(voters, s->node->id);
}

/** A start reads the whole directory, and so finds damage that a fault has done long before. */
static bool start_has_found_damage(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->harmed && s->d != NULL && s->d->log.state.mark != CN_MARK_NONE) {
			return true;
		}
	}
	return false;
}

/**
 * All replicas have every write. A minority of the voters stops, and some of the others restart,
 * so that what they have stored and what the stopped ones last said is all that is known.
 * Beside stray bytes, any of them may have a stored mark without evidence.
 *
 * @return false if hidden damage has come to light, which may leave too few
 */
static bool stop_minority(void)
{
	const struct cn_voters voters = run.slots[0].d->history.voters;
	const uint32_t first = (uint32_t)below(run.n_slots);
	uint64_t n_incidents = ending_n_incidents();
	uint32_t n_stops = (voters.n - 1) / 2;

	for (uint32_t i = 0; i < run.n_slots; i++) {
		struct slot *s = &run.slots[(first + i) % run.n_slots];

		if (n_stops != 0 && is_voter(s, &voters)) {
			n_stops--;
			process_end(s, false);
			s->idle_until = CN_NEVER;
		} else if (chance(CN_PPM / 2)) {
			n_incidents++;
			process_end(s, false);
			if (faulty_has_strays() && !s->harmed && chance(CN_PPM / 2)) {
				s->was_faulty = true;
				disk_mark_differing(s);
			}
		}
	}
	run.marks[MARK_MINORITY_STOPPED]++;
	if (!operator_sees_writes(SETTLE_TOKENS) && ending_n_incidents() == n_incidents &&
		!start_has_found_damage()) {
		VIOLATE("D18", "a majority that has every write does not serve");
	}
	return ending_n_incidents() == n_incidents;
}

/* Stray bytes. */

/** The program is mended, and the operator runs `coronet replica trust` for each replica. */
static bool trust_all(void)
{
	plan.strays = STRAYS_NONE;
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		const struct cn_durable_request request = {
			CN_DURABLE_TRUST, s->node->id, ++plan.nonce};

		if (!link_send_request(s, &request)) {
			return false;
		}
	}
	ending_wait(COMPARE_TOKENS);
	return true;
}

static void end_strays(void)
{
	const uint64_t n_incidents = ending_n_incidents();

	if (trust_all() && ending_n_incidents() == n_incidents) {
		for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
			/* A planted digest goes on to differ, but no check runs any more. */
			s->was_faulty = false;
		}
		run.marks[MARK_TRUSTED]++;
	}
}

/* Two faulty builds among five. */

/** Each replica writes, so that all have a reply to compare. */
static bool expect_both_barred(void)
{
	const uint64_t n_incidents = ending_n_incidents();

	if (!ending_settle()) {
		return false;
	}
	ending_wait(COMPARE_TOKENS);
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		s->must_be_barred = plan.builds[s->idx] != 0 && ending_n_incidents() == n_incidents;
		if (s->must_be_barred && cn_durable_voter_reason(s->d) == CORONET_REASON_NONE &&
			cn_durable_reason(s->d) != CORONET_REASON_DIFFERS) {
			VIOLATE("V11", "replica %u serves with a faulty build", s->node->id);
		}
	}
	return ending_n_incidents() == n_incidents;
}

static void install(struct slot *s, uint64_t build)
{
	plan.builds[s->idx] = build;
	s->was_faulty = true;
	process_end(s, false);
}

static bool try_two_faulty_builds(void)
{
	struct slot *first = &run.slots[below(SLOTS_MAX)];
	struct slot *second = &run.slots[(first->idx + 1 + below(SLOTS_MAX - 1)) % SLOTS_MAX];
	bool goes_on;

	install(first, 1);
	install(second, 1 + below(2));
	goes_on = ending_settle_all() && expect_both_barred();
	for (uint32_t i = 0; i < ROUNDS && goes_on; i++) {
		goes_on = stop_minority() && ending_settle_all() && expect_both_barred();
	}
	run.marks[MARK_TWO_FAULTY] += goes_on;
	install(first, 0);
	install(second, 0);
	return ending_settle_all();
}

static bool has_five_voters(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d->history.voters.n != SLOTS_MAX || s->was_faulty) {
			return false;
		}
	}
	return true;
}

bool faulty_end(void)
{
	bool has_faulty = faulty_has_strays();

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		has_faulty |= s->was_faulty;
	}
	if (has_service && run.has_reports && !has_faulty && has_five_voters()) {
		return try_two_faulty_builds();
	}
	for (uint32_t i = 0; has_faulty && i < ROUNDS; i++) {
		(void)stop_minority();
		if (!ending_settle_all()) {
			return false;
		}
	}
	if (faulty_has_strays()) {
		end_strays();
	}
	return !has_faulty || ending_settle_all();
}
