/* SPDX-License-Identifier: BSD-3-Clause */
/* Opening the store's numbered files, and saying what is wrong with one. */
#include "ipc-shm/replication/disk_log/log.h"
#include "ipc-shm/replication/disk_log/store_parts.h"
#include "ipc-shm/replication/disk_log/watermark.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define PATH_SHOWN_MAX 120u /**< a longer path loses its start, so that the cause fits */

enum cn_io cn_store_say(
	struct cn_store *store, enum cn_io io, const char *file, const char *format, ...)
{
	const size_t path_len = strlen(store->fs->path);
	const size_t cut = path_len > PATH_SHOWN_MAX ? path_len - PATH_SHOWN_MAX : 0;
	const int len = snprintf(store->text, sizeof store->text, "%s%s%s%.*s: ", cut ? "..." : "",
		store->fs->path + cut, file ? "/" : "", (int)CN_FILE_NAME_MAX, file ? file : "");
	va_list args;

	va_start(args, format);
	(void)vsnprintf(store->text + len, sizeof store->text - (size_t)len, format, args);
	va_end(args);
	store->error = 0;
	return io;
}

enum cn_io cn_store_cannot(
	struct cn_store *store, enum cn_io io, const char *file, const char *verb, int rc)
{
	(void)cn_store_say(store, io, file, "cannot %s: %s", verb, strerrordesc_np(-rc));
	store->error = -rc;
	return io;
}

static void cannot_at(
	struct cn_store *store, const char *file, uint64_t offset, const char *verb, int rc)
{
	(void)cn_store_say(store, CN_IO_ERROR, file, "offset %" PRIu64 ": cannot %s: %s", offset,
		verb, strerrordesc_np(-rc));
	store->error = -rc;
}

const char *cn_store_remedy(int error)
{
	switch (error) {
	case EACCES:
	case EPERM:
		return "Make the program's user the owner of the directory and its files (chown "
		       "-R), with permission to write";
	case EROFS:
		return "Mount the file system for writing; the kernel's log tells if an error has "
		       "made it read-only";
	case ENOENT:
		return "Mount the disk, or make the parent directory";
	case EWOULDBLOCK:
		return "Stop the other process that uses the directory";
	case EEXIST:
		return "Put this replica's own directory back";
	case EMFILE:
		return "Raise the process's limit on open files (RLIMIT_NOFILE), or close "
		       "descriptors";
	case ENFILE:
		return "Raise the host's limit on open files (fs.file-max)";
	case ENOMEM:
		return "Free memory, or raise the process's limit";
	case EFBIG:
		return "Raise the process's limit on the size of files (RLIMIT_FSIZE)";
	case EDQUOT:
		return "Raise the disk quota, which is full";
	default:
		return NULL;
	}
}

enum cn_io cn_store_read_failed(struct cn_store *store, const char *file, uint64_t offset, int rc)
{
	const bool damage = rc == -EIO || rc == -EBADMSG || rc == -EUCLEAN;

	if (rc == -ENOENT) {
		return cn_store_say(store, CN_IO_DAMAGE, file, "the file is missing");
	}
	if (rc == -ENODATA) {
		return cn_store_say(store, CN_IO_DAMAGE, file,
			"offset %" PRIu64 ": the file is too short", offset);
	}
	cannot_at(store, file, offset, "read", rc);
	return damage ? CN_IO_DAMAGE : CN_IO_UNAVAILABLE;
}

/*
 * A copy-on-write file system needs space even to overwrite. Nothing in a refused write was
 * acknowledged, so the refusal harms no more than a crash at that moment.
 */
enum cn_io cn_store_write_failed(struct cn_store *store, const char *file, uint64_t offset, int rc)
{
	cannot_at(store, file, offset, "write", rc);
	return cn_store_is_shortage(-rc) ? CN_IO_FULL : CN_IO_ERROR;
}

enum cn_io cn_store_create_failed(struct cn_store *store, const char *file, int rc)
{
	const enum cn_io io = rc == -EIO ? CN_IO_ERROR : CN_IO_UNAVAILABLE;

	return cn_store_cannot(
		store, cn_store_is_shortage(-rc) ? CN_IO_FULL : io, file, "write", rc);
}

struct cn_fs_stamp cn_store_stamp(const struct cn_store *store, int file)
{
	struct cn_fs_stamp stamp = {0};

	(void)store->fs->stamp(store->fs, NULL, file, &stamp);
	return stamp;
}

bool cn_store_has_stamp(const struct cn_store *store, const char *name, struct cn_fs_stamp expected)
{
	struct cn_fs_stamp found;

	return store->fs->stamp(store->fs, name, -1, &found) == 0 &&
	       memcmp(&found, &expected, sizeof found) == 0;
}

int cn_store_open_file(struct cn_store *store, enum cn_file_kind kind, uint64_t number,
	unsigned flags, struct cn_open_file *ret)
{
	cn_store_close_file(store, ret);
	cn_format_name(kind, number, ret->name);
	ret->file = store->fs->open(store->fs, ret->name, flags);
	if (ret->file < 0) {
		return ret->file;
	}
	ret->number = number;
	ret->key = cn_format_file_key(store->state.salt, number);
	return 0;
}

void cn_store_close_file(struct cn_store *store, struct cn_open_file *file)
{
	if (file->file >= 0) {
		store->fs->close(store->fs, file->file);
	}
	file->file = -1;
	file->number = 0;
}

void cn_store_reset(struct cn_store *store)
{
	if (store->state_file >= 0) {
		store->fs->close(store->fs, store->state_file);
	}
	store->state_file = -1;
	cn_watermark_close(store);
	store->checked = (struct cn_store_checked){0};
	cn_store_close_file(store, &store->tail);
	cn_store_close_file(store, &store->reader.segment);
	cn_store_close_file(store, &store->snapshot_file);
	cn_store_close_file(store, &store->next_snapshot_file);
	cn_log_keep_segments(store, 0, 0);
	store->tail_is_new = false;
	store->unreadable_before = 0;
	store->last = (struct cn_log_point){0};
	store->snapshot = (struct cn_snapshot_info){0};
	store->snapshot_len = 0;
}

unsigned cn_store_segment_flags(const struct cn_store *store)
{
	return store->options.no_sync ? 0 : CN_FS_DIRECT;
}

enum cn_io cn_store_read_header(struct cn_store *store, const struct cn_open_file *file,
	enum cn_file_kind kind, struct cn_file_header *ret)
{
	const size_t len = kind == CN_FILE_SEGMENT ? CN_FS_BLOCK : sizeof *ret;
	const int rc = store->fs->read(store->fs, file->file, store->output, len, 0);

	if (rc < 0) {
		return cn_store_read_failed(store, file->name, 0, rc);
	}
	memcpy(ret, store->output, sizeof *ret);
	switch (cn_format_check_header(ret, kind)) {
	case CN_HEADER_BAD:
		return cn_store_say(store, CN_IO_DAMAGE, file->name, "offset 0: bad header");
	case CN_HEADER_UNSUPPORTED:
		return cn_store_say(store, CN_IO_REFUSED, file->name,
			"written in a later format or another byte order; use the version of "
			"Coronet that wrote it");
	case CN_HEADER_VALID:
		break;
	}
	if (ret->number != file->number || (store->has_state && ret->salt != store->state.salt)) {
		return cn_store_say(store, CN_IO_DAMAGE, file->name,
			"offset 0: the file was renamed, or is from another directory");
	}
	return CN_IO_OK;
}

struct cn_file_header cn_store_new_header(const struct cn_store *store, uint64_t number)
{
	struct cn_file_header header = store->state;

	memset(header.room, 0, sizeof header.room);
	header.number = number;
	header.mark = CN_MARK_NONE;
	return header;
}
