/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands the daemon's pages to monitoring; see status_socket.h.
 */
#include "ipc-shm/server/status_socket.h"

#include "ipc-shm/proto/attach.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/** Waiting connections that the kernel keeps; it allows one more. */
#define BACKLOG 15

struct cn_status_socket {
	struct cn_attach_addr addr;
	int listener;
	struct cn_attach_offer offer;
	int page_fd[CN_ATTACH_PAGES_MAX];
};

static int listen_at(struct cn_status_socket *s, gid_t group)
{
	const char *path = s->addr.un.sun_path;
	bool shared;

	(void)unlink(path); /* bind() reports a file that stays */
	s->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->listener < 0 ||
		bind(s->listener, (const struct sockaddr *)&s->addr.un, s->addr.len) != 0) {
		return -errno;
	}
	/* Nobody can connect before listen(), so the mode is never too wide. */
	shared = group != CN_STATUS_SOCKET_NO_GROUP && lchown(path, (uid_t)-1, group) == 0;
	if (chmod(path, shared ? 0660 : 0600) != 0 || listen(s->listener, BACKLOG) != 0) {
		return -errno;
	}
	return 0;
}

int cn_status_socket_open(
	const struct cn_server_conf *server, gid_t group, struct cn_status_socket **ret)
{
	struct cn_status_socket *s = calloc(1, sizeof *s);
	int rc;

	if (s == NULL) {
		return -ENOMEM;
	}
	s->addr.dirfd = -1;
	s->listener = -1;
	s->offer = (struct cn_attach_offer){
		.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK, .n_pages = server->n_pages};
	for (uint32_t i = 0; i < server->n_pages; i++) {
		s->offer.page[i].kind = server->pages[i].kind;
		s->offer.page[i].size = (uint32_t)server->pages[i].shm->size;
		s->page_fd[i] = server->pages[i].shm->fd;
	}
	rc = cn_attach_addr_of(server->dir, CN_ATTACH_STATUS_SOCKET, &s->addr);
	if (rc == 0) {
		rc = listen_at(s, group);
	}
	if (rc != 0) {
		cn_status_socket_close(s);
		return rc;
	}
	*ret = s;
	return 0;
}

void cn_status_socket_close(struct cn_status_socket *s)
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

int cn_status_socket_fd(const struct cn_status_socket *s)
{
	return s->listener;
}

void cn_status_socket_serve(const struct cn_status_socket *s)
{
	/* This takes all that waited at the call; a later connection is a new edge. */
	for (int i = 0; i <= BACKLOG; i++) {
		int fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		int rc;

		if (fd < 0) {
			return;
		}
		rc = cn_attach_send(fd, &s->offer, sizeof s->offer, s->page_fd, s->offer.n_pages);
		(void)rc; /* the peer sees a hang-up, and tries again */
		(void)close(fd);
	}
}
