/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts coronet-watch, the process that tells the peers when this daemon has ended, and keeps its
 * list of peers current. The daemon works without it, so every failure is only logged: the peers
 * then notice the daemon's end by its silence.
 */
#ifndef CN_WATCHER_H
#define CN_WATCHER_H

#include "controlplane/config/conf.h"
#include "controlplane/host/rekey/rekey.h"

#include <sys/types.h>

/** Zeroed: there is no watcher. */
struct cn_watcher {
	pid_t pid;
	int fd; /**< its socket; hangs up when it ends */
	uint64_t incarnation;
	const struct cn_rekey *keys;
};

/**
 * Starts the process.
 *
 * @param w           zeroed; stays so on failure
 * @param keys        outlive it
 * @param incarnation the failure detector's
 * @param epfd        epoll instance that reports `tag` when cn_watcher_lost() is due
 * @role control, at start
 */
void cn_watcher_start(struct cn_watcher *w, const struct cn_conf *conf, const struct cn_rekey *keys,
	uint64_t incarnation, int epfd, uint32_t tag);

/** Passes new nodes or a new key's notice on, if there is a watcher. Never waits. @role control */
void cn_watcher_reconf(struct cn_watcher *w, const struct cn_conf *conf);

/** The process has ended before the daemon: reaps it and logs why. @role control */
void cn_watcher_lost(struct cn_watcher *w);

/** Ends and reaps the process, if there is one. It reports nothing. @role control */
void cn_watcher_stop(struct cn_watcher *w);

#endif
