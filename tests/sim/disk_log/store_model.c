/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests, faults and restarts, each judged by the model; sim_store.c names the predicates. */
#include "tests/sim/disk_log/store_model.h"

#include <stdlib.h>
#include <string.h>

struct cn_check *violations;
jmp_buf seed_end;
uint64_t n_reuses;

void expect(const struct run *run, bool holds, const char *predicate, const char *what)
{
	if (!holds) {
		cn_check_fail(violations, predicate, CN_TRACE_NONE, "%s: %s (%s)", run->play, what,
			run->request.text);
		longjmp(seed_end, 1);
	}
}

uint64_t below(struct run *run, uint64_t n)
{
	return cn_rng_below(&run->rng, n);
}

bool execute(struct run *run, struct cn_store_request request)
{
	run->request = request;
	cn_store_execute(run->store, &run->request);
	if (cn_simfs_has_crashed(run->disk)) {
		run->request.result = CN_STORE_FAILED;
	} else if (run->request.result == CN_STORE_FAILED &&
		   cn_store_is_shortage(run->request.error)) {
		expect(run, run->is_full, "S2", "a shortage without a cause");
	} else if (run->request.result == CN_STORE_FAILED) {
		expect(run, run->may_be_marked, "S2", "a request fails without a cause");
		/* A second fault can keep the mark off the disk; S1 then has to hold. */
		run->must_be_marked =
			request.op != CN_STORE_LOAD && !run->is_damaged && !run->is_full;
	} else if (run->request.result == CN_STORE_OK) {
		run->stored = run->wanted;
		run->refused = request.op == CN_STORE_APPEND ? 0 : run->refused;
	} else {
		const bool is_covered_hole =
			request.op == CN_STORE_READ && run->request.result == CN_STORE_GONE &&
			request.index <= CN_MIN(run->lost_up_to, run->stored.snapshot.index);

		expect(run,
			run->request.result == CN_STORE_FULL ? run->is_full
							     : run->is_damaged || is_covered_hole,
			"S3", "a request is turned down without a cause");
		if (request.op == CN_STORE_APPEND && strstr(run->request.text, "offset") != NULL) {
			run->refused = run->points[run->wanted.last].chain;
		}
		run->wanted = run->stored;
	}
	return run->request.result == CN_STORE_OK;
}

void promise(struct run *run)
{
	run->wanted.promise++;
	execute(run, (struct cn_store_request){.op = CN_STORE_STATE,
			     .state = {{7, 7}, run->wanted.promise, 1, .founders = {.n = 3}}});
}

static void append_up_to(struct run *run, uint64_t len_max)
{
	struct model *wanted = &run->wanted;
	size_t len = 0;

	for (uint64_t n = 1 + below(run, 4); n > 0; n--) {
		struct cn_entry *entry = (void *)(run->buffer + len / 8);
		const struct cn_log_point *previous = &run->points[wanted->last++];

		*entry = (struct cn_entry){.epoch = wanted->promise,
			.index = wanted->last,
			.number = cn_rng_u64(&run->rng),
			.len = (uint32_t)cn_rng_scale(&run->rng, len_max) - 1,
			.kind = CN_ENTRY_WRITE};
		memset(entry + 1, (int)below(run, 2), entry->len);
		if (below(run, 8) == 0) {
			const struct cn_voters voters = {.n = (uint32_t)(1 + below(run, 32))};

			entry->kind = CN_ENTRY_VOTERS;
			entry->len = sizeof voters;
			memcpy(entry + 1, &voters, sizeof voters);
			wanted->voters = voters.n;
		}
		cn_entry_seal(entry, previous->chain);
		run->points[wanted->last] = cn_entry_point(entry);
		run->voters[wanted->last] = wanted->voters;
		len += cn_entry_size(entry->len);
	}
	execute(run,
		(struct cn_store_request){.op = CN_STORE_APPEND, .data = run->buffer, .len = len});
}

void append(struct run *run)
{
	append_up_to(run, 12000);
}

static uint64_t after_snapshot(struct run *run)
{
	return cn_rng_range(&run->rng, run->stored.snapshot.index, run->stored.last);
}

static void truncate_log(struct run *run)
{
	run->wanted.last = after_snapshot(run);
	run->wanted.voters = run->voters[run->wanted.last];
	execute(run, (struct cn_store_request){.op = CN_STORE_TRUNCATE, .index = run->wanted.last});
}

/** A snapshot's chunks are a function of its point. Returns the length; 0 at the end. */
static size_t make_chunk(const struct cn_log_point *point, uint64_t n, uint8_t *ret)
{
	struct cn_rng rng = cn_rng_init(point->chain, n);
	const size_t len = n < point->chain % 4 ? cn_rng_scale(&rng, 5000) : 0;

	memset(ret, (int)cn_rng_below(&rng, 3), len);
	return len;
}

static void take_snapshot_at(struct run *run, uint64_t index, bool received)
{
	struct cn_snapshot_info info = {run->points[index], .voters.n = run->voters[index]};
	size_t len;

	if (received) {
		info.point = (struct cn_log_point){run->stored.promise, index, below(run, ~0ul), 0};
		info.voters.n = 5;
	}
	if (!execute(run,
		    (struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN, .snapshot = info})) {
		return;
	}
	for (uint64_t n = 0; (len = make_chunk(&info.point, n, (void *)run->buffer)) != 0; n++) {
		if (!execute(run, (struct cn_store_request){.op = CN_STORE_SNAPSHOT_WRITE,
					  .data = run->buffer,
					  .len = len})) {
			return;
		}
	}
	run->wanted.snapshot = info.point;
	if (received) {
		run->wanted.last = index;
		run->wanted.voters = info.voters.n;
	}
	if (execute(run, (struct cn_store_request){.op = CN_STORE_SNAPSHOT_COMMIT})) {
		run->points[index] = info.point;
		run->voters[index] = info.voters.n;
		expect(run, run->request.last.index == run->stored.last, "S1", "the log's end");
	}
}

void take_snapshot(struct run *run)
{
	const bool received = below(run, 4) == 0;
	const uint64_t index = after_snapshot(run);

	take_snapshot_at(run, index + (received ? 1 + below(run, 3) : 0), received);
}

static void trim(struct run *run)
{
	execute(run, (struct cn_store_request){.op = CN_STORE_TRIM,
			     .index = below(run, INDEX_MAX),
			     .keep = below(run, 2) * SEGMENT_LEN});
	expect(run,
		run->request.result != CN_STORE_OK ||
			run->request.first <= run->stored.snapshot.index + 1,
		"S1", "entries after the snapshot are trimmed");
}

void read_log(struct run *run)
{
	uint64_t index = cn_rng_range(&run->rng, run->request.first, run->stored.last + 1);

	while (index <= run->stored.last &&
		execute(run, (struct cn_store_request){.op = CN_STORE_READ,
				     .index = index,
				     .buf = run->buffer,
				     .cap = 12288 + below(run, 20000)})) {
		expect(run, run->request.len != 0, "S3", "a read gives nothing");
		for (size_t at = 0; at < run->request.len; index++) {
			struct cn_entry *entry = (void *)(run->buffer + at / 8);

			expect(run,
				index <= run->stored.last &&
					cn_entry_at(entry, run->request.len - at) &&
					entry->chain == run->points[index].chain &&
					cn_entry_follows(entry, &run->points[index - 1]),
				"S3", "a read gives another entry");
			at += cn_entry_size(entry->len);
		}
	}
}

static void read_snapshot(struct run *run)
{
	const struct cn_log_point *point = &run->stored.snapshot;
	uint8_t chunk[5000];
	size_t len = point->index != 0;

	run->request.cursor = 0;
	for (uint64_t n = 0;
		len != 0 && execute(run, (struct cn_store_request){.op = CN_STORE_SNAPSHOT_READ,
						 .index = point->index,
						 .cursor = run->request.cursor,
						 .buf = run->buffer,
						 .cap = BUFFER_LEN});
		n++) {
		len = make_chunk(point, n, chunk);
		expect(run, run->request.len == len && memcmp(chunk, run->buffer, len) == 0, "S3",
			"a read gives another chunk");
	}
}

void check(struct run *run)
{
	execute(run, (struct cn_store_request){.op = CN_STORE_CHECK});
}

static void maintain(struct run *run)
{
	for (uint64_t n = below(run, 5); n > 0; n--) {
		(void)cn_store_maintain(run->store);
	}
}

static bool works(const struct run *run)
{
	return run->request.result != CN_STORE_FAILED && !cn_simfs_has_crashed(run->disk);
}

bool step(struct run *run)
{
	static void (*const steps[])(struct run *) = {append, append, append, append, append,
		append, maintain, maintain, promise, truncate_log, take_snapshot, trim, read_log,
		read_snapshot, check};

	(run->stored.promise == 0 ? promise : steps[below(run, CN_ARRAY_LEN(steps))])(run);
	return works(run);
}

bool fill_log(struct run *run, uint64_t n_batches)
{
	if (run->stored.promise == 0) {
		promise(run);
	}
	for (; n_batches > 0 && works(run) && run->stored.promise != 0; n_batches--) {
		append_up_to(run, 4000);
		maintain(run);
	}
	return works(run);
}

bool trim_all(struct run *run)
{
	if (run->stored.last != 0) {
		take_snapshot_at(run, run->stored.last, false);
	}
	if (run->stored.last != 0 && works(run)) {
		execute(run, (struct cn_store_request){.op = CN_STORE_TRIM, .index = UINT64_MAX});
	}
	return works(run);
}

bool cycle(struct run *run)
{
	return fill_log(run, 8 + below(run, 12)) && trim_all(run) && fill_log(run, below(run, 10));
}

void finish_maintenance(struct run *run)
{
	while (cn_store_maintain(run->store)) {
	}
}

static bool matches(const struct run *run, const struct cn_store_found *found, struct model model)
{
	const struct cn_log_point *last =
		model.last == model.snapshot.index ? &model.snapshot : &run->points[model.last];

	return found->state.promise == model.promise && found->last.index == model.last &&
	       found->last.chain == last->chain &&
	       found->snapshot.point.index == model.snapshot.index &&
	       found->snapshot.point.chain == model.snapshot.chain &&
	       (found->empty || found->voters.n == model.voters);
}

static void expect_epochs(const struct run *run, const struct cn_store_found *found)
{
	uint32_t n = 0;

	for (uint64_t i = found->snapshot.point.index + 1; i <= found->last.index; i++) {
		if (run->points[i].epoch != run->points[i - 1].epoch) {
			expect(run, n < found->n_epochs && found->epochs[n++].index == i, "S1",
				"an epoch's start is missing");
		}
	}
	expect(run, n == found->n_epochs, "S1", "there are too many epochs");
}

/** Plays the other replicas: a marked one gets their snapshot, or goes on from an empty log. */
static void repair(struct run *run, const struct cn_store_found *found)
{
	const uint64_t index = found->snapshot.point.index;
	const bool lost_snapshot = found->snapshot.point.chain != run->stored.snapshot.chain;

	run->wanted = (struct model){CN_MAX(run->wanted.promise, found->state.promise),
		found->snapshot.point, found->last.index, found->voters.n};
	run->points[index] = found->snapshot.point;
	run->voters[index] = found->has_snapshot ? found->snapshot.voters.n : 3;
	/* What is left may be an earlier log, whose truncation is lost with a later segment. */
	if (found->last.chain != run->points[found->last.index].chain ||
		found->last.index > run->stored.last || lost_snapshot) {
		run->wanted.last = index;
		run->wanted.voters = run->voters[index];
	}
	if (!found->has_snapshot) {
		run->wanted.voters = run->wanted.last == 0 ? 3 : run->voters[run->wanted.last];
	}
	expect(run,
		execute(run, (struct cn_store_request){.op = CN_STORE_TRUNCATE,
				     .index = run->wanted.last}),
		"S3", "a marked replica cannot be repaired");
	promise(run);
	expect(run, run->request.result == CN_STORE_OK, "S3", "a mark cannot be cleared");
}

static void open_store(struct run *run)
{
	const struct cn_store_options options = {.name = "test",
		.random = cn_rng_u64(&run->rng),
		.segment_len = SEGMENT_LEN,
		.no_sync = run->no_sync};
	char text[CN_STORE_TEXT_MAX];

	expect(run, cn_store_open(cn_simfs_fs(run->disk), &options, text, &run->store) == 0, "S1",
		text);
}

bool load(struct run *run)
{
	struct cn_store_found found;
	const struct model before = run->stored;
	const struct model after = run->wanted;

	if (run->store == NULL) {
		open_store(run);
	}
	if (!execute(run, (struct cn_store_request){.op = CN_STORE_LOAD, .found = &found})) {
		expect(run, cn_simfs_has_crashed(run->disk), "S1", "loading fails");
		return false;
	}
	cn_simfs_crash_after(run->disk, UINT32_MAX);
	if (run->refused != 0 && found.last.chain == run->refused &&
		found.last.index > before.last && found.snapshot.point.index <= before.last) {
		/* A refused batch has reached the disk whole. The model has not kept its entries.
		 */
		execute(run,
			(struct cn_store_request){.op = CN_STORE_TRUNCATE, .index = before.last});
		execute(run, (struct cn_store_request){.op = CN_STORE_LOAD, .found = &found});
	}
	if (found.state.mark != CN_MARK_NONE) {
		expect(run, run->may_be_marked || run->is_damaged, "S2", "a mark without a cause");
		run->is_damaged |= found.state.mark == CN_MARK_REBOOT || run->was_unsynced;
		repair(run, &found);
	} else if (found.empty && run->is_damaged) {
		run->stored = run->wanted =
			(struct model){.voters = 3}; /* the protocol marks this */
		run->points[0] = (struct cn_log_point){0};
	} else {
		expect(run, !run->must_be_marked || before.promise == 0, "S4",
			"no mark after a failure");
		expect(run, matches(run, &found, before) || matches(run, &found, after), "S1",
			"loading finds something else than was stored");
		run->stored = run->wanted = matches(run, &found, after) ? after : before;
		run->points[found.snapshot.point.index] = found.snapshot.point;
		if (found.has_snapshot) {
			run->voters[found.snapshot.point.index] = found.snapshot.voters.n;
		}
		expect_epochs(run, &found);
	}
	run->may_be_marked = run->is_damaged;
	run->must_be_marked = false;
	run->was_unsynced = false;
	return true;
}

void stop(struct run *run, enum ending ending)
{
	static void (*const endings[])(struct cn_simfs *) = {[POWER_FAILURE] = cn_simfs_power_fail,
		[KILL] = cn_simfs_kill,
		[LOST_CACHE] = cn_simfs_lose_cache,
		[CLEAN_STOP] = cn_simfs_power_fail};
	const bool is_exposed = ending != KILL && (run->no_sync || run->was_unsynced);

	if (ending == CLEAN_STOP) {
		cn_store_finish(run->store);
	}
	/* A clean stop syncs everything, unless the store or the disk has failed first. */
	if (is_exposed && !(ending == CLEAN_STOP && works(run))) {
		run->lost_up_to = run->stored.last;
	}
	cn_store_close(run->store);
	run->store = NULL;
	endings[ending](run->disk);
	run->may_be_marked |= is_exposed;
	run->was_unsynced |= run->no_sync;
}

struct run *begin(const char *play, uint64_t seed)
{
	struct run *run = calloc(1, sizeof *run);

	cn_assert(run != NULL);
	run->play = play;
	run->rng = cn_rng_init(seed, 1);
	run->disk = cn_simfs_open(cn_rng_u64(&run->rng));
	run->stored.voters = run->wanted.voters = run->voters[0] = 3;
	return run;
}

void end(struct run *run)
{
	cn_store_close(run->store);
	n_reuses += cn_simfs_reuses(run->disk);
	cn_simfs_close(run->disk);
	free(run);
}

void inject(struct run *run, enum fault fault)
{
	static bool (*const damages[])(struct cn_simfs *, const char *) = {
		cn_simfs_flip_bit, cn_simfs_flip_bit, cn_simfs_truncate_file, cn_simfs_delete_file};

	if (fault == FULL) {
		run->is_full = true;
		cn_simfs_set_full(run->disk, true);
	} else if (fault == NO_OVERWRITES) {
		run->is_full = true;
		cn_simfs_refuse_overwrites(run->disk, true);
	} else if (fault == NO_DESCRIPTORS) {
		run->is_full = true;
		cn_simfs_refuse_opens(run->disk, true);
	} else if (fault == ZEROS || fault == STALE_FILE) {
		run->may_be_marked = run->is_damaged = true;
		(void)(fault == ZEROS ? cn_simfs_zero_range : cn_simfs_restore_file)(run->disk, "");
	} else if (fault == FAILED_SYNC) {
		run->may_be_marked = true;
		cn_simfs_fail_sync(run->disk, below(run, 8));
	} else if (fault == DAMAGE) {
		run->may_be_marked = run->is_damaged = true;
		(void)damages[below(run, CN_ARRAY_LEN(damages))](run->disk, "");
	}
	if (fault == CRASH || below(run, 4) == 0) {
		cn_simfs_crash_after(run->disk, below(run, 20));
	}
}

struct run *begin_with_log(const char *play, uint64_t seed, bool no_sync)
{
	struct run *run = begin(play, seed);

	run->no_sync = no_sync;
	load(run);
	for (uint64_t n = 1 + below(run, 20); n > 0; n--) {
		step(run);
	}
	return run;
}

struct cn_store_found inspect(struct run *run)
{
	struct cn_store_found found;

	if (run->store == NULL) {
		open_store(run);
	}
	expect(run, execute(run, (struct cn_store_request){.op = CN_STORE_LOAD, .found = &found}),
		"S1", "loading fails");
	return found;
}
