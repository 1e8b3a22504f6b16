/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon as a process of the system: background, pid file, directories.
 */
#ifndef CN_DAEMONIZE_H
#define CN_DAEMONIZE_H

#include "controlplane/config/exit_status.h"

#include <stdbool.h>
#include <stddef.h>

/**
 * Goes into the background (unless foreground) and locks the pid file.
 *
 * @param pid_file path
 * @param errbuf   [errlen] what is wrong, on failure
 * @return CN_EXIT_OK, CN_EXIT_PIDFILE or CN_EXIT_LOCKED. In the parent it does not return: the
 *         parent waits until the child is ready (cn_daemonize_ready()) and exits with its status.
 * @role any
 */
enum cn_exit_status cn_daemonize(
	const char *pid_file, bool foreground, char *errbuf, size_t errlen);

/**
 * Locks and writes a second pid file, which cn_daemonize_end() removes too.
 *
 * @param path lives until cn_daemonize_end()
 * @return as cn_daemonize()
 * @role any
 */
enum cn_exit_status cn_daemonize_second_pid_file(const char *path, char *errbuf, size_t errlen);

/** @return true if the previous daemon has left its pid in one of these files. @role any */
bool cn_daemonize_follows_crash(void);

/** Tells the waiting parent that the daemon runs, so that it exits. No effect in the foreground.
 * @role any */
void cn_daemonize_ready(void);

/** Removes the pid files. A killed daemon leaves them behind, as a crash does. @role any */
void cn_daemonize_end(const char *pid_file, enum cn_exit_status status);

#endif
