/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Admits the commands that capture packets; see capture_socket.h.
 */
#include "controlplane/host/capture_socket.h"

#include "controlplane/log/log.h"
#include "dataplane/transport/capture_wire.h"
#include "ipc-shm/proto/attach.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

/** Waiting connections that the kernel keeps; it allows one more. */
#define BACKLOG 3

struct cn_capture_socket {
	struct cn_attach_addr addr;
	int listener;
};

static int listen_at(struct cn_capture_socket *s, const char *dir, int epfd, uint32_t tag)
{
	/* Edge-triggered, since an accept that fails must not spin. */
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.u32 = tag};
	int rc;

	s->addr.dirfd = -1;
	s->listener = -1;
	rc = cn_attach_addr_of(dir, CN_CAPTURE_SOCKET, &s->addr);
	if (rc != 0) {
		return rc;
	}
	(void)unlink(s->addr.un.sun_path); /* bind() reports a file that stays */
	s->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	/* Nobody can connect before listen(), so the mode is never too wide. */
	if (s->listener < 0 ||
		bind(s->listener, (const struct sockaddr *)&s->addr.un, s->addr.len) != 0 ||
		chmod(s->addr.un.sun_path, 0600) != 0 || listen(s->listener, BACKLOG) != 0 ||
		epoll_ctl(epfd, EPOLL_CTL_ADD, s->listener, &ev) != 0) {
		return -errno;
	}
	return 0;
}

struct cn_capture_socket *cn_capture_socket_open(const char *dir, int epfd, uint32_t tag)
{
	struct cn_capture_socket *s = calloc(1, sizeof *s);
	int rc = s != NULL ? listen_at(s, dir, epfd, tag) : -ENOMEM;

	if (rc == 0) {
		return s;
	}
	cn_log(CN_LOG_MAIN, LOG_WARNING,
		"Cannot open the capture socket in %s: %s. `coronet dpdk capture` cannot reach "
		"this daemon; remove the cause and restart the daemon.",
		dir, strerrordesc_np(-rc));
	cn_capture_socket_close(s);
	return NULL;
}

void cn_capture_socket_close(struct cn_capture_socket *s)
{
	if (s == NULL) {
		return;
	}
	if (s->listener >= 0) {
		(void)unlink(s->addr.un.sun_path); /* it may be gone already */
	}
	cn_attach_close(&s->listener, 1);
	cn_attach_close(&s->addr.dirfd, 1);
	free(s);
}

/** @return 0: the transport has taken the connection; -errno */
static int admit(int fd, const struct cn_transport_ops *ops, struct cn_transport *t)
{
	struct ucred peer;
	socklen_t len = sizeof peer;
	int rc;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0 ||
		(peer.uid != 0 && peer.uid != geteuid())) {
		return -EACCES;
	}
	rc = ops->capture(t, fd);
	if (rc == 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Process %d of user %u has asked for a capture.",
			peer.pid, peer.uid);
	}
	return rc;
}

void cn_capture_socket_serve(const struct cn_capture_socket *s, const struct cn_transport_ops *ops,
	struct cn_transport *t)
{
	/* This takes all that waited at the call; a later connection is a new edge. */
	for (int i = 0; i <= BACKLOG; i++) {
		int fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		struct cn_capture_answer refusal = {.magic = CN_CAPTURE_MAGIC};

		if (fd < 0) {
			return;
		}
		refusal.error = (uint32_t)-admit(fd, ops, t);
		if (refusal.error != 0) {
			/* If it does not arrive the command sees a hang-up. */
			(void)send(fd, &refusal, sizeof refusal, MSG_NOSIGNAL);
			(void)close(fd);
		}
	}
}
