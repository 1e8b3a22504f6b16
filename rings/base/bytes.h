/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Cursors over bytes. A reader checks every step against its end and keeps the first error; a
 * writer fills a buffer whose size the caller has computed. All reads and writes are unaligned. The
 * reader turns foreign byte order into host order if told so; writers always write host order, as
 * Totem senders do.
 */
#ifndef CN_BYTES_H
#define CN_BYTES_H

#include "rings/base/assert.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** A bounds-checked reader with a sticky error. Treat its fields as private. */
struct cn_rd {
	const uint8_t *p; /**< next byte */
	size_t left;      /**< [bytes] a count, so that checks of a constant length compile away */
	bool swap;        /**< the bytes are in the other byte order */
	bool bad;         /**< some read went past the end; all later ones yield 0 */
};

/** Starts reading len bytes at data. swap: values are in the other byte order. */
static inline struct cn_rd cn_rd_init(const void *data, size_t len, bool swap)
{
	return (struct cn_rd){.p = (const uint8_t *)data, .left = len, .swap = swap, .bad = false};
}

/** True while no read went past the end. */
static inline bool cn_rd_ok(const struct cn_rd *r)
{
	return !r->bad;
}

/** Bytes left [bytes]; 0 after an error. */
static inline size_t cn_rd_left(const struct cn_rd *r)
{
	return r->bad ? 0 : r->left;
}

/** Takes n bytes; returns them in place, or NULL (and marks the error) if fewer are left. */
static inline const uint8_t *cn_rd_take(struct cn_rd *r, size_t n)
{
	const uint8_t *p = r->p;
	if (r->bad || r->left < n) {
		r->bad = true;
		return NULL;
	}
	r->p = p + n;
	r->left -= n;
	return p;
}

/** Skips n bytes. */
static inline void cn_rd_skip(struct cn_rd *r, size_t n)
{
	(void)cn_rd_take(r, n); /* the error is sticky */
}

/** Copies n bytes to dst; zeroes dst if fewer are left. */
static inline void cn_rd_copy(struct cn_rd *r, void *dst, size_t n)
{
	const uint8_t *p = cn_rd_take(r, n);
	if (p != NULL) {
		memcpy(dst, p, n);
	} else {
		memset(dst, 0, n);
	}
}

static inline uint8_t cn_rd_u8(struct cn_rd *r)
{
	const uint8_t *p = cn_rd_take(r, 1);
	return p != NULL ? *p : 0;
}

static inline uint16_t cn_rd_u16(struct cn_rd *r)
{
	uint16_t v;
	cn_rd_copy(r, &v, sizeof v);
	return r->swap ? __builtin_bswap16(v) : v;
}

static inline uint32_t cn_rd_u32(struct cn_rd *r)
{
	uint32_t v;
	cn_rd_copy(r, &v, sizeof v);
	return r->swap ? __builtin_bswap32(v) : v;
}

static inline uint64_t cn_rd_u64(struct cn_rd *r)
{
	uint64_t v;
	cn_rd_copy(r, &v, sizeof v);
	return r->swap ? __builtin_bswap64(v) : v;
}

/** A writer into a buffer that the caller has sized; running over is a bug of ours (asserted). */
struct cn_wr {
	uint8_t *p;   /**< next byte */
	uint8_t *end; /**< first byte that may not be written */
};

/** Starts writing at most cap bytes at data. */
static inline struct cn_wr cn_wr_init(void *data, size_t cap)
{
	uint8_t *p = (uint8_t *)data;
	return (struct cn_wr){.p = p, .end = p + cap};
}

/** Room for n bytes, to be filled by the caller. */
static inline uint8_t *cn_wr_room(struct cn_wr *w, size_t n)
{
	uint8_t *p = w->p;
	cn_assert((size_t)(w->end - p) >= n);
	w->p = p + n;
	return p;
}

/** Appends n bytes of src. */
static inline void cn_wr_copy(struct cn_wr *w, const void *src, size_t n)
{
	if (n != 0) {
		memcpy(cn_wr_room(w, n), src, n);
	}
}

/** Appends n zero bytes. */
static inline void cn_wr_zero(struct cn_wr *w, size_t n)
{
	memset(cn_wr_room(w, n), 0, n);
}

static inline void cn_wr_u8(struct cn_wr *w, uint8_t v)
{
	*cn_wr_room(w, 1) = v;
}

static inline void cn_wr_u16(struct cn_wr *w, uint16_t v)
{
	memcpy(cn_wr_room(w, sizeof v), &v, sizeof v);
}

static inline void cn_wr_u32(struct cn_wr *w, uint32_t v)
{
	memcpy(cn_wr_room(w, sizeof v), &v, sizeof v);
}

static inline void cn_wr_u64(struct cn_wr *w, uint64_t v)
{
	memcpy(cn_wr_room(w, sizeof v), &v, sizeof v);
}

#endif
