/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Batches: consecutive messages of one frame, which the layers between a frame and a client's queue
 * handle with one call. A batch is an offer. A layer that declines gets the same messages one by
 * one, so every rare case, and every error, is handled there only.
 */
#ifndef CN_BATCH_H
#define CN_BATCH_H

#include "rings/base/assert.h"
#include "rings/base/msg.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** A part of a message. */
struct cn_fragment {
	const uint8_t *data; /**< any alignment */
	uint32_t len;        /**< [bytes] */
};

/** Messages that end in one frame, in host order and in our own memory. Lives for the call. */
struct cn_batch {
	/** [n_fragments] what earlier frames had of the first message */
	const struct cn_fragment *fragments;
	uint32_t n_fragments;
	uint32_t fragments_len; /**< of all fragments [bytes] */
	const uint8_t *data;    /**< what this frame has of each message, back to back */
	const uint8_t *lens;    /**< [n] their lengths; see cn_batch_len() */
	uint32_t n;             /**< at least 1; the taker lowers it to those that it has taken */
	uint32_t bytes;         /**< set by the taker: of those messages, fragments included */
	uint32_t node;          /**< the sender */
	uint32_t seq;           /**< of the frame */
	bool safe;
};

/** @return the bytes that message i has at `data`. @role any */
static inline uint32_t cn_batch_len(const struct cn_batch *b, size_t i)
{
	uint16_t len;

	memcpy(&len, b->lens + i * sizeof len, sizeof len);
	return len;
}

/** The free space of a frame that is being built, for whole messages of its guarantee. */
struct cn_batch_space {
	uint8_t *data;  /**< [cap] for the messages, back to back */
	uint16_t *lens; /**< [max] for their lengths */
	uint32_t cap;   /**< [bytes] at most UINT16_MAX */
	uint32_t max;
	bool marked;    /**< only for messages that the source has marked */
	uint32_t n;     /**< messages that were put there; 0 at first */
	uint32_t bytes; /**< of those; 0 at first */
};

/** Appends a message that is known to fit. @role any */
static inline void cn_batch_space_put(struct cn_batch_space *space, const struct cn_out *m)
{
	const uint32_t len = m->head_len + m->body_len;

	cn_assert(space->n < space->max && len <= space->cap - space->bytes);
	if (m->head_len != 0) {
		memcpy(space->data + space->bytes, m->head, m->head_len);
	}
	if (m->body_len != 0) {
		memcpy(space->data + space->bytes + m->head_len, m->body, m->body_len);
	}
	space->lens[space->n++] = (uint16_t)len;
	space->bytes += len;
}

#endif
