/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The life of a group's handle. A handle is a serial number and a place in a fixed table, so one
 * that is closed never becomes valid again, and looking it up takes no lock and no count.
 */
#include "ipc-shm/lib/coronet/group_handle.h"

#include <pthread.h>
#include <stdlib.h>

struct cn_group_slot cn_group_slots[CN_GROUP_HANDLES];

/** The groups of this process's ancestors. */
static struct cn_group *inherited;

/**
 * A child that kept the parent's socket open would keep a dead parent in the group. The memory
 * stays: another thread may have been changing it, and the child may read its parent's events.
 */
static void forget_in_child(void)
{
	cn_group_forget_node_watchers();
	for (uint32_t i = 0; i < CN_GROUP_HANDLES; i++) {
		struct cn_group_slot *s = &cn_group_slots[i];

		if (s->handle != 0) {
			s->handle = 0;
			s->group->link.ops->close(s->group->link.env, true);
			cn_group_descriptor_close(s->group);
			s->group->next_inherited = inherited;
			inherited = s->group;
			s->group = NULL;
		}
	}
}

static bool watching_forks;

static void watch_forks(void)
{
	watching_forks = pthread_atfork(NULL, NULL, forget_in_child) == 0;
}

/** @return the handle; 0: the table is full */
static coronet_group_t enter(struct cn_group *g)
{
	static uint64_t serial;

	for (uint32_t i = 0; i < CN_GROUP_HANDLES; i++) {
		struct cn_group_slot *s = &cn_group_slots[i];
		struct cn_group *none = NULL;

		/* Pairs with the release in coronet_leave(). */
		if (__atomic_compare_exchange_n(
			    &s->group, &none, g, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) {
			coronet_group_t handle =
				__atomic_add_fetch(&serial, CN_GROUP_HANDLES, __ATOMIC_RELAXED) + i;

			__atomic_store_n(&s->handle, handle, __ATOMIC_RELEASE);
			return handle;
		}
	}
	return 0;
}

cs_error_t cn_group_open(const struct cn_group_link *link, coronet_group_t *ret)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct cn_group *g = NULL;
	cs_error_t err = CS_ERR_NO_MEMORY;

	if (pthread_once(&once, watch_forks) == 0 && watching_forks) {
		g = calloc(1, sizeof *g);
	}
	if (g != NULL) {
		coronet_group_t handle;

		g->link = *link;
		g->error = CS_OK;
		g->layer_fd = -1;
		g->epfd = -1;
		handle = enter(g);
		if (handle != 0) {
			*ret = handle;
			return CS_OK;
		}
		err = CS_ERR_NO_RESOURCES;
	}
	free(g);
	link->ops->close(link->env, false);
	return err;
}

CN_PUBLIC cs_error_t coronet_leave(coronet_group_t group)
{
	struct cn_group_slot *s = &cn_group_slots[group % CN_GROUP_HANDLES];
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	__atomic_store_n(&s->handle, 0, __ATOMIC_RELAXED); /* the release below orders it */
	if (g->layer != NULL) {
		g->layer->close(g);
	}
	cn_group_unwatch_node(g);
	cn_group_descriptor_close(g);
	g->link.ops->close(g->link.env, false);
	cn_group_view_fini(&g->view);
	cn_group_large_release(&g->large);
	cn_group_large_drop(&g->large);
	free(g);
	__atomic_store_n(&s->group, NULL, __ATOMIC_RELEASE);
	return CS_OK;
}
