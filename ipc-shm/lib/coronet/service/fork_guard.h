/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lets a child of fork() make clients of its own. OpenSSL and getaddrinfo() have process-wide
 * locks, and one that another thread holds at the fork stays locked in the child. So this library
 * calls them only inside a guard, and fork() waits until no thread is inside.
 */
#ifndef CN_FORK_GUARD_H
#define CN_FORK_GUARD_H

enum cn_fork_guard {
	/** fork() waits only briefly: a slow look-up waits for the network, and holds no lock. */
	CN_GUARD_RESOLVER,
	CN_GUARD_OPENSSL,
	CN_GUARDS
};

/** Guards do not nest. The first of CN_GUARD_OPENSSL also initialises OpenSSL. @role any */
void cn_fork_guard_enter(enum cn_fork_guard guard);

/** Keeps errno. @role any */
void cn_fork_guard_leave(enum cn_fork_guard guard);

#endif
