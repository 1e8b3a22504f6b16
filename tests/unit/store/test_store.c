/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The store on real directories: the stored format, what it refuses, what it says about damage,
 * and the disk thread. tests/sim/disk_log/sim_store.c has the crashes.
 *
 * usage: test_store DIRECTORY_OF_VERSION_1
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ipc-shm/replication/disk_log/ahead.h"
#include "ipc-shm/replication/disk_log/disk_thread.h"
#include "ipc-shm/replication/disk_log/format.h"
#include "ipc-shm/replication/disk_log/recovery.h"
#include "tests/unit/store/sample.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#define FILE_MAX     (4 * CN_SAMPLE_SEGMENT_LEN)
#define LAST_SEGMENT "segment-000000000008"

static const char *version_1;
static char path[32];
static struct cn_fs *fs;
static struct cn_store *store;
static struct cn_store_found found;
static struct cn_store_request request;
static char text[CN_STORE_TEXT_MAX];

static size_t read_file(struct cn_fs *from, const char *name, void *ret)
{
	const int file = from->open(from, name, 0);
	uint64_t len = 0;

	assert_true(file >= 0 && from->size(from, file, &len) == 0 && len <= FILE_MAX);
	assert_int_equal(from->read(from, file, ret, len, 0), 0);
	from->close(from, file);
	return len;
}

static void write_file(const char *name, const void *data, size_t len)
{
	int file;

	(void)fs->remove(fs, name);
	file = fs->open(fs, name, CN_FS_WRITE | CN_FS_CREATE);
	assert_true(file >= 0 && fs->write(fs, file, data, len, 0) == 0);
	fs->close(fs, file);
}

static void copy_file(void *context, const char *name)
{
	uint8_t data[FILE_MAX];

	write_file(name, data, read_file(context, name, data));
}

static void remove_file(void *context, const char *name)
{
	(void)context;
	assert_int_equal(fs->remove(fs, name), 0);
}

static void add_hash(void *context, const char *name)
{
	uint8_t data[FILE_MAX];
	const size_t len = read_file(fs, name, data);

	*(uint64_t *)context += XXH3_64bits_withSeed(data, len, XXH3_64bits(name, strlen(name)));
}

static uint64_t hash_of_directory(void)
{
	uint64_t hash = 0;

	assert_int_equal(fs->list(fs, add_hash, &hash), 0);
	return hash;
}

/** Closes the store, and makes the directory a copy of version 1's. */
static void restore(void)
{
	struct cn_fs *original;

	cn_store_close(store);
	store = NULL;
	assert_int_equal(fs->list(fs, remove_file, NULL), 0);
	assert_int_equal(cn_fs_posix_open(version_1, false, &original), 0);
	assert_int_equal(original->list(original, copy_file, original), 0);
	cn_fs_posix_close(original);
}

static int setup(void **state)
{
	(void)state;
	(void)snprintf(path, sizeof path, "/tmp/coronet-store-XXXXXX");
	if (mkdtemp(path) == NULL || cn_fs_posix_open(path, false, &fs) != 0) {
		return -1;
	}
	fs->is_memory = false; /* /tmp may be */
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_store_close(store);
	store = NULL;
	(void)fs->list(fs, remove_file, NULL);
	cn_fs_posix_close(fs);
	return rmdir(path);
}

static enum cn_store_result execute(struct cn_store_request next)
{
	request = next;
	cn_store_execute(store, &request);
	return request.result;
}

static void load(struct cn_store_options options)
{
	cn_store_close(store);
	store = NULL;
	if (options.segment_len == 0) {
		options.segment_len = CN_SAMPLE_SEGMENT_LEN;
	}
	assert_int_equal(cn_store_open(fs, &options, text, &store), 0);
	assert_int_equal(execute((struct cn_store_request){.op = CN_STORE_LOAD, .found = &found}),
		CN_STORE_OK);
}

static void expect_text(const char *got, const char *part)
{
	if (strstr(got, part) == NULL) {
		fail_msg("\"%s\" lacks \"%s\"", got, part);
	}
}

static void expect_sample(void)
{
	uint64_t wanted[CN_SAMPLE_ENTRY_MAX / 8];
	uint64_t got[CN_SAMPLE_ENTRY_MAX / 8];
	struct cn_log_point last = {0};

	load((struct cn_store_options){0});
	assert_string_equal(cn_store_name(store), "sample");
	assert_true(found.state.group[1] == 0x22 && found.state.replica == 2);
	assert_true(found.state.promise == 3 && found.state.mark == CN_MARK_NONE);
	assert_true(found.first == 4 && found.last.index == 14 && found.snapshot.point.index == 6);
	assert_true(found.voters.n == 4 && found.voters.index == 10 && found.voters_before.n == 3);
	assert_true(
		found.n_epochs == 1 && found.epochs[0].epoch == 3 && found.epochs[0].index == 9);
	while (last.index < 14) {
		const size_t len = cn_sample_entry(&last, last.index < 8 ? 1 : 3, wanted);

		last = cn_entry_point((const void *)wanted);
		execute((struct cn_store_request){
			.op = CN_STORE_READ, .index = last.index, .buf = got, .cap = len});
		assert_int_equal(request.result, last.index < 4 ? CN_STORE_GONE : CN_STORE_OK);
		assert_true(
			last.index < 4 || (request.len == len && memcmp(got, wanted, len) == 0));
	}
	execute((struct cn_store_request){
		.op = CN_STORE_SNAPSHOT_READ, .index = 6, .buf = got, .cap = sizeof got});
	assert_true(request.len == 5 && memcmp(got, "first", 5) == 0);
	execute(request);
	assert_true(request.len == 6 && memcmp(got, "second", 6) == 0);
	assert_true(execute(request) == CN_STORE_OK && request.len == 0);
}

static void version_1_opens_whole(void **state)
{
	(void)state;
	restore();
	expect_sample();
}

static void todays_format_opens_whole(void **state)
{
	(void)state;
	cn_sample_write(fs);
	expect_sample();
}

static void expect_refusal(struct cn_store_options options, int rc, const char *part)
{
	const uint64_t before = hash_of_directory();

	assert_int_equal(cn_store_open(fs, &options, text, &store), rc);
	expect_text(text, path);
	expect_text(text, part);
	assert_int_equal(hash_of_directory(), before);
}

static void others_directories_are_refused_untouched(void **state)
{
	struct cn_file_header headers[16];

	(void)state;
	write_file("thesis.tex", "text", 4);
	expect_refusal((struct cn_store_options){.name = "a"}, -ENOTEMPTY, "holds \"thesis.tex\"");
	write_file("segment-000000000001", "text", 4);
	expect_refusal((struct cn_store_options){.name = "a"}, -ENOTEMPTY, "no file with");
	restore();
	expect_refusal((struct cn_store_options){.name = "a"}, -EEXIST, "the group \"sample\"");
	expect_refusal((struct cn_store_options){.replica = 3}, -EEXIST, "replica 2, not 3");
	assert_int_equal(read_file(fs, CN_STATE_FILE, headers), sizeof headers);
	headers[8].version = CN_FORMAT_VERSION + 1;
	headers[8].checksum = XXH3_64bits(&headers[8].version, CN_SECTOR - 16);
	write_file(CN_STATE_FILE, headers, sizeof headers);
	expect_refusal((struct cn_store_options){0}, -EPROTONOSUPPORT, "a later format");
}

static void a_directory_in_use_is_refused(void **state)
{
	struct cn_disk_thread *disk;

	(void)state;
	restore();
	assert_int_equal(cn_disk_thread_open(path, &(struct cn_store_options){0}, text, &disk), 0);
	expect_refusal((struct cn_store_options){0}, -EWOULDBLOCK, "another process");
	expect_refusal((struct cn_store_options){.read_only = true}, -EWOULDBLOCK, "another");
	cn_disk_thread_close(disk);
	expect_sample();
}

static const struct damage {
	const char *file;
	enum { FLIP, ZERO, CUT, DELETE } kind;
	size_t offset;
	uint64_t last;    /**< that is left */
	const char *text; /**< NULL: it sets no mark */
} damages[] = {
	{LAST_SEGMENT, FLIP, 4096 + 700, 13, LAST_SEGMENT ": offset 4608: bad checksum"},
	{LAST_SEGMENT, FLIP, 12288, 14, LAST_SEGMENT ": offset 12288: bad checksum"},
	{LAST_SEGMENT, ZERO, 4096 + 512, 13, NULL},
	{LAST_SEGMENT, CUT, 8192, 14, LAST_SEGMENT ": offset 8192: the file is too short"},
	{LAST_SEGMENT, DELETE, 0, 13, LAST_SEGMENT ": the file is missing"},
	{LAST_SEGMENT, FLIP, 100, 13, LAST_SEGMENT ": offset 0: bad header"},
	{"segment-000000000007", ZERO, 4096, 11, "7: offset 4096: zeros in the place of entries"},
	{"segment-000000000007", DELETE, 0, 11, "7: the file is missing"},
	{"snapshot-000000000003", FLIP, 512 + 17, 0, "3: offset 512: bad checksum"},
	{"snapshot-000000000003", CUT, 555, 0, "3: offset 555: the file is too short"},
	{CN_STATE_FILE, FLIP, 200, 14, NULL},
	{CN_STATE_FILE, CUT, 100, 14, "both copies are bad"},
	{CN_STATE_FILE, DELETE, 0, 14, CN_STATE_FILE ": the file is missing"},
};

static void inflict(const struct damage *damage)
{
	uint8_t data[FILE_MAX];
	const size_t len = read_file(fs, damage->file, data);

	data[damage->offset] ^= 1;
	if (damage->kind == ZERO) {
		memset(data + damage->offset, 0, CN_SECTOR);
	}
	write_file(damage->file, data, damage->kind == CUT ? damage->offset : len);
	if (damage->kind == DELETE) {
		remove_file(NULL, damage->file);
	}
}

static void damage_is_located_marked_and_kept(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(damages); i++) {
		const struct damage *damage = &damages[i];
		uint64_t before;

		restore();
		inflict(damage);
		before = hash_of_directory();
		/* The third round sees that the second has left the damaged files alone. */
		for (unsigned round = 0; round < 3; round++) {
			load((struct cn_store_options){.read_only = round == 0});
			assert_true(round != 0 || hash_of_directory() == before);
			if (round < 2 || strcmp(damage->file, CN_STATE_FILE) != 0) {
				expect_text(request.text, damage->text ? damage->text : "");
			}
			assert_int_equal(found.state.mark, damage->text ? CN_MARK_DAMAGE : 0);
			assert_int_equal(found.last.index, damage->last);
			assert_true(found.state.promise == 3 && found.state.replica == 2);
		}
	}
}

static void zeros_before_a_later_batch_are_damage(void **state)
{
	uint64_t entry[CN_SAMPLE_ENTRY_MAX / 8];

	(void)state;
	restore();
	load((struct cn_store_options){0});
	execute((struct cn_store_request){.op = CN_STORE_APPEND,
		.data = entry,
		.len = cn_sample_entry(&found.last, 3, entry)});
	assert_int_equal(request.last.index, 15);
	assert_int_equal(execute(request), CN_STORE_REFUSED);
	inflict(&(struct damage){.file = LAST_SEGMENT, .kind = ZERO, .offset = 4096});
	load((struct cn_store_options){0});
	assert_int_equal(found.state.mark, CN_MARK_DAMAGE);
	expect_text(request.text, "offset 4096: a batch has zeros in it, but is not the last");
}

static void only_an_unfinished_run_without_syncs_is_marked_by_a_reboot(void **state)
{
	(void)state;
	restore();
	load((struct cn_store_options){.no_sync = true});
	cn_store_finish(store);
	fs->boot[1]++;
	load((struct cn_store_options){.no_sync = true});
	load((struct cn_store_options){.no_sync = true});
	assert_int_equal(found.state.mark, CN_MARK_NONE);
	fs->boot[1]++;
	load((struct cn_store_options){0});
	assert_int_equal(found.state.mark, CN_MARK_REBOOT);
}

static void one_rule_decides_each_start(void **state)
{
	(void)state;
	for (enum cn_found_files files = 0; files < CN_N_FOUND_FILES; files++) {
		for (enum cn_found_cache cache = 0; cache < CN_N_FOUND_CACHE; cache++) {
			const struct cn_recovery_rule *rule = cn_recovery_decide(files, cache);
			const bool has_lost = files >= CN_FILES_HOLE;

			assert_int_equal(
				rule->mark != CN_MARK_NONE, has_lost || cache == CN_CACHE_REBOOTED);
			assert_int_equal(rule->action == CN_RECOVERY_AWAIT_REPAIR, has_lost);
			assert_int_equal(
				rule->action == CN_RECOVERY_CONTINUE, files == CN_FILES_WHOLE);
			/* This mark lets a group go on with a loss, which only no_sync allows. */
			assert_true(rule->mark != CN_MARK_REBOOT || cache != CN_CACHE_SYNCED);
		}
	}
}

#define PACED_SEGMENT_LEN (512u << 10)

static void append(uint32_t len)
{
	static uint64_t buf[CN_ENTRY_SIZE_MAX / 8];
	struct cn_entry *entry = (void *)buf;

	*entry = (struct cn_entry){
		.epoch = 3, .index = request.last.index + 1, .len = len, .kind = CN_ENTRY_WRITE};
	cn_entry_seal(entry, request.last.chain);
	assert_int_equal(execute((struct cn_store_request){
				 .op = CN_STORE_APPEND, .data = entry, .len = cn_entry_size(len)}),
		CN_STORE_OK);
}

/** On x86 the store has a variant of its own, and files must not depend on which one ran. */
static void checksums_are_those_of_the_library(void **state)
{
	static uint64_t buf[1024];
	struct cn_entry *entry = (void *)buf;

	(void)state;
	for (uint32_t len = 0; len <= sizeof buf - sizeof *entry; len++) {
		buf[len / 8] += 0x9e3779b97f4a7c15u * len;
		entry->len = len;
		cn_entry_seal(entry, len % 3);
		assert_int_equal(entry->chain, XXH3_64bits_withSeed(buf + 1, 56 + len, len % 3));
		assert_int_equal(cn_format_chunk_checksum(buf, len, 0), XXH3_64bits(buf, len));
	}
}

/** The next entry of the log, with 8 bytes. */
struct next_entry {
	struct cn_entry head;
	uint64_t data;
};

static struct next_entry next_entry(uint64_t data)
{
	struct next_entry e = {
		{.epoch = 3, .index = request.last.index + 1, .len = 8, .kind = CN_ENTRY_WRITE},
		data};

	cn_entry_seal(&e.head, request.last.chain);
	return e;
}

static void a_chained_append_must_name_the_last_entry(void **state)
{
	struct next_entry e;
	struct cn_store_request r = {
		.op = CN_STORE_APPEND, .data = &e, .len = sizeof e, .is_chained = true};

	(void)state;
	restore();
	load((struct cn_store_options){0});
	e = next_entry(1);
	r.previous_chain = request.last.chain + 1;
	assert_int_equal(execute(r), CN_STORE_REFUSED);
	r.previous_chain--;
	assert_int_equal(execute(r), CN_STORE_OK);
	r.previous_chain = request.last.chain;
	assert_int_equal(execute(r), CN_STORE_REFUSED); /* by its index */
}

/** Every other guess is of another entry, and some are for the segment before. */
static void a_batch_that_was_formatted_ahead_is_used_if_it_fits(void **state)
{
	const struct cn_store_options options = {.segment_len = 8 * CN_FS_BLOCK};
	struct cn_log_point last;
	uint32_t n_used = 0;

	(void)state;
	restore();
	load(options);
	for (uint64_t i = 0; i < 40; i++) {
		const struct next_entry e = next_entry(0);
		const struct next_entry guess = next_entry(i % 2);
		struct cn_formatted *formatted = cn_store_format_ahead(store, &guess, sizeof guess);
		const uint64_t without_key = formatted->sectors->checksum;

		assert_int_equal(execute((struct cn_store_request){.op = CN_STORE_APPEND,
					 .data = &e,
					 .len = sizeof e,
					 .formatted = formatted}),
			CN_STORE_OK);
		n_used += formatted->sectors->checksum != without_key;
		while (cn_store_maintain(store)) {
		}
	}
	assert_in_range(n_used, 10, 19);
	last = request.last;
	load(options);
	assert_false(found.damaged);
	assert_memory_equal(&found.last, &last, sizeof last);
}

/** Appends one entry of so many bytes, and does the maintenance that is due. @return its steps */
static uint32_t append_and_maintain(uint32_t len)
{
	uint32_t n_steps = 0;

	append(len);
	for (; cn_store_maintenance_due(store) == CN_DUE_NOW; n_steps++) {
		assert_true(cn_store_maintain(store));
	}
	return n_steps;
}

/** Leaves the log at the start of a segment of the usual length. */
static void begin_prepared_segment(void)
{
	restore();
	load((struct cn_store_options){.segment_len = PACED_SEGMENT_LEN});
	while (cn_store_maintain(store)) {
	}
	while (request.disk_len < PACED_SEGMENT_LEN) {
		(void)append_and_maintain(8);
	}
}

static void small_appends_pace_the_zeros_of_the_next_segment(void **state)
{
	uint64_t disk_len;

	(void)state;
	begin_prepared_segment();
	assert_int_equal(cn_store_maintenance_due(store), CN_DUE_WHEN_IDLE);
	for (disk_len = request.disk_len; request.disk_len == disk_len;) {
		assert_in_range(append_and_maintain(8), 0, 2); /* the last zeros, and the sync */
	}
	assert_int_equal(request.disk_len, disk_len + PACED_SEGMENT_LEN);
}

static void a_log_in_memory_needs_no_zeros(void **state)
{
	(void)state;
	fs->is_memory = true;
	begin_prepared_segment();
	assert_int_equal(cn_store_maintenance_due(store), CN_DUE_NEVER);
}

static void long_appends_need_no_zeros(void **state)
{
	(void)state;
	begin_prepared_segment();
	for (uint32_t i = 0; i < 8; i++) {
		(void)append_and_maintain(200000);
	}
	for (uint32_t i = 0; i < 4; i++) {
		assert_in_range(append_and_maintain(200000), 0, 1);
		assert_int_equal(cn_store_maintenance_due(store), CN_DUE_NEVER);
	}
}

static int (*plain_shrink)(struct cn_fs *fs, int file, uint64_t len);
static uint32_t n_shrinks;

static int shrink_beside_an_append(struct cn_fs *self, int file, uint64_t len)
{
	assert_int_not_equal(cn_store_maintenance_due(store), CN_DUE_NOW);
	append(20000);
	n_shrinks++;
	return plain_shrink(self, file, len);
}

static void the_next_segment_does_not_wait_for_a_deletion(void **state)
{
	static const uint8_t data[2 * PACED_SEGMENT_LEN];

	(void)state;
	begin_prepared_segment();
	write_file("trash-000000000001", data, sizeof data);
	load((struct cn_store_options){.segment_len = PACED_SEGMENT_LEN});
	plain_shrink = fs->shrink;
	fs->shrink = shrink_beside_an_append;
	assert_true(cn_store_maintain(store));
	fs->shrink = plain_shrink;
	assert_true(n_shrinks > 16);
}

static int (*plain_read)(struct cn_fs *fs, int file, void *buf, size_t len, uint64_t offset);
static uint64_t bytes_read;

static int counting_read(struct cn_fs *self, int file, void *buf, size_t len, uint64_t offset)
{
	bytes_read += len;
	return plain_read(self, file, buf, len, offset);
}

static void a_pass_over_the_log_reads_each_block_once(void **state)
{
	static uint64_t buf[CN_ENTRY_SIZE_MAX / 8];
	const uint32_t len = 65536;
	const uint64_t n = 28;
	uint64_t end;

	(void)state;
	begin_prepared_segment();
	for (uint64_t i = 0; i < n; i++) {
		(void)append_and_maintain(len);
	}
	end = request.last.index + 1;
	plain_read = fs->read;
	fs->read = counting_read;
	for (uint64_t index = end - n; index < end; index = request.last.index + 1) {
		const struct cn_store_request read = {
			.op = CN_STORE_READ, .index = index, .buf = buf, .cap = sizeof buf};

		assert_int_equal(execute(read), CN_STORE_OK);
	}
	fs->read = plain_read;
	assert_in_range(bytes_read, n * len, n * len * 5 / 4); /* with padding and unused ends */
}

static struct cn_store_request *await(struct cn_disk_thread *disk)
{
	struct pollfd fd = {.fd = cn_disk_thread_fd(disk), .events = POLLIN};
	struct cn_store_request *done;

	while ((done = cn_disk_thread_take(disk)) == NULL) {
		if (cn_disk_thread_arm(disk)) {
			assert_int_equal(poll(&fd, 1, 60000), 1);
		}
	}
	assert_int_equal(done->result, CN_STORE_OK);
	return done;
}

static void append_through_thread(bool no_sync, uint64_t n)
{
	static uint64_t entries[4][CN_SAMPLE_ENTRY_MAX / 8];
	struct cn_store_request check = {.op = CN_STORE_CHECK};
	struct cn_store_request requests[4] = {{.op = CN_STORE_LOAD, .found = &found}};
	const struct cn_store_options options = {.segment_len = 1u << 16, .no_sync = no_sync};
	struct cn_disk_thread *disk;
	struct cn_log_point last;

	assert_int_equal(cn_disk_thread_open(path, &options, text, &disk), 0);
	cn_disk_thread_submit(disk, &requests[0]);
	last = await(disk)->last;
	while (last.index < n) {
		const size_t depth = CN_MIN(1 + last.index % 4, n - last.index);

		for (size_t i = 0; i < depth; i++) {
			requests[i] = (struct cn_store_request){.op = CN_STORE_APPEND,
				.data = entries[i],
				.len = cn_sample_entry(&last, 3, entries[i])};
			last = cn_entry_point((const void *)entries[i]);
			cn_disk_thread_submit(disk, &requests[i]);
		}
		for (size_t i = 0; i < depth; i++) {
			assert_ptr_equal(await(disk), &requests[i]);
		}
		cn_disk_thread_submit(disk, &check);
		assert_ptr_equal(await(disk), &check);
	}
	assert_null(cn_disk_thread_take(disk));
	cn_disk_thread_close(disk);
}

static void the_disk_thread_completes_in_order(void **state)
{
	(void)state;
	restore();
	append_through_thread(false, 100);
	append_through_thread(true, 300);
	fs->boot[1]++;
	load((struct cn_store_options){0});
	assert_true(found.last.index == 300 && found.state.mark == CN_MARK_NONE);
}

static void only_an_armed_descriptor_is_signalled(void **state)
{
	struct cn_disk_thread *disk;
	struct pollfd fd = {.events = POLLIN};

	(void)state;
	assert_int_equal(
		cn_disk_thread_open(path, &(struct cn_store_options){.name = "a"}, text, &disk), 0);
	fd.fd = cn_disk_thread_fd(disk);
	for (int i = 0; i < 6; i++) {
		const bool sleeps = i % 3 != 0;

		assert_true(cn_disk_thread_arm(disk));
		assert_int_equal(poll(&fd, 1, 0), 0);
		if (!sleeps) {
			cn_disk_thread_disarm(disk);
		}
		cn_disk_thread_wake(disk);
		assert_int_equal(poll(&fd, 1, 0), sleeps);
		cn_disk_thread_disarm(disk); /* too late, so the next arming clears it */
	}
	cn_disk_thread_close(disk);
}

static void a_directory_that_is_moved_away_is_made_again(void **state)
{
	struct cn_store_request reload = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_store_request check = {.op = CN_STORE_CHECK};
	struct cn_disk_thread *disk;
	char moved[sizeof path + 1];

	(void)state;
	restore();
	(void)snprintf(moved, sizeof moved, "%s~", path);
	assert_int_equal(cn_disk_thread_open(path, &(struct cn_store_options){0}, text, &disk), 0);
	cn_disk_thread_submit(disk, &reload);
	assert_ptr_equal(await(disk), &reload);
	assert_int_equal(rename(path, moved), 0);
	cn_disk_thread_submit(disk, &check);
	cn_disk_thread_submit(disk, &reload);
	cn_disk_thread_close(disk);
	assert_true(check.result == CN_STORE_FAILED && reload.result == CN_STORE_OK);
	load((struct cn_store_options){.read_only = true}); /* `fs` is still the moved one */
	assert_true(found.last.index == 14 && found.state.mark == CN_MARK_NONE);
	assert_true(fs->list(fs, remove_file, NULL) == 0 && rmdir(moved) == 0);
	load((struct cn_store_options){0});
	assert_true(found.state.mark == CN_MARK_DAMAGE && found.state.promise == 3 &&
		    found.state.replica == 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(version_1_opens_whole),
		TEST(todays_format_opens_whole),
		TEST(others_directories_are_refused_untouched),
		TEST(a_directory_in_use_is_refused),
		TEST(damage_is_located_marked_and_kept),
		TEST(zeros_before_a_later_batch_are_damage),
		TEST(only_an_unfinished_run_without_syncs_is_marked_by_a_reboot),
		TEST(one_rule_decides_each_start),
		TEST(small_appends_pace_the_zeros_of_the_next_segment),
		TEST(checksums_are_those_of_the_library),
		TEST(a_chained_append_must_name_the_last_entry),
		TEST(a_batch_that_was_formatted_ahead_is_used_if_it_fits),
		TEST(a_log_in_memory_needs_no_zeros),
		TEST(long_appends_need_no_zeros),
		TEST(the_next_segment_does_not_wait_for_a_deletion),
		TEST(a_pass_over_the_log_reads_each_block_once),
		TEST(the_disk_thread_completes_in_order),
		TEST(only_an_armed_descriptor_is_signalled),
		TEST(a_directory_that_is_moved_away_is_made_again),
	};

	version_1 = argc == 2 ? argv[1] : "tests/data/replica/v1";
	return cmocka_run_group_tests(tests, NULL, NULL);
}
