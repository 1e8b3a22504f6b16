/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A thread that writes a store's file, so that the control thread never waits for a disk. The store
 * keeps its pending writes and their results under the thread's lock.
 */
#ifndef CN_WRITER_THREAD_H
#define CN_WRITER_THREAD_H

#include "rings/base/bits.h"

#include <pthread.h>
#include <stdbool.h>

/** Writes all that is pending. Called without the lock; it may find that nothing is. */
typedef void (*cn_writer_thread_fn)(void *arg);

/** The fields are private. */
struct cn_writer_thread {
	cn_writer_thread_fn write;
	void *arg;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wanted;
	bool is_wanted; /**< under the lock */
	bool stop;      /**< under the lock */
};

/** Prepares the lock, which may be used from now on. @role control */
void cn_writer_thread_init(struct cn_writer_thread *w, cn_writer_thread_fn write, void *arg);

/** Starts the thread. @return 0; -errno: nothing has to be stopped. @role control */
CN_MUST_CHECK int cn_writer_thread_start(struct cn_writer_thread *w);

/**
 * Lets the thread write what is pending, and ends it.
 *
 * @param seconds so long at most
 * @return true: it has ended; false: the disk hangs, and the store must not be freed
 * @role control
 */
CN_MUST_CHECK bool cn_writer_thread_stop(struct cn_writer_thread *w, unsigned seconds);

/** Takes the lock, which nobody holds across a call to the disk. @role any */
void cn_writer_thread_lock(struct cn_writer_thread *w);

/** Releases the lock. @role any */
void cn_writer_thread_unlock(struct cn_writer_thread *w);

/** Releases the lock, under which a write has been added, and wakes the thread. @role control */
void cn_writer_thread_submit(struct cn_writer_thread *w);

#endif
