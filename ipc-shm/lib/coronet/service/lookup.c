/* SPDX-License-Identifier: BSD-3-Clause */
/* getaddrinfo() in a detached thread; see lookup.h. */
#include "ipc-shm/lib/coronet/service/lookup.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>

enum state { RUNNING, ENDED, ABANDONED };

struct cn_lookup {
	struct cn_service_address address;
	/** Of the thread and the owner, the second to leave RUNNING frees the look-up. */
	_Atomic enum state state;
	int rc;
	struct addrinfo *found;
};

static void leave(struct cn_lookup *l, enum state state)
{
	/* Pairs with the other side's exchange. */
	if (atomic_exchange_explicit(&l->state, state, memory_order_acq_rel) == RUNNING) {
		return;
	}
	if (l->rc == 0) {
		freeaddrinfo(l->found);
	}
	free(l);
}

static void *resolve(void *env)
{
	struct cn_lookup *l = env;

	l->rc = cn_service_address_resolve(&l->address, 0, &l->found);
	leave(l, ENDED);
	return NULL;
}

/** The program's signals are for its own threads. */
static bool start_thread(struct cn_lookup *l)
{
	pthread_t thread;
	sigset_t all;
	sigset_t before;
	int rc;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = pthread_create(&thread, NULL, resolve, l);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc == 0) {
		(void)pthread_detach(thread);
	}
	return rc == 0;
}

struct cn_lookup *cn_lookup_start(const struct cn_service_address *address, bool may_wait)
{
	struct cn_lookup *l = malloc(sizeof *l);

	if (l == NULL) {
		return NULL;
	}
	*l = (struct cn_lookup){.address = *address, .state = RUNNING};
	if (start_thread(l)) {
		return l;
	}
	if (!may_wait) {
		free(l);
		return NULL;
	}
	l->rc = cn_service_address_resolve(address, 0, &l->found);
	l->state = ENDED;
	return l;
}

int cn_lookup_result(const struct cn_lookup *l)
{
	/* Pairs with the exchange in leave(). */
	if (atomic_load_explicit(&l->state, memory_order_acquire) == RUNNING) {
		return EAI_INPROGRESS;
	}
	return l->rc;
}

int cn_lookup_finish(struct cn_lookup *l, struct addrinfo **ret)
{
	const int rc = cn_lookup_result(l);

	if (rc == EAI_INPROGRESS) {
		return rc;
	}
	if (rc == 0) {
		*ret = l->found;
	}
	free(l);
	return rc;
}

void cn_lookup_abandon(struct cn_lookup *l)
{
	if (l != NULL) {
		leave(l, ABANDONED);
	}
}
