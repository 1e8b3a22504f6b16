/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A queue of bytes that grows on demand and is contiguous. Each byte keeps its alignment to 8, and
 * stays in place until the buffer next grows or is trimmed, even if the byte is consumed.
 */
#ifndef CN_BUFFER_H
#define CN_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Memory that a trimmed buffer may keep, however short it is [bytes]. */
#define CN_BUFFER_SPARE ((size_t)8192)

/** All zero is an empty one. */
struct cn_buffer {
	uint8_t *data; /**< [len] */
	size_t len;
	uint8_t *memory;
	size_t cap;
	bool failed; /**< memory was short, so bytes are missing and no more are taken */
};

/** @return room for len bytes behind the data, which `len` does not count; or NULL. @role owner */
void *cn_buffer_reserve(struct cn_buffer *b, size_t len);

/** Appends, unless the buffer fails. @role owner */
void cn_buffer_add(struct cn_buffer *b, const void *data, size_t len);

/** Appends a header, data, and zeros up to a multiple of 8; all or nothing. @role owner */
void cn_buffer_add_record(
	struct cn_buffer *b, const void *head, size_t head_len, const void *data, size_t len);

/** Drops bytes from the front. @role owner */
void cn_buffer_consume(struct cn_buffer *b, size_t len);

/** Drops all bytes; the next is aligned. @role owner */
void cn_buffer_clear(struct cn_buffer *b);

/** Gives back the memory beyond cn_buffer_held_max(). @role owner */
void cn_buffer_trim(struct cn_buffer *b);

/** @return the most memory of a trimmed buffer with len bytes [bytes]. @role any */
static inline size_t cn_buffer_held_max(size_t len)
{
	return CN_BUFFER_SPARE + len + len / 2;
}

/** Frees the memory, and leaves an empty buffer. @role owner */
void cn_buffer_free(struct cn_buffer *b);

/** @role any */
static inline size_t cn_buffer_padded(size_t len)
{
	return (len + 7) & ~(size_t)7;
}

#endif
