/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decodes and encodes knet's packets; see wire.h.
 */
#include "dataplane/transport/knet/wire.h"

#include "dataplane/transport/address.h"
#include "rings/base/bytes.h"

#define VERSION 1u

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

enum cn_verdict cn_knet_wire_decode(const uint8_t *bytes, uint32_t len, struct cn_knet_packet *ret)
{
	struct cn_rd r = cn_rd_init(bytes, len, false);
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

uint32_t cn_knet_wire_encode(const struct cn_knet_packet *p, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_KNET_PING_LEN);

	cn_wr_u8(&w, VERSION);
	cn_wr_u8(&w, (uint8_t)p->type);
	write_be16(&w, p->node);
	cn_wr_zero(&w, 2);
	if (p->type == CN_KNET_DATA) {
		write_be16(&w, p->data.seq);
		cn_wr_u8(&w, p->data.compression);
		cn_wr_zero(&w, 1);
		cn_wr_u8(&w, p->data.to_all);
		cn_wr_u8(&w, p->data.n_fragments);
		cn_wr_u8(&w, p->data.fragment);
		cn_wr_u8(&w, p->data.channel);
	} else if (p->type == CN_KNET_PING || p->type == CN_KNET_PONG) {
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
