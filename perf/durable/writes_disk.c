/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bare disk as a contender of writes.h: direct, synced writes of whole blocks into a file of
 * `dir` that has been written before, so that no metadata changes.
 */
#include "apps/bench/writes/writes.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define FILE_LEN (64u << 20)

static int fd;
static size_t offset;
static const void *pending;
static size_t pending_len;

static void put(const void *data, size_t len)
{
	offset = offset + len <= FILE_LEN ? offset : 0;
	if (pwrite(fd, data, len, (off_t)offset) != (ssize_t)len) {
		writes_fail("write", strerror(errno));
	}
	offset += len;
}

void contender_open(void)
{
	static _Alignas(4096) uint8_t zeros[WRITES_SIZE_MAX];

	fd = chdir(writes_option("dir", ".")) == 0
		     ? open("file", O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC | O_CLOEXEC, 0600)
		     : -1;
	if (fd < 0) {
		writes_fail("open", strerror(errno));
	}
	while (offset < FILE_LEN) {
		put(zeros, sizeof zeros);
	}
}

bool contender_leads(void)
{
	return true;
}

bool contender_write(const void *data, size_t len)
{
	if (pending != NULL) {
		return false;
	}
	pending = data;
	pending_len = len;
	return true;
}

void contender_poll(int timeout_ms)
{
	if (pending == NULL) {
		(void)poll(NULL, 0, timeout_ms);
		return;
	}
	put(pending, pending_len);
	pending = NULL;
	writes_ended(true);
	writes_committed();
}
