/* SPDX-License-Identifier: BSD-3-Clause */
/* Aborts a daemon whose control thread hangs; see control_watch.h. */
#include "controlplane/host/health/control_watch.h"

#include "rings/wake/thread.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

/** The log belongs to the thread that hangs, so the line goes to stderr, if that has room. */
static void end_daemon(void)
{
	static const char line[] = "The control thread is stuck: aborting. Restart the daemon, and "
				   "read the flight recorder with qb-blackbox.\n";

	if (poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, 0) > 0) {
		(void)!write(STDERR_FILENO, line, sizeof line - 1);
	}
	abort();
}

static void *watch_main(void *arg)
{
	const struct cn_control_watch *w = arg;
	uint32_t n_silent = 0;
	uint64_t seen = 0;

	(void)pthread_setname_np(pthread_self(), "coronet-hang");
	while (poll(&(struct pollfd){.fd = w->stop_fd, .events = POLLIN}, 1, w->interval_ms) <= 0) {
		uint64_t progress = __atomic_load_n(w->progress, __ATOMIC_RELAXED);

		n_silent = progress == seen ? n_silent + 1 : 0;
		seen = progress;
		if (n_silent == CN_CONTROL_WATCH_LOOKS) {
			end_daemon();
		}
	}
	return NULL;
}

int cn_control_watch_start(struct cn_control_watch *w, const uint64_t *progress, int interval_ms)
{
	int rc;

	*w = (struct cn_control_watch){.progress = progress,
		.interval_ms = interval_ms,
		.stop_fd = eventfd(0, EFD_CLOEXEC)};
	if (w->stop_fd < 0) {
		return -errno;
	}
	rc = cn_thread_start(&w->thread, NULL, watch_main, w);
	if (rc != 0) {
		(void)close(w->stop_fd);
	}
	return rc;
}

void cn_control_watch_stop(struct cn_control_watch *w)
{
	(void)eventfd_write(w->stop_fd, 1);
	(void)pthread_join(w->thread, NULL);
	(void)close(w->stop_fd);
}
