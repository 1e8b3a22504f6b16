/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fork handlers of a client library; see fork.h. Each library has its own copy.
 */
#include "ipc-shm/client/fork.h"

#include "ipc-shm/client/lock.h"

#include <errno.h>
#include <pthread.h>
#include <sys/mman.h>

static pthread_mutex_t mutexes[CN_FORK_MUTEXES] = {
	PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
static struct cn_list hooks = {.next = &hooks, .prev = &hooks};
/** The thread that is in fork() and holds all mutexes, or 0; atomic. */
static pthread_t forking_thread;

/*
 * Fork handlers that the program registered before it loaded the library run between ours, in the
 * thread that holds all mutexes, and may use handles.
 */
static bool in_fork(void)
{
	/* relaxed: a thread looks only for its own store */
	return __atomic_load_n(&forking_thread, __ATOMIC_RELAXED) == pthread_self();
}

void *cn_fork_map(size_t size)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	return p == MAP_FAILED ? NULL : p;
}

void cn_fork_unmap(void *p, size_t size)
{
	if (p != NULL) {
		(void)munmap(p, size); /* our own mapping */
	}
}

void cn_fork_lock(enum cn_fork_mutex which)
{
	if (!in_fork()) {
		(void)pthread_mutex_lock(&mutexes[which]); /* a plain mutex does not fail */
	}
}

void cn_fork_unlock(enum cn_fork_mutex which)
{
	if (!in_fork()) {
		(void)pthread_mutex_unlock(&mutexes[which]);
	}
}

void cn_fork_hook_add(struct cn_fork_hook *hook)
{
	if (in_fork()) { /* before_fork() has run already */
		cn_list_init(&hook->node);
		hook->fn(hook->env);
		return;
	}
	cn_fork_lock(CN_FORK_HOOKS);
	cn_list_add_tail(&hooks, &hook->node);
	cn_fork_unlock(CN_FORK_HOOKS);
}

void cn_fork_hook_remove(struct cn_fork_hook *hook)
{
	cn_fork_lock(CN_FORK_HOOKS);
	cn_list_del(&hook->node);
	cn_fork_unlock(CN_FORK_HOOKS);
}

static void before_fork(void)
{
	int saved_errno = errno;
	int before = cn_cancel_off();

	cn_fork_lock(CN_FORK_HOOKS);
	while (!cn_list_empty(&hooks)) {
		struct cn_fork_hook *hook = CN_CONTAINER_OF(hooks.next, struct cn_fork_hook, node);

		cn_list_del(&hook->node);
		hook->fn(hook->env);
	}
	cn_fork_lock(CN_FORK_LISTS);
	cn_fork_lock(CN_FORK_TABLES);
	__atomic_store_n(&forking_thread, pthread_self(), __ATOMIC_RELAXED); /* see in_fork() */
	cn_cancel_on(before);
	errno = saved_errno;
}

static void after_fork(void)
{
	__atomic_store_n(&forking_thread, 0, __ATOMIC_RELAXED); /* see in_fork() */
	cn_fork_unlock(CN_FORK_TABLES);
	cn_fork_unlock(CN_FORK_LISTS);
	cn_fork_unlock(CN_FORK_HOOKS);
}

/* The C library removes the handlers again in dlclose(). */
__attribute__((constructor)) static void register_handlers(void)
{
	(void)pthread_atfork(before_fork, after_fork, after_fork); /* a constructor cannot report */
}
