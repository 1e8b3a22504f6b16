/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Locks that cross fork(); see lock.h.
 */
#include "ipc-shm/client/lock.h"

#include <errno.h>

void cn_lock_init(struct cn_lock *l)
{
	(void)pthread_mutex_init(&l->plain, NULL); /* cannot fail on Linux */
	l->active = &l->plain;
}

void cn_lock_init_shared(struct cn_lock *l)
{
	cn_lock_init(l);
	cn_lock_share(l);
}

void cn_lock_share(struct cn_lock *l)
{
	pthread_mutexattr_t attr;

	/* The attribute calls fail only for invalid values. */
	(void)pthread_mutexattr_init(&attr);
	(void)pthread_mutexattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
	(void)pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_ROBUST);
	if (pthread_mutex_init(&l->robust, &attr) != 0) {
		/* User-mode emulators have no robust futexes: a holder's death goes unnoticed. */
		(void)pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_STALLED);
		(void)pthread_mutex_init(&l->robust, &attr);
	}
	(void)pthread_mutexattr_destroy(&attr);

	(void)pthread_mutex_lock(&l->plain); /* a plain mutex does not fail */
	/* Pairs with the acquires in cn_lock_acquire() and cn_lock_try(). */
	__atomic_store_n(&l->active, &l->robust, __ATOMIC_RELEASE);
	(void)pthread_mutex_unlock(&l->plain);
}

bool cn_lock_resolve(struct cn_lock *l, pthread_mutex_t *held, int rc)
{
	if (held != l->active) {
		(void)pthread_mutex_unlock(held);
		rc = pthread_mutex_lock(&l->robust);
	}
	/* If the caller dies during its repair, the next holder is told again. */
	return rc == EOWNERDEAD && pthread_mutex_consistent(&l->robust) == 0;
}

int cn_lock_try(struct cn_lock *l)
{
	/* Pairs with the release in cn_lock_share(). */
	pthread_mutex_t *m = __atomic_load_n(&l->active, __ATOMIC_ACQUIRE);
	int rc = pthread_mutex_trylock(m);

	if (rc == EBUSY) {
		return -EBUSY;
	}
	return cn_lock_resolve(l, m, rc) ? -EOWNERDEAD : 0;
}
