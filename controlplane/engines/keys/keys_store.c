/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * See keys_store.h. A new file is written beside the old one, synced and renamed; later bytes are
 * appended and synced.
 */
#include "controlplane/engines/keys/keys_store.h"

#include "controlplane/storage/durable_file.h"
#include "controlplane/storage/writer_thread.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/** A longer file is none of ours [bytes]. */
#define FILE_MAX (1u << 30)
/** The last writes may take this long when the store is closed [s]. */
#define CLOSE_SECONDS 10u

struct buffer {
	uint8_t *data;
	size_t len;
	size_t cap;
};

struct cn_keys_store {
	char path[PATH_MAX];
	int dirfd;
	int eventfd;
	int file_rc; /**< the thread's; not 0: why the file must be replaced before an append */
	struct cn_writer_thread writer;
	/* under the lock */
	uint8_t *whole; /**< to replace the file, or NULL */
	size_t whole_len;
	struct buffer more; /**< to be appended, after that */
	uint64_t ticket;    /**< of the last of these */
	uint64_t done;
	int done_rc;
};

/** Keeps an attempt that cannot succeed from filling the disk for others. @return 0; -ENOSPC */
static int look_for_room(const struct cn_keys_store *s, size_t len)
{
	struct statvfs disk;

	if (fstatvfs(s->dirfd, &disk) != 0 || disk.f_blocks == 0 ||
		(disk.f_flag & ST_RDONLY) != 0) {
		return 0; /* writing will tell */
	}
	return (uint64_t)disk.f_bavail * disk.f_frsize < len ? -ENOSPC : 0;
}

/** Writes what was handed over. */
static void write_pending(void *arg)
{
	struct cn_keys_store *s = arg;
	uint8_t *whole;
	size_t whole_len;
	struct buffer more;
	uint64_t ticket;
	int rc = s->file_rc;

	cn_writer_thread_lock(&s->writer);
	whole = s->whole;
	whole_len = s->whole_len;
	more = s->more;
	ticket = s->ticket;
	s->whole = NULL;
	s->more = (struct buffer){0};
	cn_writer_thread_unlock(&s->writer);
	if (whole != NULL) {
		rc = look_for_room(s, whole_len);
		rc = rc != 0 ? rc : cn_durable_file_replace(s->path, whole, whole_len);
	}
	if (rc == 0 && more.len != 0) {
		rc = cn_durable_file_append(s->path, more.data, more.len);
	}
	s->file_rc = rc;
	free(whole);
	free(more.data);
	cn_writer_thread_lock(&s->writer);
	s->done = ticket;
	s->done_rc = rc;
	cn_writer_thread_unlock(&s->writer);
	(void)eventfd_write(s->eventfd, 1); /* its counter has 64 bits */
}

/** Reads the whole file. @return 0, also if there is none; -errno */
static int load(const struct cn_keys_store *s, uint8_t **ret, size_t *ret_len)
{
	int fd = open(s->path, O_RDONLY | O_CLOEXEC);
	struct stat st;
	uint8_t *data;
	size_t len = 0;
	ssize_t n = 1;
	int rc;

	*ret = NULL;
	*ret_len = 0;
	if (fd < 0) {
		return errno == ENOENT ? 0 : -errno;
	}
	if (fstat(fd, &st) != 0 || st.st_size > (off_t)FILE_MAX) {
		(void)close(fd); /* only read */
		return -EFBIG;
	}
	data = malloc((size_t)st.st_size + 1);
	while (data != NULL && n > 0 && len < (size_t)st.st_size) {
		n = read(fd, data + len, (size_t)st.st_size - len);
		len += n > 0 ? (size_t)n : 0;
	}
	rc = data == NULL ? -ENOMEM : n < 0 ? -errno : 0;
	(void)close(fd);
	if (rc != 0) {
		free(data);
		return rc;
	}
	*ret = data;
	*ret_len = len;
	return 0;
}

int cn_keys_store_open(const char *dir, uint32_t node, struct cn_keys_store **ret,
	uint8_t **ret_data, size_t *ret_len)
{
	struct cn_keys_store *s = calloc(1, sizeof *s);
	int rc;

	if (s == NULL) {
		return -ENOMEM;
	}
	s->file_rc = -EIO; /* it may end in a partial record */
	if (snprintf(s->path, sizeof s->path, "%s/shared_keys_%u", dir, node) >=
		(int)sizeof s->path) {
		free(s);
		return -ENAMETOOLONG;
	}
	s->dirfd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	s->eventfd = s->dirfd < 0 ? -1 : eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = s->eventfd < 0 ? -errno : load(s, ret_data, ret_len);
	if (rc == 0) {
		cn_writer_thread_init(&s->writer, write_pending, s);
		rc = cn_writer_thread_start(&s->writer);
		if (rc != 0) {
			free(*ret_data);
			*ret_data = NULL;
		}
	}
	if (rc != 0) {
		cn_descriptor_close(&s->eventfd);
		cn_descriptor_close(&s->dirfd);
		free(s);
		return rc;
	}
	*ret = s;
	return 0;
}

void cn_keys_store_close(struct cn_keys_store *s)
{
	if (s == NULL) {
		return;
	}
	if (!cn_writer_thread_stop(&s->writer, CLOSE_SECONDS)) {
		return;
	}
	(void)close(s->eventfd);
	(void)close(s->dirfd);
	free(s);
}

static int grow(struct buffer *b, size_t len)
{
	size_t cap = b->cap == 0 ? 4096 : b->cap;
	uint8_t *data;

	while (cap < b->len + len) {
		cap *= 2;
	}
	if (cap == b->cap) {
		return 0;
	}
	data = realloc(b->data, cap);
	if (data == NULL) {
		return -ENOMEM;
	}
	b->data = data;
	b->cap = cap;
	return 0;
}

int cn_keys_store_append(struct cn_keys_store *s, const void *data, size_t len, uint64_t ticket)
{
	int rc;

	cn_writer_thread_lock(&s->writer);
	rc = grow(&s->more, len);
	if (rc == 0) {
		memcpy(s->more.data + s->more.len, data, len);
		s->more.len += len;
		s->ticket = ticket;
	}
	cn_writer_thread_submit(&s->writer);
	return rc;
}

void cn_keys_store_replace(struct cn_keys_store *s, uint8_t *data, size_t len, uint64_t ticket)
{
	uint8_t *old;

	cn_writer_thread_lock(&s->writer);
	old = s->whole;
	s->whole = data;
	s->whole_len = len;
	s->more.len = 0;
	s->ticket = ticket;
	cn_writer_thread_submit(&s->writer);
	free(old);
}

int cn_keys_store_done(struct cn_keys_store *s, uint64_t *ret_ticket)
{
	int rc;

	cn_writer_thread_lock(&s->writer);
	*ret_ticket = s->done;
	rc = s->done_rc;
	cn_writer_thread_unlock(&s->writer);
	return rc;
}

int cn_keys_store_fd(const struct cn_keys_store *s)
{
	return s->eventfd;
}
