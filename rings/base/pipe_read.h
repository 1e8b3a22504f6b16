/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads a file that may be a pipe, as keys often are. Its writer may be slow, and that of a named
 * pipe may not have opened it yet. This waits for both, so it is only for a start: a process that
 * serves must refuse a pipe, or a missing writer would stop it.
 */
#ifndef CN_PIPE_READ_H
#define CN_PIPE_READ_H

#include "rings/base/bits.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <unistd.h>

#define CN_PIPE_WAIT_MS 30000
/** Continues a sentence about a file, after -ETIMEDOUT. */
#define CN_PIPE_UNWRITTEN "is a pipe that no process has written within 30 s"

/**
 * Fills buf[cap] from *len on, until the file ends. *len is also moved on before a failure.
 *
 * @param fd       opened with O_NONBLOCK
 * @param pause_ms the longest silence of a writer; -1: any
 * @return 0; -EAGAIN: that silence; -ETIMEDOUT: no writer within CN_PIPE_WAIT_MS; or -errno
 * @role any
 */
CN_MUST_CHECK static inline int cn_pipe_read(
	int fd, void *buf, size_t cap, size_t *len, int pause_ms)
{
	int n_ready = -1; /* by the last poll() */

	while (*len < cap) {
		const ssize_t n = read(fd, (char *)buf + *len, cap - *len);
		struct pollfd input = {fd, POLLIN, 0};

		if (n > 0) {
			*len += (size_t)n;
			continue;
		}
		/* A named pipe also reads as ended before its first writer, but poll() waits. */
		if (n == 0 && (*len != 0 || n_ready >= 0)) {
			return *len != 0 || n_ready > 0 ? 0 : -ETIMEDOUT;
		}
		if (n < 0 && errno != EAGAIN && errno != EINTR) {
			return -errno;
		}
		n_ready = poll(&input, 1, n == 0 ? CN_PIPE_WAIT_MS : pause_ms);
		if (n_ready < 0 && errno != EINTR) {
			return -errno;
		}
		if (n_ready == 0 && n != 0) {
			return -EAGAIN;
		}
	}
	return 0;
}

#endif
