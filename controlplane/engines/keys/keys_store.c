/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One helper thread behind a mutex and a condition; see keys_store.h. A new file is written beside
 * the old one, synced and renamed; later bytes are appended and synced.
 */
#include "controlplane/engines/keys/keys_store.h"

#include "controlplane/storage/durable_file.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
	int file_rc; /**< the thread's; not 0: why the file must be replaced before an append */
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wanted;
	/* under the lock */
	bool stop;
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

/** Writes what was handed over. The lock is held before and after. */
static void work(struct cn_keys_store *s)
{
	uint8_t *whole = s->whole;
	size_t whole_len = s->whole_len;
	struct buffer more = s->more;
	uint64_t ticket = s->ticket;
	int rc = s->file_rc;

	s->whole = NULL;
	s->more = (struct buffer){0};
	(void)pthread_mutex_unlock(&s->lock); /* cannot fail: a normal mutex of ours */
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
	(void)pthread_mutex_lock(&s->lock);
	s->done = ticket;
	s->done_rc = rc;
}

static void *store_main(void *arg)
{
	struct cn_keys_store *s = arg;

	(void)pthread_mutex_lock(&s->lock);
	for (;;) {
		if (s->whole != NULL || s->more.len != 0) {
			work(s);
		} else if (s->stop) {
			break;
		} else {
			(void)pthread_cond_wait(&s->wanted, &s->lock);
		}
	}
	(void)pthread_mutex_unlock(&s->lock);
	return NULL;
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
	rc = s->dirfd < 0 ? -errno : load(s, ret_data, ret_len);
	if (rc == 0) {
		(void)pthread_mutex_init(&s->lock, NULL); /* cannot fail on Linux */
		(void)pthread_cond_init(&s->wanted, NULL);
		rc = cn_thread_start(&s->thread, NULL, store_main, s);
		if (rc != 0) {
			free(*ret_data);
			*ret_data = NULL;
		}
	}
	if (rc != 0) {
		if (s->dirfd >= 0) {
			(void)close(s->dirfd);
		}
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
	(void)pthread_mutex_lock(&s->lock);
	s->stop = true;
	(void)pthread_cond_signal(&s->wanted);
	(void)pthread_mutex_unlock(&s->lock);
	if (!cn_durable_file_join(s->thread, CLOSE_SECONDS)) {
		return;
	}
	(void)close(s->dirfd);
	(void)pthread_cond_destroy(&s->wanted);
	(void)pthread_mutex_destroy(&s->lock);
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

	(void)pthread_mutex_lock(&s->lock); /* held elsewhere for a few instructions only */
	rc = grow(&s->more, len);
	if (rc == 0) {
		memcpy(s->more.data + s->more.len, data, len);
		s->more.len += len;
		s->ticket = ticket;
		(void)pthread_cond_signal(&s->wanted);
	}
	(void)pthread_mutex_unlock(&s->lock);
	return rc;
}

void cn_keys_store_replace(struct cn_keys_store *s, uint8_t *data, size_t len, uint64_t ticket)
{
	uint8_t *old;

	(void)pthread_mutex_lock(&s->lock);
	old = s->whole;
	s->whole = data;
	s->whole_len = len;
	s->more.len = 0;
	s->ticket = ticket;
	(void)pthread_cond_signal(&s->wanted);
	(void)pthread_mutex_unlock(&s->lock);
	free(old);
}

int cn_keys_store_done(struct cn_keys_store *s, uint64_t *ret_ticket)
{
	int rc;

	(void)pthread_mutex_lock(&s->lock);
	*ret_ticket = s->done;
	rc = s->done_rc;
	(void)pthread_mutex_unlock(&s->lock);
	return rc;
}
