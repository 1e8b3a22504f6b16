/* SPDX-License-Identifier: BSD-3-Clause */
/* The plays of sim_store on reused segments, and on the conversion that allows them. */
#include "ipc-shm/replication/disk_log/reuse.h"
#include "tests/sim/disk_log/store_model.h"

#include <string.h>

/** What is in the directory, as seen past the store. */
struct census {
	struct cn_fs *fs;
	uint64_t version;
	uint64_t last_segment;
	uint64_t n_spares;
	uint64_t n_erased; /**< segments before the last that lack their header */
};

static bool read_header(
	struct cn_fs *fs, const char *name, uint64_t offset, struct cn_file_header *ret)
{
	const int file = fs->open(fs, name, 0);
	const bool ok = file >= 0 && fs->read(fs, file, ret, sizeof *ret, offset) == 0;

	if (file >= 0) {
		fs->close(fs, file);
	}
	return ok;
}

static void count_file(void *context, const char *name)
{
	struct census *census = context;
	struct cn_file_header header;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	census->n_spares += kind == CN_FILE_SPARE;
	census->n_erased += kind == CN_FILE_SEGMENT && number < census->last_segment &&
			    !(read_header(census->fs, name, 0, &header) && header.number == number);
}

static struct census take_census(struct run *run)
{
	struct census census = {.fs = cn_simfs_fs(run->disk)};
	struct cn_file_header state;

	cn_assert(read_header(census.fs, CN_STATE_FILE, 0, &state));
	census.version = state.version;
	census.last_segment = state.state.last_segment;
	cn_assert(census.fs->list(census.fs, count_file, &census) == 0);
	return census;
}

static struct run *begin_with_cycles(const char *play, uint64_t seed, unsigned n_cycles)
{
	struct run *run = begin(play, seed);

	load(run);
	for (; n_cycles > 0; n_cycles--) {
		cycle(run);
	}
	return run;
}

/** A crash at each call from a trim to the batches in its segments. */
static uint64_t crash_at_each_step(uint64_t seed)
{
	bool crashed = true;
	uint64_t at;

	for (at = 0; crashed; at++) {
		struct run *run = begin_with_cycles("reuse", seed, 2);

		fill_log(run, 12);
		cn_simfs_crash_after(run->disk, at / 3);
		(void)(trim_all(run) && fill_log(run, 16));
		crashed = cn_simfs_has_crashed(run->disk);
		cn_simfs_reseed(run->disk, at); /* so that the two power failures differ */
		stop(run, at % 3 == 0 ? KILL : POWER_FAILURE);
		expect(run, take_census(run).n_erased == 0, "S9", "a segment has lost its header");
		load(run);
		expect(run, take_census(run).n_spares == 0, "S11", "spares outlast a loading");
		stop(run, POWER_FAILURE);
		load(run);
		read_log(run);
		end(run);
	}
	return at;
}

/** Restarts in the midst of reuse, so that a trim meets the segments of several runs. */
static void restart_between_trims(uint64_t seed)
{
	struct run *run = begin_with_cycles("restarts", seed, 2);

	for (unsigned round = 0; round < 4; round++) {
		cn_simfs_crash_after(run->disk, below(run, 200));
		(void)(fill_log(run, below(run, 16)) && cycle(run) && cycle(run));
		stop(run, (enum ending)below(run, N_ENDINGS));
		load(run);
		read_log(run);
	}
	end(run);
}

/** Long batches leave the ends of segments unused, where earlier lives have had short ones. */
static void leave_ends_unused(uint64_t seed)
{
	struct run *run = begin_with_cycles("ends", seed, 2);

	for (uint64_t n = 3 + below(run, 3); n > 0; n--) {
		for (uint64_t i = 4 + below(run, 8); i > 0; i--) {
			append(run);
		}
		trim_all(run);
		finish_maintenance(run);
	}
	stop(run, POWER_FAILURE);
	load(run);
	end(run);
}

/** A spare holds nothing that counts, so its loss is no cause for a mark. */
static void harm_spares(uint64_t seed)
{
	struct run *run = begin_with_cycles("spares", seed, 0);

	fill_log(run, 30);
	trim_all(run);
	if (below(run, 2) == 0) {
		finish_maintenance(run);
	}
	(void)(below(run, 4) == 0 ? cn_simfs_delete_file : cn_simfs_truncate_file)(
		run->disk, "spare-");
	fill_log(run, below(run, 16));
	stop(run, POWER_FAILURE);
	load(run);
	end(run);
}

/** The last segment is cut, and trimmed before a check notices. */
static void cut_last_segment(uint64_t seed)
{
	struct run *run = begin_with_cycles("cut", seed, 1);
	struct cn_fs *fs = cn_simfs_fs(run->disk);
	char name[CN_FILE_NAME_MAX];
	struct cn_fs_stamp stamp;
	uint64_t number;

	fill_log(run, 8 + below(run, 8));
	number = take_census(run).last_segment;
	cn_format_name(CN_FILE_SEGMENT, number, name);
	run->may_be_marked = run->is_damaged = true;
	cn_assert(cn_simfs_truncate_file(run->disk, name));
	(void)(fill_log(run, 8) && trim_all(run));
	cn_format_name(CN_FILE_SPARE, number, name);
	expect(run, fs->stamp(fs, name, -1, &stamp) < 0 || stamp.len == SEGMENT_LEN, "S11",
		"a spare is too short");
	end(run);
}

/** Sectors that fall back to their old contents are a hole, as zeros are. */
static void lose_batches_over_old_contents(uint64_t seed)
{
	struct run *run = begin_with_cycles("old_contents", seed, 3);

	cn_simfs_back_up(run->disk);
	fill_log(run, 1 + below(run, 3));
	stop(run, CLEAN_STOP);
	run->is_damaged = cn_simfs_restore_file(run->disk, "segment-");
	load(run);
	end(run);
}

static void link_segments(uint64_t seed)
{
	struct run *run = begin_with_cycles("links", seed, 1);

	fill_log(run, 20);
	cn_simfs_link_files(run->disk, "segment-");
	cycle(run);
	finish_maintenance(run);
	expect(run, !cn_simfs_has_harmed_link(run->disk), "S10", "a backup is harmed");
	end(run);
}

static void link_prepared_spares(uint64_t seed)
{
	struct run *run = begin_with_cycles("linked_spares", seed, 0);

	fill_log(run, 30);
	trim_all(run);
	finish_maintenance(run);
	cn_assert(take_census(run).n_spares != 0);
	cn_simfs_link_files(run->disk, "spare-");
	fill_log(run, 16);
	finish_maintenance(run);
	expect(run, !cn_simfs_has_harmed_link(run->disk), "S10", "a backup is harmed");
	end(run);
}

/** The trim that follows a full disk is there to make room. Later ones leave spares again. */
static void trim_for_room(uint64_t seed)
{
	struct run *run = begin_with_cycles("room", seed, 0);

	fill_log(run, 30);
	run->is_full = true;
	cn_simfs_set_full(run->disk, true);
	take_snapshot(run);
	cn_assert(run->request.result == CN_STORE_FULL);
	cn_simfs_set_full(run->disk, false);
	run->is_full = false;
	trim_all(run);
	expect(run, take_census(run).n_spares == 0, "S11", "a trim frees nothing on a full disk");
	fill_log(run, 30);
	trim_all(run);
	expect(run, take_census(run).n_spares != 0, "S11", "a full disk has ended the reuse");
	end(run);
}

static void run_out_of_space(uint64_t seed)
{
	struct run *run = begin_with_cycles("space", seed, 0);

	fill_log(run, (uint64_t)CN_SPARES_BASE * 12);
	trim_all(run);
	expect(run, take_census(run).n_spares == CN_SPARES_BASE, "S11", "the number of spares");
	fill_log(run, below(run, 2));
	run->is_full = true;
	cn_simfs_set_full(run->disk, true);
	take_snapshot(run);
	finish_maintenance(run);
	expect(run, take_census(run).n_spares == 0, "S11", "spares are kept on a full disk");
	cn_simfs_set_full(run->disk, false);
	run->is_full = false;
	cycle(run);
	stop(run, POWER_FAILURE);
	load(run);
	end(run);
}

/** Makes a stopped directory of an earlier version. */
static struct run *begin_in_version(uint64_t seed, uint64_t version)
{
	struct run *run = begin_with_cycles("convert", seed, 0);
	struct cn_fs *fs = cn_simfs_fs(run->disk);
	struct cn_file_header state;
	int file;

	promise(run);
	fill_log(run, 30);
	stop(run, CLEAN_STOP);
	cn_assert(read_header(fs, CN_STATE_FILE, 0, &state));
	state.version = version;
	cn_format_seal_header(&state, CN_FILE_STATE);
	file = fs->open(fs, CN_STATE_FILE, CN_FS_WRITE);
	cn_assert(fs->write_synced(fs, file, &state, sizeof state, 0) == 0 &&
		  fs->write_synced(fs, file, &state, sizeof state, CN_FS_BLOCK) == 0);
	fs->close(fs, file);
	return run;
}

/** A crash at each call of the loading that converts, which is then repeated. */
static uint64_t convert(uint64_t seed, uint64_t version)
{
	bool crashed = true;
	uint64_t at;

	for (at = 0; crashed; at++) {
		struct run *run = begin_in_version(seed, version);

		cn_simfs_crash_after(run->disk, at / 2);
		crashed = !load(run);
		stop(run, at % 2 == 0 ? POWER_FAILURE : KILL);
		load(run);
		read_log(run);
		expect(run, take_census(run).version == CN_FORMAT_VERSION, "S12",
			"the directory keeps its version");
		fill_log(run, 30);
		trim_all(run);
		expect(run, take_census(run).n_spares != 0, "S12", "the conversion has no effect");
		end(run);
	}
	return at;
}

uint64_t play_reuse(uint64_t seed)
{
	static void (*const plays[])(uint64_t) = {restart_between_trims, harm_spares,
		leave_ends_unused, lose_batches_over_old_contents, link_segments, run_out_of_space,
		link_prepared_spares, trim_for_room, cut_last_segment};

	if (seed % 5 == 2) {
		plays[seed / 5 % CN_ARRAY_LEN(plays)](seed);
	}
	if (seed % 300 == 3) {
		return convert(seed, 1 + seed / 300 % 2);
	}
	return seed % 300 == 4 ? crash_at_each_step(seed) : 0;
}
