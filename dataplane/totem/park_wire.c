/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The PARK packet, from bytes to its struct and back; see park_wire.h.
 */
#include "dataplane/totem/park_wire.h"

#include "dataplane/totem/wire.h"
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
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	*ret = m;
	return CN_OK;
}

void cn_park_wire_encode(const struct cn_park_packet *m, void *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_PARK_WIRE_BYTES(m->n_missing));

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
}
