/* SPDX-License-Identifier: BSD-3-Clause */
/* Stands in for the disk thread: executes the store's requests in order, each after a delay. */
#include "ipc-shm/replication/consensus/recover.h"
#include "tests/sim/durable/parts.h"

int disk_open(struct slot *s)
{
	struct cn_store_options options = {.name = "sim",
		.random = cn_rng_u64(&run.rng),
		.segment_len = SEGMENT_LEN,
		.no_sync = run.no_sync};
	char text[CN_STORE_TEXT_MAX];
	int rc;

	s->n_submitted = s->n_executed = s->n_taken = 0;
	rc = cn_store_open(cn_simfs_fs(s->fs), &options, text, &s->store);
	if (rc != 0) {
		note(s, "%s", text);
	}
	return rc;
}

void disk_close(struct slot *s, bool power_failure)
{
	cn_store_close(s->store);
	s->store = NULL;
	if (power_failure) {
		cn_simfs_power_fail(s->fs);
	} else {
		cn_simfs_kill(s->fs);
	}
}

void disk_create(struct slot *s, uint64_t id)
{
	struct cn_store_found found;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_store_request state = {.op = CN_STORE_STATE, .state.group = {id, id}};

	cn_assert(disk_open(s) == 0);
	cn_store_execute(s->store, &load);
	cn_store_execute(s->store, &state);
	cn_assert(state.result == CN_STORE_OK);
	disk_close(s, false);
}

void disk_mark_differing(struct slot *s)
{
	struct cn_store_found found;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_store_request state = {.op = CN_STORE_STATE};

	if (disk_open(s) != 0) {
		return;
	}
	cn_store_execute(s->store, &load);
	if (load.result == CN_STORE_OK) {
		state.state = found.state;
		state.state.differs = CN_DIFFERS_STATE | CN_DIFFERS_REPLIES;
		cn_store_execute(s->store, &state);
	}
	disk_close(s, false);
}

/** @return false if it was interrupted, or the directory has no entry */
static bool recover_once(struct slot *s)
{
	struct cn_store_found found;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_durable_recovery plan;

	cn_store_execute(s->store, &load);
	if (load.result != CN_STORE_OK || found.last.index == 0) {
		return false;
	}
	cn_durable_plan_recovery(&found, (uint32_t)cn_rng_u64(&run.rng), &plan);
	for (uint32_t i = 0; i < plan.n_steps; i++) {
		cn_store_execute(s->store, &plan.steps[i]);
		if (plan.steps[i].result != CN_STORE_OK || cn_simfs_has_crashed(s->fs)) {
			return false;
		}
	}
	run.recovered = true;
	memcpy(run.group, plan.steps[0].state.group, sizeof run.group);
	program_restart_history(plan.steps[0].state.promise);
	return true;
}

bool disk_recover(struct slot *s)
{
	bool done = false;

	/* The first attempt may be cut short, and is repeated even if it was not. */
	for (uint32_t i = (uint32_t)below(2); i < CN_GROUP_ID_ANCESTORS && (i < 2 || !done); i++) {
		if (disk_open(s) != 0) {
			return false;
		}
		if (i == 0) {
			cn_simfs_crash_after(s->fs, below(32));
		}
		done = recover_once(s);
		disk_close(s, i == 0 && !run.no_sync);
	}
	return done;
}

/** A disk that has had a fault, or lacks syncs, may hold less than it has reported. */
static void check_trim(const struct slot *s, const struct cn_store_request *r)
{
	const struct cn_voters *voters = &s->trim_voters;

	for (uint32_t i = 0; i < voters->n && run.retains && !s->was_full && !s->harmed; i++) {
		const struct slot *voter = &run.slots[voters->ids[i] - 1];
		const uint64_t next = CN_MAX(voter->reached.index, voter->appended) + 1;

		if (!run.no_sync && !voter->harmed && !voter->spare && s->d->log.first <= next &&
			next < r->first) {
			VIOLATE("D15", "replica %u trims entry %lu, which replica %u lacks",
				s->node->id, next, voters->ids[i]);
		}
	}
}

/** Keeps the book of what each disk has had, for the predicates. */
static void account(struct slot *s, const struct cn_store_request *r)
{
	run.marks[MARK_DISK_FULL] += r->result == CN_STORE_FULL;
	s->n_snapshots_full += r->result == CN_STORE_FULL && r->op == CN_STORE_SNAPSHOT_WRITE &&
			       !s->d->snapshot.received;
	run.n_replay_reads += r == &s->d->apply.io.request && r->op == CN_STORE_READ &&
			      r->result == CN_STORE_OK && r->len != 0;
	s->was_full |=
		cn_store_is_shortage(r->error) || (r->capacity != 0 && r->capacity != UINT64_MAX);
	if (r->result == CN_STORE_OK && r->op == CN_STORE_TRIM) {
		check_trim(s, r);
	}
	if (r->result == CN_STORE_OK && r->op == CN_STORE_STATE) {
		s->promised = r->state.promise;
	}
	/* A load also finds an append that was on the disk before a crash cut it short. */
	if (r->result != CN_STORE_OK ||
		(r->op != CN_STORE_APPEND && r->op != CN_STORE_SNAPSHOT_COMMIT &&
			r->op != CN_STORE_LOAD)) {
		return;
	}
	s->appended = r->last.index;
	if (r->last.epoch > s->reached.epoch ||
		(r->last.epoch == s->reached.epoch && r->last.index > s->reached.index)) {
		s->reached = r->last;
	}
}

bool disk_has_reached(uint32_t id, uint64_t epoch, uint64_t index)
{
	const struct cn_log_point *p = &run.slots[id - 1].reached;

	return p->epoch > epoch || (p->epoch == epoch && p->index >= index);
}

bool disk_majority_has(const struct cn_voters *voters, uint64_t epoch, uint64_t index)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < voters->n; i++) {
		n += disk_has_reached(voters->ids[i], epoch, index);
	}
	return 2 * n > voters->n;
}

static void schedule(struct slot *s);

static void execute(void *env, uint64_t incarnation)
{
	struct slot *s = env;
	struct cn_store_request *r = s->requests[s->n_executed % CN_DURABLE_REQUESTS_MAX];
	uint64_t reuses;

	if (run.sim->closing || s->d == NULL || incarnation != s->incarnation) {
		return;
	}
	reuses = cn_simfs_reuses(s->fs);
	cn_store_execute(s->store, r);
	run.marks[MARK_REUSED] += cn_simfs_reuses(s->fs) - reuses;
	while (chance(CN_PPM / 2) && cn_store_maintain(s->store)) {
	}
	if (cn_simfs_has_crashed(s->fs)) {
		run.marks[MARK_TORN]++;
		process_end(s, s->tear_power);
		return;
	}
	note(s, "disk: op %u, index %lu: result %u, last %lu.%lu %s", r->op, r->index, r->result,
		r->last.epoch, r->last.index, r->text);
	account(s, r);
	process_wake(s, run.sim->now + 1 + below(run.sim->opt.latency));
	if (++s->n_executed != s->n_submitted) {
		schedule(s);
	}
}

static void schedule(struct slot *s)
{
	cn_ns at = run.sim->now + run.sync_time + cn_rng_scale(&run.rng, s->disk_delay);

	cn_sim_at(run.sim, CN_MAX(at, s->disk_slow_until), execute, s, s->incarnation);
}

struct cn_formatted *disk_format_ahead(void *env, const void *entries, size_t len)
{
	return cn_store_format_ahead(((struct slot *)env)->store, entries, len);
}

void disk_submit(void *env, struct cn_store_request *request)
{
	struct slot *s = env;

	cn_assert(s->n_submitted - s->n_taken < CN_DURABLE_REQUESTS_MAX);
	if (request->op == CN_STORE_SNAPSHOT_BEGIN &&
		(request->snapshot.flags & CN_SNAPSHOT_EXTERNAL) &&
		request->snapshot.protocol[CN_SNAPSHOT_LAST_WRITE] >
			(s->saved.index != 0 ? CN_MAX(s->saved.index, s->saved_sessions) : 0)) {
		VIOLATE("D1", "replica %u gives up log that its program has not stored",
			s->node->id);
	}
	if (request->op == CN_STORE_TRIM) {
		s->trim_voters = *cn_durable_known_voters(s->d);
	}
	s->requests[s->n_submitted % CN_DURABLE_REQUESTS_MAX] = request;
	if (s->n_submitted++ == s->n_executed) {
		schedule(s);
	}
}

void disk_poll(struct slot *s)
{
	while (s->n_taken != s->n_executed) {
		cn_durable_complete(s->d, s->requests[s->n_taken++ % CN_DURABLE_REQUESTS_MAX]);
	}
}
