/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notification of the service manager: a datagram to the socket that it names in NOTIFY_SOCKET, as
 * sd_notify(3) describes it. Not by libsystemd, whose call waits if the manager does not read: the
 * control thread must not stand still because of that.
 */
#include "controlplane/host/setup/systemd_notify.h"

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/** "Ready" has found no room: it goes with the next sign of life. */
static bool ready_due;

/** @return false: there is no room now */
static bool tell(const char *text)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	const char *path = secure_getenv("NOTIFY_SOCKET");
	size_t len = path != NULL ? strlen(path) : 0;
	bool full;
	int fd;

	if (len == 0 || len > sizeof to.sun_path) {
		return true; /* nobody wants to know */
	}
	memcpy(to.sun_path, path, len);
	if (path[0] == '@') {
		to.sun_path[0] = '\0';
	}
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return false;
	}
	full = sendto(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL,
		       (const struct sockaddr *)&to,
		       (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) < 0 &&
	       errno == EAGAIN;
	(void)close(fd); /* a datagram: nothing to be flushed */
	return !full;
}

void cn_notify_ready(void)
{
	ready_due = !tell("READY=1");
}

void cn_notify_alive(void)
{
	if (ready_due) {
		cn_notify_ready();
	}
	(void)tell("WATCHDOG=1"); /* the next one is soon */
}

void cn_notify_waiting(void)
{
	/* A day, because the manager also counts the time in which the host stands still. */
	(void)tell("EXTEND_TIMEOUT_USEC=86400000000");
}

void cn_notify_stopping(void)
{
	(void)tell("STOPPING=1"); /* its end will tell as well */
}
