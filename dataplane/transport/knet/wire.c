/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decodes and encodes knet's packets; see wire.h.
 */
#include "dataplane/transport/knet/wire.h"

#include "dataplane/transport/address.h"
#include "rings/base/bytes.h"

#include <endian.h>

#define VERSION 1u

#define FLAGS_AT     5u
#define FLAG_TRAILER 0x80u

static uint16_t read_be16(struct cn_rd *r)
{
	uint32_t high = cn_rd_u8(r);

	return (uint16_t)(high << 8 | cn_rd_u8(r));
}

static void write_be16(struct cn_wr *w, uint16_t v)
{
	cn_wr_u8(w, (uint8_t)(v >> 8));
	cn_wr_u8(w, (uint8_t)v);
}

static enum cn_verdict decode_data(struct cn_rd *r, struct cn_knet_data *d)
{
	d->seq = read_be16(r);
	d->compression = cn_rd_u8(r);
	cn_rd_skip(r, 1);
	d->to_all = cn_rd_u8(r) != 0;
	d->n_fragments = cn_rd_u8(r);
	d->fragment = cn_rd_u8(r);
	d->channel = cn_rd_u8(r);
	d->len = (uint32_t)cn_rd_left(r);
	d->payload = cn_rd_take(r, d->len);
	if (d->len == 0) {
		return CN_DROP_SHORT;
	}
	if (d->len > CN_KNET_MESSAGE_MAX) {
		return CN_DROP_LONG;
	}
	if (d->n_fragments == 0 || d->n_fragments > CN_KNET_FRAGMENTS_MAX ||
		d->fragment > d->n_fragments || (d->fragment == 0 && d->n_fragments > 1) ||
		d->channel >= CN_KNET_CHANNELS) {
		return CN_DROP_FIELD;
	}
	return CN_OK;
}

/**
 * libknet echoes the flag in a pong or reply, but never more than the bare packet: so the length
 * has a say too.
 *
 * @return the packet's length without its trailer
 */
static uint32_t decode_trailer(const uint8_t *bytes, uint32_t len, struct cn_knet_packet *ret)
{
	uint64_t words[2];

	ret->trailer = (struct cn_knet_trailer){0};
	ret->has_trailer = len >= CN_KNET_PROBE_LEN + CN_KNET_TRAILER &&
			   (bytes[FLAGS_AT] & FLAG_TRAILER) != 0 &&
			   (bytes[1] != CN_KNET_PONG || len != CN_KNET_PING_LEN);
	if (!ret->has_trailer) {
		return len;
	}
	memcpy(words, bytes + len - CN_KNET_TRAILER, sizeof(words));
	words[0] = be64toh(words[0]);
	words[1] = be64toh(words[1]);
	ret->trailer = (struct cn_knet_trailer){.epoch = words[0] >> 24,
		.to = (uint32_t)(words[0] << 8 | words[1] >> 56),
		.counter = words[1] & CN_KNET_COUNTER_MAX};
	return len - CN_KNET_TRAILER;
}

enum cn_verdict cn_knet_wire_decode(const uint8_t *bytes, uint32_t len, struct cn_knet_packet *ret)
{
	struct cn_rd r = cn_rd_init(bytes, decode_trailer(bytes, len, ret), false);
	uint8_t version = cn_rd_u8(&r);
	uint8_t type = cn_rd_u8(&r);

	ret->node = read_be16(&r);
	cn_rd_skip(&r, 2);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	if (version != VERSION) {
		return CN_DROP_VERSION;
	}
	ret->type = (enum cn_knet_type)type;
	ret->link = type == CN_KNET_DATA ? 0 : cn_rd_u8(&r);
	switch (type) {
	case CN_KNET_DATA:
		return decode_data(&r, &ret->data);
	case CN_KNET_PING:
	case CN_KNET_PONG:
		cn_rd_copy(&r, ret->ping.echo, sizeof ret->ping.echo);
		ret->ping.seq = read_be16(&r);
		ret->ping.periodic = cn_rd_u8(&r) != 0;
		ret->ping.offer_len = (uint32_t)cn_rd_left(&r);
		ret->ping.offer = cn_rd_take(&r, ret->ping.offer_len);
		break;
	case CN_KNET_PROBE:
	case CN_KNET_PROBE_REPLY:
		ret->probe_id = read_be16(&r);
		break;
	default:
		return CN_DROP_TYPE;
	}
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	return ret->link < CN_LINKS_MAX ? CN_OK : CN_DROP_FIELD;
}

void cn_knet_wire_encode_data(uint16_t node, const struct cn_knet_data *d, uint8_t *dst)
{
	const uint16_t words[] = {
		htobe16(VERSION << 8 | CN_KNET_DATA), htobe16(node), 0, htobe16(d->seq)};

	memcpy(dst, words, sizeof words);
	dst += sizeof words;
	*dst++ = d->compression;
	*dst++ = 0;
	*dst++ = d->to_all;
	*dst++ = d->n_fragments;
	*dst++ = d->fragment;
	*dst = d->channel;
}

uint32_t cn_knet_wire_encode(const struct cn_knet_packet *p, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_KNET_PING_LEN);

	if (p->type == CN_KNET_DATA) {
		cn_knet_wire_encode_data(p->node, &p->data, dst);
		return CN_KNET_DATA_LEN;
	}
	cn_wr_u8(&w, VERSION);
	cn_wr_u8(&w, (uint8_t)p->type);
	write_be16(&w, p->node);
	cn_wr_zero(&w, 2);
	if (p->type == CN_KNET_PING || p->type == CN_KNET_PONG) {
		cn_wr_u8(&w, p->link);
		cn_wr_copy(&w, p->ping.echo, sizeof p->ping.echo);
		write_be16(&w, p->ping.seq);
		cn_wr_u8(&w, p->ping.periodic);
	} else {
		cn_wr_u8(&w, p->link);
		write_be16(&w, p->probe_id);
	}
	return (uint32_t)(w.p - dst);
}

uint32_t cn_knet_wire_add_trailer(uint8_t *packet, uint32_t len, const struct cn_knet_trailer *t)
{
	const uint64_t words[] = {
		htobe64(t->epoch << 24 | t->to >> 8), htobe64((uint64_t)t->to << 56 | t->counter)};

	_Static_assert(sizeof(words) == CN_KNET_TRAILER, "epoch 5, receivers 4, counter 7 bytes");
	packet[FLAGS_AT] = FLAG_TRAILER;
	memcpy(packet + len, words, sizeof(words));
	return len + CN_KNET_TRAILER;
}
