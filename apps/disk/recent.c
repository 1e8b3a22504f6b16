/* SPDX-License-Identifier: BSD-3-Clause */
/* The changes that only an adoption reads; see recent.h. */
#include "apps/disk/recent.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RECENT_STEP     (1u << 20)  /**< a file grows by so much between checks for room [bytes] */
#define RECENT_KEPT_MAX (64u << 20) /**< on a node that is not current [bytes] */
#define RECENT_FILTER   65536u

struct stored_change {
	struct cn_change change;
	uint8_t data[CN_BLOCK_LEN];
};

/** As in `table`, so that the files are void beside another table, or none. */
static struct recent_head {
	uint64_t newer; /**< the file that gets the changes */
	uint64_t lens[2];
	uint64_t sums[2]; /**< each change's hash is the seed of the next */
	uint64_t hash;    /**< of all before, seeded with the boot */
} recent;

static int recent_fds[2];
static uint64_t boot_seed;
static bool is_older_sealed;
/** For each file, the numbers of its held blocks, modulo the length. */
static bool may_hold[2][RECENT_FILTER];

/** Without the kernel's id, each run counts as another boot. */
static uint64_t read_boot_seed(void)
{
	const int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	char id[36] = {0};

	if (fd < 0 || read(fd, id, sizeof id) != sizeof id) {
		(void)!getentropy(id, sizeof id);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return cn_disk_hash(id, sizeof id, 0);
}

static uint64_t hash_of_head(void)
{
	return cn_disk_hash(&recent, offsetof(struct recent_head, hash), boot_seed);
}

static bool store_head(void)
{
	recent.hash = hash_of_head();
	return cn_table_write_head(&recent, sizeof recent);
}

static bool has_changes(void)
{
	return recent.lens[0] != 0 || recent.lens[1] != 0;
}

static void forget_file(uint64_t file)
{
	recent.lens[file] = recent.sums[file] = 0;
	memset(may_hold[file], false, sizeof may_hold[file]);
}

/** The checksums fail if either the head or the truncation is stored. */
void cn_recent_clear(void)
{
	const bool had_changes = has_changes();

	for (uint64_t file = 0; file < 2; file++) {
		forget_file(file);
		(void)!ftruncate(recent_fds[file], 0);
	}
	if (had_changes) {
		(void)store_head();
	}
}

uint64_t cn_recent_space(void)
{
	uint64_t space = 0;
	struct stat st;

	for (uint64_t file = 0; file < 2; file++) {
		space += fstat(recent_fds[file], &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
	}
	return space;
}

void cn_recent_vouch(void)
{
	if (has_changes() && !store_head()) {
		cn_recent_clear();
	}
}

/** @param take may be NULL @return true if the file has its length and its checksum */
static bool walk_file(uint64_t file, void (*take)(const struct cn_change *, const void *))
{
	struct stored_change stored;
	uint64_t sum = 0;

	for (uint64_t at = 0, len; at < recent.lens[file]; at += len) {
		const ssize_t n = pread(recent_fds[file], &stored, sizeof stored, (off_t)at);

		if (n < (ssize_t)sizeof stored.change ||
			stored.change.data_len > (size_t)n - sizeof stored.change) {
			return false;
		}
		len = sizeof stored.change + stored.change.data_len;
		sum = cn_disk_hash(&stored, len, sum);
		if (take != NULL) {
			take(&stored.change, stored.change.data_len != 0 ? stored.data : NULL);
		}
	}
	return sum == recent.sums[file];
}

void cn_recent_open(void)
{
	recent_fds[0] = cn_volume_try_beside("recent.0");
	recent_fds[1] = cn_volume_try_beside("recent.1");
	boot_seed = read_boot_seed();
	if (!cn_table_read_head(&recent, sizeof recent) || recent.hash != hash_of_head()) {
		recent = (struct recent_head){0};
	}
	if (has_changes() && walk_file(0, NULL) && walk_file(1, NULL)) {
		/* The previous run's changes may concern any block. */
		memset(may_hold[0], recent.lens[0] != 0, sizeof *may_hold);
		memset(may_hold[1], recent.lens[1] != 0, sizeof *may_hold);
	} else {
		cn_recent_clear();
	}
}

bool cn_recent_replay(void (*take)(const struct cn_change *change, const void *data))
{
	cn_disk_require(walk_file(!recent.newer, take) && walk_file(recent.newer, take),
		"read recent.0 and recent.1 again");
	return has_changes();
}

/** The files leave the log its space. After a failure, only the later changes count. */
void cn_recent_note(uint64_t block, uint64_t end, uint64_t entry, const void *data)
{
	static struct stored_change stored;
	const uint64_t file = recent.newer;
	const uint64_t at = recent.lens[file];
	const size_t len = data != NULL ? sizeof stored : sizeof stored.change;

	if (block == end) {
		return;
	}
	stored.change = (struct cn_change){block, end, entry, len - sizeof stored.change};
	if (data != NULL) {
		memcpy(stored.data, data, CN_BLOCK_LEN);
		may_hold[file][block % RECENT_FILTER] = true;
	}
	if ((at % RECENT_STEP < sizeof stored && cn_volume_room() < RECENT_STEP) ||
		pwrite(recent_fds[file], &stored, len, (off_t)at) != (ssize_t)len) {
		if (has_changes()) {
			cn_recent_clear();
		}
		return;
	}
	recent.lens[file] += len;
	recent.sums[file] = cn_disk_hash(&stored, len, recent.sums[file]);
	cn_recent_vouch();
}

bool cn_recent_covers(uint64_t block, uint64_t end)
{
	for (uint64_t at = block; at < end && has_changes(); at++) {
		if (may_hold[0][at % RECENT_FILTER] || may_hold[1][at % RECENT_FILTER]) {
			return true;
		}
	}
	return cn_table_find(block, end, CN_BLOCK_UNFREED) < end;
}

/** Both files have changes after a crash within a checkpoint. The newer then waits for the next. */
void cn_recent_seal(bool is_current)
{
	is_older_sealed = is_current || recent.lens[recent.newer] > RECENT_KEPT_MAX;
	if (is_older_sealed && recent.lens[!recent.newer] == 0) {
		recent.newer = !recent.newer;
	}
}

/** Freeing a long file's pages is slow, so requests go on meanwhile. */
void cn_recent_release(void)
{
	uint64_t older;
	bool is_due;

	pthread_mutex_lock(&cn_table_lock);
	older = !recent.newer;
	is_due = is_older_sealed && recent.lens[older] != 0;
	is_older_sealed = false;
	if (is_due) {
		forget_file(older);
		(void)store_head(); /* or else the truncation voids the files */
	}
	pthread_mutex_unlock(&cn_table_lock);
	if (is_due) {
		(void)!ftruncate(recent_fds[older], 0);
	}
}
