/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica mirror` on the simulated disk, again and again on one directory, beside a model
 * of a group. After each run the directory is loaded as `verify` would.
 *
 *   C1  a backup that was whole stays whole, whatever ends the run
 *   C2  it keeps each entry that it had, and its group; or else a kept copy has them
 *   C3  after status 0 it is whole, and has all that the group had before the run
 *   C4  a run that nothing disturbs succeeds on the group's history, and leaves no second copy
 *   C5  a backup that was refused for its history is not replaced later
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/mirror/group.h"
#include "tests/sim/rng.h"
#include "tests/sim/seeds.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SEEDS       400u
#define SEGMENT_LEN (8 * CN_FS_BLOCK)
#define LOG_LEN     ((uint64_t)48 << 10)
#define N_RUNS      8u
#define NEVER       UINT64_MAX

enum fault { KILL, POWER_FAILURE, FULL, NO_OVERWRITES, NO_DESCRIPTORS, FAILED_SYNC, N_FAULTS };
enum mark { FAULT_POINTS, REPLACED, KEPT, REFUSED, REPAIRED, N_MARKS };

struct backup {
	bool is_whole;
	struct cn_log_point last;
	uint64_t group;
};

static struct world {
	struct cn_rng rng;
	struct cn_simfs *disk;
	struct cn_fs calls; /**< the disk's own */
	struct cn_check *violations;
	uint64_t *marks;
	cn_ns now;
	enum fault fault;
	uint64_t fault_at;                    /**< of cn_simfs_changes() */
	struct backup seen;                   /**< after the last run */
	struct backup had;                    /**< the same, unless a kill left it unsynced */
	struct cn_log_point kept[2 * N_RUNS]; /**< the ends of the copies that were kept */
	unsigned n_kept;
	bool is_refused;
	bool was_foreign; /**< damage has hit a backup of another history; a refusal may last */
	bool is_verbose;
} world;

static void expect(bool holds, const char *predicate, const char *what)
{
	if (!holds) {
		cn_check_fail(world.violations, predicate, CN_TRACE_NONE, "%s", what);
	}
}

static uint64_t below(uint64_t n)
{
	return cn_rng_below(&world.rng, n);
}

/* The host of the command. */

CN_FAKE(cn_fs_posix_open);
CN_FAKE(cn_fs_posix_close);
CN_FAKE(cn_mirror_keep);
CN_FAKE(cn_mirror_replace);
CN_FAKE(getentropy);
CN_FAKE(clock_gettime);
CN_FAKE(poll);
__typeof__(cn_mirror_replace) real_cn_mirror_replace __asm__("__real_cn_mirror_replace");

int fake_cn_fs_posix_open(const char *path, bool create, struct cn_fs **ret)
{
	(void)path;
	(void)create;
	*ret = cn_simfs_fs(world.disk);
	return 0;
}

void fake_cn_fs_posix_close(struct cn_fs *fs)
{
	(void)fs;
}

/** The simulated disk has no subdirectories; the test on real processes checks the links. */
bool fake_cn_mirror_keep(const struct cn_mirror_dir *dir)
{
	cn_assert(world.n_kept < CN_ARRAY_LEN(world.kept));
	world.kept[world.n_kept++] = dir->current->files.found.last;
	world.marks[KEPT]++;
	return true;
}

static struct backup describe(const struct cn_store_found *found)
{
	return (struct backup){cn_is_mirror(found) && !found->damaged && cn_mirror_is_whole(found),
		found->last, found->state.group[0]};
}

static void expect_nothing_lost(const struct backup *now)
{
	const struct backup *had = &world.had;
	bool has_all = cn_group_leads_to(&had->last, &now->last);

	for (unsigned i = 0; i < world.n_kept; i++) {
		has_all |= cn_group_leads_to(&had->last, &world.kept[i]);
	}
	if (had->is_whole) {
		expect(now->is_whole, "C1", "a whole backup has become damaged or unfinished");
		expect(!now->is_whole || has_all, "C2", "the backup has lost entries");
		expect(now->group == had->group, "C2", "the backup is of another group now");
	}
}

/** What the current copy has got in this run must outlast its replacement too. */
bool fake_cn_mirror_replace(struct cn_mirror_dir *dir)
{
	const struct backup current = describe(&dir->current->files.found);

	expect_nothing_lost(&current);
	world.had = current;
	expect(!world.is_refused, "C5", "a backup is replaced although it was refused");
	world.marks[REPLACED]++;
	return real_cn_mirror_replace(dir);
}

int fake_getentropy(void *buffer, size_t length)
{
	for (size_t i = 0; i < length; i++) {
		((uint8_t *)buffer)[i] = (uint8_t)below(256);
	}
	return 0;
}

int fake_clock_gettime(clockid_t clock, struct timespec *ret)
{
	(void)clock;
	world.now += CN_MS(10);
	*ret = (struct timespec){(time_t)(world.now / CN_SEC(1)), (long)(world.now % CN_SEC(1))};
	return 0;
}

int fake_poll(struct pollfd *fds, nfds_t n, int timeout)
{
	(void)fds;
	(void)n;
	(void)timeout;
	return 0;
}

static void set_shortage(bool is_on)
{
	cn_simfs_set_full(world.disk, is_on && world.fault == FULL);
	cn_simfs_refuse_overwrites(world.disk, is_on && world.fault == NO_OVERWRITES);
	cn_simfs_refuse_opens(world.disk, is_on && world.fault == NO_DESCRIPTORS);
}

static int open_file(struct cn_fs *fs, const char *name, unsigned flags)
{
	set_shortage(cn_simfs_changes(world.disk) >= world.fault_at);
	return world.calls.open(fs, name, flags);
}

static int write_file(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	set_shortage(cn_simfs_changes(world.disk) >= world.fault_at);
	return world.calls.write(fs, file, data, len, offset);
}

/* The runs. */

/** Takes the last index that the snapshot may hold from its chunks, not from the state file. */
static struct backup inspect(void)
{
	static uint64_t chunk[CN_STORE_CHUNK_MAX / sizeof(uint64_t)];
	struct cn_store_request read = {
		.op = CN_STORE_SNAPSHOT_READ, .buf = chunk, .cap = sizeof chunk, .len = 1};
	struct backup backup = {0};
	struct cn_offline dir;

	if (cn_offline_open("", &(struct cn_store_options){.read_only = true}, &dir) == 0) {
		backup = describe(&dir.found);
		read.index = dir.found.snapshot.point.index;
	}
	while (backup.is_whole && read.len != 0) {
		backup.is_whole = cn_offline_execute(&dir, &read) &&
				  (read.len == 0 || chunk[0] <= backup.last.index);
	}
	cn_offline_close(&dir);
	return backup;
}

static int run_quietly(bool once)
{
	FILE *const streams[] = {stdout, stderr};
	static FILE *nowhere;
	int status;

	nowhere = nowhere != NULL ? nowhere : fopen("/dev/null", "we");
	cn_assert(nowhere != NULL);
	stdout = stderr = world.is_verbose ? stdout : nowhere;
	status = cn_mirror_run(
		&(struct cn_replica_args){.directory = "", .timeout_ns = CN_SEC(600), .once = once},
		LOG_LEN, SEGMENT_LEN);
	stdout = streams[0];
	stderr = streams[1];
	return status;
}

/** @param step at which the fault strikes, or NEVER. @return the status */
static int run_with_fault(bool once, uint64_t step)
{
	int status;

	world.fault_at = step == NEVER ? NEVER : cn_simfs_changes(world.disk) + step;
	if (step != NEVER && world.fault <= POWER_FAILURE) {
		cn_simfs_crash_after(world.disk, step);
	}
	cn_simfs_fail_sync(
		world.disk, step != NEVER && world.fault == FAILED_SYNC ? step / 3 : NEVER);
	status = run_quietly(once);
	status = cn_simfs_has_crashed(world.disk) ? CN_CMD_FAILED : status;
	world.fault_at = NEVER;
	set_shortage(false);
	cn_simfs_fail_sync(world.disk, NEVER);
	if (world.fault == KILL) {
		cn_simfs_kill(world.disk);
	} else {
		cn_simfs_power_fail(world.disk);
	}
	return status;
}

static void count_snapshots(void *context, const char *name)
{
	*(unsigned *)context += strstr(name, "snapshot-") != NULL;
}

/** @return how many changes the run has made on the disk */
static uint64_t run(enum cn_group_mood mood, bool once, uint64_t step)
{
	const struct cn_log_point head = cn_group_head();
	const unsigned n_losses = cn_group_n_losses();
	const uint64_t changes = cn_simfs_changes(world.disk);
	const struct backup before = world.seen;
	const bool is_calm = once && step == NEVER && mood != CN_GROUP_STORMY && before.is_whole;
	const bool is_same =
		before.group == cn_group_id() && cn_group_leads_to(&before.last, &head);
	struct backup after;
	unsigned n_snapshots = 0;
	int status;

	cn_group_serve(mood, once ? 600 : 150);
	status = run_with_fault(once, step);
	after = inspect();
	if (world.is_verbose) {
		printf("mood %d, once %d, fault %d at step %" PRId64
		       ": status %d, whole %d, epoch %" PRIu64 ", index %" PRIu64 "\n",
			mood, once, world.fault, (int64_t)step, status, after.is_whole,
			after.last.epoch, after.last.index);
	}
	expect_nothing_lost(&after);
	world.seen = after;
	world.had = world.fault != KILL || status == CN_CMD_OK ? after : world.had;
	expect(status != CN_CMD_OK || (after.is_whole && after.group == cn_group_id() &&
					      (n_losses != cn_group_n_losses() ||
						      cn_group_leads_to(&head, &after.last))),
		"C3", "status 0, but the backup is not whole, or not the group's");
	if (is_calm) {
		(void)world.calls.list(cn_simfs_fs(world.disk), count_snapshots, &n_snapshots);
		expect(status == CN_CMD_OK || !is_same || world.was_foreign, "C4",
			"a backup fails without a cause");
		expect(n_snapshots == 1 || before.group != cn_group_id(), "C4",
			"a second copy is left");
		world.is_refused = status != CN_CMD_OK && !is_same;
		world.marks[REFUSED] += world.is_refused;
	}
	return cn_simfs_changes(world.disk) - changes;
}

static void change_group(void)
{
	const uint64_t index = cn_group_head().index;

	cn_group_write(below(3) == 0 ? 0 : below(40));
	if (below(4) == 0) {
		cn_group_elect();
	}
	if (below(8) == 0) {
		cn_group_lose(cn_group_head().index - index + 1 + below(5));
		/* Half of the time the other history ends at the same index. */
		cn_group_write(index - CN_MIN(index, cn_group_head().index) + below(2) * below(20));
	}
	if (below(2) == 0) {
		cn_group_trim(below(10));
	}
	if (below(60) == 0) {
		cn_group_recover();
	}
}

static void damage(void)
{
	const struct cn_log_point head = cn_group_head();

	world.was_foreign |= !cn_group_leads_to(&world.seen.last, &head);
	cn_simfs_power_fail(world.disk);
	(void)(below(2) == 0 ? cn_simfs_flip_bit : cn_simfs_delete_file)(world.disk, "");
	world.had = world.seen = inspect();
	world.is_refused = false;
	world.marks[REPAIRED] += !world.had.is_whole;
}

static void begin(uint64_t seed)
{
	struct cn_fs *fs;

	world = (struct world){.rng = cn_rng_init(seed, 0xbac),
		.disk = cn_simfs_open(seed),
		.violations = world.violations,
		.marks = world.marks,
		.is_verbose = world.is_verbose,
		.fault_at = NEVER};
	fs = cn_simfs_fs(world.disk);
	world.calls = *fs;
	fs->open = open_file;
	fs->write = write_file;
	cn_group_begin(seed);
}

static void suffer(uint64_t seed)
{
	begin(seed);
	for (unsigned i = 0; i < N_RUNS && world.violations->n == 0; i++) {
		const enum cn_group_mood mood = (enum cn_group_mood)below(CN_GROUP_N_MOODS);
		const bool once = below(4) != 0;

		world.fault = (enum fault)below(N_FAULTS);
		(void)run(mood, once, below(2) == 0 ? NEVER : below(120));
		change_group();
		if (below(15) == 0) {
			damage();
		}
	}
	cn_simfs_close(world.disk);
}

/** A backup is replaced after a trim, or for its long log, with a fault at each step in turn. */
static void strike_everywhere(uint64_t seed, enum fault fault, bool trims)
{
	for (uint64_t step = 0, n = 1; step < n && world.violations->n == 0; step++) {
		begin(seed);
		(void)run(CN_GROUP_BUSY, true, NEVER);
		cn_group_write(trims ? 10 : LOG_LEN / 1000);
		cn_group_trim(trims ? 0 : NEVER);
		world.rng = cn_rng_init(seed, step);
		world.fault = fault;
		n = run(CN_GROUP_BUSY, true, step) + 1;
		(void)run(CN_GROUP_BUSY, true, NEVER);
		world.marks[FAULT_POINTS]++;
		cn_simfs_close(world.disk);
	}
}

/** The backup is of the group's history, and the snapshot that was to replace it is not. */
static void outdate_snapshot(uint64_t seed)
{
	begin(seed);
	(void)run(CN_GROUP_IDLE, true, NEVER);
	cn_group_write(2 * LOG_LEN / 1000);
	cn_group_outdate_snapshot(seed / 16 % 2 != 0);
	(void)run(CN_GROUP_IDLE, true, NEVER);
	cn_assert(cn_group_n_losses() == 1 || world.violations->n != 0);
	cn_simfs_close(world.disk);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	world.is_verbose = verbose;
	ret->n = 0;
	world.violations = ret;
	world.marks = marks;
	suffer(seed);
	if (seed % 16 == 1) {
		strike_everywhere(seed, (enum fault)(seed / 32 % N_FAULTS), seed / 16 % 2 == 0);
	} else if (seed % 16 == 2) {
		outdate_snapshot(seed);
	}
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_mirror",
			.n_seeds = SEEDS,
			.n_marks = N_MARKS,
			.marks = (const char *const[]){"faults at a chosen step", "copies replaced",
				"copies kept", "backups refused for their history",
				"backups damaged"},
			.run = run_seed});
}
