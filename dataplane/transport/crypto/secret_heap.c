/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The allocator through which libcrypto gets secret memory. libcrypto's own secure heap does not
 * serve: its cipher contexts are not taken from there.
 */
#include "dataplane/transport/crypto/secret.h"

#include "rings/base/bits.h"

#include <openssl/crypto.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

/* Precedes every block. */
struct block {
	alignas(max_align_t) size_t len;
	bool secret;
};

static _Thread_local bool capturing;

static struct block *block_of(void *data)
{
	return (struct block *)data - 1;
}

static void *block_alloc(size_t len, bool secret)
{
	struct block *b;

	if (len == 0 || len > SIZE_MAX - sizeof(*b)) {
		return NULL;
	}
	b = secret ? cn_secret_alloc(sizeof(*b) + len) : malloc(sizeof(*b) + len);
	if (b == NULL) {
		return NULL;
	}
	*b = (struct block){.len = len, .secret = secret};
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
	if (data == NULL) {
		return;
	}
	if (block_of(data)->secret) {
		cn_secret_free(block_of(data), sizeof(struct block) + block_of(data)->len);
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
