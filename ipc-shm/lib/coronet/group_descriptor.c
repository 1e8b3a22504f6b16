/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The descriptor that coronet_fd() gives out: an epoll set of the link's descriptor and the
 * layer's. The application's event loop thus keeps working when the link is replaced.
 */
#include "ipc-shm/lib/coronet/group_layer.h"
#include "rings/base/descriptor.h"

#include <sys/epoll.h>

/** Adds fd to the set, if both exist. */
static cs_error_t add(const struct cn_group *g, int fd)
{
	struct epoll_event ev = {.events = EPOLLIN};

	return g->epfd < 0 || fd < 0 || epoll_ctl(g->epfd, EPOLL_CTL_ADD, fd, &ev) == 0
		       ? CS_OK
		       : CS_ERR_NO_RESOURCES;
}

cs_error_t cn_group_watch_link(struct cn_group *g)
{
	return g->epfd >= 0 ? add(g, g->link.ops->fd(g->link.env)) : CS_OK;
}

void cn_group_unwatch_link(struct cn_group *g)
{
	cn_group_unwatch_node(g);
	if (g->epfd >= 0) {
		/* It fails if the link is not in the set. */
		(void)epoll_ctl(g->epfd, EPOLL_CTL_DEL, g->link.ops->fd(g->link.env), NULL);
	}
}

cs_error_t cn_group_watch(struct cn_group *g, int fd)
{
	cs_error_t err = add(g, fd);

	if (err == CS_OK) {
		g->layer_fd = fd;
	}
	return err;
}

cs_error_t cn_group_descriptor_open(struct cn_group *g)
{
	if (g->epfd >= 0) {
		return CS_OK;
	}
	g->epfd = epoll_create1(EPOLL_CLOEXEC);
	if (g->epfd < 0 || cn_group_watch_link(g) != CS_OK || add(g, g->layer_fd) != CS_OK) {
		cn_group_descriptor_close(g);
		return CS_ERR_NO_RESOURCES;
	}
	return CS_OK;
}

void cn_group_descriptor_close(struct cn_group *g)
{
	cn_descriptor_close(&g->epfd);
}
