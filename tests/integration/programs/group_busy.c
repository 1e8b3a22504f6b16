/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a group busy, and prints the number of messages and of the library's allocations and locks
 * meanwhile; the linker leads those calls here. Two calls of getppid() mark that time for strace.
 */
#include <coronet/group.h>

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MESSAGES 1000000u
#define BATCH    256u

static unsigned n_allocations;
static unsigned n_locks;

#define COUNTED(counter, type, name, parameters, arguments) \
	type __real_##name parameters;                      \
	type __wrap_##name parameters;                      \
	type __wrap_##name parameters                       \
	{                                                   \
		(counter)++;                                \
		return __real_##name arguments;             \
	}
COUNTED(n_allocations, void *, malloc, (size_t size), (size))
COUNTED(n_allocations, void *, calloc, (size_t n, size_t size), (n, size))
COUNTED(n_allocations, void *, realloc, (void *p, size_t size), (p, size))
COUNTED(n_locks, int, pthread_mutex_lock, (pthread_mutex_t * m), (m))

/** @return false: a call has failed */
static bool exchange(coronet_group_t g)
{
	struct coronet_event events[BATCH];
	unsigned sent = 0;
	size_t got = 0;
	size_t n = 0;

	for (; got < MESSAGES; got += n) {
		void *buf;

		for (unsigned i = 0; i < BATCH / 2 && sent < MESSAGES; i++, sent++) {
			if (coronet_claim(g, 64, &buf) != CS_OK) {
				break; /* the poll reports what is worse than a full queue */
			}
			memset(buf, 0, 64);
			if (coronet_commit(g, 64, CORONET_AGREED) != CS_OK) {
				return false;
			}
		}
		if (coronet_poll(g, events, BATCH, &n) != CS_OK) {
			return false;
		}
	}
	return true;
}

int main(void)
{
	struct coronet_event view;
	coronet_group_t g;
	size_t n = 0;
	bool ok = coronet_join("busy", &g) == CS_OK;

	while (ok && n == 0) {
		ok = coronet_wait(g, -1) == CS_OK && coronet_poll(g, &view, 1, &n) == CS_OK;
	}
	if (!ok || n_allocations == 0 || n_locks == 0) {
		(void)fputs("group_busy: no join, or its allocations and locks were not counted\n",
			stderr);
		return 1;
	}
	n_allocations = 0;
	n_locks = 0;
	(void)getppid();
	ok = exchange(g);
	(void)getppid();
	printf("%u %u %u\n", MESSAGES, n_allocations, n_locks);
	return coronet_leave(g) == CS_OK && ok ? 0 : 1;
}
