/* SPDX-License-Identifier: BSD-3-Clause */
/* What health probes are told; see condition.h. */
#include "apps/disk/condition.h"

#include "apps/disk/server.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define CONDITION_LEN 1024u
#define STATUS_KEY    "STATUS="

/** @return the causes that the replica does not know of; empty if there is none */
static const char *own_cause(void)
{
	if (cn_nbd_server.is_ready && cn_copy.applied.state.size == 0) {
		return " No write can be fenced until a majority of the voters agrees on the "
		       "disk's "
		       "size. Start them with the same size=, and without upgrade=false.";
	}
	if (cn_nbd_server.is_ready && !cn_nbd_server.is_admitted) {
		return " The disk is being enlarged.";
	}
	return cn_volume_is_nearly_full() ? " The file system is nearly full, so writes to holes "
					    "fail. Free some space."
					  : "";
}

const char *cn_condition_text(void)
{
	static char text[CONDITION_LEN];
	struct coronet_replica_status status = {0};
	const char *state = cn_nbd_server.is_admitted ? "ready" : "waiting";
	const char *explanation;

	(void)coronet_replica_status(cn_nbd_server.group, &status); /* it is a replica */
	explanation = coronet_replica_explain(cn_nbd_server.group);
	(void)snprintf(text, sizeof text, "Replica %" PRIu32 " of %s is %s.%s%s%s", status.id,
		cn_settings.group, cn_nbd_server.is_barred ? "barred" : state, own_cause(),
		explanation[0] != '\0' ? " " : "", explanation);
	return text;
}

/** Sends a datagram as sd_notify(3) does. @return false if it is to be sent again */
static bool notify_systemd(const char *path, const char *message)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	const size_t len = strnlen(path, sizeof to.sun_path);
	const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_sent;

	if (fd < 0) {
		return false;
	}
	memcpy(to.sun_path, path, len);
	if (path[0] == '@') {
		to.sun_path[0] = '\0';
	}
	is_sent = sendto(fd, message, strlen(message), MSG_DONTWAIT | MSG_NOSIGNAL,
			  (const struct sockaddr *)&to,
			  (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) >= 0;
	(void)close(fd);
	return is_sent;
}

void cn_condition_publish(void)
{
	static char published[sizeof STATUS_KEY + CONDITION_LEN];
	static time_t looked_at;
	const time_t now = time(NULL);
	char message[sizeof published];
	const char *path;

	if (now == looked_at) {
		return;
	}
	looked_at = now;
	path = secure_getenv("NOTIFY_SOCKET");
	if (path == NULL) {
		return;
	}
	(void)snprintf(message, sizeof message, STATUS_KEY "%s", cn_condition_text());
	if (strcmp(message, published) != 0 && notify_systemd(path, message)) {
		memcpy(published, message, strlen(message) + 1);
	}
}
