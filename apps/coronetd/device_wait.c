/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wait for a late device; see device_wait.h.
 */
#include "apps/coronetd/device_wait.h"

#include "apps/coronetd/daemonize.h"
#include "controlplane/host/setup/systemd_notify.h"
#include "controlplane/log/log.h"
#include "rings/base/clock.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

#define RETRY_INTERVAL CN_MS(250)

static char logged[1024];
static bool is_stopped;

bool cn_device_wait(const char *missing)
{
	const struct timespec interval = cn_clock_timespec(RETRY_INTERVAL);
	sigset_t stops;
	int signo;

	if (strcmp(missing, logged) != 0) {
		(void)snprintf(logged, sizeof logged, "%s", missing);
		cn_log(CN_LOG_MAIN, LOG_WARNING, "Waiting for the transport's device: %s.",
			missing);
		/* The script that has started the daemon may be the one that adds the address. */
		(void)cn_log_settle();
		cn_daemonize_ready();
	}
	cn_notify_waiting();
	(void)sigemptyset(&stops);
	(void)sigaddset(&stops, SIGTERM);
	(void)sigaddset(&stops, SIGINT);
	(void)sigaddset(&stops, SIGQUIT);
	signo = sigtimedwait(&stops, NULL, &interval);
	is_stopped = signo > 0;
	if (is_stopped) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Node was shut down by a signal (%u).",
			(unsigned)signo);
	}
	return !is_stopped;
}

bool cn_device_wait_was_stopped(void)
{
	return is_stopped;
}
