/* SPDX-License-Identifier: BSD-3-Clause */
/* The growing queue of bytes; see buffer.h. */
#include "ipc-shm/replication/sessions/buffer.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <stdlib.h>
#include <string.h>

#define CAP_MIN ((size_t)256)

/** Spare room when len bytes are moved, so that each byte moves at most four times. */
static size_t slack(size_t len)
{
	return CN_MIN(len, CN_BUFFER_SPARE / 2 + len / 4);
}

/** Moves the bytes to the start of new memory, or with `cap` of the present. @return false: none */
static bool move(struct cn_buffer *b, size_t cap)
{
	const size_t start = (uintptr_t)b->data % 8;
	uint8_t *memory = cap == b->cap ? b->memory : malloc(cap);

	if (memory == NULL) {
		return false;
	}
	cn_assert(start + b->len <= cap);
	if (b->len != 0) {
		memmove(memory + start, b->data, b->len);
	}
	if (memory != b->memory) {
		free(b->memory);
		b->memory = memory;
		b->cap = cap;
	}
	b->data = memory + start;
	return true;
}

void *cn_buffer_reserve(struct cn_buffer *b, size_t len)
{
	if (b->failed) {
		return NULL;
	}
	if (b->len == 0 || (size_t)(b->data - b->memory) + b->len + len > b->cap) {
		const size_t cap = CN_MAX(CAP_MIN, 8 + b->len + slack(b->len) + len);

		b->failed = !move(b, CN_MAX(cap, b->cap));
	}
	return b->failed ? NULL : b->data + b->len;
}

void cn_buffer_trim(struct cn_buffer *b)
{
	if (b->cap <= cn_buffer_held_max(b->len) || b->failed) {
		return;
	}
	if (b->len == 0 && (uintptr_t)b->data % 8 == 0) {
		cn_buffer_free(b);
	} else {
		(void)move(b, 8 + b->len + b->len / 4); /* or else it keeps its memory */
	}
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
