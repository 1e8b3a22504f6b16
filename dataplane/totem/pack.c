/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages to packets. See pack.h; the way back is in unpack.c. The table of lengths stands in
 * front of the pieces, and how many there will be shows only at the end: the pieces are written
 * where they lie if there are as many as in the packet before, which under load they nearly always
 * are, and moved if not.
 */
#include "dataplane/totem/pack.h"

#include "dataplane/totem/pack_wire.h"
#include "rings/base/assert.h"

#include <string.h>

/** The table of an interleaved packet has an entry for so many bytes. */
#define INTERLEAVED_BYTES 64u

/** A packet in the making. */
struct making {
	uint8_t *dst;
	uint32_t cap;
	uint32_t reserve; /**< entries for which the table has room; the pieces begin behind it */
	uint32_t count;   /**< pieces so far */
	uint32_t fill;    /**< bytes of pieces so far */
	bool safe;        /**< the guarantee of all its pieces */
};

static uint32_t table_end(uint32_t entries)
{
	return CN_PACK_WIRE_HEADER_LEN + 2u * entries;
}

/** Changes the number of entries for which the table has room. */
static void make_room(struct making *k, uint32_t entries)
{
	if (entries != k->reserve) {
		memmove(k->dst + table_end(entries), k->dst + table_end(k->reserve), k->fill);
		k->reserve = entries;
	}
}

/** Copies n bytes of a message from off on; off + n is within it. */
static void copy_out(uint8_t *dst, const struct cn_out *m, uint32_t off, uint32_t n)
{
	if (off < m->head_len) {
		uint32_t k = CN_MIN(n, m->head_len - off);

		memcpy(dst, m->head + off, k);
		dst += k;
		n -= k;
		off += k;
	}
	if (n != 0) {
		memcpy(dst, m->body + (off - m->head_len), n);
	}
}

/** Appends as much of m, from off on, as fits; returns how much. */
static uint32_t append(struct making *k, uint16_t *lens, const struct cn_out *m, uint32_t off)
{
	uint32_t want = k->count + 1;
	uint32_t used = table_end(want) + k->fill;
	uint32_t n;

	if (used >= k->cap || want > CN_PACK_PIECES) {
		return 0;
	}
	cn_assert(off < m->head_len + m->body_len); /* it is the message that was begun */
	n = CN_MIN(m->head_len + m->body_len - off, k->cap - used);
	if (want > k->reserve && used + n + want <= k->cap) {
		make_room(k, want + want / 2);
	} else if (want > k->reserve || table_end(k->reserve) + k->fill + n > k->cap) {
		make_room(k, want);
	}
	copy_out(k->dst + table_end(k->reserve) + k->fill, m, off, n);
	lens[k->count] = (uint16_t)n;
	k->count = want;
	k->fill += n;
	return n;
}

/**
 * append() for the usual case: a message that is not begun and fits whole, in a table that
 * has room for it.
 *
 * @return false: it is another case, and nothing has changed
 */
static inline bool append_whole(struct making *k, struct cn_pack_tx *tx, const struct cn_out *m)
{
	uint32_t len = m->head_len + m->body_len;
	uint32_t at = table_end(k->reserve) + k->fill;

	if (tx->off != 0 || k->count >= CN_MIN(k->reserve, CN_PACK_PIECES) || at + len > k->cap) {
		return false;
	}
	if (m->head_len >= 4 && m->head_len <= 8) { /* a short header, without a call */
		memcpy(k->dst + at, m->head, 4);
		memcpy(k->dst + at + m->head_len - 4, m->head + m->head_len - 4, 4);
	} else {
		memcpy(k->dst + at, m->head, m->head_len);
	}
	if (m->body_len != 0) {
		memcpy(k->dst + at + m->head_len, m->body, m->body_len);
	}
	tx->lens[k->count++] = (uint16_t)len;
	k->fill += len;
	return true;
}

/** Ends a message, and lets the source add more. @return how many it added */
static inline uint32_t append_batch(
	struct making *k, struct cn_pack_tx *tx, const struct cn_pack_source *src)
{
	uint32_t at = table_end(k->reserve) + k->fill;
	uint32_t max = CN_MIN(k->reserve, CN_PACK_PIECES) - k->count;
	struct cn_batch_space space;

	if (max == 0 || src->set == CN_OUT_SYNC || src->ops->done_batch == NULL) {
		src->ops->done(src->env, src->set);
		return 0;
	}
	space = (struct cn_batch_space){.data = k->dst + at,
		.lens = tx->lens + k->count,
		.cap = k->cap - at,
		.max = max,
		.marked = src->set == CN_OUT_MARKED};
	src->ops->done_batch(src->env, &space);
	k->count += space.n;
	k->fill += space.bytes;
	return space.n;
}

/** Has m to wait for a frame that holds all of it? */
static bool waits_for_next(const struct making *k, const struct cn_out *m, uint32_t off)
{
	return k->count != 0 && m->whole && off == 0 &&
	       table_end(k->count + 1) + k->fill + m->head_len + m->body_len > k->cap;
}

void cn_pack_tx_init(struct cn_pack_tx *tx)
{
	tx->off = 0;
	tx->guess = 1;
	tx->passed = false;
	tx->cont = 0;
	tx->alone = false;
}

void cn_pack_tx_restart(struct cn_pack_tx *tx)
{
	tx->off = 0;
	tx->cont = 0;
	tx->alone = false;
}

void cn_pack_tx_alone(struct cn_pack_tx *tx)
{
	tx->alone = tx->off != 0;
}

/** Numbers count along one message; they are 1 to 255. */
static uint8_t next_fragment(uint8_t number)
{
	return number == UINT8_MAX ? 1 : number + 1;
}

bool cn_pack_fill_inner(struct cn_pack_tx *tx, const struct cn_out *m, uint8_t *dst, uint32_t cap)
{
	const uint16_t len = (uint16_t)(cap - CN_PACK_WIRE_SINGLE_AT);
	const uint32_t off = tx->off;
	const uint8_t cont = tx->cont;

	cn_dassert(off != 0 && cont != 0 && cap >= 16);
	if (off < m->head_len || off + len >= m->head_len + m->body_len) {
		return false;
	}
	tx->off = off + len;
	tx->cont = next_fragment(cont);
	tx->guess = 1;
	dst += cn_pack_wire_encode(dst, tx->cont, cont, &len, 1);
	memcpy(dst, m->body + (off - m->head_len), len);
	return true;
}

void cn_pack_fill_interleaved(struct cn_pack_tx *tx, const struct cn_pack_source *src, uint8_t *dst,
	uint32_t cap, struct cn_pack_filled *ret)
{
	const uint32_t max = CN_MIN(cap / INTERLEAVED_BYTES + 1, CN_PACK_PIECES);
	struct cn_batch_space space = {.data = dst + table_end(max),
		.lens = tx->lens,
		.cap = cap - table_end(max),
		.max = max,
		.marked = src->set == CN_OUT_MARKED};

	cn_dassert(cap >= 16 && tx->off != 0);
	*ret = (struct cn_pack_filled){.safe = src->ops->interleave(src->env, &space)};
	if (space.n != 0) {
		memmove(dst + table_end(space.n), space.data, space.bytes);
		(void)cn_pack_wire_encode(dst, 0, 0, tx->lens, (uint16_t)space.n);
		ret->len = table_end(space.n) + space.bytes;
		ret->n_done = space.n;
	}
}

void cn_pack_fill(struct cn_pack_tx *tx, const struct cn_pack_source *src, uint8_t *dst,
	uint32_t cap, struct cn_pack_filled *ret)
{
	struct making k = {.dst = dst, .cap = cap};
	uint8_t cont = tx->cont;
	uint8_t frag = 0;

	cn_dassert(cap >= 16 && (tx->off != 0) == (cont != 0));
	*ret = (struct cn_pack_filled){0};
	k.reserve = table_end(tx->guess) < cap / 2 ? tx->guess : 1;
	for (;;) {
		const struct cn_out *m = src->ops->next(src->env, src->set);
		uint32_t n;

		if (m == NULL || (k.count != 0 && m->safe != k.safe)) {
			ret->drained = m == NULL;
			break;
		}
		k.safe = m->safe;
		if (append_whole(&k, tx, m)) {
			ret->n_done += 1 + append_batch(&k, tx, src);
			continue;
		}
		if (waits_for_next(&k, m, tx->off)) {
			break;
		}
		cn_dassert(m->head_len != 0 && m->head_len + m->body_len <= CN_PACK_MSG_MAX);
		n = append(&k, tx->lens, m, tx->off);
		if (n == 0) {
			break;
		}
		tx->off += n;
		if (tx->off < m->head_len + m->body_len) {
			frag = k.count == 1 ? next_fragment(cont) : 1;
			break;
		}
		tx->off = 0;
		if (tx->alone) {
			tx->alone = false;
			ret->n_done++;
			src->ops->done(src->env, src->set);
			break;
		}
		ret->n_done += 1 + append_batch(&k, tx, src);
	}
	if (k.count == 0) {
		return;
	}
	make_room(&k, k.count);
	(void)cn_pack_wire_encode(
		dst, frag, cont, tx->lens, (uint16_t)k.count); /* its length is known */
	tx->cont = frag;
	tx->guess = k.count;
	ret->safe = k.safe;
	ret->len = table_end(k.count) + k.fill;
	cn_dassert(ret->len <= cap);
}
