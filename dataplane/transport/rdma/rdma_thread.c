/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the connection manager: sleeps until connections, the device or the poll thread have
 * something to say, or something is due.
 */
#include "dataplane/transport/rdma/rdma_thread.h"

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "rings/base/clock.h"
#include "rings/wake/thread.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <time.h>

/** The longest sleep: a bound for what no descriptor tells. */
#define SLEEP_MAX CN_MS(500)

static void *cm_main(void *arg)
{
	struct cn_transport *t = arg;
	struct pollfd fds[] = {
		{.fd = t->port->channel->fd, .events = POLLIN},
		{.fd = t->to_cm.fd, .events = POLLIN},
		{.events = POLLIN},
	};

	while (!__atomic_load_n(&t->quit, __ATOMIC_ACQUIRE)) {
		cn_ns now = cn_clock_now();
		cn_ns at = cn_ns_min(cn_rdma_cm_step(&t->cm, now), now + SLEEP_MAX);
		struct timespec ts;
		now = cn_clock_now();
		ts = cn_clock_timespec(at > now ? at - now : 0);
		/* There is no device while a port is opened again: poll() leaves -1 out. */
		fds[2].fd = t->port->ctx != NULL ? t->port->ctx->async_fd : -1;
		if (cn_rdma_note_arm(&t->to_cm)) {
			(void)ppoll(fds, CN_ARRAY_LEN(fds), &ts, NULL); /* all are looked at */
		}
	}
	return NULL;
}

int cn_rdma_thread_start(struct cn_transport *t)
{
	int rc = cn_thread_start(&t->thread, NULL, cm_main, t);

	if (rc == 0) {
		t->threaded = true;
		(void)pthread_setname_np(t->thread, "coronet-rdma");
	}
	return rc;
}

void cn_rdma_thread_stop(struct cn_transport *t)
{
	if (!t->threaded) {
		return;
	}
	__atomic_store_n(&t->quit, true, __ATOMIC_RELEASE);
	(void)eventfd_write(t->to_cm.fd, 1); /* a counter that is full is readable, too */
	(void)pthread_join(t->thread, NULL);
	t->threaded = false;
}
