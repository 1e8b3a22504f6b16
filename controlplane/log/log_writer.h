/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The thread that writes the log, so that a disk that hangs or a full journal blocks nobody else.
 * Lines wait in a queue of LINES; while it is full further ones are lost, and the log says how
 * many. Used only by log.c. There is one.
 */
#ifndef CN_LOG_WRITER_H
#define CN_LOG_WRITER_H

#include "rings/base/bits.h"

#include <sched.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>

/** Longest text of a line [bytes], its end included; libqb cuts there. */
#define CN_LOG_WRITER_TEXT 512u

/** One line on its way. */
struct cn_log_writer_line {
	uint32_t subsys;  /**< enum cn_log_subsys */
	int32_t priority; /**< LOG_ERR .. LOG_DEBUG */
	uint32_t lost;    /**< lines that were lost right before it */
	uint32_t late_ms; /**< how long it waited, set when it is written */
	uint64_t queued;  /**< when it was logged [ns] */
	char text[CN_LOG_WRITER_TEXT];
};

/**
 * Starts the thread.
 *
 * @param write called on the thread for each line, in order; may block
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_log_writer_start(void (*write)(const struct cn_log_writer_line *line));

/** Queues a line; without the thread it is lost. Never waits. @return nothing. @role control */
void cn_log_writer_put(uint32_t subsys, int priority, const char *fmt, va_list ap)
	__attribute__((format(printf, 3, 0)));

/**
 * Waits until everything is written. The thread then does nothing until the next line is queued.
 *
 * @param ms so long at most
 * @return false: something is not
 * @role control
 */
CN_MUST_CHECK bool cn_log_writer_settle(uint32_t ms);

/**
 * Ends the thread once everything is written.
 *
 * @param ms so long at most
 * @return false: the thread hangs in its write, and is left to itself
 * @role control
 */
CN_MUST_CHECK bool cn_log_writer_stop(uint32_t ms);

/** Moves the thread to these CPUs, if it runs and may use them. @role control */
void cn_log_writer_move(const cpu_set_t *cpus);

#endif
