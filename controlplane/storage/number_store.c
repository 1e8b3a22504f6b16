/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control thread only sets a number and looks at a result. The file is replaced as a whole:
 * written beside, synced, renamed; on a full disk it is overwritten in place.
 */
#include "controlplane/storage/number_store.h"
#include "controlplane/storage/durable_file.h"
#include "controlplane/storage/writer_thread.h"
#include "rings/base/assert.h"
#include "rings/base/descriptor.h"
#include "rings/base/integer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/** The last write may take this long when the store is closed [s]. */
#define CLOSE_SECONDS 5u

struct cn_number_store {
	char path[PATH_MAX];
	uint32_t size; /**< of the number in the file [bytes] */
	int eventfd;
	void (*after_write)(void *arg);
	void *after_write_arg;
	struct cn_writer_thread writer;
	/* under the lock */
	uint64_t want; /**< number to be written */
	bool has_want;
	bool has_result;
	uint64_t result;
	int result_rc;
	int full_rc; /**< see cn_number_store_full() */
};

/** The lock is not held. */
static int write_file(struct cn_number_store *s, uint64_t v)
{
	const void *data = cn_integer_low_bytes(&v, s->size);
	int rc = cn_durable_file_replace(s->path, data, s->size);
	int full_rc = cn_durable_file_is_full(rc) ? rc : 0;

	if (full_rc != 0) {
		rc = cn_durable_file_overwrite(s->path, data, s->size);
		rc = rc == -ENOENT ? full_rc : rc;
	}
	cn_writer_thread_lock(&s->writer);
	s->full_rc = full_rc;
	cn_writer_thread_unlock(&s->writer);
	return rc;
}

static void write_pending(void *arg)
{
	struct cn_number_store *s = arg;
	uint64_t v;
	bool has_want;
	int rc;

	cn_writer_thread_lock(&s->writer);
	v = s->want;
	has_want = s->has_want;
	s->has_want = false;
	cn_writer_thread_unlock(&s->writer);
	if (!has_want) {
		return;
	}
	rc = write_file(s, v);
	if (rc == 0 && s->after_write != NULL) {
		s->after_write(s->after_write_arg);
	}
	cn_writer_thread_lock(&s->writer);
	s->has_result = true;
	s->result = v;
	s->result_rc = rc;
	(void)eventfd_write(s->eventfd, 1); /* a full counter is readable already */
	cn_writer_thread_unlock(&s->writer);
}

static int load(struct cn_number_store *s, uint64_t *ret)
{
	int fd = open(s->path, O_RDONLY | O_CLOEXEC);
	uint64_t v = 0;
	ssize_t n = 0;

	if (fd < 0 && errno != ENOENT) {
		return -errno;
	}
	if (fd >= 0) {
		int rc;
		n = read(fd, cn_integer_low_bytes(&v, s->size), s->size);
		rc = n < 0 ? -errno : 0;
		(void)close(fd); /* only read */
		if (rc != 0) {
			return rc; /* the number may be there: beginning at 0 would use it again */
		}
	}
	if (n != (ssize_t)s->size) {
		int rc = write_file(s, 0);
		*ret = 0;
		return cn_durable_file_is_disk_fault(rc) ? 0 : rc;
	}
	*ret = v;
	return 0;
}

int cn_number_store_open(const char *dir, const char *name, uint32_t size,
	struct cn_number_store **ret, uint64_t *ret_value)
{
	struct cn_number_store *s = calloc(1, sizeof *s);
	uint64_t v = 0;
	int rc;

	cn_assert(size == sizeof(uint32_t) || size == sizeof(uint64_t));
	if (s == NULL) {
		return -ENOMEM;
	}
	s->size = size;
	cn_writer_thread_init(&s->writer, write_pending, s);
	if (snprintf(s->path, sizeof s->path, "%s/%s", dir, name) >= (int)sizeof s->path) {
		free(s);
		return -ENAMETOOLONG;
	}
	s->eventfd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = s->eventfd < 0 ? -errno : load(s, &v);
	if (rc == 0) {
		rc = cn_writer_thread_start(&s->writer);
	}
	if (rc != 0) {
		cn_descriptor_close(&s->eventfd);
		free(s);
		return rc;
	}
	*ret = s;
	*ret_value = v;
	return 0;
}

void cn_number_store_after_write(struct cn_number_store *s, void (*fn)(void *arg), void *arg)
{
	s->after_write = fn;
	s->after_write_arg = arg;
}

void cn_number_store_close(struct cn_number_store *s)
{
	if (s == NULL) {
		return;
	}
	if (!cn_writer_thread_stop(&s->writer, CLOSE_SECONDS)) {
		return;
	}
	(void)close(s->eventfd);
	free(s->after_write_arg);
	free(s);
}

void cn_number_store_write(struct cn_number_store *s, uint64_t v)
{
	cn_writer_thread_lock(&s->writer);
	s->want = v;
	s->has_want = true;
	cn_writer_thread_submit(&s->writer);
}

int cn_number_store_write_now(struct cn_number_store *s, uint64_t v)
{
	return write_file(s, v);
}

int cn_number_store_full(struct cn_number_store *s)
{
	int rc;

	cn_writer_thread_lock(&s->writer);
	rc = s->full_rc;
	cn_writer_thread_unlock(&s->writer);
	return rc;
}

int cn_number_store_fd(const struct cn_number_store *s)
{
	return s->eventfd;
}

int cn_number_store_result(struct cn_number_store *s, uint64_t *ret_value)
{
	uint64_t count;
	int rc = -EAGAIN;

	if (read(s->eventfd, &count, sizeof count) < 0 && errno != EAGAIN) {
		return -errno;
	}
	cn_writer_thread_lock(&s->writer);
	if (s->has_result) {
		s->has_result = false;
		*ret_value = s->result;
		rc = s->result_rc;
	}
	cn_writer_thread_unlock(&s->writer);
	return rc;
}
