/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes each call on to the directory, with the prefix before each name; see mirror_view.h. */
#include "apps/coronet/replica/mirror_view.h"

#include "ipc-shm/replication/disk_log/format.h"

#include <stdio.h>
#include <string.h>

#define FULL_NAME_MAX (CN_FILE_NAME_MAX + 8)

static struct cn_mirror_view *view_of(struct cn_fs *fs)
{
	return CN_CONTAINER_OF(fs, struct cn_mirror_view, fs);
}

static struct cn_fs *base(struct cn_fs *fs)
{
	return view_of(fs)->base;
}

static const char *prefixed(struct cn_fs *fs, const char *name, char ret[FULL_NAME_MAX])
{
	(void)snprintf(ret, FULL_NAME_MAX, "%s%s", view_of(fs)->prefix, name);
	return ret;
}

static int lock(struct cn_fs *fs, bool shared)
{
	(void)fs;
	(void)shared;
	return 0;
}

static void unlock(struct cn_fs *fs)
{
	(void)fs;
}

static bool is_detached(struct cn_fs *fs)
{
	return base(fs)->is_detached(base(fs));
}

/** The files of another view would be missing from a new directory. */
static int reattach(struct cn_fs *fs)
{
	(void)fs;
	return -ENOENT;
}

struct filter {
	const char *prefix;
	void (*visit)(void *context, const char *name);
	void *context;
};

static void visit_if_prefixed(void *context, const char *name)
{
	const struct filter *filter = context;
	const size_t len = strlen(filter->prefix);

	if (strncmp(name, filter->prefix, len) == 0) {
		filter->visit(filter->context, name + len);
	}
}

static int list(struct cn_fs *fs, void (*visit)(void *context, const char *name), void *context)
{
	struct filter filter = {view_of(fs)->prefix, visit, context};

	return base(fs)->list(base(fs), visit_if_prefixed, &filter);
}

static int rename_file(struct cn_fs *fs, const char *from, const char *to)
{
	char names[2][FULL_NAME_MAX];

	return base(fs)->rename(base(fs), prefixed(fs, from, names[0]), prefixed(fs, to, names[1]));
}

static int remove_file(struct cn_fs *fs, const char *name)
{
	char full[FULL_NAME_MAX];

	return base(fs)->remove(base(fs), prefixed(fs, name, full));
}

static int sync_names(struct cn_fs *fs)
{
	return base(fs)->sync_names(base(fs));
}

static int open_file(struct cn_fs *fs, const char *name, unsigned flags)
{
	char full[FULL_NAME_MAX];

	return base(fs)->open(base(fs), prefixed(fs, name, full), flags);
}

static void close_file(struct cn_fs *fs, int file)
{
	base(fs)->close(base(fs), file);
}

static int size_of(struct cn_fs *fs, int file, uint64_t *ret)
{
	return base(fs)->size(base(fs), file, ret);
}

static int stamp(struct cn_fs *fs, const char *name, int file, struct cn_fs_stamp *ret)
{
	char full[FULL_NAME_MAX];

	return base(fs)->stamp(base(fs), name != NULL ? prefixed(fs, name, full) : NULL, file, ret);
}

static uint64_t free_space(struct cn_fs *fs)
{
	return base(fs)->free_space(base(fs));
}

static bool has_second_name(struct cn_fs *fs, int file)
{
	return base(fs)->has_second_name(base(fs), file);
}

static int read_all(struct cn_fs *fs, int file, void *buf, size_t len, uint64_t offset)
{
	return base(fs)->read(base(fs), file, buf, len, offset);
}

static int write_all(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	return base(fs)->write(base(fs), file, data, len, offset);
}

static int write_synced(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	return base(fs)->write_synced(base(fs), file, data, len, offset);
}

static int allocate(struct cn_fs *fs, int file, uint64_t len)
{
	return base(fs)->allocate(base(fs), file, len);
}

static int shrink(struct cn_fs *fs, int file, uint64_t len)
{
	return base(fs)->shrink(base(fs), file, len);
}

static void write_back(struct cn_fs *fs, int file)
{
	base(fs)->write_back(base(fs), file);
}

static int sync_file(struct cn_fs *fs, int file)
{
	return base(fs)->sync(base(fs), file);
}

static _Atomic uint64_t *map_word(struct cn_fs *fs, uint64_t key, bool create)
{
	return base(fs)->map_word(base(fs), key, create);
}

static void remove_word(struct cn_fs *fs, uint64_t key)
{
	base(fs)->remove_word(base(fs), key);
}

void cn_mirror_view_init(struct cn_mirror_view *view, struct cn_fs *base_fs, const char *prefix)
{
	/* Without designators, so that the compiler names a call that is missing. */
	const struct cn_fs calls = {base_fs->path, {base_fs->boot[0], base_fs->boot[1]}, false,
		lock, unlock, is_detached, reattach, free_space, list, rename_file, remove_file,
		sync_names, open_file, close_file, size_of, stamp, has_second_name, read_all,
		write_all, write_synced, allocate, shrink, write_back, sync_file, map_word,
		remove_word};

	*view = (struct cn_mirror_view){calls, base_fs, prefix};
}
