/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The PARK packet and a frame's trailer, from bytes to their struct and back; see park_wire.h.
 */
#include "dataplane/totem/park_wire.h"

#include "dataplane/totem/ring.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

enum cn_verdict cn_park_wire_decode(const void *data, size_t len, struct cn_park_packet *ret)
{
	struct cn_wire_header h;
	struct cn_park_packet m;
	struct cn_rd r;
	enum cn_verdict v = cn_wire_header_decode(data, len, &h);

	if (v != CN_OK) {
		return v;
	}
	if (h.type != CN_WIRE_HOLD_CANCEL || h.encapsulated != CN_PACKET_PARK) {
		return CN_DROP_TYPE;
	}
	r = cn_rd_init(data, len, h.foreign);
	cn_rd_skip(&r, CN_WIRE_HEADER_LEN);
	m.nodeid = h.nodeid;
	m.target = h.target;
	m.ring.rep = cn_rd_u32(&r);
	m.ring.seq = cn_rd_u64(&r);
	m.flags = cn_rd_u32(&r);
	m.token_seq = cn_rd_u32(&r);
	m.seq = cn_rd_u32(&r);
	m.aru = cn_rd_u32(&r);
	m.stable = cn_rd_u32(&r);
	m.stamp = cn_rd_u32(&r);
	m.echo = cn_rd_u32(&r);
	m.n_missing = cn_rd_u32(&r);
	if (m.n_missing > CN_WIRE_RTR_MAX) {
		return CN_DROP_COUNT;
	}
	for (uint32_t i = 0; i < m.n_missing; i++) {
		m.missing[i] = cn_rd_u32(&r);
	}
	m.offer = NULL;
	m.offer_len = (m.flags & CN_PARK_OFFER) != 0 ? cn_rd_u32(&r) : 0;
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	if ((m.flags & CN_PARK_OFFER) != 0) {
		if (m.offer_len == 0 || m.offer_len > CN_OFFER_MAX ||
			m.offer_len != cn_rd_left(&r)) {
			return CN_DROP_FIELD;
		}
		/* A frame has one byte order, and the holder writes its header. */
		m.offer = h.foreign ? NULL : (const uint8_t *)data + len - m.offer_len;
	}
	*ret = m;
	return CN_OK;
}

void cn_park_wire_encode(const struct cn_park_packet *m, void *dst)
{
	struct cn_wr w = cn_wr_init(dst, cn_park_wire_len(m));

	cn_assert(m->nodeid != 0 && m->n_missing <= CN_WIRE_RTR_MAX);
	cn_wr_u16(&w, CN_WIRE_MAGIC);
	cn_wr_u8(&w, CN_WIRE_VERSION);
	cn_wr_u8(&w, CN_WIRE_HOLD_CANCEL);
	cn_wr_u8(&w, CN_PACKET_PARK);
	cn_wr_u32(&w, m->nodeid);
	cn_wr_u32(&w, m->target);
	cn_wr_u32(&w, m->ring.rep);
	cn_wr_u64(&w, m->ring.seq);
	cn_wr_u32(&w, m->flags);
	cn_wr_u32(&w, m->token_seq);
	cn_wr_u32(&w, m->seq);
	cn_wr_u32(&w, m->aru);
	cn_wr_u32(&w, m->stable);
	cn_wr_u32(&w, m->stamp);
	cn_wr_u32(&w, m->echo);
	cn_wr_u32(&w, m->n_missing);
	for (uint32_t i = 0; i < m->n_missing; i++) {
		cn_wr_u32(&w, m->missing[i]);
	}
	if (m->offer != NULL) {
		cn_wr_u32(&w, m->offer_len);
		cn_wr_copy(&w, m->offer, m->offer_len);
	}
}

void cn_park_wire_trailer_append(const struct cn_park_packet *m, struct cn_frame *f)
{
	struct cn_wr w = cn_wr_init(f->data + f->len, CN_PACKET_TRAILER_LEN);
	uint8_t *kind = &f->data[CN_PACKET_KIND_AT];

	cn_assert(f->next == NULL && (m->flags & CN_PARK_HANDOVER) != 0 && m->n_missing == 0);
	cn_wr_u32(&w, m->target);
	cn_wr_u32(&w, m->token_seq);
	cn_wr_u32(&w, m->aru);
	cn_wr_u32(&w, m->echo);
	if (*kind == CN_WIRE_PARKED_ASK_ALL) {
		*kind = CN_WIRE_HANDOVER_ASK_ALL;
	} else {
		*kind = *kind == CN_WIRE_PARKED_ASK ? CN_WIRE_HANDOVER_ASK : CN_WIRE_HANDOVER;
	}
	f->len += CN_PACKET_TRAILER_LEN;
	f->total = f->len;
}

void cn_park_wire_trailer_decode(
	const struct cn_frame *f, const struct cn_mcast_hdr *h, struct cn_park_packet *ret)
{
	uint8_t trailer[CN_PACKET_TRAILER_LEN];
	struct cn_rd r;

	cn_frame_copy(f, f->total - CN_PACKET_TRAILER_LEN, trailer, sizeof trailer);
	r = cn_rd_init(trailer, sizeof trailer, h->foreign);
	ret->nodeid = h->system_from;
	ret->target = cn_rd_u32(&r);
	ret->ring = h->ring;
	ret->flags = CN_PARK_HANDOVER;
	ret->token_seq = cn_rd_u32(&r);
	ret->seq = h->seq;
	ret->aru = cn_rd_u32(&r);
	ret->stable = h->node_id;
	ret->stamp = h->this_seqno;
	ret->echo = cn_rd_u32(&r);
	ret->n_missing = 0;
	ret->offer = NULL;
}
