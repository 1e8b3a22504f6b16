/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The functions of spsc_var.h that run for every record, several times on a message's way. Their
 * contracts are in that header, which includes this one.
 */
#ifndef CN_SPSC_VAR_INLINE_H
#define CN_SPSC_VAR_INLINE_H

#include "rings/base/assert.h"
#include "rings/ring/spsc_var.h"

#include <errno.h>
#include <string.h>

/* Takes over the consumer's index. False, for good, if it is none that an honest one can have. */
static inline bool cn_spsc_var_look_released(struct cn_spsc_var_prod *p)
{
	/* Pairs with the release in cn_spsc_var_release(): what was read may be overwritten. */
	uint64_t idx = __atomic_load_n(&p->ctl->released, __ATOMIC_ACQUIRE);

	if (idx < p->released || idx > p->published || idx % CN_SPSC_VAR_ALIGN != 0) {
		p->bad = true;
		return false;
	}
	p->released = idx;
	return true;
}

/* Takes over the producer's index. False, for good, if it is none that an honest one can have. */
static inline bool cn_spsc_var_look_published(struct cn_spsc_var_cons *c)
{
	/* Pairs with the release in cn_spsc_var_publish(): the records are there. */
	uint64_t idx = __atomic_load_n(&c->ctl->published, __ATOMIC_ACQUIRE);

	if (idx < c->published || idx - c->released > c->cap || idx % CN_SPSC_VAR_ALIGN != 0) {
		c->bad = true;
		return false;
	}
	c->published = idx;
	return true;
}

/** @return true if so many bytes are free. Mostly reads nothing shared. @role any (the producer) */
static inline bool cn_spsc_var_has_room(struct cn_spsc_var_prod *p, uint64_t bytes)
{
	return !p->bad &&
	       (p->cap - (p->head - p->released) >= bytes || cn_spsc_var_room(p) >= bytes);
}

/**
 * The cheap test of a poll loop. Whoever gets false goes on with a call that checks the index.
 *
 * @return true if nothing is published behind the cursor, and the ring is sound
 * @role any (the consumer)
 */
static inline bool cn_spsc_var_is_drained(const struct cn_spsc_var_cons *c, uint64_t cursor)
{
	/* relaxed: no record is read on its word */
	return __atomic_load_n(&c->ctl->published, __ATOMIC_RELAXED) == cursor &&
	       c->published == cursor && !c->bad;
}

/** @return true if a trusted producer's records are all released. @role any (the consumer) */
static inline bool cn_spsc_var_is_released(const struct cn_spsc_var_cons *c)
{
	/* relaxed: no record is read on its word */
	return __atomic_load_n(&c->ctl->published, __ATOMIC_RELAXED) == c->released;
}

static inline int cn_spsc_var_claim(struct cn_spsc_var_prod *p, uint32_t len, uint8_t **ret)
{
	uint64_t need = CN_SPSC_VAR_BYTES(len);

	cn_assert(!p->open);
	if (CN_UNLIKELY(p->bad)) {
		return -EPROTO;
	}
	if (CN_UNLIKELY(need > p->cap - (p->head - p->released))) {
		if (need > p->cap) {
			return -EMSGSIZE;
		}
		if (!cn_spsc_var_look_released(p)) {
			return -EPROTO;
		}
		if (need > p->cap - (p->head - p->released)) {
			return -EAGAIN;
		}
	}
	p->open = true;
	p->claimed = len;
	*ret = p->data + (p->head & (p->cap - 1)) + sizeof(struct cn_spsc_var_hdr);
	return 0;
}

/** @return the free space, contiguous, for several records at once. @role any (the producer) */
static inline uint8_t *cn_spsc_var_space(const struct cn_spsc_var_prod *p)
{
	return p->data + (p->head & (p->cap - 1));
}

/** @return a header as one word. With shifts, which the compiler takes out of loops. @role any */
static inline uint64_t cn_spsc_var_word(uint64_t len, uint64_t type, uint64_t flags)
{
	return __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? len | (type << 32 | flags << 48)
							 : len << 32 | (type << 16 | flags);
}

/** Begins a record in the free space. @return its payload. @role any (the producer) */
static inline uint8_t *cn_spsc_var_header_write(
	uint8_t *at, uint32_t len, uint16_t type, uint16_t flags)
{
	/* relaxed: the publication orders it; atomic: a hostile consumer may read at any time */
	__atomic_store_n(
		(uint64_t *)(void *)at, cn_spsc_var_word(len, type, flags), __ATOMIC_RELAXED);
	return at + sizeof(struct cn_spsc_var_hdr);
}

/** Commits the records in the first bytes of the free space. @role any (the producer) */
static inline void cn_spsc_var_commit_space(struct cn_spsc_var_prod *p, uint64_t bytes)
{
	cn_assert(!p->open && bytes <= p->cap - (p->head - p->released));
	p->head += bytes;
}

static inline void cn_spsc_var_commit(
	struct cn_spsc_var_prod *p, uint32_t len, uint16_t type, uint16_t flags)
{
	uint8_t *at = cn_spsc_var_space(p);

	cn_assert(p->open && len <= p->claimed);
	p->head += CN_SPSC_VAR_BYTES(len);
	p->open = false;
	(void)cn_spsc_var_header_write(at, len, type, flags); /* the caller has the payload */
}

static inline uint64_t cn_spsc_var_publish(struct cn_spsc_var_prod *p)
{
	if (CN_LIKELY(p->published != p->head)) {
		p->published = p->head;
		/* Pairs with the acquire in cn_spsc_var_look_published(): the records are there. */
		__atomic_store_n(&p->ctl->published, p->head, __ATOMIC_RELEASE);
	}
	return p->published;
}

/** @return a copy of a published record's header, unchecked. @role any (the consumer) */
static inline struct cn_spsc_var_hdr cn_spsc_var_header_read(const uint8_t *at)
{
	/* Indexes are multiples of the alignment, so that a whole header is there. relaxed: ordered
	 * by the acquire of the index; atomic so that it is read exactly once. */
	uint64_t word = __atomic_load_n((const uint64_t *)(const void *)at, __ATOMIC_RELAXED);
	struct cn_spsc_var_hdr hdr;

	memcpy(&hdr, &word, sizeof hdr);
	return hdr;
}

/**
 * Records of one length often come in runs. Their headers need no new checks, and the CPU need not
 * wait for one to find the next.
 *
 * @return true if the published record at `at` has this header
 * @role any (the consumer)
 */
static inline bool cn_spsc_var_repeats(const uint8_t *at, struct cn_spsc_var_hdr hdr)
{
	/* relaxed: as in cn_spsc_var_header_read() */
	return __atomic_load_n((const uint64_t *)(const void *)at, __ATOMIC_RELAXED) ==
	       cn_spsc_var_word(hdr.len, hdr.type, hdr.flags);
}

static inline int cn_spsc_var_next(
	struct cn_spsc_var_cons *c, uint64_t *cursor, struct cn_spsc_var_rec *ret)
{
	uint64_t at = *cursor;
	const uint8_t *rec = c->data + (at & (c->cap - 1));
	struct cn_spsc_var_hdr hdr;

	cn_assert(at >= c->released && at <= c->published && at % CN_SPSC_VAR_ALIGN == 0);
	if (c->bad || (at == c->published && !cn_spsc_var_look_published(c))) {
		return -EPROTO;
	}
	if (at == c->published) {
		return 0;
	}
	hdr = cn_spsc_var_header_read(rec);
	if (CN_UNLIKELY(CN_SPSC_VAR_BYTES(hdr.len) > c->published - at)) {
		c->bad = true;
		return -EPROTO;
	}
	ret->data = rec + sizeof hdr;
	ret->len = hdr.len;
	ret->type = hdr.type;
	ret->flags = hdr.flags;
	*cursor = at + CN_SPSC_VAR_BYTES(hdr.len);
	return 1;
}

static inline void cn_spsc_var_release(struct cn_spsc_var_cons *c, uint64_t cursor)
{
	if (cursor != c->released) {
		cn_assert(cursor > c->released && cursor <= c->published);
		cn_assert(cursor % CN_SPSC_VAR_ALIGN == 0);
		c->released = cursor;
		/* Pairs with the acquire in cn_spsc_var_look_released(): our reads are done. */
		__atomic_store_n(&c->ctl->released, cursor, __ATOMIC_RELEASE);
	}
}

static inline uint64_t cn_spsc_var_pending(struct cn_spsc_var_cons *c, uint64_t cursor)
{
	cn_assert(cursor >= c->released && cursor <= c->published);
	if (c->bad || !cn_spsc_var_look_published(c)) {
		return 0;
	}
	return c->published - cursor;
}

#endif
