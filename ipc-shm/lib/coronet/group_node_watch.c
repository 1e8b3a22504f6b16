/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which groups' descriptors include the descriptor of their embedded node. Linux limits the paths
 * by which one file wakes nested epoll sets, so the node's cannot be in those of all groups. One is
 * enough, since a poll of any group runs the node, which then wakes the others. A caller sleeps on
 * a group that it has just polled, so the groups that have last prepared a sleep watch the node.
 */
#include "ipc-shm/lib/coronet/group_handle.h"

#include <pthread.h>
#include <sys/epoll.h>

/** Linux allows so many paths where the application has the descriptors in an epoll set. */
#define WATCHERS_MAX 50u

/** A lock is needed since the groups of a closed node may be left by another thread. */
static struct all_groups {
	pthread_mutex_t lock;
	/** The groups with a descriptor. In both, the one that has last prepared a sleep is last.
	 */
	struct cn_list watchers, others;
	uint32_t n_watchers;
} all = {PTHREAD_MUTEX_INITIALIZER, {&all.watchers, &all.watchers}, {&all.others, &all.others}, 0};

static struct cn_group *group_at(struct cn_list *place)
{
	return CN_CONTAINER_OF(place, struct cn_group, node_watch.place);
}

static bool control(const struct cn_group *g, int operation)
{
	return epoll_ctl(g->epfd, operation, g->link.ops->node_fd(g->link.env),
		       &(struct epoll_event){.events = EPOLLIN}) == 0;
}

/** Makes the group the last of its new list. @return false: it cannot watch, and is unchanged */
static bool move(struct cn_group *g, enum cn_node_watch_role role)
{
	struct cn_node_watch *w = &g->node_watch;

	if (w->role != CN_NODE_WATCHER && role == CN_NODE_WATCHER) {
		if (!control(g, EPOLL_CTL_ADD)) {
			return false;
		}
		all.n_watchers++;
	} else if (w->role == CN_NODE_WATCHER && role != CN_NODE_WATCHER) {
		(void)control(g, EPOLL_CTL_DEL); /* a closed node has left the set already */
		all.n_watchers--;
	}
	if (w->role != CN_NODE_UNLISTED) {
		cn_list_del(&w->place);
	}
	if (role != CN_NODE_UNLISTED) {
		cn_list_add_tail(role == CN_NODE_WATCHER ? &all.watchers : &all.others, &w->place);
	}
	w->role = role;
	return true;
}

cs_error_t cn_group_watch_node(struct cn_group *g)
{
	bool ok;

	(void)pthread_mutex_lock(&all.lock);
	if (g->node_watch.role != CN_NODE_WATCHER && all.n_watchers == WATCHERS_MAX) {
		(void)move(group_at(all.watchers.next), CN_NODE_OTHER);
	}
	ok = move(g, CN_NODE_WATCHER);
	(void)pthread_mutex_unlock(&all.lock);
	return ok ? CS_OK : CS_ERR_NO_RESOURCES;
}

void cn_group_unwatch_node(struct cn_group *g)
{
	if (g->link.ops->node_fd == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&all.lock);
	(void)move(g, CN_NODE_UNLISTED);
	/* The caller may go on sleeping without a poll of the groups that stay. */
	if (all.n_watchers < WATCHERS_MAX && !cn_list_empty(&all.others)) {
		(void)move(group_at(all.others.prev), CN_NODE_WATCHER); /* or at its next poll */
	}
	(void)pthread_mutex_unlock(&all.lock);
}

void cn_group_forget_node_watchers(void)
{
	all = (struct all_groups){.lock = PTHREAD_MUTEX_INITIALIZER};
	cn_list_init(&all.watchers);
	cn_list_init(&all.others);
}
