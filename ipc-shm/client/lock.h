/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The locks of the client libraries for state that crosses fork(). A lock lies in shared memory
 * (fork.h). It starts as a plain mutex, which is cheapest, and becomes a robust, process-shared one
 * by cn_lock_share(). Whoever acquires it after a process died with it is told so, and repairs what
 * it guards.
 *
 * Many system calls are cancellation points, and a thread that is cancelled there would keep a
 * plain mutex forever. cn_lock_take() therefore defers cancellation. The paths of single messages
 * use cn_lock_acquire(), and defer it around their few system calls instead.
 */
#ifndef CN_LOCK_H
#define CN_LOCK_H

#include "rings/base/bits.h"
#include "rings/process/cancel.h"

#include <pthread.h>
#include <stdbool.h>

/** A lock. Treat the fields as private. There is nothing to undo at its end. */
struct cn_lock {
	pthread_mutex_t *active; /**< one of the next two; changed once, with `plain` held */
	pthread_mutex_t plain;
	pthread_mutex_t robust;
};

/**
 * Initializes a lock for the threads of one process.
 *
 * @param l in memory of cn_fork_map()
 * @return nothing
 * @role any
 */
void cn_lock_init(struct cn_lock *l);

/**
 * Initializes a lock that is shared from the start. For locks that are held while the daemon
 * answers: fork() must not wait for that.
 *
 * @param l in memory of cn_fork_map()
 * @return nothing
 * @role any
 */
void cn_lock_init_shared(struct cn_lock *l);

/**
 * Makes a lock work between processes, for good. Waits for the thread that holds it.
 *
 * @param l not shared yet
 * @return nothing
 * @role any
 */
void cn_lock_share(struct cn_lock *l);

/**
 * The slow path of cn_lock_acquire(): the lock was shared meanwhile, or its holder has died.
 *
 * @param l    lock
 * @param held the mutex that the caller has locked
 * @param rc   what locking it returned
 * @return as cn_lock_acquire()
 * @role any
 */
bool cn_lock_resolve(struct cn_lock *l, pthread_mutex_t *held, int rc);

/**
 * Acquires a lock.
 *
 * @param l lock
 * @return true: the previous holder died while it held the lock
 * @role any
 */
static inline bool cn_lock_acquire(struct cn_lock *l)
{
	/* Pairs with the release in cn_lock_share(): the robust mutex is initialized. */
	pthread_mutex_t *m = __atomic_load_n(&l->active, __ATOMIC_ACQUIRE);
	int rc = pthread_mutex_lock(m);

	return CN_UNLIKELY(rc != 0 || m != l->active) && cn_lock_resolve(l, m, rc);
}

/**
 * Acquires a lock if it is free.
 *
 * @param l lock
 * @return 0; -EOWNERDEAD: acquired, and the previous holder died with it; -EBUSY: not acquired
 * @role any
 */
CN_MUST_CHECK int cn_lock_try(struct cn_lock *l);

/** Releases a lock that this thread has acquired. @return nothing @role any */
static inline void cn_lock_release(struct cn_lock *l)
{
	(void)pthread_mutex_unlock(l->active); /* we hold it */
}

/**
 * Keeps the stores before it ahead of those after it, for the process that finds them after this
 * one was killed in between. Only the compiler could reorder them: the death is a full barrier.
 *
 * @return nothing
 * @role any
 */
static inline void cn_lock_order(void)
{
	__atomic_signal_fence(__ATOMIC_SEQ_CST);
}

/**
 * Takes a lock whose state shows by itself that a holder has died. Cancellation is deferred until
 * it is given back.
 *
 * @param l lock
 * @return the argument for cn_lock_drop()
 * @role any
 */
static inline int cn_lock_take(struct cn_lock *l)
{
	int before = cn_cancel_off();

	(void)cn_lock_acquire(l);
	return before;
}

/**
 * Gives a lock back. The thread can be cancelled again if it could before.
 *
 * @param l      lock
 * @param before what cn_lock_take() returned
 * @return nothing
 * @role any
 */
static inline void cn_lock_drop(struct cn_lock *l, int before)
{
	cn_lock_release(l);
	cn_cancel_on(before);
}

#endif
