/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An operator who takes the service from version 1 to 2 amid the faults, in any order: programs are
 * replaced and put back, and requests are sent without waiting. Where the service has no versions,
 * the operator changes its rules all the same, and asks `coronet ok-to-stop`.
 */
#include "tests/sim/durable/service.h"

#include <stdlib.h>

/** Until a request is done, and until the replicas have compared their replies [token timeouts]. */
#define UPGRADE_TOKENS 200u
#define COMPARE_TOKENS 40u

static const struct cn_version_range first = {1, 1}, both = {1, 2}, second = {2, 2};

/** A replica whose program has version 2 has answered in this epoch. */
struct consent {
	uint64_t epoch;
	uint32_t id;
};

static struct {
	bool has_versions, wants_identities;
	struct cn_version_range programs[SLOTS_MAX]; /**< for the next start */
	bool is_raised;         /**< an election or a creation has chosen version 2 */
	const struct slot *odd; /**< its program has other rules */
	uint64_t odd_until;     /**< the last index at which those rules set another timer */
	uint64_t n_incidents;   /**< with the start of that program */
	bool was_disturbed;     /**< a peer has failed while that replica was to be compared */
	uint64_t nonce;
	CN_TRACE_VEC(struct consent) consents;
} plan;

void upgrade_configure(const struct slot *s, struct coronet_replica_config *config)
{
	config->min_version = plan.programs[s->idx].min;
	config->max_version = plan.programs[s->idx].max;
}

void upgrade_start(struct slot *s)
{
	if (plan.wants_identities && s->idx % 2 == 0) {
		cn_durable_want_identities(s->d);
	}
}

uint64_t upgrade_rules(const struct slot *s, const struct coronet_write *w)
{
	if (w->version < s->d->config.min_version || w->version > s->d->config.max_version) {
		VIOLATE("V9", "replica %u gets index %lu with version %u", s->node->id, w->index,
			w->version);
	}
	if (w->version == 2 && !plan.is_raised) {
		VIOLATE("V9", "index %lu has a version that no election has decided", w->index);
	}
	run.had_other_replies |= s == plan.odd;
	return w->version + (s == plan.odd);
}

cn_ns upgrade_timer_delay(const struct slot *s, const struct coronet_write *w, cn_ns delay)
{
	return s == plan.odd && w->index <= plan.odd_until ? delay / 2 : delay;
}

/* The predicates. */

bool upgrade_may_fire_wrongly(void)
{
	return plan.was_disturbed || (plan.odd != NULL && ending_n_incidents() > plan.n_incidents);
}

void upgrade_note_answer(struct slot *s, uint64_t epoch)
{
	if (s->d->config.max_version == 2) {
		*CN_TRACE_PUSH(&plan.consents) = (struct consent){epoch, s->node->id};
	}
	if (s->d->election.upgrades) {
		strikes_aim(s, 4);
	}
}

static bool has_consented(uint32_t id, uint64_t epoch)
{
	for (uint32_t i = 0; i < plan.consents.n; i++) {
		if (plan.consents.at[i].id == id && plan.consents.at[i].epoch == epoch) {
			return true;
		}
	}
	return false;
}

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(cn_durable_decide_upgrade) __wrap_cn_durable_decide_upgrade,
	__real_cn_durable_decide_upgrade;

bool __wrap_cn_durable_decide_upgrade(struct cn_durable *d, const struct cn_log_point *base,
	const struct cn_voters *voters, struct cn_upgrade *ret)
{
	const bool has_entry = __real_cn_durable_decide_upgrade(d, base, voters, ret);

	if (has_entry && ret->version == 2 && ret->previous != 2) {
		plan.is_raised = true;
		for (uint32_t i = 0; i < voters->n; i++) {
			if (!has_consented(voters->ids[i], d->election.epoch)) {
				VIOLATE("V10", "epoch %lu raises the version without voter %u",
					d->election.epoch, voters->ids[i]);
			}
		}
	}
	return has_entry;
}

void upgrade_watch(const struct slot *s)
{
	const uint32_t verdict = s->d->spans.verdict.verdict;

	/* A group that the operator creates anew begins at its founder's highest version. */
	plan.is_raised |= s->d->log.phase == CN_LOG_CREATING && s->d->log.last.index == 0 &&
			  s->d->config.max_version == 2;
	if ((verdict == CN_REPLIES_DIFFER && !s->was_faulty) ||
		(verdict == CN_REPLIES_UNDECIDED && !run.had_other_replies)) {
		VIOLATE("V11", "replica %u has the verdict %u without a cause", s->node->id,
			verdict);
	}
}

bool upgrade_excuses(const struct slot *s)
{
	const struct cn_version_conflict conflict = s->d->versions.conflict;

	if (!plan.has_versions ||
		(conflict.version == 2 ? !plan.is_raised : s->d->config.min_version != 2)) {
		return false;
	}
	run.marks[MARK_OUT_OF_RANGE]++;
	plan.programs[s->idx] = both;
	return true;
}

/* An upgrade with versions. */

static void send_request(struct slot *s, enum cn_durable_change change, uint32_t version)
{
	(void)link_send_request(s, &(struct cn_durable_request){change, version, plan.nonce});
}

static void replace_program(struct slot *s, struct cn_version_range range)
{
	note(s, "gets a program with the versions %u to %u", range.min, range.max);
	plan.programs[s->idx] = range;
	process_end(s, false);
}

static void act(void *env, uint64_t arg)
{
	struct slot *s = &run.slots[below(run.n_slots)];
	const uint64_t dice = below(24);

	if (run.sim->closing || is_healed()) {
		return;
	}
	cn_sim_at(run.sim, run.sim->now + 1 + below(2 * run.sim->opt.token), act, env, arg);
	/* Founders that all have version 2 would begin with it. */
	if (run.history.n == 0) {
		return;
	}
	plan.nonce += chance(CN_PPM / 2);
	if (plan.programs[s->idx].max == 1) {
		replace_program(s, both);
	} else if (dice == 0) {
		run.marks[MARK_PUT_BACK] += !plan.is_raised;
		replace_program(s, first);
	} else if (dice == 1 && plan.is_raised) {
		replace_program(s, second);
	} else if (dice < 4) {
		send_request(s, CN_DURABLE_SNAPSHOT, 0);
	} else {
		send_request(s, CN_DURABLE_UPGRADE, dice % 2 == 0 ? 2 : 0);
	}
}

void upgrade_begin(uint64_t seed)
{
	free(plan.consents.at);
	memset(&plan, 0, sizeof plan);
	plan.nonce = 1;
	plan.has_versions = seed % 2 == 1;
	plan.wants_identities = seed % 8 < 3;
	for (uint32_t i = 0; plan.has_versions && i < SLOTS_MAX; i++) {
		plan.programs[i] = first;
	}
	if (plan.has_versions) {
		cn_sim_at(run.sim, run.sim->opt.token, act, NULL, 0);
	}
}

static bool all_are_raised(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d == NULL || cn_durable_sessions(s->d)->version != 2) {
			return false;
		}
	}
	return true;
}

static void finish_upgrade(void)
{
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (plan.programs[s->idx].max == 1) {
			replace_program(s, both);
		}
	}
	plan.nonce++;
	for (uint32_t i = 0; i < UPGRADE_TOKENS && !all_are_raised() && run.sim->check.n == 0;
		i++) {
		send_request(&run.slots[below(run.n_slots)], CN_DURABLE_UPGRADE, 2);
		ending_wait(1);
	}
	EXPECT(all_are_raised() || !ending_settle(), "V10", "the upgrade is not done");
	run.marks[MARK_UPGRADED] += all_are_raised();
}

/* New rules without a version. */

static uint64_t last_write(void)
{
	return run.history.n != 0 ? run.history.at[run.history.n - 1].after.index : 0;
}

/**
 * A peer's snapshot with the last write leaves the new rules no write to apply. Their replies then
 * exist nowhere, and no comparison could find them. `coronet ok-to-stop` sees only reports, so for
 * it the last write is that of the replica's last report.
 */
static bool has_fetched_all(const struct slot *s, uint64_t last)
{
	return s->d != NULL && s->d->counters.snapshots_fetched != 0 && s->d->spans.run != 0 &&
	       s->d->spans.from >= last;
}

/** @return whether all replicas vote, and each will have applied the last write in its run */
static bool replay_can_be_compared(const struct slot *odd)
{
	const uint64_t index = last_write();

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d == NULL || s->d->history.voters.n != run.n_slots ||
			s->d->spans.from >= index) {
			return false;
		}
	}
	/* A snapshot that is due would take the place of the replay. */
	return CN_MAX(odd->d->log.snapshot.point.index, odd->d->snapshot.info.point.index) < index;
}

static void forget_the_version(void)
{
	struct slot *odd = &run.slots[below(run.n_slots)];
	const struct slot *next = &run.slots[(odd->idx + 1) % run.n_slots];
	const uint64_t n_incidents = ending_n_incidents() + 1;
	cn_ns since;

	if (!run.has_reports || run.own_state || faulty_has_strays() ||
		!replay_can_be_compared(odd)) {
		return;
	}
	process_end(odd, false);
	plan.odd = odd;
	odd->was_faulty = true;
	plan.odd_until = service_sees_timers() ? 0 : last_write();
	plan.n_incidents = n_incidents;
	ending_wait(1);
	since = run.sim->now;
	for (uint32_t i = 0; i < 16 * COMPARE_TOKENS && ending_n_incidents() <= n_incidents; i++) {
		cn_sim_until(run.sim, run.sim->now + run.sim->opt.token / 16);
		EXPECT(odd->reported_at < since || has_fetched_all(odd, odd->report.index) ||
				!reports_allow_stop(next, since),
			"V11", "the upgrade may go on behind replica %u", odd->node->id);
	}
	if (ending_n_incidents() == n_incidents && !has_fetched_all(odd, last_write())) {
		EXPECT(odd->report.warning == CN_WARNING_DIFFERS && reports_allow_stop(odd, since),
			"V11", "replica %u is not named, or may not be stopped", odd->node->id);
		run.marks[MARK_HALTED]++;
	}
	plan.was_disturbed = upgrade_may_fire_wrongly();
	process_end(odd, false);
	plan.odd = NULL;
}

void upgrade_end(void)
{
	if (plan.has_versions) {
		finish_upgrade();
	} else {
		forget_the_version();
	}
}
