/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control thread of an embedded node: what main() is to the daemon. It reads the configuration,
 * builds both planes, runs the control loop and frees everything. The application's thread only
 * runs the poll core, so that no library changes its signal mask, CPUs or name.
 */
#ifndef CN_CONTROL_THREAD_H
#define CN_CONTROL_THREAD_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <coronet/node.h>

struct cn_control_thread;
struct cn_core;

/** What the thread is started with. */
struct cn_control_thread_conf {
	const struct coronet_node_options *options; /**< valid; lives for the call */
	const cn_ns *polled_at;                     /**< see struct cn_control_guest */
};

/**
 * Starts the thread, and waits until it has built the node.
 *
 * @param ret    the thread; its core is the caller's to run from now on
 * @param errbuf [errlen] what is wrong, on failure
 * @return as coronet_node_open()
 * @role data
 */
CN_MUST_CHECK cs_error_t cn_control_thread_open(const struct cn_control_thread_conf *conf,
	struct cn_control_thread **ret, char *errbuf, size_t errlen);

/** @return the poll core; valid until cn_control_thread_core_ended(). @role data */
struct cn_core *cn_control_thread_core(const struct cn_control_thread *t);

/** Hands over a client's socket, or CN_CONTROL_REQUEST_STOP. @return false: no room. @role data */
CN_MUST_CHECK bool cn_control_thread_request(struct cn_control_thread *t, int request);

/** The core has ended: the thread frees the node and ends, too. @role data */
void cn_control_thread_core_ended(struct cn_control_thread *t);

/** Waits for the thread, after cn_control_thread_core_ended(), and frees it. @role data */
void cn_control_thread_close(struct cn_control_thread *t);

#endif
