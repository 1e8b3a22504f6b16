/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the control loop of an embedded node to its application: takes its requests, and
 * notices that it has stopped polling.
 */
#include "controlplane/host/control_internal.h"

#include "rings/base/clock.h"

#include <unistd.h>

void cn_control_guest_requests(struct cn_control *c)
{
	int request;

	while (read(c->conf.guest->request_fd, &request, sizeof request) == sizeof request) {
		if (request == CN_CONTROL_REQUEST_STOP) {
			c->stop_wanted = true;
		} else if (c->stage == CN_CONTROL_RUNNING) {
			cn_server_adopt(c->server, request, c->now);
		} else {
			(void)close(request); /* nothing to be flushed */
		}
	}
}

bool cn_control_guest_is_paused(struct cn_control *c)
{
	/* Relaxed: only the time is used. An application that sleeps polls twice as often. */
	cn_ns polled_at = __atomic_load_n(c->conf.guest->polled_at, __ATOMIC_RELAXED);
	bool paused =
		polled_at != CN_NEVER && cn_clock_now() > polled_at + c->planes.totem.token_ns;

	if (paused && !c->paused) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"The application has not polled for the token timeout, so the node is "
			"paused "
			"and the others form a ring without it. Poll more often, or raise "
			"totem.token.");
	} else if (!paused && c->paused) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"The application is polling again: the embedded node resumes.");
	}
	c->paused = paused;
	return paused;
}
