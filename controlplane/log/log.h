/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's log: stderr, a file, syslog, through libqb; with Corosync's subsystems, levels and
 * formats. Only the control thread logs. Libraries and the data plane count and return instead. A
 * thread of its own writes the lines: whoever logs never waits for a disk or a journal.
 */
#ifndef CN_LOG_H
#define CN_LOG_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <syslog.h>

struct cn_conf_logging;

/** Subsystems, by Corosync's names. */
enum cn_log_subsys {
	CN_LOG_MAIN,
	CN_LOG_SERV,
	CN_LOG_TOTEM,
	CN_LOG_SYNC,
	CN_LOG_CPG,
	CN_LOG_QB,
	CN_LOG_KNET,
	CN_LOG_SUBSYS_N
};

/** Initialiser of an array with their names. */
#define CN_LOG_SUBSYS_NAMES                                          \
	{                                                            \
		"MAIN", "SERV", "TOTEM", "SYNC", "CPG", "QB", "KNET" \
	}

/** Replaces syslog's tag, "coronet", before cn_log_open(). tag: static. @role control */
void cn_log_set_tag(const char *tag);

/**
 * Starts logging. To be called before the control thread becomes real-time, which the writing
 * thread must not be. A file on a full, read-only or failing disk is no failure: see
 * cn_log_poll_file().
 *
 * @param conf       logging section; each subsystem goes where its own part says
 * @param foreground the daemon stays in the foreground: stderr is used whatever the section says.
 *                   If that is the journal, it gets no line that syslog gets
 * @param errbuf     [errlen] on failure: which file could not be opened, and why
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_log_open(
	const struct cn_conf_logging *conf, bool foreground, char *errbuf, size_t errlen);

/** Takes a line, with its subsystem's name. priority: as in syslog. @role helper */
typedef void (*cn_log_callback)(void *env, int priority, const char *subsys, const char *text);

/**
 * Starts logging to a function instead, which the writing thread calls with every line. libqb is
 * left alone, for the application may use it, and the logging section has no effect.
 *
 * @param fn  takes the lines
 * @param env handed to fn
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_log_open_callback(cn_log_callback fn, void *env);

/**
 * Opens the files again, by their names: they were moved.
 *
 * @return 0; -errno of the first that could not be opened; -ETIMEDOUT: the log cannot be written
 * @role control
 */
int cn_log_reopen(void);

/**
 * Changes the settings; on failure the old ones stay.
 *
 * @param conf   as for cn_log_open()
 * @param errbuf [errlen] on failure: which file could not be opened, and why
 * @return 0; -errno; -ETIMEDOUT: the log cannot be written
 * @role control
 */
CN_MUST_CHECK int cn_log_reconf(const struct cn_conf_logging *conf, char *errbuf, size_t errlen);

/**
 * Checks a log file, and has it tried again if it has failed. To be called about once a second.
 *
 * @param idx      below CN_LOG_SUBSYS_N
 * @param ret_path the file's, valid until the settings change; untouched if there are fewer files
 * @return 0; -errno of its last write; -ETIMEDOUT: a write hangs
 * @role control
 */
int cn_log_poll_file(uint32_t idx, cn_ns now, const char **ret_path);

/**
 * Waits until everything is written, but at most a second.
 *
 * @return false: something is not
 * @role control
 */
bool cn_log_settle(void);

/**
 * Ends logging, once everything is written or that takes too long. A callback is waited for.
 *
 * @return false: a thread hangs while writing to a log. Calling exit() or writing to stderr may
 *         then hang too
 * @role control
 */
bool cn_log_close(void);

/**
 * Logs one line. priority: LOG_ERR .. LOG_DEBUG. It is written soon after; while the log is blocked
 * 1,024 lines wait, and further ones are only counted.
 *
 * @role control
 */
void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/** Logs a finished line of CN_LOG_MAIN; a callback that ignores env. @role control */
void cn_log_text(void *env, int priority, const char *text);

#endif
