/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The store alone on the simulated disk, against a model of what it has reported as stored.
 *
 *   S1  unless it is marked, loading finds the model, with or without an interrupted request
 *   S2  kills, power failures, and a lack of space or descriptors mark nobody
 *   S3  reads give exactly the entries and chunks that were stored
 *   S4  a failed sync marks
 *   S5  files that were given up are deleted
 *   S6  the next check notices a file that vanishes while in use, and the identity survives
 *   S7  an old state file costs no entry, also without a watermark
 *   S8  a change of the voters survives a power failure, also without syncs
 */
#include "ipc-shm/replication/disk_log/format.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/rng.h"
#include "tests/sim/seeds.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#define SEGMENT_LEN (8 * CN_FS_BLOCK)
#define SEEDS       600u
#define INDEX_MAX   1024u
#define BUFFER_LEN  (64u << 10)

struct model {
	uint64_t promise;
	struct cn_log_point snapshot;
	uint64_t last;
	uint32_t voters; /**< their number */
};

enum fault {
	CRASH,
	FULL,
	NO_OVERWRITES,
	NO_DESCRIPTORS,
	FAILED_SYNC,
	DAMAGE,
	ZEROS,
	STALE_FILE,
	N_FAULTS
};
enum ending { POWER_FAILURE, KILL, LOST_CACHE, CLEAN_STOP, N_ENDINGS };

struct run {
	const char *play;
	struct cn_rng rng;
	struct cn_simfs *disk;
	struct cn_store *store;
	bool no_sync;
	bool was_unsynced; /**< no store with syncs has loaded since one without */
	bool may_be_marked;
	bool must_be_marked;
	bool is_damaged;  /**< the files may have damage that nobody has met yet */
	bool is_full;     /**< or short of descriptors */
	uint64_t refused; /**< the last chain of a batch whose write has met a shortage */
	struct model stored;
	struct model wanted; /**< if the open request succeeds */
	struct cn_log_point points[INDEX_MAX];
	uint32_t voters[INDEX_MAX]; /**< in force at each entry */
	struct cn_store_request request;
	uint64_t buffer[BUFFER_LEN / 8];
};

static struct cn_check *violations;
static jmp_buf seed_end;

/** A violation abandons the seed and its memory: the model no longer describes the store. */
static void expect(const struct run *run, bool holds, const char *predicate, const char *what)
{
	if (!holds) {
		cn_check_fail(violations, predicate, CN_TRACE_NONE, "%s: %s (%s)", run->play, what,
			run->request.text);
		longjmp(seed_end, 1);
	}
}

static uint64_t below(struct run *run, uint64_t n)
{
	return cn_rng_below(&run->rng, n);
}

/** Executes a request. If it succeeds, the wanted model is the stored one. */
static bool execute(struct run *run, struct cn_store_request request)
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
		expect(run, run->request.result == CN_STORE_FULL ? run->is_full : run->is_damaged,
			"S3", "a request is turned down without a cause");
		if (request.op == CN_STORE_APPEND && strstr(run->request.text, "offset") != NULL) {
			run->refused = run->points[run->wanted.last].chain;
		}
		run->wanted = run->stored;
	}
	return run->request.result == CN_STORE_OK;
}

static void promise(struct run *run)
{
	run->wanted.promise++;
	execute(run, (struct cn_store_request){.op = CN_STORE_STATE,
			     .state = {{7, 7}, run->wanted.promise, 1, .founders = {.n = 3}}});
}

static void append(struct run *run)
{
	struct model *wanted = &run->wanted;
	size_t len = 0;

	for (uint64_t n = 1 + below(run, 4); n > 0; n--) {
		struct cn_entry *entry = (void *)(run->buffer + len / 8);
		const struct cn_log_point *previous = &run->points[wanted->last++];

		*entry = (struct cn_entry){.epoch = wanted->promise,
			.index = wanted->last,
			.number = cn_rng_u64(&run->rng),
			.len = (uint32_t)cn_rng_scale(&run->rng, 12000) - 1,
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

/** Of an own entry, or received: of an entry that this log lacks or has otherwise. */
static void take_snapshot(struct run *run)
{
	const bool received = below(run, 4) == 0;
	const uint64_t index = after_snapshot(run) + (received ? 1 + below(run, 3) : 0);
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

static void read_log(struct run *run)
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

static void check(struct run *run)
{
	execute(run, (struct cn_store_request){.op = CN_STORE_CHECK});
}

static void maintain(struct run *run)
{
	for (uint64_t n = below(run, 5); n > 0; n--) {
		(void)cn_store_maintain(run->store);
	}
}

/** Makes one random request. False if the store has to be loaded again. */
static bool step(struct run *run)
{
	static void (*const steps[])(struct run *) = {append, append, append, append, append,
		append, maintain, maintain, promise, truncate_log, take_snapshot, trim, read_log,
		read_snapshot, check};

	(run->stored.promise == 0 ? promise : steps[below(run, CN_ARRAY_LEN(steps))])(run);
	return run->request.result != CN_STORE_FAILED && !cn_simfs_has_crashed(run->disk);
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

/** Loads, and compares with the model. False if a crash has interrupted that. */
static bool load(struct run *run)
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

static void stop(struct run *run, enum ending ending)
{
	static void (*const endings[])(struct cn_simfs *) = {[POWER_FAILURE] = cn_simfs_power_fail,
		[KILL] = cn_simfs_kill,
		[LOST_CACHE] = cn_simfs_lose_cache,
		[CLEAN_STOP] = cn_simfs_power_fail};

	if (ending == CLEAN_STOP) {
		cn_store_finish(run->store);
	}
	cn_store_close(run->store);
	run->store = NULL;
	endings[ending](run->disk);
	run->may_be_marked |= ending != KILL && (run->no_sync || run->was_unsynced);
	run->was_unsynced |= run->no_sync;
}

static struct run *begin(const char *play, uint64_t seed)
{
	struct run *run = calloc(1, sizeof *run);

	cn_assert(run != NULL);
	run->play = play;
	run->rng = cn_rng_init(seed, 1);
	run->disk = cn_simfs_open(cn_rng_u64(&run->rng));
	run->stored.voters = run->wanted.voters = run->voters[0] = 3;
	return run;
}

static void end(struct run *run)
{
	cn_store_close(run->store);
	cn_simfs_close(run->disk);
	free(run);
}

/** The same requests again and again, with a crash at each call of the file system in turn. */
static uint64_t crash_everywhere(uint64_t seed)
{
	bool crashed = true;
	uint64_t at;

	for (at = 0; crashed; at++) {
		struct run *run = begin("everywhere", seed);

		load(run);
		cn_simfs_crash_after(run->disk, at / 2);
		for (unsigned i = 0; i < 30 && step(run); i++) {
		}
		crashed = cn_simfs_has_crashed(run->disk);
		stop(run, at % 2 == 0 ? POWER_FAILURE : KILL);
		load(run);
		stop(run, POWER_FAILURE); /* what loading has reported must be on the disk */
		load(run);
		for (unsigned i = 0; i < 6; i++) {
			step(run);
		}
		stop(run, POWER_FAILURE);
		load(run);
		read_log(run);
		end(run);
	}
	return at;
}

static void inject(struct run *run, enum fault fault)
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

/** Faults of every kind, also two at once, and crashes during the recovery from them. */
static void suffer(uint64_t seed)
{
	struct run *run = begin("faults", seed);
	const uint64_t n_faults = 1 + seed % N_FAULTS;

	load(run);
	for (unsigned round = 0; round < 12; round++) {
		bool works = true;

		if (n_faults > STALE_FILE && below(run, 2) == 0) {
			cn_simfs_back_up(run->disk);
		}
		for (uint64_t n = below(run, 12); n > 0 && works; n--) {
			works = step(run);
		}
		for (uint64_t n = 1 + below(run, 4) / 3; n > 0; n--) {
			inject(run, (enum fault)below(run, n_faults));
		}
		for (uint64_t n = below(run, 8); n > 0 && works; n--) {
			works = step(run);
		}
		run->is_full = false;
		cn_simfs_set_full(run->disk, false);
		cn_simfs_refuse_overwrites(run->disk, false);
		cn_simfs_refuse_opens(run->disk, false);
		cn_simfs_fail_sync(run->disk, UINT64_MAX);
		for (uint64_t n = below(run, 3); n > 0 && works; n--) {
			works = step(run);
		}
		if (!cn_simfs_has_crashed(run->disk) && below(run, 4) == 0 && load(run)) {
			continue; /* as a running replica does after a failure */
		}
		do {
			stop(run, (enum ending)below(run, N_ENDINGS));
			cn_simfs_crash_after(run->disk, below(run, 24));
			run->no_sync = seed % 5 == 0 && below(run, 2) == 0;
		} while (!load(run));
	}
	end(run);
}

static struct run *begin_with_log(const char *play, uint64_t seed, bool no_sync)
{
	struct run *run = begin(play, seed);

	run->no_sync = no_sync;
	load(run);
	for (uint64_t n = 1 + below(run, 20); n > 0; n--) {
		step(run);
	}
	return run;
}

/** Loads, and leaves the judgement to the caller. */
static struct cn_store_found inspect(struct run *run)
{
	struct cn_store_found found;

	if (run->store == NULL) {
		open_store(run);
	}
	expect(run, execute(run, (struct cn_store_request){.op = CN_STORE_LOAD, .found = &found}),
		"S1", "loading fails");
	return found;
}

static void vanish(uint64_t seed)
{
	struct run *run = begin_with_log("vanish", seed, false);
	const uint64_t what = below(run, 3);

	append(run);
	run->may_be_marked = run->is_damaged = true;
	if (what == 0) {
		cn_simfs_delete_all(run->disk);
	} else {
		cn_assert(cn_simfs_delete_file(run->disk, what == 1 ? "segment-" : CN_STATE_FILE));
	}
	check(run);
	expect(run, run->request.result == CN_STORE_FAILED, "S6", "the check passes");
	expect(run, inspect(run).state.promise == run->stored.promise, "S6", "the promise is lost");
	load(run);
	check(run);
	expect(run, run->request.result == CN_STORE_OK, "S6", "the check fails after the repair");
	end(run);
}

static void restore_old_state(uint64_t seed)
{
	struct run *run = begin_with_log("old_state", seed, false);
	struct cn_store_found found;

	cn_simfs_back_up(run->disk);
	for (unsigned i = 0; i < 2 * SEGMENT_LEN / CN_FS_BLOCK; i++) {
		append(run);
	}
	stop(run, CLEAN_STOP);
	expect(run, cn_simfs_restore_file(run->disk, CN_STATE_FILE), "S1", "the watermark is lost");
	cn_assert(below(run, 2) == 0 || cn_simfs_delete_file(run->disk, CN_WATERMARK_FILE));
	for (unsigned i = 0; i < 2; i++) {
		found = inspect(run);
		expect(run,
			found.state.mark == CN_MARK_DAMAGE && found.last.index == run->stored.last,
			"S7", "entries are lost, or there is no mark");
		stop(run, KILL);
	}
	end(run);
}

/** After a promise, a pause or a clean stop, a power failure leaves the watermark as it is. */
static void zero_after_power_failure(uint64_t seed)
{
	struct run *run = begin_with_log("zeros", seed, false);
	const uint64_t occasion = below(run, 3);

	append(run);
	if (occasion == 0) {
		promise(run);
	} else if (occasion == 1) {
		check(run);
		check(run);
	}
	stop(run, occasion == 2 ? CLEAN_STOP : POWER_FAILURE);
	expect(run, cn_simfs_zero_range(run->disk, "segment-"), "S1", "the watermark is lost");
	run->is_damaged = true;
	load(run);
	end(run);
}

/** One copy of the state, or the watermark, can go bad without a loss, and so without a mark. */
static void damage_redundancy(uint64_t seed)
{
	struct run *run = begin_with_log("redundancy", seed, false);

	for (unsigned i = 0; i < 8; i++) {
		promise(run);
		stop(run, KILL);
		cn_assert(cn_simfs_flip_bit(run->disk, "replica."));
		load(run);
	}
	end(run);
}

static void change_voters_without_syncs(uint64_t seed)
{
	struct run *run = begin_with_log("voters", seed, true);

	for (const uint32_t before = run->stored.voters; run->stored.voters == before;) {
		append(run);
	}
	stop(run, POWER_FAILURE);
	expect(run, inspect(run).voters.n == run->stored.voters, "S8", "an earlier set is back");
	end(run);
}

/** The directory stays small while snapshots and trimming keep up with the log. */
static void stay_small(uint64_t seed)
{
	struct run *run = begin("small", seed);

	load(run);
	for (unsigned i = 0; i < 300; i++) {
		step(run);
	}
	do {
		take_snapshot(run);
	} while (run->stored.snapshot.index != run->stored.last);
	execute(run, (struct cn_store_request){.op = CN_STORE_TRIM, .index = UINT64_MAX});
	while (cn_store_maintain(run->store)) {
	}
	expect(run, cn_simfs_used(run->disk) <= 4 * SEGMENT_LEN, "S5", "the directory grows");
	end(run);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	(void)verbose;
	violations = ret;
	ret->n = 0;
	if (setjmp(seed_end) != 0) {
		return;
	}
	if (seed % 200 == 1) {
		marks[0] += crash_everywhere(seed);
		stay_small(seed);
	}
	suffer(seed);
	if (seed % 10 == 0) {
		vanish(seed);
		damage_redundancy(seed);
		restore_old_state(seed);
		zero_after_power_failure(seed);
		change_voters_without_syncs(seed);
	}
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_store",
			.n_seeds = SEEDS,
			.n_full = SEEDS,
			.n_marks = 1,
			.marks = (const char *const[]){"crash points"},
			.run = run_seed});
}
