/* SPDX-License-Identifier: BSD-3-Clause */
/* The directory of a mirror; see mirror_store.h. */
#include "apps/coronet/replica/mirror_store.h"

#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/disk_log/format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NEXT_PREFIX   "next."
#define DIVERGED_FILE "mirror.diverged"
/** The current copy makes further files while the next is built, but far fewer than this. */
#define NUMBERS_PER_COPY 10000000u
#define REMEDY           "mend that, and run the command again"

bool cn_mirror_execute(struct cn_mirror_copy *copy, struct cn_store_request *request)
{
	struct cn_offline *files = &copy->files;

	request->committed = files->found.state.committed;
	if (!cn_offline_execute(files, request)) {
		(void)cn_replica_cmd_fail("%s; " REMEDY, files->text);
		return false;
	}
	files->found.last = request->last;
	return true;
}

/** A mirror promises nothing; loading raises the promise to the last entry's epoch. */
static bool store_state(struct cn_mirror_copy *copy)
{
	return cn_mirror_execute(copy,
		&(struct cn_store_request){.op = CN_STORE_STATE, .state = copy->files.found.state});
}

static void close_copy(struct cn_mirror_copy *copy)
{
	cn_offline_close(&copy->files); /* it has no `fs` of its own */
}

static bool open_copy(struct cn_mirror_dir *dir, struct cn_mirror_copy *copy, const char *prefix,
	struct cn_store_options options)
{
	struct cn_offline *files = &copy->files;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &files->found};
	bool ok;

	close_copy(copy);
	cn_mirror_view_init(&copy->view, dir->fs, prefix);
	*files = (struct cn_offline){.buf = malloc(CN_ENTRY_SIZE_MAX)};
	if (files->buf == NULL || getentropy(&options.random, sizeof options.random) != 0) {
		(void)cn_replica_cmd_fail("%s: %s", dir->fs->path, strerror(errno));
		return false;
	}
	options.segment_len = dir->segment_len;
	options.progress = cn_replica_cmd_show_loading;
	ok = cn_store_open(&copy->view.fs, &options, files->text, &files->store) == 0 &&
	     cn_offline_execute(files, &load);
	cn_replica_cmd_progress_end();
	if (ok) {
		memcpy(files->text, load.text, sizeof files->text);
	} else {
		(void)cn_replica_cmd_fail("%s", files->text);
	}
	return ok;
}

bool cn_mirror_check_group(const struct cn_mirror_dir *dir, const struct cn_service_welcome *group)
{
	const struct cn_store_found *found = &dir->current->files.found;

	if (cn_is_mirror(found) &&
		memcmp(found->state.group, group->group, sizeof group->group) == 0) {
		return true;
	}
	(void)cn_replica_cmd_fail("%s: %s; name another directory", dir->fs->path,
		cn_is_mirror(found) ? "it mirrors another history, as from before a recovery"
				    : "it belongs to a replica, and is no mirror");
	return false;
}

static void remove_file(void *context, const char *name)
{
	struct cn_fs *fs = context;

	(void)fs->remove(fs, name); /* or else the next copy's loading says why */
}

void cn_mirror_drop_next(struct cn_mirror_dir *dir)
{
	struct cn_mirror_view *view = &dir->next->view;

	close_copy(dir->next);
	cn_mirror_view_init(view, dir->fs, NEXT_PREFIX);
	(void)view->fs.list(&view->fs, remove_file, &view->fs); /* as for one file */
}

static bool lock_directory(const char *path, struct cn_mirror_dir *dir)
{
	int rc = cn_fs_posix_open(path, true, &dir->fs);

	rc = rc < 0 ? rc : dir->fs->lock(dir->fs, false);
	dir->is_locked = rc == 0;
	if (rc < 0) {
		(void)cn_replica_cmd_fail("%s: %s", path,
			rc == -EWOULDBLOCK
				? "cannot lock: another process uses it; stop that one first"
				: strerror(-rc));
	}
	return dir->is_locked;
}

bool cn_mirror_open(
	const char *path, const struct cn_service_welcome *group, struct cn_mirror_dir *dir)
{
	char name[sizeof group->name + 1] = "";
	struct cn_store_options options = {.name = name, .read_only = true};
	struct cn_store_found *found = &dir->copies[0].files.found;
	struct cn_fs_stamp stamp;

	memcpy(name, group->name, sizeof group->name);
	dir->current = &dir->copies[0];
	dir->next = &dir->copies[1];
	/* Loading for writing changes the files, so a refusal has to come before it. */
	if (!lock_directory(path, dir) || !open_copy(dir, dir->current, "", options) ||
		(!found->empty && !cn_mirror_check_group(dir, group))) {
		return false;
	}
	cn_fs_posix_make_private(dir->fs);
	cn_mirror_drop_next(dir);
	options.read_only = false;
	if (!open_copy(dir, dir->current, "", options)) {
		return false;
	}
	if (found->damaged) {
		(void)cn_replica_cmd_fail(
			"%s; that part is fetched again", dir->current->files.text);
	}
	dir->has_diverged = dir->fs->stamp(dir->fs, DIVERGED_FILE, -1, &stamp) == 0;
	memcpy(found->state.group, group->group, sizeof group->group);
	found->state.founders = group->founders;
	found->state.mark = CN_MARK_EMPTY;
	return store_state(dir->current);
}

void cn_mirror_close(struct cn_mirror_dir *dir)
{
	if (dir->is_locked) {
		if (dir->next->files.store != NULL) {
			cn_mirror_drop_next(dir);
		}
		close_copy(dir->next);
		close_copy(dir->current);
		(void)dir->fs->sync_names(dir->fs); /* or else deleted files may come back */
		dir->fs->unlock(dir->fs);
	}
	cn_fs_posix_close(dir->fs);
}

void cn_mirror_set_diverged(struct cn_mirror_dir *dir, bool has_diverged)
{
	struct cn_fs *fs = dir->fs;

	if (has_diverged == dir->has_diverged) {
		return;
	}
	/* Without the file, the copy is still kept as one of unknown history. */
	if (has_diverged) {
		const int file = fs->open(fs, DIVERGED_FILE, CN_FS_WRITE | CN_FS_CREATE);

		if (file >= 0) {
			fs->close(fs, file);
		}
	} else {
		(void)fs->remove(fs, DIVERGED_FILE);
	}
	(void)fs->sync_names(fs);
	dir->has_diverged = has_diverged;
}

bool cn_mirror_append(struct cn_mirror_copy *copy, struct cn_buffer *entries)
{
	struct cn_store_found *found = &copy->files.found;

	while (entries->len != 0) {
		const size_t most = CN_MIN(entries->len, (size_t)CN_STORE_BATCH_MAX);
		struct cn_store_request batch = {.op = CN_STORE_APPEND, .data = entries->data};
		const struct cn_entry *e;

		while ((e = cn_entry_at(entries->data + batch.len, most - batch.len)) != NULL) {
			batch.len += cn_entry_size(e->len);
		}
		if (!cn_mirror_execute(copy, &batch)) {
			return false;
		}
		found->damaged = false;
		found->log_len += batch.len;
		found->padding += batch.padding;
		cn_buffer_consume(entries, batch.len);
	}
	return true;
}

static void note_highest(void *context, const char *name)
{
	uint64_t *highest = context;
	uint64_t number;

	(void)cn_format_parse_name(name, &number);
	*highest = CN_MAX(*highest, number);
}

/** Explains a failure to change names. @return whether rc is 0 */
static bool names_changed(const struct cn_mirror_dir *dir, int rc)
{
	if (rc < 0) {
		(void)cn_replica_cmd_fail(
			"%s: cannot replace the copy: %s; " REMEDY, dir->fs->path, strerror(-rc));
	}
	return rc == 0;
}

bool cn_mirror_begin_next(struct cn_mirror_dir *dir, const struct cn_snapshot_info *snapshot)
{
	const struct cn_offline *current = &dir->current->files;
	struct cn_mirror_copy *next = dir->next;
	uint64_t highest = 0;

	cn_mirror_drop_next(dir);
	if (!names_changed(dir, dir->fs->list(dir->fs, note_highest, &highest))) {
		return false;
	}
	next->first_number = (highest / NUMBERS_PER_COPY + 1) * NUMBERS_PER_COPY;
	if (!open_copy(dir, next, NEXT_PREFIX,
		    (struct cn_store_options){.name = cn_store_name(current->store),
			    .first_number = next->first_number})) {
		return false;
	}
	next->files.found.state = current->found.state;
	next->files.found.snapshot = *snapshot;
	return store_state(next) &&
	       cn_mirror_execute(next, &(struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN,
					       .snapshot = *snapshot});
}

bool cn_mirror_end_snapshot(struct cn_mirror_dir *dir, uint64_t target)
{
	struct cn_store_request commit = {.op = CN_STORE_SNAPSHOT_COMMIT};
	struct cn_store_found *found = &dir->next->files.found;

	found->state.committed = target;
	found->has_snapshot = store_state(dir->next) && cn_mirror_execute(dir->next, &commit);
	found->snapshot_len = commit.len;
	return found->has_snapshot;
}

struct replacement {
	struct cn_mirror_dir *dir;
	bool is_committed;
	int rc;
};

/** Before the commit, only the files that the state names lose their prefix; then the others. */
static void drop_prefix(void *context, const char *name)
{
	struct replacement *r = context;
	char from[sizeof NEXT_PREFIX + CN_FILE_NAME_MAX];
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	(void)snprintf(from, sizeof from, NEXT_PREFIX "%s", name);
	if (r->rc == 0 &&
		(r->is_committed || kind == CN_FILE_SEGMENT || kind == CN_FILE_SNAPSHOT)) {
		r->rc = r->dir->fs->rename(r->dir->fs, from, name);
	}
}

static void remove_if_replaced(void *context, const char *name)
{
	const struct cn_mirror_dir *dir = context;
	uint64_t number;

	(void)cn_format_parse_name(name, &number);
	if (number != 0 && number < dir->next->first_number) {
		(void)dir->fs->remove(dir->fs, name); /* or else the next loading does */
	}
}

/** Each copy has a salt of its own, and loading passes over the files of the other. */
bool cn_mirror_replace(struct cn_mirror_dir *dir)
{
	struct cn_mirror_copy *next = dir->next;
	struct replacement r = {.dir = dir};
	struct cn_fs *fs = dir->fs;
	int rc = next->view.fs.list(&next->view.fs, drop_prefix, &r);

	rc = rc < 0 ? rc : r.rc;
	rc = rc < 0 ? rc : fs->sync_names(fs);
	rc = rc < 0 ? rc : fs->rename(fs, NEXT_PREFIX CN_STATE_FILE, CN_STATE_FILE);
	rc = rc < 0 ? rc : fs->sync_names(fs);
	if (!names_changed(dir, rc)) {
		return false;
	}
	close_copy(dir->current);
	r.is_committed = true;
	rc = next->view.fs.list(&next->view.fs, drop_prefix, &r);
	(void)fs->list(fs, remove_if_replaced, dir); /* as for one file */
	next->view.prefix = "";
	dir->next = dir->current;
	dir->current = next;
	return names_changed(dir, rc < 0 ? rc : r.rc);
}
