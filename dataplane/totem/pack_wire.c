/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packing header, table of lengths and group prefix. See pack_wire.h for the contract. A frame may
 * be a chain whose table lies over several pieces. Pure.
 */
#include "dataplane/totem/pack_wire.h"

#include "rings/base/bytes.h"

#include <string.h>

CN_NOINLINE uint16_t cn_pack_wire_word_across(const struct cn_frame *f, uint32_t off)
{
	uint16_t word;

	cn_frame_copy(f, off, &word, sizeof word);
	return word;
}

static uint32_t table_sum(const struct cn_frame *f, uint32_t off, uint32_t count, bool foreign)
{
	uint32_t sum = 0; /* 65,535 lengths of 65,535 do not wrap it */

	if (CN_UNLIKELY(foreign || off + 2 * count > f->len)) {
		for (uint32_t i = 0; i < count; i++) {
			sum += cn_pack_wire_word(f, off + 2 * i, foreign);
		}
		return sum;
	}
	for (size_t i = 0; i < count; i++) {
		uint16_t len;

		memcpy(&len, f->data + off + i * sizeof len, sizeof len);
		sum += len;
	}
	return sum;
}

enum cn_verdict cn_pack_wire_decode(
	const struct cn_frame *f, uint32_t off, bool foreign, struct cn_pack_packet *ret)
{
	uint32_t trailer = cn_packet_has_trailer(f->data, f->len) ? CN_PACKET_TRAILER_LEN : 0;
	uint32_t table = off + CN_PACK_WIRE_HEADER_LEN;
	uint32_t data, sum;
	uint8_t fragments[2];
	uint16_t count;

	cn_assert(off <= f->total);
	if (table + trailer > f->total) {
		return CN_DROP_PACK;
	}
	/* Version and type come first: 0, checked by nobody. */
	cn_frame_copy(f, off + 4, fragments, sizeof fragments);
	count = cn_pack_wire_word(f, off + 6, foreign);
	data = table + 2u * count;
	if (count == 0 || data + trailer > f->total) {
		return CN_DROP_PACK;
	}
	sum = table_sum(f, table, count, foreign);
	if (sum != f->total - trailer - data) {
		return CN_DROP_PACK;
	}
	*ret = (struct cn_pack_packet){.fragmented = fragments[0],
		.continuation = fragments[1],
		.count = count,
		.foreign = foreign,
		.data_len = sum,
		.data_off = data,
		.next_off = data,
		.table_off = table,
		.left = count,
		.frame = f};
	return CN_OK;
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
	cn_wr_u16(&w, lens[0]); /* so that a lone message costs no call of memcpy() */
	cn_wr_copy(&w, lens + 1, (size_t)2 * (count - 1u));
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
