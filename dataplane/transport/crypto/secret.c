/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Secret memory. It needs no libcrypto, so programs that only read a configuration link none.
 */
#include "dataplane/transport/crypto/secret.h"

#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

/* More than the configuration parser or libcrypto use of the stack [bytes]. */
#define SCRUB_LEN 32768u
/* Beyond this length memcpy() uses no further registers [bytes]. */
#define COPY_MAX 2048u

static bool wipe_on_fork; /* atomic */

void cn_secret_wipe_on_fork(void)
{
	__atomic_store_n(&wipe_on_fork, true, __ATOMIC_RELAXED);
}

void *cn_secret_alloc(size_t len)
{
	void *secret = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (secret == MAP_FAILED) {
		return NULL;
	}
	if (madvise(secret, len, MADV_DONTDUMP) != 0) {
		munmap(secret, len);
		return NULL;
	}
	if (__atomic_load_n(&wipe_on_fork, __ATOMIC_RELAXED)) {
		(void)madvise(secret, len, MADV_WIPEONFORK); /* Linux before 4.14 refuses */
	}
	(void)mlock(secret, len); /* RLIMIT_MEMLOCK may forbid it, which is no reason not to run */
	return secret;
}

void cn_secret_free(void *secret, size_t len)
{
	if (secret != NULL) {
		explicit_bzero(secret, len);
		munmap(secret, len);
	}
}

/* Which vector registers memcpy() uses depends on the length. */
__attribute__((noinline)) static void scrub_registers(void)
{
	uint8_t zeros[2 * COPY_MAX] = {0};
	/* volatile: the library's function has to run. */
	void *(*volatile copy)(void *, const void *, size_t) = memcpy;

	for (size_t len = 16; len <= COPY_MAX; len *= 2) {
		copy(zeros, zeros + COPY_MAX, len);
	}
}

/* Not inlined, so that its array lies where the frames of the caller's callees were. */
__attribute__((noinline)) static void scrub_stack(void)
{
	uint8_t stack[SCRUB_LEN];

	explicit_bzero(stack, sizeof(stack));
}

void cn_secret_scrub(void)
{
	/* In this order, because lazy binding of a function saves all registers on the stack. */
	scrub_registers();
	scrub_stack();
}
