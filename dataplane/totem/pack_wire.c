/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packing header, table of lengths and group prefix. See pack_wire.h for the contract. A frame may
 * be a chain whose table lies over several pieces, so the table is read by a walk along the chain.
 * Pure.
 */
#include "dataplane/totem/pack_wire.h"

#include "rings/base/bytes.h"
#include "rings/base/packet.h"

#include <string.h>

/** Moves a position to the piece of chain that holds its next byte, if there is one. */
static void settle(const struct cn_frame **f, uint32_t *off)
{
	while (*off >= (*f)->len && (*f)->next != NULL) {
		*off -= (*f)->len;
		*f = (*f)->next;
	}
}

/** Reads the next entry of the table, whose bytes have been proven to be there. */
static __attribute__((noinline)) uint16_t table_next_across(struct cn_pack_packet *p)
{
	uint16_t v;
	uint8_t b[2];

	settle(&p->table, &p->table_off);
	cn_assert(p->table_off < p->table->len);
	if (p->table->len - p->table_off >= sizeof v) {
		memcpy(&v, p->table->data + p->table_off, sizeof v);
		p->table_off += (uint32_t)sizeof v;
	} else {
		b[0] = p->table->data[p->table_off++];
		settle(&p->table, &p->table_off);
		cn_assert(p->table_off < p->table->len);
		b[1] = p->table->data[p->table_off++];
		memcpy(&v, b, sizeof v);
	}
	return v;
}

static inline uint16_t table_next(struct cn_pack_packet *p)
{
	uint16_t v;

	if (CN_LIKELY(p->table_off + sizeof v <= p->table->len)) {
		memcpy(&v, p->table->data + p->table_off, sizeof v);
		p->table_off += (uint32_t)sizeof v;
	} else {
		v = table_next_across(p);
	}
	return CN_UNLIKELY(p->foreign) ? __builtin_bswap16(v) : v;
}

/** 65,535 lengths of 65,535 do not wrap the sum. */
static uint32_t table_sum(const struct cn_pack_packet *p)
{
	uint32_t sum = 0;

	if (CN_UNLIKELY(p->foreign || p->data_off > p->table->len)) {
		struct cn_pack_packet walk = *p;

		for (uint32_t i = 0; i < p->count; i++) {
			sum += table_next(&walk);
		}
		return sum;
	}
	for (size_t i = 0; i < p->count; i++) {
		uint16_t len;

		memcpy(&len, p->table->data + p->table_off + i * sizeof len, sizeof len);
		sum += len;
	}
	return sum;
}

enum cn_verdict cn_pack_wire_decode(
	const struct cn_frame *f, uint32_t off, bool foreign, struct cn_pack_packet *ret)
{
	uint8_t head[CN_PACK_WIRE_HEADER_LEN];
	struct cn_pack_packet p;
	struct cn_rd r;
	uint32_t trailer = cn_packet_has_trailer(f->data, f->len) ? CN_PACKET_TRAILER_LEN : 0;
	uint32_t len = cn_frame_len(f);

	cn_assert(off <= len);
	if (len - off < CN_PACK_WIRE_HEADER_LEN + trailer) {
		return CN_DROP_PACK;
	}
	len -= trailer;
	cn_frame_copy(f, off, head, sizeof head);
	r = cn_rd_init(head, sizeof head, foreign);
	cn_rd_skip(&r, 4); /* version and type: 0, checked by nobody */
	p.fragmented = cn_rd_u8(&r);
	p.continuation = cn_rd_u8(&r);
	p.count = cn_rd_u16(&r);
	if (p.count == 0 || len - off - CN_PACK_WIRE_HEADER_LEN < 2u * p.count) {
		return CN_DROP_PACK;
	}
	p.foreign = foreign;
	p.data_off = off + CN_PACK_WIRE_HEADER_LEN + 2u * p.count;
	p.data_len = len - p.data_off;
	p.next_off = p.data_off;
	p.left = p.count;
	p.table = f;
	p.table_off = off + CN_PACK_WIRE_HEADER_LEN;

	if (table_sum(&p) != p.data_len) {
		return CN_DROP_PACK;
	}
	*ret = p;
	return CN_OK;
}

bool cn_pack_wire_next(struct cn_pack_packet *p, uint32_t *ret_off, uint32_t *ret_len)
{
	uint32_t n;

	if (p->left == 0) {
		return false;
	}
	n = table_next(p);
	p->left--;
	*ret_off = p->next_off;
	*ret_len = n;
	p->next_off += n;
	cn_dassert(p->next_off <= p->data_off + p->data_len);
	return true;
}

size_t cn_pack_wire_encode(
	void *dst, uint8_t fragmented, uint8_t continuation, const uint16_t *lens, uint16_t count)
{
	size_t len = CN_PACK_WIRE_HEADER_LEN + (size_t)2 * count;
	struct cn_wr w = cn_wr_init(dst, len);

	cn_assert(count != 0);
	cn_wr_u16(&w, 0);
	cn_wr_u16(&w, 0);
	cn_wr_u8(&w, fragmented);
	cn_wr_u8(&w, continuation);
	cn_wr_u16(&w, count);
	cn_wr_copy(&w, lens, (size_t)2 * count);
	return len;
}

/** The group of ours that a name means, or 0. */
static uint32_t group_of(const uint8_t *name, size_t len)
{
	if (len == 1 && name[0] == 'a') {
		return CN_PACK_GROUP_A;
	}
	if (len == 4 && memcmp(name, "sync", 4) == 0) {
		return CN_PACK_GROUP_SYNC;
	}
	return 0;
}

enum cn_verdict cn_pack_wire_group_decode(
	const void *msg, size_t len, bool foreign, struct cn_pack_body *ret)
{
	struct cn_rd lens = cn_rd_init(msg, len, foreign);
	struct cn_rd names = lens;
	uint32_t n = cn_rd_u16(&lens);
	uint32_t groups = 0;

	if (!cn_rd_ok(&lens) || n == 0 || n > CN_PACK_WIRE_GROUPS_MAX) {
		return CN_DROP_GROUP;
	}
	cn_rd_skip(&names, 2 + (size_t)2 * n);
	for (uint32_t i = 0; i < n; i++) {
		size_t name_len = cn_rd_u16(&lens);
		const uint8_t *name = cn_rd_take(&names, name_len);

		if (name == NULL) {
			return CN_DROP_GROUP;
		}
		groups |= group_of(name, name_len);
	}
	if (groups == 0 || cn_rd_left(&names) > UINT32_MAX) {
		return CN_DROP_GROUP;
	}
	ret->groups = groups;
	ret->len = (uint32_t)cn_rd_left(&names);
	ret->data = cn_rd_take(&names, ret->len);
	return CN_OK;
}

size_t cn_pack_wire_group_encode(void *dst, uint32_t group)
{
	const char *name = group == CN_PACK_GROUP_A ? "a" : "sync";
	size_t name_len = strlen(name);
	struct cn_wr w = cn_wr_init(dst, 4 + name_len);

	cn_assert(group == CN_PACK_GROUP_A || group == CN_PACK_GROUP_SYNC);
	cn_wr_u16(&w, 1);
	cn_wr_u16(&w, (uint16_t)name_len);
	cn_wr_copy(&w, name, name_len);
	return 4 + name_len;
}
