/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control thread: one epoll loop over the channel's events, signals, the ring id store and the
 * clients' sockets. It builds the data plane, runs membership through host/effects, admits clients,
 * keeps the status page, and shuts everything down in order.
 */
#ifndef CN_CONTROL_H
#define CN_CONTROL_H

#include "controlplane/config/exit_status.h"
#include "controlplane/host/control_conf.h"
#include "rings/base/bits.h"

#include <stddef.h>

struct cn_control;
struct cn_core;

/**
 * Creates the state directory, and takes over the state of a run in another one. If a default that
 * the node has never used cannot take it, conf->state_dir becomes the directory of the last run: a
 * full or read-only disk must not stop a node that ran before its upgrade.
 *
 * @param errbuf [errlen] the cause of a failure
 * @return false: the node cannot start
 * @role control, at start
 */
CN_MUST_CHECK bool cn_control_settle_state(struct cn_conf *conf, char *errbuf, size_t errlen);

/**
 * Builds both planes. Logging has been started, and the state is settled.
 *
 * @param ret    the loop; NULL on failure
 * @param errbuf [errlen] what was not available, on failure
 * @return CN_EXIT_OK, or the status with which the daemon ends
 * @role control, at start
 */
CN_MUST_CHECK enum cn_exit_status cn_control_open(
	const struct cn_control_conf *conf, struct cn_control **ret, char *errbuf, size_t errlen);

/**
 * Runs until SIGTERM, SIGINT or SIGQUIT, then leaves the cluster, or until something fatal. An
 * embedded node takes a request in place of the signal, and its data plane has only been told to
 * end when this returns.
 *
 * @return status with which the daemon ends
 * @role control; this thread is the control thread until it returns
 */
enum cn_exit_status cn_control_run(struct cn_control *c);

/** @return true if the daemon has Corosync's patience, and has left its ring. @role control */
bool cn_control_has_left_patiently(const struct cn_control *c);

/** @return the poll core, which the application of an embedded node runs. @role control */
struct cn_core *cn_control_core(struct cn_control *c);

/** Frees everything; NULL is fine. @role control, at the end */
void cn_control_close(struct cn_control *c);

#endif
