/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps fork() apart from calls of OpenSSL and the resolver; see fork_guard.h. */
#include "ipc-shm/lib/coronet/service/fork_guard.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <stdbool.h>
#include <time.h>

#define RESOLVER_WAIT_NS 100000000L
/** Busy threads must not keep fork() waiting. */
#define UNLOCKED PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP

/** What glibc runs for C++'s thread_local, before the destructors of pthread_key_create(). */
extern int at_thread_exit(void (*function)(void *), void *argument, void *module) __asm__(
	"__cxa_thread_atexit_impl");

/** Threads inside a guard are the readers, and fork() is the writer. */
static pthread_rwlock_t locks[CN_GUARDS] = {UNLOCKED, UNLOCKED};

static _Thread_local struct {
	bool is_inside;
	bool uses_openssl;
	bool has_locked[CN_GUARDS]; /**< for its fork() */
} self;

static void before_fork(void)
{
	struct timespec until;

	if (self.is_inside) {
		return; /* a signal handler forks, and would wait for its own thread */
	}
	(void)clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += (until.tv_nsec + RESOLVER_WAIT_NS) / 1000000000L;
	until.tv_nsec = (until.tv_nsec + RESOLVER_WAIT_NS) % 1000000000L;
	self.has_locked[CN_GUARD_RESOLVER] =
		pthread_rwlock_timedwrlock(&locks[CN_GUARD_RESOLVER], &until) == 0;
	self.has_locked[CN_GUARD_OPENSSL] = pthread_rwlock_wrlock(&locks[CN_GUARD_OPENSSL]) == 0;
}

static void in_parent(void)
{
	for (int i = 0; i < CN_GUARDS; i++) {
		if (self.has_locked[i]) {
			(void)pthread_rwlock_unlock(&locks[i]);
		}
		self.has_locked[i] = false;
	}
}

static void in_child(void)
{
	for (int i = 0; i < CN_GUARDS && !self.is_inside; i++) {
		if (self.has_locked[i]) {
			(void)pthread_rwlock_unlock(&locks[i]); /* for ThreadSanitizer's books */
		}
		/* The lock still counts the parent's other threads. */
		locks[i] = (pthread_rwlock_t)UNLOCKED;
		self.has_locked[i] = false;
	}
}

/** Registered at the first use, the handlers would miss a fork() that has just begun. */
__attribute__((constructor)) static void watch_forks(void)
{
	(void)pthread_atfork(before_fork, in_parent, in_child);
}

/** OpenSSL would do this by itself, under a process-wide lock and outside the guard. */
static void free_thread_state(void *unused)
{
	(void)unused;
	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	OPENSSL_thread_stop();
	cn_fork_guard_leave(CN_GUARD_OPENSSL);
}

void cn_fork_guard_enter(enum cn_fork_guard guard)
{
	const bool is_first = guard == CN_GUARD_OPENSSL && !self.uses_openssl;

	if (is_first) {
		self.uses_openssl = true;
		(void)at_thread_exit(free_thread_state, NULL, locks);
	}
	self.is_inside = true;
	(void)pthread_rwlock_rdlock(&locks[guard]);
	if (is_first) {
		/* The program's older exit handlers may still disconnect, and fail over for that.
		 */
		(void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
	}
}

void cn_fork_guard_leave(enum cn_fork_guard guard)
{
	(void)pthread_rwlock_unlock(&locks[guard]);
	self.is_inside = false;
}
