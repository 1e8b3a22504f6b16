/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Serves one capture at a time, on a thread that lives as long as the capture. The thread reads the
 * request of capture_wire.h, starts the tap of tap.h, and sends its copies to the command.
 *
 * The thread never blocks on the socket. So a command that does not read can keep neither the
 * daemon from stopping nor the capture from ending at its time.
 */
#ifndef CN_CAPTURE_H
#define CN_CAPTURE_H

#include "dataplane/transport/dpdk/tap.h"

#include <pthread.h>

struct cn_transport;

struct cn_capture {
	bool has_thread; /**< that has yet to be joined */
	bool is_over;    /**< the thread has freed everything; atomic */
	bool must_end;   /**< atomic */
	int fd;          /**< the thread's socket */
	pthread_t thread;
	struct cn_tap tap;
};

/** Lets the ports take their direct path. @role control, once the ports' threads are started */
void cn_capture_init(struct cn_transport *t);

/** The operation `capture` of transport.h. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_capture_serve(struct cn_transport *t, int fd);

/** Ends a capture that runs, and gives its command a moment to read the rest. @role control */
void cn_capture_fini(struct cn_transport *t);

#endif
