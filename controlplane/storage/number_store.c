/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One helper thread behind a mutex and a condition; the control thread only sets a number and looks
 * at a result. The file is replaced as a whole: written beside, synced, renamed; on a full disk it
 * is overwritten in place.
 */
#include "controlplane/storage/number_store.h"
#include "controlplane/storage/durable_file.h"
#include "rings/base/assert.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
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
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wanted;
	/* under the lock */
	uint64_t want; /**< number to be written */
	bool has_want;
	bool stop;
	bool has_result;
	uint64_t result;
	int result_rc;
	int full_rc; /**< see cn_number_store_full() */
};

/** The lock is not held. */
static int write_file(struct cn_number_store *s, uint64_t v)
{
	uint32_t small = (uint32_t)v;
	const void *data = s->size == sizeof small ? (const void *)&small : &v;
	int rc = cn_durable_file_replace(s->path, data, s->size);
	int full_rc = cn_durable_file_is_full(rc) ? rc : 0;

	if (full_rc != 0) {
		rc = cn_durable_file_overwrite(s->path, data, s->size);
		rc = rc == -ENOENT ? full_rc : rc;
	}
	(void)pthread_mutex_lock(&s->lock);
	s->full_rc = full_rc;
	(void)pthread_mutex_unlock(&s->lock);
	return rc;
}

static void *store_main(void *arg)
{
	struct cn_number_store *s = arg;

	(void)pthread_mutex_lock(&s->lock); /* cannot fail: a normal mutex of ours */
	while (!s->stop || s->has_want) {
		uint64_t v = s->want;
		uint64_t one = 1;
		int rc;
		if (!s->has_want) {
			(void)pthread_cond_wait(&s->wanted, &s->lock);
			continue;
		}
		s->has_want = false;
		(void)pthread_mutex_unlock(&s->lock);
		rc = write_file(s, v);
		(void)pthread_mutex_lock(&s->lock);
		s->has_result = true;
		s->result = v;
		s->result_rc = rc;
		if (write(s->eventfd, &one, sizeof one) < 0) {
			/* Full counter: it is readable already. */
		}
	}
	(void)pthread_mutex_unlock(&s->lock);
	return NULL;
}

static int load(struct cn_number_store *s, uint64_t *ret)
{
	int fd = open(s->path, O_RDONLY | O_CLOEXEC);
	uint32_t small = 0;
	uint64_t v = 0;
	ssize_t n = 0;

	if (fd < 0 && errno != ENOENT) {
		return -errno;
	}
	if (fd >= 0) {
		int rc;
		n = s->size == sizeof small ? read(fd, &small, sizeof small)
					    : read(fd, &v, sizeof v);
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
	*ret = v + small; /* one of them is 0 */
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
	if (snprintf(s->path, sizeof s->path, "%s/%s", dir, name) >= (int)sizeof s->path) {
		free(s);
		return -ENAMETOOLONG;
	}
	(void)pthread_mutex_init(&s->lock, NULL);
	(void)pthread_cond_init(&s->wanted, NULL);
	s->eventfd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = s->eventfd < 0 ? -errno : load(s, &v);
	if (rc == 0) {
		rc = cn_thread_start(&s->thread, NULL, store_main, s);
	}
	if (rc != 0) {
		if (s->eventfd >= 0) {
			(void)close(s->eventfd);
		}
		free(s);
		return rc;
	}
	*ret = s;
	*ret_value = v;
	return 0;
}

void cn_number_store_close(struct cn_number_store *s)
{
	if (s == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&s->lock);
	s->stop = true;
	(void)pthread_cond_signal(&s->wanted);
	(void)pthread_mutex_unlock(&s->lock);
	if (!cn_durable_file_join(s->thread, CLOSE_SECONDS)) {
		return;
	}
	(void)close(s->eventfd);
	(void)pthread_cond_destroy(&s->wanted);
	(void)pthread_mutex_destroy(&s->lock);
	free(s);
}

void cn_number_store_write(struct cn_number_store *s, uint64_t v)
{
	(void)pthread_mutex_lock(&s->lock); /* held elsewhere for a few instructions only */
	s->want = v;
	s->has_want = true;
	(void)pthread_cond_signal(&s->wanted);
	(void)pthread_mutex_unlock(&s->lock);
}

int cn_number_store_write_now(struct cn_number_store *s, uint64_t v)
{
	return write_file(s, v);
}

int cn_number_store_full(struct cn_number_store *s)
{
	int rc;

	(void)pthread_mutex_lock(&s->lock);
	rc = s->full_rc;
	(void)pthread_mutex_unlock(&s->lock);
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
	(void)pthread_mutex_lock(&s->lock);
	if (s->has_result) {
		s->has_result = false;
		*ret_value = s->result;
		rc = s->result_rc;
	}
	(void)pthread_mutex_unlock(&s->lock);
	return rc;
}
