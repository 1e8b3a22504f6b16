/* SPDX-License-Identifier: BSD-3-Clause */
/* Stands in for the disk thread: executes the store's requests in order, each after a delay. */
#include "tests/sim/durable/run.h"

#define SEGMENT_LEN 32768u

bool disk_open(struct slot *s)
{
	struct cn_store_options options = {.name = "sim",
		.random = cn_rng_u64(&run.rng),
		.segment_len = SEGMENT_LEN,
		.no_sync = run.no_sync};
	char text[CN_STORE_TEXT_MAX];

	s->n_submitted = s->n_executed = s->n_taken = 0;
	if (cn_store_open(cn_simfs_fs(s->fs), &options, text, &s->store) != 0) {
		note(s, "%s", text);
		return false;
	}
	return true;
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

void disk_create(struct slot *s)
{
	struct cn_store_found found;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_store_request state = {.op = CN_STORE_STATE, .state.group = {27, 28}};

	cn_assert(disk_open(s));
	cn_store_execute(s->store, &load);
	cn_store_execute(s->store, &state);
	cn_assert(state.result == CN_STORE_OK);
	disk_close(s, false);
}

/** Keeps the book of what each disk has had, for the predicates. */
static void account(struct slot *s, const struct cn_store_request *r)
{
	run.marks[MARK_DISK_FULL] += r->result == CN_STORE_FULL;
	if (r->result == CN_STORE_OK && r->op == CN_STORE_STATE) {
		s->promised = r->state.promise;
	}
	if (r->result != CN_STORE_OK ||
		(r->op != CN_STORE_APPEND && r->op != CN_STORE_SNAPSHOT_COMMIT)) {
		return;
	}
	if (r->last.epoch > s->reached.epoch ||
		(r->last.epoch == s->reached.epoch && r->last.index > s->reached.index)) {
		s->reached = r->last;
	}
}

/** An append that a crash cuts short may be on the disk all the same. */
static void account_writes(const struct slot *s, const struct cn_store_request *r)
{
	for (size_t at = 0; at < r->len;) {
		const struct cn_entry *e = cn_entry_at((const uint8_t *)r->data + at, r->len - at);
		uint32_t id;

		if (e->kind == CN_ENTRY_WRITE) {
			memcpy(&id, cn_entry_data(e), sizeof id);
			run.writes.at[id].on_disk |= 1u << s->idx;
		}
		at += cn_entry_size(e->len);
	}
}

static void schedule(struct slot *s);

static void execute(void *env, uint64_t incarnation)
{
	struct slot *s = env;
	struct cn_store_request *r = s->requests[s->n_executed % CN_DURABLE_REQUESTS_MAX];

	if (run.sim->closing || s->d == NULL || incarnation != s->incarnation) {
		return;
	}
	if (r->op == CN_STORE_APPEND) {
		account_writes(s, r);
	}
	cn_store_execute(s->store, r);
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
	cn_ns at = run.sim->now + cn_rng_scale(&run.rng, s->disk_delay);

	cn_sim_at(run.sim, CN_MAX(at, s->disk_slow_until), execute, s, s->incarnation);
}

void disk_submit(void *env, struct cn_store_request *request)
{
	struct slot *s = env;

	cn_assert(s->n_submitted - s->n_taken < CN_DURABLE_REQUESTS_MAX);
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
