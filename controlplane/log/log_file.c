/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes log lines to a file; see log_file.h. The two callbacks are called by libqb.
 */
#include "controlplane/log/log_file.h"

#include "controlplane/storage/durable_file.h"
#include "controlplane/storage/file_health.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/** @return a descriptor; -errno. Read access lets a FIFO be opened before it has a reader. */
static int open_path(const char *path)
{
	int fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0666);

	return fd < 0 ? -errno : fd;
}

/** Whether a failed write has left a line without its end. */
static bool ends_mid_line(int fd)
{
	off_t size = lseek(fd, 0, SEEK_END);
	char last = '\n';

	return size > 0 && pread(fd, &last, 1, size - 1) == 1 && last != '\n';
}

/** Writes a message in the target's format, after a line break if `fresh_line`. */
static int append(const struct cn_log_file *f, struct qb_log_callsite *site, struct timespec *at,
	const char *message, bool fresh_line)
{
	char line[QB_LOG_MAX_LEN + 2] = "\n";
	size_t len;

	qb_log_target_format(f->target, site, at, message, line + 1);
	len = strlen(line);
	line[len++] = '\n';
	return cn_durable_file_write_all(f->fd, line + !fresh_line, len - !fresh_line);
}

/** Says in the file how many lines it has lost, if any. */
static int write_gap(struct cn_log_file *f)
{
	struct qb_log_callsite site = {.function = "", .filename = "", .priority = LOG_WARNING};
	struct timespec at;
	char text[96];
	int rc;

	if (f->lost == 0) {
		return 0;
	}
	(void)clock_gettime(CLOCK_REALTIME, &at); /* cannot fail with this clock */
	(void)snprintf(text, sizeof text,
		"%u log lines were dropped here: this file could not be written.", f->lost);
	rc = append(f, &site, &at, text, ends_mid_line(f->fd));
	f->lost = rc == 0 ? 0 : f->lost;
	return rc;
}

/* Relaxed, in this and the next: the control thread reads nothing else because of them. */
static void begin_io(struct cn_log_file *f)
{
	__atomic_store_n(&f->busy_since, cn_clock_now(), __ATOMIC_RELAXED);
}

static void end_io(struct cn_log_file *f, int rc)
{
	__atomic_store_n(&f->rc, rc, __ATOMIC_RELAXED);
	__atomic_store_n(&f->busy_since, 0, __ATOMIC_RELAXED);
}

static void on_line(
	int32_t target, struct qb_log_callsite *site, struct timespec *at, const char *message)
{
	struct cn_log_file *f = qb_log_target_user_data_get(target);
	int rc;

	begin_io(f);
	rc = f->fd < 0 ? cn_log_file_reopen(f) : 0;
	rc = rc != 0 ? rc : write_gap(f);
	rc = rc != 0 ? rc : append(f, site, at, message, false);
	f->lost += rc != 0;
	end_io(f, rc);
}

static void on_close(int32_t target)
{
	struct cn_log_file *f = qb_log_target_user_data_get(target);

	cn_descriptor_close(&f->fd);
}

int cn_log_file_check(const char *path)
{
	int fd = open_path(path);

	if (fd < 0) {
		return cn_durable_file_is_disk_fault(fd) ? 0 : fd;
	}
	(void)close(fd); /* nothing was written */
	return 0;
}

int cn_log_file_open(struct cn_log_file *f, const char *path)
{
	*f = (struct cn_log_file){.fd = -1};
	if (snprintf(f->path, sizeof f->path, "%s", path) >= (int)sizeof f->path) {
		return -ENAMETOOLONG;
	}
	f->rc = cn_log_file_reopen(f);
	if (f->rc != 0 && !cn_durable_file_is_disk_fault(f->rc)) {
		return f->rc;
	}
	f->target = qb_log_custom_open(on_line, on_close, NULL, f);
	if (f->target < 0) {
		cn_descriptor_close(&f->fd);
		return f->target;
	}
	return 0;
}

int cn_log_file_reopen(struct cn_log_file *f)
{
	int fd = open_path(f->path);

	if (fd < 0) {
		return fd;
	}
	cn_descriptor_close(&f->fd);
	f->fd = fd;
	return 0;
}

void cn_log_file_retry(struct cn_log_file *f)
{
	int rc;

	if (__atomic_load_n(&f->rc, __ATOMIC_RELAXED) == 0) {
		return;
	}
	begin_io(f);
	rc = cn_log_file_reopen(f); /* the name may lead to a repaired disk */
	end_io(f, rc != 0 ? rc : write_gap(f));
}

int cn_log_file_result(const struct cn_log_file *f, cn_ns now)
{
	cn_ns since = __atomic_load_n(&f->busy_since, __ATOMIC_RELAXED);

	if (since != 0 && now >= since + CN_FILE_HEALTH_HANG) {
		return -ETIMEDOUT;
	}
	return __atomic_load_n(&f->rc, __ATOMIC_RELAXED);
}
