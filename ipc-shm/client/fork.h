/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What lets a handle cross fork(). State that describes a connection lives in memory that children
 * share, guarded by the locks of lock.h, so that processes use a handle as threads do. State of one
 * process (handle tables, lists of callbacks) is copied by fork() while its mutex is held, so that
 * the copy is whole.
 *
 * What would slow a program that never forks is put off until its first fork(): see the hooks.
 * vfork(), posix_spawn(), system() and popen() do not run them.
 */
#ifndef CN_FORK_H
#define CN_FORK_H

#include "rings/base/list.h"

#include <stddef.h>

/** The mutexes for private state, one of each per library. They nest in this order. */
enum cn_fork_mutex {
	CN_FORK_HOOKS,  /**< the hooks below, and what they set up */
	CN_FORK_LISTS,  /**< what hangs on handles: trackers, iterators, buffers, events */
	CN_FORK_TABLES, /**< free places of the handle tables */
	CN_FORK_MUTEXES
};

/** Something to do once, before the next fork(). */
struct cn_fork_hook {
	struct cn_list node;
	void (*fn)(void *env); /**< runs in the parent; CN_FORK_HOOKS is held */
	void *env;
};

/**
 * Allocates zeroed memory that this process shares with the children it forks, at one address.
 *
 * @param size [bytes]; pages take memory once they are touched
 * @return the memory, for cn_fork_unmap() in each process; NULL: there is none
 * @role any
 */
void *cn_fork_map(size_t size);

/**
 * Frees such memory in this process. The others keep it.
 *
 * @param p    of cn_fork_map(); NULL is fine
 * @param size as given there
 * @return nothing
 * @role any
 */
void cn_fork_unmap(void *p, size_t size);

/** Locks private state. fork() waits meanwhile: do not block. @return nothing @role any */
void cn_fork_lock(enum cn_fork_mutex which);

/** Unlocks private state. @return nothing @role any */
void cn_fork_unlock(enum cn_fork_mutex which);

/**
 * Registers a hook. Called from a fork handler of the program, it may run the hook at once.
 *
 * @param hook fn and env are set; lives until cn_fork_hook_remove()
 * @return nothing
 * @role any
 */
void cn_fork_hook_add(struct cn_fork_hook *hook);

/**
 * Removes a hook, whether it has run or not.
 *
 * @param hook as given to cn_fork_hook_add(), or with a node that is in no list
 * @return nothing
 * @role any
 */
void cn_fork_hook_remove(struct cn_fork_hook *hook);

#endif
