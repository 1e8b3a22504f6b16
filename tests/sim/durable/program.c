/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replicated program. Its state counts and hashes the writes, each of which carries a number
 * that is unique in the run. The first replica to apply a write adds it to the run's history, and
 * everything that any replica sees later is compared with that.
 */
#include "rings/base/hash.h"
#include "tests/sim/durable/parts.h"

#define WRITE_MAX 100u
/** Writes of one run. */
#define WRITES_MAX 1500u
/** The hash of a brought state. */
#define BROUGHT 0xB0u
/** Calls for a snapshot that the program fails [ppm]. */
#define FAILS_PPM 20000u

struct state program_initial(const struct slot *s)
{
	return (struct state){.hash = run.created && s->idx == 0 ? BROUGHT : 0};
}

void program_restart_history(uint64_t epoch)
{
	run.n_restarts++;
	run.first_epoch = epoch;
	run.n_before = run.history.n = 0;
	for (uint32_t i = 0; i < run.writes.n; i++) {
		run.writes.at[i].ordinal = 0;
	}
	for (uint32_t i = 0; i < run.n_slots; i++) {
		run.slots[i].owes = 0;
		run.slots[i].last_number = 0; /* only a write tells where the new history begins */
	}
}

/** After a restart of the history, the hash in its first state stands for all earlier writes. */
static bool is_in_history(const struct slot *s)
{
	return s->state.epoch >= run.first_epoch && !is_replaced(s);
}

static void check_state(const struct slot *s)
{
	const uint64_t n = CN_MIN(s->state.count - run.n_before, run.history.n);
	const struct state expected = n != 0 ? run.history.at[n - 1].after
					     : (struct state){.hash = run.created ? BROUGHT : 0};

	if (is_in_history(s) && memcmp(&s->state, &expected, sizeof expected) != 0) {
		VIOLATE(s->state.count <= run.n_acked && s->state.count != 0 ? "D1" : "D2",
			"replica %u differs from the history at its write %lu, index %lu",
			s->node->id, s->state.count, s->state.index);
		VIOLATE("D2", "index %lu has two meanings", s->state.index);
	}
}

static void extend_history(const struct slot *s, uint32_t id, uint32_t version, uint64_t time_ns)
{
	struct write *w = &run.writes.at[id];

	if (w->ordinal != 0) {
		VIOLATE("D3", "write %u is applied again at index %lu", id, s->state.index);
	}
	for (uint32_t i = run.history.n; i-- > 0;) {
		const struct write *before = &run.writes.at[run.history.at[i].id];

		if (before->writer == w->writer) {
			if (before->number > w->number) {
				VIOLATE("D3", "write %u is applied out of order", id);
			}
			break;
		}
	}
	if (run.history.n != 0 && time_ns < run.history.at[run.history.n - 1].time_ns) {
		VIOLATE("D2", "the time falls at index %lu", s->state.index);
	}
	if (time_ns > true_time() + CLOCK_ERROR / 2 && !run.recovered) {
		VIOLATE("D10", "index %lu has the time of a wrong clock", s->state.index);
	}
	*CN_TRACE_PUSH(&run.history) =
		(struct fact){id, version, s->d->apply.point.epoch, time_ns, s->state};
	w->ordinal = run.history.n;
}

static void apply(void *context, const struct coronet_write *w)
{
	struct slot *s = context;
	bool is_first = false;
	uint32_t id;

	cn_assert(s->whole && w->index > s->state.index && (uintptr_t)w->data % 8 == 0);
	s->state.count++;
	s->state.index = w->index;
	s->state.epoch = s->d->apply.point.epoch;
	run.marks[MARK_WRONG_CLOCK] += s->clock_offset != 0;
	s->state.hash = cn_hash(s->state.hash, w->data, w->len);
	s->state.hash = cn_hash(s->state.hash, &w->time_ns, sizeof w->time_ns);
	s->state.hash = cn_hash(s->state.hash, &w->sender, sizeof w->sender);
	if (has_service) {
		const uint64_t rules[] = {upgrade_rules(s, w), faulty_word(s, w)};

		run.had_other_replies |= rules[1] != 0;
		/* No session has the id 0, so only the hashes of spans show this reply. */
		(void)cn_sessions_reply(cn_durable_sessions(s->d), 0, rules, sizeof rules);
		s->state.hash = cn_hash(s->state.hash, &w->version, sizeof w->version);
		subscribers_publish(s, w);
	}
	if (is_in_history(s)) {
		s->owes = CN_MAX(s->owes, w->index);
		if (run.history.n == 0) {
			run.n_before = s->state.count - 1;
			memcpy(run.group, s->d->log.state.group, sizeof run.group);
		}
		is_first = s->state.count == run.n_before + run.history.n + 1;
	}
	id = w->kind == CORONET_WRITE_PLAIN ? *(const uint32_t *)w->data
					    : service_apply(s, w, is_first);
	if (is_first) {
		extend_history(s, id, w->version, w->time_ns);
	}
	check_state(s);
	if (w->number != 0) {
		cn_assert(run.writes.at[id].writer == s->incarnation &&
			  run.writes.at[id].number == w->number);
		s->n_applied = w->number;
	}
}

void program_write(struct slot *s)
{
	uint32_t data[WRITE_MAX / sizeof(uint32_t)] = {run.writes.n};
	size_t len = cn_rng_range(&run.rng, sizeof data[0], sizeof data);

	if (cn_durable_write(s->d, data, len, &s->n_written) == CS_OK) {
		*CN_TRACE_PUSH(&run.writes) =
			(struct write){.writer = s->incarnation, .number = s->n_written};
		s->last_number = is_healed() ? s->n_written : 0;
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	struct slot *s = context;

	if (number != ++s->n_done || (result == CS_OK) != (number == s->n_applied)) {
		VIOLATE("D3", "replica %u reports write %lu wrongly", s->node->id, number);
	}
	run.marks[result == CS_OK ? MARK_ACKED : MARK_UNKNOWN]++;
	if (result != CS_OK) {
		s->last_number = 0;
		return;
	}
	run.n_acked = CN_MAX(run.n_acked, (uint32_t)s->state.count);
	strikes_aim(s, 64);
	if (!is_healed() && run.writes.n < WRITES_MAX && chance(CN_PPM / 4)) {
		program_write(s);
	}
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	struct slot *s = context;
	const struct read *asked = &s->reads[number % CN_ARRAY_LEN(s->reads)];
	uint32_t n_heard = 0;

	cn_assert(number == ++s->n_reads_done && result == CS_OK && s->whole);
	if (asked->n_restarts == run.n_restarts && !is_replaced(s) &&
		s->state.count < asked->n_applied) {
		VIOLATE("D4", "a read at replica %u is stale", s->node->id);
	}
	link_note_record(s);
	/* Without word from a majority, only the ring's timeouts would keep it fresh. */
	for (uint32_t i = 0; i < run.n_slots; i++) {
		n_heard += run.slots[i].last_serial > asked->n_records;
	}
	if (!run.resized && !run.recovered && 2 * n_heard <= run.n_founders) {
		VIOLATE("D4", "a read at replica %u has not heard a majority", s->node->id);
	}
	run.marks[MARK_READ]++;
}

static bool fails(const struct slot *s)
{
	const bool failed = run.sim->now < s->fails_until || (!is_healed() && chance(FAILS_PPM));

	run.marks[MARK_CALLBACK] += failed;
	return failed;
}

static bool snapshot_begin(void *context)
{
	struct slot *s = context;

	cn_assert(s->whole && !s->snapshot_open);
	s->frozen = s->state;
	s->n_chunks = 0;
	s->snapshot_has_ballast = run.has_ballast;
	s->snapshot_open = !fails(s);
	return s->snapshot_open;
}

/** Each chunk is its number and the state, and any ballast. */
static long snapshot_read(void *context, void *buf)
{
	struct slot *s = context;
	uint64_t *words = buf;
	const size_t len =
		s->snapshot_has_ballast ? BALLAST_CHUNK_LEN : sizeof *words + sizeof s->frozen;

	cn_assert(s->snapshot_open);
	if (s->d->snapshot.reader != CN_READER_DISK &&
		(s->must_be_barred || !cn_durable_is_fit(s->d, CN_DUTY_SERVE))) {
		VIOLATE("D17", "replica %u gives away a state that differs", s->node->id);
	}
	if (s->n_chunks == (s->snapshot_has_ballast ? BALLAST_CHUNKS : run.n_chunks)) {
		return 0;
	}
	memset(buf, 0, len);
	words[0] = s->n_chunks++;
	memcpy(words + 1, &s->frozen, sizeof s->frozen);
	return fails(s) ? -1 : (long)len;
}

static void snapshot_end(void *context)
{
	struct slot *s = context;

	cn_assert(s->snapshot_open);
	s->snapshot_open = false;
}

static void restore_begin(void *context)
{
	struct slot *s = context;

	cn_assert(!s->snapshot_open);
	s->whole = s->must_be_barred = false;
	s->state = s->saved = (struct state){0};
	s->n_restored = 0;
	strikes_aim(s, 8);
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct slot *s = context;
	const uint64_t *words = data;

	cn_assert(
		!s->whole && (len == sizeof *words + sizeof s->state || len == BALLAST_CHUNK_LEN));
	cn_assert(words[0] == s->n_restored++);
	cn_assert(words[0] == 0 || memcmp(&s->state, words + 1, sizeof s->state) == 0);
	memcpy(&s->state, words + 1, sizeof s->state);
	return !fails(s);
}

static void restore_end(void *context)
{
	struct slot *s = context;
	struct cn_durable_status status;

	cn_durable_describe(s->d, &status);
	cn_assert(status.base.complete &&
		  status.base.index ==
			  CN_MAX(s->state.index, cn_durable_sessions(s->d)->state.index));
	s->whole = true;
	if (has_service) {
		subscribers_note_load(s);
	}
	/* Without a chunk the state is empty, until a brought one is fetched. */
	if (s->n_restored != 0) {
		cn_assert(s->n_restored == run.n_chunks || s->n_restored == BALLAST_CHUNKS);
		check_state(s);
	}
}

void program_start(struct slot *s, struct coronet_replica_config *config)
{
	s->state = run.own_state ? s->saved : program_initial(s);
	s->whole = true;
	s->snapshot_open = s->must_be_barred = false;
	s->n_written = s->n_done = s->n_applied = s->n_reads = s->n_reads_done = 0;
	s->last_number = 0;
	config->own_state = run.own_state;
	config->state_index = s->state.index;
	config->context = s;
	config->apply = apply;
	config->done = done;
	config->readable = readable;
	config->snapshot_begin = snapshot_begin;
	config->snapshot_read = snapshot_read;
	config->snapshot_end = snapshot_end;
	config->restore_begin = restore_begin;
	config->restore_chunk = restore_chunk;
	config->restore_end = restore_end;
	config->digest = compare_digest;
	if (has_service) {
		service_configure(s, config);
	}
}

static void read_one(struct slot *s)
{
	if (s->n_reads - s->n_reads_done < CN_ARRAY_LEN(s->reads) &&
		cn_durable_read(s->d, &s->n_reads) == CS_OK) {
		s->reads[s->n_reads % CN_ARRAY_LEN(s->reads)] =
			(struct read){run.n_before + run.history.n, run.n_records, run.n_restarts};
	}
}

void program_act(struct slot *s)
{
	if (run.own_state && s->whole && s->state.index > s->saved.index && chance(CN_PPM / 8) &&
		(!has_service || s->d->apply.phase == CN_STATE_WHOLE)) {
		s->saved = s->state;
		if (has_service) {
			service_save(s);
		}
		cn_assert(cn_durable_stored(s->d, s->saved.index) == CS_OK);
	}
	if (is_healed()) {
		if (s->last_number == 0) {
			program_write(s);
			read_one(s);
		}
		return;
	}
	if (chance(s->write_ppm / 2)) {
		read_one(s);
	}
	if (run.writes.n < WRITES_MAX && chance(s->write_ppm)) {
		for (uint64_t n = 1 + below(run.burst); n != 0; n--) {
			program_write(s);
		}
	}
}

void program_check_epoch(struct slot *s)
{
	uint32_t n = run.history.n;

	if (!cn_durable_in_epoch(s->d) || s->checked_epoch == s->d->election.epoch ||
		is_replaced(s)) {
		return;
	}
	s->checked_epoch = s->d->election.epoch;
	run.marks[MARK_DIRECT] += s->d->election.mode == CN_MODE_DIRECT;
	if (cn_durable_is_group(run.group) &&
		!cn_durable_same_group(run.group, s->d->log.state.group)) {
		VIOLATE("D12", "replica %u begins an epoch of a second group", s->node->id);
	}
	while (n != 0 && run.history.at[n - 1].epoch >= s->checked_epoch) {
		n--;
	}
	if (n != 0 && (run.history.at[n - 1].after.index > s->d->history.base.index ||
			      run.history.at[n - 1].epoch > s->d->history.base.epoch)) {
		VIOLATE("D1", "epoch %lu begins without write %u", s->checked_epoch, n);
	}
}
