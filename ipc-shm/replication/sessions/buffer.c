/* SPDX-License-Identifier: BSD-3-Clause */
/* The growing queue of bytes; see buffer.h. */
#include "ipc-shm/replication/sessions/buffer.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <stdlib.h>
#include <string.h>

#define CAP_MIN ((size_t)256)

void *cn_buffer_reserve(struct cn_buffer *b, size_t len)
{
	const size_t start = b->memory != NULL ? (size_t)(b->data - b->memory) : 0;
	/* Room for as much again as is moved, so that each byte moves about once. */
	const size_t cap = CN_MAX(CAP_MIN, start % 8 + 2 * b->len + len);
	uint8_t *memory = b->memory;

	if (b->failed) {
		return NULL;
	}
	if (memory != NULL && b->len != 0 && start + b->len + len <= b->cap) {
		return b->data + b->len;
	}
	if (memory == NULL || cap > b->cap) {
		memory = malloc(cap);
	}
	if (memory == NULL) {
		b->failed = true;
		return NULL;
	}
	if (b->len != 0) {
		memmove(memory + start % 8, b->data, b->len);
	}
	if (memory != b->memory) {
		free(b->memory);
		b->memory = memory;
		b->cap = cap;
	}
	b->data = memory + start % 8;
	return b->data + b->len;
}

void cn_buffer_add(struct cn_buffer *b, const void *data, size_t len)
{
	void *room = len != 0 ? cn_buffer_reserve(b, len) : NULL;

	if (room != NULL) {
		memcpy(room, data, len);
		b->len += len;
	}
}

void cn_buffer_add_record(
	struct cn_buffer *b, const void *head, size_t head_len, const void *data, size_t len)
{
	const size_t size = head_len + cn_buffer_padded(len);
	uint8_t *room = cn_buffer_reserve(b, size);

	if (room == NULL) {
		return;
	}
	memcpy(room, head, head_len);
	if (len != 0) {
		memset(room + size - 8, 0, 8);
		memcpy(room + head_len, data, len);
	}
	b->len += size;
}

void cn_buffer_consume(struct cn_buffer *b, size_t len)
{
	cn_assert(len <= b->len);
	if (len != 0) {
		b->data += len;
		b->len -= len;
	}
}

void cn_buffer_clear(struct cn_buffer *b)
{
	*b = (struct cn_buffer){.data = b->memory, .memory = b->memory, .cap = b->cap};
}

void cn_buffer_free(struct cn_buffer *b)
{
	free(b->memory);
	*b = (struct cn_buffer){0};
}
