/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The store alone on the simulated disk, against a model of what it has reported as stored.
 *
 *   S1   unless it is marked, loading finds the model, with or without an interrupted request
 *   S2   kills, power failures, and a lack of space or descriptors mark nobody
 *   S3   reads give exactly the entries and chunks that were stored
 *   S4   a failed sync marks
 *   S5   files that were given up are deleted
 *   S6   the next check notices a file that vanishes while in use, and the identity survives
 *   S7   an old state file costs no entry, also without a watermark
 *   S8   a change of the voters survives a power failure, also without syncs
 *   S9   a trimmed file that still has its segment's name is as it was
 *   S10  a file with a second name is neither overwritten nor cut
 *   S11  spares are bounded and of full length, and go at each loading and on a full disk
 *   S12  loading gives a directory of an earlier version the latest, and segments are then reused
 */
#include "ipc-shm/replication/disk_log/reuse.h"
#include "tests/sim/disk_log/store_model.h"

#define SEEDS 600u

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

/** Faults of every kind, also two at once, and crashes during the recovery from them. */
static void suffer(uint64_t seed)
{
	struct run *run = begin("faults", seed);
	const uint64_t n_faults = 1 + seed % N_FAULTS;

	load(run);
	for (unsigned round = 0; round < 12; round++) {
		bool works = true;

		if (seed % 3 == 0 && below(run, 2) == 0) {
			works = cycle(run);
		}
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
	finish_maintenance(run);
	expect(run, cn_simfs_used(run->disk) <= (4 + CN_SPARES_BASE) * SEGMENT_LEN, "S5",
		"the directory grows");
	end(run);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	(void)verbose;
	violations = ret;
	ret->n = 0;
	n_reuses = 0;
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
	marks[0] += play_reuse(seed);
	marks[1] += n_reuses;
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_store",
			.n_seeds = SEEDS,
			.n_full = SEEDS,
			.n_marks = 2,
			.marks = (const char *const[]){"crash points", "segments reused"},
			.run = run_seed});
}
