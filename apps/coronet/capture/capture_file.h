/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies the daemon's pcapng stream into a file or a pipe, and counts what it holds. Only whole
 * blocks are written, and a block that a full disk has cut is removed. So the file stays readable
 * if the daemon or the disk ends the capture.
 */
#ifndef CN_CAPTURE_FILE_H
#define CN_CAPTURE_FILE_H

#include <stdbool.h>
#include <stdint.h>

struct cn_capture_result {
	uint64_t captured; /**< packets that were written */
	uint64_t dropped;  /**< by the daemon, as it has last stated */
	int write_error;   /**< 0, or an errno. ETIMEDOUT: the reader stalled after a signal */
	bool is_complete;  /**< the stream has ended with its statistics */
};

/**
 * Runs until the stream ends. SIGINT, SIGTERM and SIGHUP ask the daemon to end it, and so does a
 * write that fails. From then on neither a reader nor the daemon may stall for long.
 *
 * @param socket blocking; the daemon's answer has been read
 * @param out    where the stream goes
 * @role any, in a program with one thread
 */
void cn_capture_file_copy(int socket, int out, struct cn_capture_result *ret);

#endif
