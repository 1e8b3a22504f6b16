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
#include "controlplane/host/watcher/watcher_proto.h"

#include <sys/types.h>

/** Pointers outlive the watcher. */
struct cn_watcher_conf {
	const char *program;  /**< NULL: coronet-watch in the directory of this executable */
	uint64_t incarnation; /**< the failure detector's */
	bool uses_links;      /**< the kernel can send to the ring's own addresses */
	const struct cn_rekey *keys;
	int epfd; /**< reports `tag` when cn_watcher_lost() is due */
	uint32_t tag;
};

/** Zeroed: there is no watcher. */
struct cn_watcher {
	pid_t pid;
	int fd; /**< a pipe that hangs up when it ends */
	struct cn_watcher_page *page;
	struct cn_watcher_conf conf;
	struct cn_watcher_datagrams probe;                 /**< sealed together with the notice */
	uint32_t node_of[CN_NODES_MAX * CN_WATCHER_LINKS]; /**< each of the notice's `peers` */
};

/**
 * Starts the process, which takes the end of the calling thread for that of the node.
 *
 * @param w zeroed; stays so on failure
 * @role control, at start
 */
void cn_watcher_start(
	struct cn_watcher *w, const struct cn_watcher_conf *how, const struct cn_conf *conf);

/** Passes new nodes or a new key's notice on, if there is a watcher. Never waits. @role control */
void cn_watcher_reconf(struct cn_watcher *w, const struct cn_conf *conf);

/**
 * Has the process send a probe to these nodes, wherever it would send them the notice. Does nothing
 * without a watcher, or while that has not sent the last probes. Never waits.
 *
 * @param nodes [n] ids
 * @role control
 */
void cn_watcher_probe(struct cn_watcher *w, const uint32_t *nodes, uint32_t n);

/** The process has ended before the daemon: reaps it and logs why. @role control */
void cn_watcher_lost(struct cn_watcher *w);

/** Ends and reaps the process, if there is one. It reports nothing. @role control */
void cn_watcher_stop(struct cn_watcher *w);

/** Has the process report the end of a node that has stopped, and reaps it. @role control */
void cn_watcher_report(struct cn_watcher *w);

#endif
