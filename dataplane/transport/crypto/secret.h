/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory for keys: left out of core dumps, locked against swapping where the limits allow it, and
 * wiped when it is freed.
 */
#ifndef CN_SECRET_H
#define CN_SECRET_H

#include <stdbool.h>
#include <stddef.h>

/** @return `len` (not 0) zeroed bytes in pages of their own; NULL: no memory. @role any */
void *cn_secret_alloc(size_t len);

/**
 * Makes all later secrets read as zeros in the children of fork(), which inherit no memory lock and
 * take part in no key change. Not for the daemon, which forks after it has read `totem.key`.
 *
 * @role any
 */
void cn_secret_wipe_on_fork(void);

/** Wipes and frees what cn_secret_alloc(len) returned; NULL too. @role any */
void cn_secret_free(void *secret, size_t len);

/** Overwrites what finished calls left on the stack and in memcpy()'s registers. @role any */
void cn_secret_scrub(void);

/**
 * Replaces libcrypto's allocator, for the whole process and for good, so that its key schedules
 * can be secret memory too. That is a program's decision, so no library calls this.
 *
 * @return false: libcrypto has allocated already. @role control, before other threads run
 */
bool cn_secret_hook_libcrypto(void);

/** While `on`, what a hooked libcrypto allocates on this thread is secret. @role control */
void cn_secret_capture(bool on);

#endif
