/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The spill file; see spill.h. Callers hold a lock, so no call here is a cancellation point.
 */
#include "ipc-shm/client/spill.h"

#include "ipc-shm/client/lock.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

void cn_spill_open(struct cn_spill *s)
{
	int fd = memfd_create("coronet-spill", MFD_CLOEXEC);

	s->in_use = true;
	s->fd = fd;
	/* A program that daemonizes replaces the standard descriptors right after its fork(). */
	if (fd >= 0 && fd <= STDERR_FILENO) {
		s->fd = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
		(void)close(fd); /* nothing to flush */
	}
}

void cn_spill_close(struct cn_spill *s)
{
	if (s->in_use && s->fd >= 0) {
		(void)close(s->fd); /* nothing to flush */
		s->fd = -1;
	}
}

bool cn_spill_write(const struct cn_spill *s, uint64_t offset, const void *data, size_t len)
{
	struct rlimit limit;
	size_t done = 0;
	ssize_t n = 1;
	int before;

	/* A write beyond the limit would end the program with SIGXFSZ. */
	if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || offset + len > limit.rlim_cur) {
		return false;
	}
	before = cn_cancel_off();
	while (done < len && n > 0) {
		n = pwrite(s->fd, (const uint8_t *)data + done, len - done, (off_t)(offset + done));
		done += n > 0 ? (size_t)n : 0;
	}
	cn_cancel_on(before);
	return done == len;
}

bool cn_spill_read(const struct cn_spill *s, uint64_t offset, size_t len, void *ret)
{
	int before = cn_cancel_off();
	size_t done = 0;
	ssize_t n = s->in_use ? 1 : 0;

	while (done < len && n > 0) {
		n = pread(s->fd, (uint8_t *)ret + done, len - done, (off_t)(offset + done));
		done += n > 0 ? (size_t)n : 0;
	}
	cn_cancel_on(before);
	return done == len;
}

void cn_spill_discard(const struct cn_spill *s, uint64_t offset, uint64_t len)
{
	if (s->in_use) {
		int before = cn_cancel_off();

		/* If it fails, the memory is freed with the file. */
		(void)fallocate(s->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
			(off_t)len);
		cn_cancel_on(before);
	}
}
