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

/* Not inlined, so that its arrays lie where the frames of the caller's callees were. */
__attribute__((noinline)) void cn_secret_scrub(void)
{
	uint8_t stack[SCRUB_LEN];
	/* volatile: the library's function has to run, because its registers are meant. */
	void *(*volatile copy)(void *, const void *, size_t) = memcpy;

	explicit_bzero(stack, sizeof(stack));
	for (size_t len = 16; len <= sizeof(stack) / 2; len *= 2) {
		copy(stack, stack + sizeof(stack) / 2, len);
	}
}
