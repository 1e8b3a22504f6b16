/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated directory: each file and the list of names exist once cached and once on disk. */
#include "tests/sim/disk_log/simfs.h"

#include "ipc-shm/replication/disk_log/format.h"
#include "tests/sim/disk_log/simfs_parts.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static struct cn_simfs *sim_of(struct cn_fs *fs)
{
	return CN_CONTAINER_OF(fs, struct cn_simfs, fs);
}

void *simfs_grow(void *array, size_t old_len, size_t len)
{
	uint8_t *grown = realloc(array, len);

	cn_assert(grown != NULL);
	memset(grown + old_len, 0, len - old_len);
	return grown;
}

/** Counts a call that changes something. False if the process does not get to finish it. */
static bool survives(struct cn_simfs *sim)
{
	sim->crashed |= sim->changes++ == sim->crash_at;
	return !sim->crashed;
}

/** The chance that an unsynced item is on the disk. All and nothing are common in practice. */
static uint32_t choose_luck(struct cn_simfs *sim)
{
	static const uint32_t ppm[] = {0, CN_PPM / 10, CN_PPM / 2, CN_PPM / 10 * 9, CN_PPM};

	return ppm[cn_rng_below(&sim->rng, CN_ARRAY_LEN(ppm))];
}

struct link *simfs_find(const struct names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++) {
		if (strcmp(names->links[i].name, name) == 0) {
			return &names->links[i];
		}
	}
	return NULL;
}

void simfs_apply(struct names *names, const struct name_change *change)
{
	struct link *link = simfs_find(names, change->from);

	if (link != NULL && link->inode == change->inode) {
		*link = names->links[--names->n];
	}
	if (change->to[0] == '\0') {
		return;
	}
	link = simfs_find(names, change->to);
	if (link == NULL) {
		const size_t len = names->n * sizeof *link;

		names->links = simfs_grow(names->links, len, len + sizeof *link);
		link = &names->links[names->n++];
		memcpy(link->name, change->to, NAME_CAP);
	}
	link->inode = change->inode;
}

void simfs_change_name(struct cn_simfs *sim, const char *from, const char *to, struct inode *inode)
{
	const size_t len = sim->n_unsynced * sizeof *sim->unsynced;
	struct name_change *change;

	cn_assert(strlen(from) < NAME_CAP && strlen(to) < NAME_CAP);
	sim->unsynced = simfs_grow(sim->unsynced, len, len + sizeof *change);
	change = &sim->unsynced[sim->n_unsynced++];
	memcpy(change->from, from, strlen(from));
	memcpy(change->to, to, strlen(to));
	change->inode = inode;
	simfs_apply(&sim->cached, change);
}

/** No change of names may be unsynced. */
static void free_unreferenced(struct cn_simfs *sim)
{
	for (size_t i = 0; i < sim->stored.n; i++) {
		sim->stored.links[i].inode->is_referenced = true;
	}
	for (size_t i = 0; i < sim->backup.n; i++) {
		sim->backup.links[i].inode->is_referenced = true;
	}
	for (size_t i = 0; i < FILES_MAX; i++) {
		if (sim->files[i].inode != NULL) {
			sim->files[i].inode->is_referenced = true;
		}
	}
	for (struct inode **at = &sim->inodes; *at != NULL;) {
		struct inode *inode = *at;

		if (inode->is_referenced) {
			inode->is_referenced = false;
			at = &inode->next;
			continue;
		}
		*at = inode->next;
		free(inode->cached);
		free(inode->stored);
		free(inode->dirty);
		free(inode);
	}
}

void simfs_store_names(struct cn_simfs *sim, uint32_t ppm)
{
	for (size_t i = 0; i < sim->n_unsynced; i++) {
		if (ppm == CN_PPM || cn_rng_chance(&sim->rng, ppm)) {
			simfs_apply(&sim->stored, &sim->unsynced[i]);
		}
	}
	sim->n_unsynced = 0;
	free_unreferenced(sim);
}

/** Writes each dirty sector with a chance; all count as clean afterwards. */
static void store_sectors(
	struct cn_simfs *sim, struct inode *inode, size_t first, size_t end, uint32_t ppm)
{
	for (size_t i = first; i < end; i++) {
		if (inode->dirty[i] && (ppm == CN_PPM || cn_rng_chance(&sim->rng, ppm))) {
			memcpy(inode->stored + i * SECTOR, inode->cached + i * SECTOR, SECTOR);
		}
		inode->dirty[i] = false;
	}
}

/** Forgets the clean sectors of the cache, which differ from the disk after a failed sync. */
static void evict(struct inode *inode)
{
	for (size_t i = 0; i < inode->cap / SECTOR; i++) {
		if (!inode->dirty[i]) {
			memcpy(inode->cached + i * SECTOR, inode->stored + i * SECTOR, SECTOR);
		}
	}
}

void simfs_cut(struct inode *inode, size_t len)
{
	if (len < inode->cap) {
		memset(inode->cached + len, 0, inode->cap - len);
		memset(inode->stored + len, 0, inode->cap - len);
	}
	inode->cached_len = len;
	inode->stored_len = CN_MIN(inode->stored_len, len);
}

static uint64_t free_len(const struct cn_simfs *sim)
{
	return sim->capacity == 0 ? UINT64_MAX
				  : sim->capacity - CN_MIN(sim->capacity, cn_simfs_used(sim));
}

static uint64_t free_space(struct cn_fs *fs)
{
	const struct cn_simfs *sim = sim_of(fs);

	return free_len(sim) / CN_MAX(sim->compression, 1u);
}

static int extend(const struct cn_simfs *sim, struct inode *inode, size_t len)
{
	if (len <= inode->cached_len) {
		return 0;
	}
	if (sim->full || len - inode->cached_len > free_len(sim)) {
		return -ENOSPC;
	}
	if (sim->quota != 0 && cn_simfs_used(sim) + len - inode->cached_len > sim->quota) {
		return -EDQUOT;
	}
	if (len > inode->cap) {
		const size_t cap = CN_ALIGN_UP(CN_MAX(len, 2 * inode->cap), (size_t)SECTOR);

		inode->cached = simfs_grow(inode->cached, inode->cap, cap);
		inode->stored = simfs_grow(inode->stored, inode->cap, cap);
		inode->dirty = simfs_grow(inode->dirty, inode->cap / SECTOR, cap / SECTOR);
		inode->cap = cap;
	}
	inode->cached_len = len;
	return 0;
}

static int lock(struct cn_fs *fs, bool shared)
{
	struct cn_simfs *sim = sim_of(fs);

	(void)shared;
	if (sim->locked) {
		return -EWOULDBLOCK;
	}
	sim->locked = true;
	return 0;
}

static void unlock(struct cn_fs *fs)
{
	sim_of(fs)->locked = false;
}

static int list(struct cn_fs *fs, void (*visit)(void *context, const char *name), void *context)
{
	const struct cn_simfs *sim = sim_of(fs);
	const size_t n = sim->cached.n;
	struct link *copy;

	if (sim->refuses_opens) {
		return -EMFILE;
	}
	if (sim->crashed || n == 0) {
		return sim->crashed ? -EIO : 0;
	}
	copy = memcpy(simfs_grow(NULL, 0, n * sizeof *copy), sim->cached.links, n * sizeof *copy);
	for (size_t i = 0; i < n; i++) {
		visit(context, copy[i].name);
	}
	free(copy);
	return 0;
}

static int rename_file(struct cn_fs *fs, const char *from, const char *to)
{
	struct cn_simfs *sim = sim_of(fs);
	const struct link *link = simfs_find(&sim->cached, from);

	if (!survives(sim)) {
		return -EIO;
	}
	if (link == NULL) {
		return -ENOENT;
	}
	sim->reuses += strstr(from, "spare-") == from && strstr(to, "segment-") == to;
	simfs_change_name(sim, from, to, link->inode);
	return 0;
}

static int remove_file(struct cn_fs *fs, const char *name)
{
	return rename_file(fs, name, "");
}

static bool sync_fails(struct cn_simfs *sim)
{
	return sim->syncs_left != NEVER && sim->syncs_left-- == 0; /* which wraps to NEVER */
}

static int sync_names(struct cn_fs *fs)
{
	struct cn_simfs *sim = sim_of(fs);

	if (!survives(sim) || sync_fails(sim)) {
		return -EIO;
	}
	simfs_store_names(sim, CN_PPM);
	return 0;
}

struct inode *simfs_new_inode(struct cn_simfs *sim)
{
	struct inode *inode = simfs_grow(NULL, 0, sizeof *inode);

	inode->number = ++sim->n_inodes;
	inode->next = sim->inodes;
	sim->inodes = inode;
	return inode;
}

static int create(struct cn_simfs *sim, const char *name)
{
	if (!survives(sim)) {
		return -EIO;
	}
	if (simfs_find(&sim->cached, name) != NULL) {
		return -EEXIST;
	}
	if (sim->full) {
		return -ENOSPC;
	}
	simfs_change_name(sim, "", name, simfs_new_inode(sim));
	return 0;
}

static int open_file(struct cn_fs *fs, const char *name, unsigned flags)
{
	struct cn_simfs *sim = sim_of(fs);
	const int rc = sim->refuses_opens ? -EMFILE : flags & CN_FS_CREATE ? create(sim, name) : 0;
	const struct link *link = simfs_find(&sim->cached, name);
	unsigned file = 0;

	if (rc < 0 || sim->crashed) {
		return rc < 0 ? rc : -EIO;
	}
	if (link == NULL) {
		return -ENOENT;
	}
	while (sim->files[file].inode != NULL) {
		file++;
		cn_assert(file < FILES_MAX);
	}
	sim->files[file].inode = link->inode;
	sim->files[file].flags = flags;
	return (int)file;
}

static struct inode *inode_of(const struct cn_simfs *sim, int file)
{
	cn_assert(file >= 0 && file < (int)FILES_MAX && sim->files[file].inode != NULL);
	return sim->files[file].inode;
}

static void close_file(struct cn_fs *fs, int file)
{
	(void)inode_of(sim_of(fs), file); /* asserts that it is open */
	sim_of(fs)->files[file].inode = NULL;
}

static int size_of(struct cn_fs *fs, int file, uint64_t *ret)
{
	*ret = inode_of(sim_of(fs), file)->cached_len;
	return 0;
}

static void assert_aligned(
	const struct cn_simfs *sim, int file, const void *buf, size_t len, uint64_t offset)
{
	cn_assert(!(sim->files[file].flags & CN_FS_DIRECT) ||
		  ((uintptr_t)buf | len | offset) % CN_FS_BLOCK == 0);
}

static int read_all(struct cn_fs *fs, int file, void *buf, size_t len, uint64_t offset)
{
	const struct cn_simfs *sim = sim_of(fs);
	const struct inode *inode = inode_of(sim, file);

	assert_aligned(sim, file, buf, len, offset);
	if (sim->crashed) {
		return -EIO;
	}
	if (offset > inode->cached_len || len > inode->cached_len - offset) {
		return -ENODATA;
	}
	if (len != 0) {
		memcpy(buf, inode->cached + offset, len);
	}
	return 0;
}

static int write_all(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	struct cn_simfs *sim = sim_of(fs);
	struct inode *inode = inode_of(sim, file);
	int rc;

	assert_aligned(sim, file, data, len, offset);
	cn_assert(sim->files[file].flags & CN_FS_WRITE);
	if (sim->crashed) {
		return -EIO;
	}
	if (!survives(sim) || sim->refuses_overwrites) {
		len = (size_t)cn_rng_range(&sim->rng, 0, len / SECTOR) * SECTOR;
	}
	rc = len == 0 ? 0 : extend(sim, inode, (size_t)offset + len);
	if (rc == 0 && len != 0) {
		memcpy(inode->cached + offset, data, len);
		sim->has_harmed_link |= inode->has_link && offset == 0;
		inode->n_writes++;
		inode->lost_writes = false;
		for (uint64_t i = offset / SECTOR; i <= (offset + len - 1) / SECTOR; i++) {
			inode->dirty[i] = true;
		}
	}
	return sim->crashed ? -EIO : sim->refuses_overwrites ? -ENOSPC : rc;
}

static int allocate(struct cn_fs *fs, int file, uint64_t len)
{
	struct cn_simfs *sim = sim_of(fs);

	return survives(sim) ? extend(sim, inode_of(sim, file), (size_t)len) : -EIO;
}

static int shrink(struct cn_fs *fs, int file, uint64_t len)
{
	struct inode *inode = inode_of(sim_of(fs), file);

	if (!survives(sim_of(fs))) {
		return -EIO;
	}
	sim_of(fs)->has_harmed_link |= inode->has_link;
	simfs_cut(inode, (size_t)len);
	/* A file is shrunk in many steps, and each would clear the whole buffer again. */
	inode->cap = CN_MIN(inode->cap, CN_ALIGN_UP((size_t)len, (size_t)SECTOR));
	return 0;
}

static bool has_second_name(struct cn_fs *fs, int file)
{
	return inode_of(sim_of(fs), file)->has_link;
}

static void write_back(struct cn_fs *fs, int file)
{
	(void)inode_of(sim_of(fs), file); /* it promises nothing, so the worst case is no effect */
}

/** Syncs the sectors from `first` up to `end`, and the file's length. */
static int sync_sectors(struct cn_simfs *sim, int file, size_t first, size_t end)
{
	struct inode *inode = inode_of(sim, file);

	if (!survives(sim)) {
		return -EIO;
	}
	if (sync_fails(sim)) {
		store_sectors(sim, inode, first, end, choose_luck(sim));
		if (cn_rng_chance(&sim->rng, CN_PPM / 3)) {
			evict(inode);
		}
		return -EIO;
	}
	store_sectors(sim, inode, first, end, CN_PPM);
	inode->stored_len = inode->cached_len;
	return 0;
}

static int sync_file(struct cn_fs *fs, int file)
{
	return sync_sectors(sim_of(fs), file, 0, inode_of(sim_of(fs), file)->cap / SECTOR);
}

static int write_synced(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	const int rc = write_all(fs, file, data, len, offset);

	return rc < 0 ? rc
		      : sync_sectors(sim_of(fs), file, offset / SECTOR,
				(offset + len + SECTOR - 1) / SECTOR);
}

static bool is_detached(struct cn_fs *fs)
{
	(void)fs;
	return false;
}

static int stamp(struct cn_fs *fs, const char *name, int file, struct cn_fs_stamp *ret)
{
	const struct link *link = name != NULL ? simfs_find(&sim_of(fs)->cached, name) : NULL;
	const struct inode *inode;

	if (name != NULL && link == NULL) {
		return -ENOENT;
	}
	inode = link != NULL ? link->inode : inode_of(sim_of(fs), file);
	*ret = (struct cn_fs_stamp){inode->number, inode->cached_len, inode->n_writes};
	return 0;
}

static _Atomic uint64_t *map_word(struct cn_fs *fs, uint64_t key, bool may_create)
{
	struct cn_simfs *sim = sim_of(fs);

	if (may_create && sim->word_key != key) {
		sim->word_key = key;
		sim->word = 0;
	}
	return sim->word_key == key ? &sim->word : NULL;
}

static void remove_word(struct cn_fs *fs, uint64_t key)
{
	cn_assert(sim_of(fs)->word_key == key);
	sim_of(fs)->word_key = 0;
}

static const struct cn_fs simulated_calls = {
	.path = "simfs",
	.boot = {1},
	.lock = lock,
	.unlock = unlock,
	.is_detached = is_detached,
	.free_space = free_space,
	.list = list,
	.rename = rename_file,
	.remove = remove_file,
	.sync_names = sync_names,
	.open = open_file,
	.close = close_file,
	.size = size_of,
	.stamp = stamp,
	.has_second_name = has_second_name,
	.read = read_all,
	.write = write_all,
	.write_synced = write_synced,
	.allocate = allocate,
	.shrink = shrink,
	.write_back = write_back,
	.sync = sync_file,
	.map_word = map_word,
	.remove_word = remove_word,
};

struct cn_simfs *cn_simfs_open(uint64_t seed)
{
	struct cn_simfs *sim = simfs_grow(NULL, 0, sizeof *sim);

	sim->fs = simulated_calls;
	cn_simfs_reseed(sim, seed);
	sim->crash_at = NEVER;
	sim->syncs_left = NEVER;
	return sim;
}

void cn_simfs_reseed(struct cn_simfs *sim, uint64_t seed)
{
	sim->rng = cn_rng_init(seed, 0xd15c);
}

void cn_simfs_close(struct cn_simfs *sim)
{
	if (sim != NULL) {
		memset(sim->files, 0, sizeof sim->files);
		sim->locked = false;
		cn_simfs_replace(sim);
		free(sim->cached.links);
		free(sim->stored.links);
		free(sim->backup.links);
		free(sim->unsynced);
		free(sim);
	}
}

struct cn_fs *cn_simfs_fs(struct cn_simfs *sim)
{
	return &sim->fs;
}

void cn_simfs_crash_after(struct cn_simfs *sim, uint64_t n)
{
	sim->crash_at = sim->changes + n;
}

bool cn_simfs_has_crashed(const struct cn_simfs *sim)
{
	return sim->crashed;
}

void cn_simfs_kill(struct cn_simfs *sim)
{
	cn_assert(!sim->locked);
	for (size_t i = 0; i < FILES_MAX; i++) {
		cn_assert(sim->files[i].inode == NULL);
	}
	sim->crashed = false;
	sim->crash_at = NEVER;
}

struct inode *simfs_watermark_of(const struct cn_simfs *sim)
{
	const struct link *link = simfs_find(&sim->cached, CN_WATERMARK_FILE);

	return link != NULL ? link->inode : NULL;
}

void cn_simfs_lose_cache(struct cn_simfs *sim)
{
	const struct inode *spared = sim->spares_watermark ? simfs_watermark_of(sim) : NULL;

	cn_simfs_kill(sim);
	simfs_store_names(sim, choose_luck(sim));
	sim->cached.n = 0;
	for (size_t i = 0; i < sim->stored.n; i++) {
		struct name_change change = {.inode = sim->stored.links[i].inode};

		memcpy(change.to, sim->stored.links[i].name, NAME_CAP);
		simfs_apply(&sim->cached, &change);
	}
	for (struct inode *inode = sim->inodes; inode != NULL; inode = inode->next) {
		const uint32_t ppm = inode == spared ? CN_PPM : choose_luck(sim);

		inode->lost_writes |= ppm != CN_PPM && inode->cap != 0 && inode->dirty[0];
		store_sectors(sim, inode, 0, inode->cap / SECTOR, ppm);
		evict(inode);
		if (!cn_rng_chance(&sim->rng, ppm)) {
			simfs_cut(inode,
				cn_rng_range(&sim->rng, inode->stored_len, inode->cached_len));
		}
		inode->stored_len = inode->cached_len;
	}
}

void cn_simfs_power_fail(struct cn_simfs *sim)
{
	cn_simfs_lose_cache(sim);
	sim->fs.boot[0]++;
	sim->word_key = 0;
}

void cn_simfs_replace(struct cn_simfs *sim)
{
	cn_simfs_kill(sim);
	sim->cached.n = 0;
	sim->stored.n = 0;
	sim->backup.n = 0;
	sim->full = sim->refuses_overwrites = sim->spares_watermark = false;
	sim->syncs_left = NEVER;
	simfs_store_names(sim, 0);
}

void cn_simfs_set_capacity(struct cn_simfs *sim, uint64_t len)
{
	sim->capacity = len;
}

void cn_simfs_set_compression(struct cn_simfs *sim, uint32_t factor)
{
	sim->compression = factor;
}

void cn_simfs_set_quota(struct cn_simfs *sim, uint64_t len)
{
	sim->quota = len;
}

void cn_simfs_set_full(struct cn_simfs *sim, bool full)
{
	sim->full = full;
}

void cn_simfs_refuse_overwrites(struct cn_simfs *sim, bool refuse)
{
	sim->refuses_overwrites = refuse;
}

void cn_simfs_refuse_opens(struct cn_simfs *sim, bool refuse)
{
	sim->refuses_opens = refuse;
}

void cn_simfs_fail_sync(struct cn_simfs *sim, uint64_t n)
{
	sim->syncs_left = n;
}

void cn_simfs_link_files(struct cn_simfs *sim, const char *prefix)
{
	for (size_t i = 0; i < sim->cached.n; i++) {
		const struct link *link = &sim->cached.links[i];

		link->inode->has_link |= strstr(link->name, prefix) == link->name;
	}
}

bool cn_simfs_has_harmed_link(const struct cn_simfs *sim)
{
	return sim->has_harmed_link;
}

uint64_t cn_simfs_reuses(const struct cn_simfs *sim)
{
	return sim->reuses;
}

uint64_t cn_simfs_used(const struct cn_simfs *sim)
{
	uint64_t used = 0;

	for (size_t i = 0; i < sim->cached.n; i++) {
		used += sim->cached.links[i].inode->cached_len;
	}
	return used;
}

uint64_t cn_simfs_changes(const struct cn_simfs *sim)
{
	return sim->changes;
}
