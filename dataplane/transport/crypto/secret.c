/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Secret memory, and the allocator through which libcrypto gets some. libcrypto's own secure heap
 * does not serve: its cipher contexts are not taken from there.
 */
#include "dataplane/transport/crypto/secret.h"

#include "rings/base/bits.h"

#include <openssl/crypto.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* Precedes every block, whether mapped or from malloc(). */
struct block {
	alignas(max_align_t) size_t len;
	bool secret;
};

static _Thread_local bool capturing;

static struct block *block_of(void *data)
{
	return (struct block *)data - 1;
}

void *cn_secret_alloc(size_t len)
{
	size_t size = sizeof(struct block) + len;
	struct block *b =
		mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (b == MAP_FAILED) {
		return NULL;
	}
	if (madvise(b, size, MADV_DONTDUMP) != 0) {
		munmap(b, size);
		return NULL;
	}
	(void)mlock(b, size); /* RLIMIT_MEMLOCK may forbid it, which is no reason not to run */
	*b = (struct block){.len = len, .secret = true};
	return b + 1;
}

void cn_secret_free(void *secret)
{
	if (secret != NULL) {
		struct block *b = block_of(secret);

		explicit_bzero(secret, b->len);
		munmap(b, sizeof(*b) + b->len);
	}
}

static void *block_alloc(size_t len, bool secret)
{
	struct block *b;

	if (len == 0 || len > SIZE_MAX - sizeof(*b)) {
		return NULL;
	}
	if (secret) {
		return cn_secret_alloc(len);
	}
	b = malloc(sizeof(*b) + len);
	if (b == NULL) {
		return NULL;
	}
	*b = (struct block){.len = len};
	return b + 1;
}

static void *hook_malloc(size_t len, const char *file, int line)
{
	(void)file;
	(void)line;
	return block_alloc(len, capturing);
}

static void hook_free(void *data, const char *file, int line)
{
	(void)file;
	(void)line;
	if (data == NULL || block_of(data)->secret) {
		cn_secret_free(data);
	} else {
		free(block_of(data));
	}
}

static void *hook_realloc(void *data, size_t len, const char *file, int line)
{
	void *moved;

	if (data == NULL) {
		return hook_malloc(len, file, line);
	}
	moved = block_alloc(len, block_of(data)->secret);
	if (moved != NULL) {
		memcpy(moved, data, CN_MIN(len, block_of(data)->len));
	}
	if (moved != NULL || len == 0) {
		hook_free(data, file, line);
	}
	return moved;
}

bool cn_secret_hook_libcrypto(void)
{
	return CRYPTO_set_mem_functions(hook_malloc, hook_realloc, hook_free) == 1;
}

void cn_secret_capture(bool on)
{
	capturing = on;
}
