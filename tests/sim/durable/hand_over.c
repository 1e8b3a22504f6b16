/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An administrator who runs `coronet replica hand-over`: at random amid the faults, where the other
 * predicates judge the elections, and once after them for the predicate D23.
 */
#include "tests/sim/durable/parts.h"

/** How long the command repeats its request [token timeouts]. */
#define COMMAND_TOKENS 40u
/** A sole writer's turns afterwards, which outlast the longest wait for a takeover. */
#define WRITER_TURNS 64u

static uint64_t nonce;

static bool is_on(void)
{
	return run.sim->opt.seed % 4 == 3;
}

static void ask_for(const struct slot *successor)
{
	const struct cn_durable_request request = {
		CN_DURABLE_HAND_OVER, successor->node->id, nonce};
	struct slot *s = &run.slots[below(run.n_slots)];

	if (s->d != NULL && s->pid != 0) {
		(void)link_send_request(s, &request); /* a command's request can be lost too */
	}
}

static void choose(void *env, uint64_t arg)
{
	if (run.sim->closing || is_healed()) {
		return;
	}
	nonce++;
	ask_for(&run.slots[below(run.n_slots)]);
	cn_sim_at(run.sim, run.sim->now + cn_rng_scale(&run.rng, 16 * run.sim->opt.token), choose,
		env, arg);
}

void hand_over_begin(void)
{
	nonce = 0;
	if (is_on()) {
		cn_sim_at(run.sim, run.sim->opt.token, choose, NULL, 0);
	}
}

static struct coronet_replica_status status_of(const struct slot *s)
{
	struct cn_durable_status status = {0};

	if (s->d != NULL) {
		cn_durable_describe(s->d, &status);
	}
	return status.base;
}

static bool all_name(const struct slot *sequencer)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (status_of(s).sequencer != sequencer->node->id) {
			return false;
		}
	}
	return true;
}

/** Counts the elections that a fault or a change of the mode has caused, or else a writer. */
static uint64_t n_elections(bool by_writers)
{
	uint64_t n = 0;

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		for (uint32_t cause = 0; s->d != NULL && cause < CN_ELECT_N; cause++) {
			if (cause != CN_ELECT_HAND_OVER &&
				(cause == CN_ELECT_TAKEOVER) == by_writers) {
				n += s->d->meter.activity.elections[cause];
			}
		}
	}
	return n;
}

static uint64_t n_disturbances(void)
{
	return ending_n_incidents() + n_elections(false);
}

static void write_alone(struct slot *writer)
{
	for (uint32_t i = 0; i < WRITER_TURNS && writer->d != NULL; i++) {
		program_write(writer);
		writer->last_number = 0;
		process_wake(writer, run.sim->now + 1);
		ending_wait(1);
	}
}

void hand_over_try(void)
{
	const uint64_t n_before = n_disturbances();
	struct slot *chosen;
	struct slot *writer;
	uint64_t n_takeovers;
	uint64_t epoch;

	if (!is_on()) {
		return;
	}
	chosen = &run.slots[below(run.n_slots)];
	writer = &run.slots[(chosen->idx + 1) % run.n_slots];
	if (status_of(chosen).state != CORONET_REPLICA_READY || status_of(chosen).sequencer == 0) {
		return;
	}
	epoch = status_of(chosen).epoch;
	n_takeovers = n_elections(true);
	nonce++;
	for (uint32_t i = 0; i < COMMAND_TOKENS; i++) {
		ask_for(chosen);
		ending_wait(1);
	}
	if (n_disturbances() == n_before &&
		(!all_name(chosen) ||
			status_of(chosen).epoch - epoch > 1 + n_elections(true) - n_takeovers)) {
		VIOLATE("D23", "one election does not make replica %u the sequencer",
			chosen->node->id);
	}
	n_takeovers = n_elections(true);
	write_alone(writer);
	if (n_disturbances() != n_before) {
		return;
	}
	run.marks[MARK_CHOSEN]++;
	if (!all_name(chosen) || n_elections(true) != n_takeovers) {
		VIOLATE("D23", "replica %u does not stay the sequencer", chosen->node->id);
	}
}
