/* SPDX-License-Identifier: BSD-3-Clause */
/* What a seed means, and the life of a replica's process. */
#include "tests/sim/durable/run.h"

#include "tests/sim/cluster/faults.h"
#include "tests/sim/durable/parts.h"
#include "tests/sim/swarm.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/** Times of a run [token timeouts]: faults, and then at most until its end. */
#define FAULT_TOKENS    60u
#define CONVERGE_TOKENS 2000u
/** The largest limits that a run draws. */
#define WINDOW_MAX 4096u
#define CACHE_MAX  32768u

struct run run;
bool has_service;

void note(const struct slot *s, const char *format, ...)
{
	const struct cn_durable *d = s->d;
	va_list args;

	if (!run.verbose) {
		return;
	}
	printf("%8.2f %u:%-3u ", (double)run.sim->now / (double)run.sim->opt.token, s->node->id,
		s->pid);
	if (d != NULL) {
		printf("[why %u, epoch %lu/%u by %lu, log %lu.%lu/%u, mark %u, %lu <= %lu <= %lu] ",
			cn_durable_reason(d), d->election.epoch, d->election.phase,
			d->election.sequencer, d->log.last.epoch, d->log.last.index,
			d->catch_up.match, d->log.state.mark, d->apply.point.index,
			d->history.commit, d->history.head.index);
	}
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	printf("\n");
}

/** The nodes' clocks differ, and step back. */
static uint64_t wall_clock(void *env)
{
	const struct slot *s = env;

	return true_time() + (uint64_t)s->clock_offset + s->idx * run.sim->opt.token +
	       below(run.sim->opt.token);
}

static cn_ns monotonic_clock(void *env)
{
	return CN_MAX(run.sim->now, service_busy_until(env));
}

static void process_start(struct slot *s)
{
	static void *memory[SLOTS_MAX];
	/* Where no node's memory prevents it, spares must not begin a group of their own. */
	const bool may_found = !s->spare || (run.grows && s->kept.durable);
	struct coronet_replica_config config = {
		.replicas = may_found && !run.recovered ? run.replicas : CORONET_REPLICAS_MAX,
		.timeout_ms = (uint32_t)(6 * run.sim->opt.token / CN_MS(1)) + 1,
		.no_sync = run.no_sync,
		.retention = run.retention,
		.catch_up_rate = s->catch_up_rate};
	struct cn_durable_host host = {.limits = run.limits,
		.incarnation = ++run.n_incarnations,
		.default_id = s->node->id,
		.env = s,
		.send = link_send,
		.datagram_max = datagrams_max,
		.is_hot = datagrams_are_hot,
		.send_datagram = datagrams_send,
		.flush = datagrams_flush,
		.is_recorded = record_exists,
		.publish = link_publish,
		.submit = disk_submit,
		.format_ahead = disk_format_ahead,
		.clock = monotonic_clock,
		.wall_clock = wall_clock,
		.allocate = malloc,
		.release = free};
	int rc;

	if (memory[s->idx] == NULL) {
		struct cn_durable_limits most = {.window = WINDOW_MAX,
			.cache = CACHE_MAX,
			.stream = 2 * WINDOW_MAX,
			.sequenced = 8 * WINDOW_MAX};

		memory[s->idx] = aligned_alloc(CN_CACHE_LINE, cn_durable_size(&most));
		cn_assert(memory[s->idx] != NULL);
	}
	rc = disk_open(s);
	if (cn_store_is_shortage(-rc)) {
		return;
	}
	if (rc != 0) {
		if (!s->harmed) {
			VIOLATE("D7", "the sound directory of replica %u is refused", s->node->id);
		}
		cn_simfs_replace(s->fs);
		return;
	}
	s->incarnation = host.incarnation;
	run.marks[MARK_GROWN] += s->spare && may_found && s->reached.index == 0;
	s->was_marked = false;
	s->lacks_datagrams = chance(run.plain_ppm);
	s->noted_serial = 0;
	program_start(s, &config);
	s->d = cn_durable_init(memory[s->idx], &config, &host);
	if (run.retains) {
		cn_durable_retain(s->d, UINT64_MAX);
	}
	if (has_service) {
		service_start(s);
	}
	note(s, "starts as %lu%s", s->incarnation, s->lacks_datagrams ? ", without datagrams" : "");
}

void process_end(struct slot *s, bool power_failure)
{
	if (s->d != NULL) {
		const struct cn_durable_counters *c = &s->d->counters;

		note(s, "%s", power_failure ? "loses power" : "ends");
		run.marks[MARK_RESENT] += c->resent;
		run.marks[MARK_ELECTED] += c->elections;
		run.marks[MARK_RETRANSMIT] += c->retransmits;
		run.marks[MARK_SKIP] += c->skips;
		run.marks[MARK_TRUNCATED] += c->truncations;
		run.marks[MARK_FETCHED] += c->fetched;
		run.marks[MARK_SNAPSHOT] += c->snapshots_taken;
		run.marks[MARK_TRANSFER] += c->snapshots_fetched;
		run.marks[MARK_TRANSFER_LOST] += s->d->n_restarts;
		run.marks[MARK_DISK_FAILED] += c->disk_failures;
		link_drop(s);
		if (has_service) {
			service_stop(s, power_failure);
		}
		cn_durable_fini(s->d);
		cn_assert(!s->snapshot_open);
		s->d = NULL;
		s->idle_until = run.sim->now + cn_rng_scale(&run.rng, 8 * run.sim->opt.token);
		process_wake(s, s->idle_until);
	}
	disk_close(s, power_failure);
}

/** Checks that marks, losses and final errors have a cause. */
static void watch(struct slot *s)
{
	const struct cn_durable *d = s->d;
	bool marked = d->log.state.mark != CN_MARK_NONE;

	if (d->n_rollbacks != 0 && (!run.no_sync || run.n_restarts == 0)) {
		VIOLATE("D1", "replica %u takes applied writes back", s->node->id);
	}
	/* A founder without an entry joins a recovered group as any empty directory does. */
	s->harmed |= d->log.state.mark == CN_MARK_EMPTY && run.recovered && s->reached.index == 0;
	if (marked && !s->harmed && !s->spare) {
		VIOLATE("D7", "replica %u is marked without a cause: %s", s->node->id, d->text);
	}
	if (s->was_marked && !marked && d->log.stored.mark == CN_MARK_NONE) {
		s->was_marked = s->suspect = false;
		run.marks[MARK_REPAIRED]++;
		strikes_aim(s, 1);
	}
	s->was_marked |= marked;
	faulty_watch(s);
	if (has_service) {
		upgrade_watch(s);
	}
	if (d->n_refused != 0 && !run.recovered) {
		VIOLATE("D7", "replica %u refuses a message", s->node->id);
	}
}

static void process_fails(struct slot *s)
{
	const enum coronet_replica_reason reason = s->d->final_reason;
	const bool diverged = reason == CORONET_REASON_DIVERGED;
	const bool replaced = reason == CORONET_REASON_OTHER_GROUP && is_replaced(s);

	if (reason == CORONET_REASON_VERSION) {
		if (!upgrade_excuses(s)) {
			VIOLATE("V10", "replica %u ends at a version without a cause", s->node->id);
		}
	} else if (diverged ? !run.no_sync || run.n_restarts == 0
			    : !replaced && (!s->harmed || reason != CORONET_REASON_DISK_ERROR)) {
		VIOLATE(diverged ? "D1" : "D7", "replica %u ends: %s", s->node->id, s->d->text);
	}
	run.marks[MARK_REPLACED] += replaced;
	process_end(s, false);
	if (diverged || replaced) {
		s->saved = (struct state){0};
		s->harmed = true;
		cn_simfs_replace(s->fs);
	}
}

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(cn_durable_history_tick) __wrap_cn_durable_history_tick, __real_cn_durable_history_tick;

/** Sees each commit with the set that decided it; a sequencer may change that in the same tick. */
void __wrap_cn_durable_history_tick(struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;
	const uint64_t commit = h->commit;

	__real_cn_durable_history_tick(d);
	if (h->commit > commit && !disk_majority_has(&h->voters, d->election.epoch, h->commit)) {
		VIOLATE("D1", "index %lu is committed, but no majority has it in this epoch",
			h->commit);
	}
}

static void step(struct slot *s)
{
	cn_ns next;

	link_keep(s);
	program_act(s);
	disk_poll(s);
	if (link_poll(s)) {
		process_wake(s, run.sim->now + 1 + below(s->lag));
	}
	watch(s);
	program_check_epoch(s);
	if (has_service) {
		(void)service_step(s);
	}
	next = cn_durable_tick(s->d, run.sim->now);
	next = has_service ? cn_ns_min(next, service_step(s)) : next;
	if (cn_durable_error(s->d) != CS_OK) {
		process_fails(s);
		return;
	}
	run.marks[MARK_OVERTAKEN] += s->d->direct.overtaken;
	reports_send(s);
	if (chance(CN_PPM / 8)) {
		cn_durable_check(s->d);
	}
	if (is_healed() && s->last_number == 0 && cn_durable_reason(s->d) == CORONET_REASON_NONE) {
		next = CN_MIN(next, run.sim->now + run.sim->opt.token / 4);
	}
	process_wake(s, CN_MAX(next, run.sim->now + 1));
}

static void turn(void *env, uint64_t arg)
{
	struct slot *s = env;

	(void)arg;
	if (run.sim->closing || s->turn_at != run.sim->now) {
		return;
	}
	s->turn_at = CN_NEVER;
	if (run.sim->now < CN_MAX(s->idle_until, service_busy_until(s))) {
		process_wake(s, service_busy_until(s));
		return;
	}
	if (s->d == NULL && (!s->spare || run.n_acked != 0)) {
		process_start(s);
	}
	if (s->d != NULL) {
		step(s);
	}
	/* A program acts now and then, and a lost daemon is looked for. A missed timer would hide.
	 */
	if (!is_healed() || s->pid == 0 || s->node->born != s->born || !s->node->up) {
		process_wake(s, run.sim->now + 1 + below(run.sim->opt.token / 2));
	}
}

void process_wake(struct slot *s, cn_ns at)
{
	at = CN_MAX(at, s->idle_until);
	if (at < s->turn_at) {
		s->turn_at = at;
		cn_sim_at(run.sim, at, turn, s, 0);
	}
}

/** Takes a run of the swarm without its clients, and without what only slows the ring. */
static void draw_ring(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_swarm_wish wish = {
		.min_nodes = 3, .max_nodes = SLOTS_MAX, .mode = CN_SIM_LIVENESS};

	cn_swarm_draw(seed, &wish, o);
	o->slow_readers = false;
	o->silent = o->narrow = 0;
	o->n_clients = o->churn_ppm = o->load_budget = 0;
	o->window_size = o->max_messages = 0;
	o->window_frames = o->rx_queue = 256;
	o->faults &= ~(1u << CN_FAULT_BAD_DISK);
	o->disk_delay = o->token / 50;
	o->silence = chance(CN_PPM / 4) ? o->silence : 0;
	o->fault_period = o->token * cn_rng_range(&run.rng, 4, 30);
	o->fault_length = o->token * cn_rng_range(&run.rng, 2, 10);
	o->heal_at = o->token * FAULT_TOKENS;
	o->end = o->quiet_at = o->heal_at + o->token * CONVERGE_TOKENS;
}

static void draw_replicas(const struct cn_sim_options *o)
{
	run.n_slots = o->n_nodes;
	run.resized = chance(CN_PPM / 3);
	run.n_founders =
		run.resized || chance(CN_PPM / 8) ? 1 + (uint32_t)below(run.n_slots) : run.n_slots;
	run.created = run.n_founders == 1 || chance(CN_PPM / 8);
	run.replicas = run.n_founders;
	run.n_founders = run.created ? 1 : run.n_founders;
	run.resized |= run.created;
	run.spared = (uint32_t)below(run.n_founders);
	run.has_reports = chance(2 * CN_PPM / 3);
	run.grows = run.resized && run.has_reports && chance(CN_PPM / 2);
	run.no_sync = chance(CN_PPM / 6);
	run.own_state = !run.no_sync && chance(CN_PPM / 3);
	run.harsh = chance(run.no_sync ? CN_PPM / 2 : CN_PPM / 4);
	run.limits = (struct cn_durable_limits){.window = WINDOW_MAX >> below(3),
		.cache = CACHE_MAX >> below(5),
		.batch = 512,
		.log_min = 500 + cn_rng_scale(&run.rng, 32000),
		.first_timeout = 2 * o->token,
		.ack_delay = o->token / 16 >> below(4)};
	run.limits.record_delay = 2 * run.limits.ack_delay;
	run.limits.hot_floor = run.limits.ack_delay / 10;
	run.limits.stream = 2 * run.limits.window;
	run.limits.sequenced = run.limits.stream << (1 + below(2));
	run.plain_ppm = chance(CN_PPM / 4) ? (uint32_t)below(CN_PPM / 2) : 0;
	run.plain_ring_ppm = chance(CN_PPM / 3) ? CN_PPM >> below(2) : 0;
	run.retention = chance(CN_PPM / 2) ? 0 : cn_rng_scale(&run.rng, 1u << 20);
	run.retains = o->seed % 3 == 0;
	run.strikes = (uint32_t)(chance(CN_PPM / 2) ? cn_rng_u64(&run.rng) & cn_rng_u64(&run.rng)
						    : cn_rng_u64(&run.rng)) &
		      ((1u << N_STRIKES) - 1);
	run.donor_hangs = chance(CN_PPM / 2);
	run.strike_period = o->token * cn_rng_range(&run.rng, 2, 12);
	run.aimed_ppm = (uint32_t)below(CN_PPM);
	run.record_loss_ppm = chance(CN_PPM / 2) ? (uint32_t)below(CN_PPM / 2) : 0;
	run.burst = 1 + (uint32_t)below(6);
	run.n_chunks = 1 + (uint32_t)below(9);
}

static void open_slot(struct slot *s, uint32_t idx, uint64_t seed)
{
	cn_ns token = run.sim->opt.token;

	s->idx = idx;
	s->node = run.sim->node[idx];
	s->spare = idx >= run.n_founders;
	s->fs = cn_simfs_open(seed * SLOTS_MAX + idx);
	s->disk_delay = token / 64 << below(6);
	s->write_ppm = (uint32_t)cn_rng_range(&run.rng, 5000, 100000) / run.burst;
	s->lag = chance(CN_PPM / 6) ? token / 4 : run.sim->opt.latency;
	s->saved = program_initial(s);
	s->turn_at = CN_NEVER;
	cn_list_init(&s->events);
	if (run.created && idx == 0) {
		disk_create(s, 27);
	}
	cn_node_start_at(s->node, below(token));
	s->idle_until = cn_rng_scale(&run.rng, 4 * token);
	process_wake(s, 0);
}

void cn_durable_run(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	struct cn_sim_options o;

	run = (struct run){.rng = cn_rng_init(seed, 30), .verbose = verbose, .marks = marks};
	draw_ring(seed, &o);
	draw_replicas(&o);
	if (verbose) {
		printf("%u nodes, %u founders; no_sync %d, own_state %d, created %d, resized %d, "
		       "reports %d\n",
			run.n_slots, run.n_founders, run.no_sync, run.own_state, run.created,
			run.resized, run.has_reports);
	}
	run.sim = cn_sim_open(&o);
	for (uint32_t i = 0; i < run.n_slots; i++) {
		open_slot(&run.slots[i], i, seed);
	}
	run.sim->max_events *= 4;
	if (run.has_reports && !run.resized && run.n_founders >= 2 && chance(CN_PPM / 2)) {
		run.slots[below(run.n_slots)].clock_offset =
			chance(CN_PPM / 2) ? CLOCK_ERROR : -CLOCK_ERROR;
	}
	cn_faults_begin(run.sim->faults);
	strikes_begin();
	hand_over_begin();
	faulty_begin(seed);
	run.compares = seed % 4 == 3;
	if (run.compares) {
		compare_begin();
	}
	if (run.resized) {
		admin_begin();
	}
	if (has_service) {
		service_begin();
		upgrade_begin(seed);
	}
	while (run.sim->now < o.heal_at && run.sim->check.n == 0 &&
		run.sim->n_events < run.sim->max_events) {
		cn_sim_until(run.sim, run.sim->now + o.token);
	}
	ending_run();
	*ret = run.sim->check;
	for (uint32_t i = 0; i < run.n_slots; i++) {
		process_end(&run.slots[i], false);
		cn_simfs_close(run.slots[i].fs);
	}
	service_close();
	cn_sim_close(run.sim);
	free(run.writes.at);
	free(run.history.at);
}
