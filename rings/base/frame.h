/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A frame: the bytes of one Totem message in a buffer of a pool. Transports fill and send frames,
 * the ordering core keeps them in its window, the planes pass them to each other by pointer. Nobody
 * copies a frame to hand it on.
 *
 * Ownership. A frame has exactly one owner at a time. An interface that "takes" a frame ends the
 * caller's ownership; one that "lends" a frame gives it back by a stated event. `home` names the
 * plane whose pool the memory belongs to; only that plane puts it back into the pool.
 *
 * Chains. A message longer than a buffer goes on in `next`; `len` is the length of one piece,
 * `total` (first piece only) that of the message. The first piece holds CN_FRAME_HEAD_MIN bytes or
 * more: headers are read in place. Everything built here to be sent first is one piece.
 */
#ifndef CN_FRAME_H
#define CN_FRAME_H

#include "rings/base/assert.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** What a UDP datagram can carry [bytes]. Only over knet is a message longer, up to 65536. */
#define CN_FRAME_MAX 65507u

/** What recovery puts in front of an old ring's message to send it again [bytes]. */
#define CN_FRAME_ENCAPSULATION 45u

/** Smallest useful limit for the length of our messages: a header and some payload. */
#define CN_FRAME_MCAST_MIN 128u

/** The first piece of a chain holds at least this, or all: every header up to the payload. */
#define CN_FRAME_HEAD_MIN 128u

/** The plane that a frame's memory belongs to. */
enum cn_plane { CN_PLANE_DATA, CN_PLANE_CONTROL };

/** One piece of a message. */
struct cn_frame {
	uint8_t *data;         /**< first byte; may be moved forward to strip a header */
	uint32_t len;          /**< bytes of this piece at data */
	uint32_t total;        /**< bytes of the whole chain; set in its first piece */
	struct cn_frame *next; /**< following piece, or NULL */
	uint32_t cap;          /**< bytes of the buffer behind buf */
	uint8_t home;          /**< enum cn_plane: whose pool */
	uint8_t link;          /**< number of the link it came in by */
	uint16_t flags;        /**< CN_FRAME_* */
	uint32_t refs;         /**< holders within the owning plane; the last one puts it back */
	uint32_t idx;          /**< index in its pool, for checks */
	uint8_t *buf;          /**< the buffer itself */
	void *priv;            /**< transport's own (an mbuf, a work request) */
};

/** The frame has been on a wire: received or sent. Set by transports that have several links. */
#define CN_FRAME_WIRED 0x1u
/** The piece lies on the heap, where no device can reach it (cn_pool_spill()). */
#define CN_FRAME_SPILLED 0x2u

/** Whether a piece is a buffer of the data plane's pool, which a device can send without a copy. */
static inline bool cn_frame_is_for_device(const struct cn_frame *f)
{
	return f->home == CN_PLANE_DATA && (f->flags & CN_FRAME_SPILLED) == 0;
}

/** Bytes of the whole message. */
static inline uint32_t cn_frame_len(const struct cn_frame *f)
{
	return f->total;
}

/** cn_frame_copy() beyond the first piece. Most frames have no other. It must stay `inline`, or an
 * engine that is built without optimization would need cn_assert_fail() for it. */
static inline __attribute__((cold)) void cn_frame_copy_across(
	const struct cn_frame *f, uint32_t off, uint8_t *out, uint32_t n)
{
	while (n != 0) {
		if (off >= f->len) {
			off -= f->len;
			f = f->next;
			cn_assert(f != NULL);
			continue;
		}
		uint32_t k = f->len - off < n ? f->len - off : n;
		memcpy(out, f->data + off, k);
		out += k;
		n -= k;
		off += k;
	}
}

/**
 * Copies n bytes of the message, from offset off, across its pieces.
 *
 * @param f   first piece; off + n <= cn_frame_len(f)
 * @param dst [n bytes]
 */
static inline void cn_frame_copy(const struct cn_frame *f, uint32_t off, void *dst, uint32_t n)
{
	cn_assert(off <= f->total && n <= f->total - off);
	if (__builtin_expect(n != 0 && off + n <= f->len, 1)) {
		memcpy(dst, f->data + off, n); /* without a call, if n is a constant */
	} else {
		cn_frame_copy_across(f, off, (uint8_t *)dst, n);
	}
}

/**
 * Writes n bytes into the message, at offset off, across its pieces.
 *
 * @param f   first piece; off + n <= cn_frame_len(f)
 * @param src [n bytes]
 * @role owner of f
 */
static inline void cn_frame_fill(struct cn_frame *f, uint32_t off, const void *src, uint32_t n)
{
	const uint8_t *in = (const uint8_t *)src;

	cn_assert(off <= f->total && n <= f->total - off);
	while (n != 0) {
		if (off >= f->len) {
			off -= f->len;
			f = f->next;
			cn_assert(f != NULL);
			continue;
		}
		uint32_t k = f->len - off < n ? f->len - off : n;
		memcpy(f->data + off, in, k);
		in += k;
		n -= k;
		off += k;
	}
}

#endif
