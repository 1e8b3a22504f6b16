/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's packets, from bytes to structs and back; see heartbeat.h. A heartbeat's
 * node ids are differences in LEB128, which keeps 64 nodes' heartbeats below 1 Mbit/s.
 */
#include "dataplane/detector/heartbeat.h"

#include "dataplane/detector/envelope.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

/** @return the number; one above 2^32 if it goes on for more than five bytes. */
static uint64_t read_leb128(struct cn_rd *r)
{
	uint64_t v = 0;

	for (uint32_t shift = 0; shift < 35; shift += 7) {
		uint8_t byte = cn_rd_u8(r);

		v |= (uint64_t)(byte & 0x7F) << shift;
		if (byte < 0x80) {
			return v;
		}
	}
	return (uint64_t)1 << 35;
}

static void write_leb128(struct cn_wr *w, uint32_t v)
{
	for (; v >= 0x80; v >>= 7) {
		cn_wr_u8(w, (uint8_t)(v | 0x80));
	}
	cn_wr_u8(w, (uint8_t)v);
}

static void read_head(struct cn_rd *r, struct cn_heartbeat_head *h)
{
	h->incarnation = cn_rd_u64(r);
	h->seq = cn_rd_u32(r);
	h->flags = cn_rd_u16(r);
	h->votes = cn_rd_u32(r);
	h->choice_votes = cn_rd_u32(r);
	h->choice_present = cn_rd_u32(r);
	h->ring.rep = cn_rd_u32(r);
	h->ring.seq = cn_rd_u64(r);
	h->paused_ms = cn_rd_u32(r);
	h->config_version = cn_rd_u64(r);
	for (uint32_t i = 0; i < CN_HEARTBEAT_DIGESTS; i++) {
		h->digest[i] = cn_rd_u16(r);
	}
}

static enum cn_verdict read_trailer(struct cn_rd *r, struct cn_heartbeat *m)
{
	m->head.beat = cn_rd_u16(r);
	for (uint32_t n = cn_rd_u8(r); n != 0; n--) {
		uint16_t entry = cn_rd_u16(r);
		uint8_t loss_pct = cn_rd_u8(r);

		if (!cn_rd_ok(r) || entry >= m->n || loss_pct > 100) {
			return cn_rd_ok(r) ? CN_DROP_FIELD : CN_DROP_SHORT;
		}
		m->path[entry].loss_pct = loss_pct;
	}
	return cn_rd_ok(r) ? CN_OK : CN_DROP_SHORT;
}

/** Release 0.2.0 ignores what follows the entries. */
static void write_trailer(struct cn_wr *w, const struct cn_heartbeat *m)
{
	uint16_t n_with[UINT8_MAX + 1] = {0};
	uint32_t least = 101;
	uint32_t n = 0;
	uint32_t n_least;

	for (uint32_t i = 0; i < m->n; i++) {
		n_with[m->path[i].loss_pct]++;
	}
	while (least > 1 && n < CN_HEARTBEAT_LOSSES_MAX) {
		n += n_with[--least];
	}
	n_least = n_with[least] - (n - CN_MIN(n, CN_HEARTBEAT_LOSSES_MAX));
	cn_wr_u16(w, m->head.beat);
	cn_wr_u8(w, (uint8_t)CN_MIN(n, CN_HEARTBEAT_LOSSES_MAX));
	for (uint32_t i = 0; i < m->n; i++) {
		uint8_t loss_pct = m->path[i].loss_pct;

		cn_assert(loss_pct <= 100);
		if (loss_pct > least || (loss_pct == least && n_least != 0)) {
			n_least -= loss_pct == least;
			cn_wr_u16(w, (uint16_t)i);
			cn_wr_u8(w, loss_pct);
		}
	}
}

enum cn_verdict cn_heartbeat_decode(const void *data, size_t len, struct cn_heartbeat *ret)
{
	struct cn_rd r;
	uint64_t node = 0;
	enum cn_verdict v = cn_envelope_read(data, len, CN_PACKET_HEARTBEAT, &ret->head.nodeid, &r);

	if (v != CN_OK) {
		return v;
	}
	read_head(&r, &ret->head);
	ret->n = cn_rd_u16(&r);
	if (ret->n > CN_NODES_MAX) {
		return CN_DROP_COUNT;
	}
	for (uint32_t i = 0; i < ret->n; i++) {
		uint64_t step = read_leb128(&r);

		node += step;
		if (step == 0 || node > UINT32_MAX) {
			return cn_rd_ok(&r) ? CN_DROP_FIELD : CN_DROP_SHORT;
		}
		ret->node[i] = (uint32_t)node;
		ret->path[i].flags = cn_rd_u8(&r);
		ret->path[i].loss_pct = 0;
		ret->path[i].rtt_us = cn_rd_u16(&r);
		ret->path[i].mtu = cn_rd_u16(&r);
	}
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	if (ret->head.incarnation == 0) {
		return CN_DROP_FIELD;
	}
	ret->head.beat = 0;
	return (ret->head.flags & CN_HEARTBEAT_TRAILER) != 0 ? read_trailer(&r, ret) : CN_OK;
}

uint32_t cn_heartbeat_encode(const struct cn_heartbeat *m, void *dst)
{
	const struct cn_heartbeat_head *h = &m->head;
	struct cn_wr w = cn_envelope_write(dst, CN_HEARTBEAT_MAX, CN_PACKET_HEARTBEAT, h->nodeid);

	cn_assert(m->n < CN_NODES_MAX);
	cn_wr_u64(&w, h->incarnation);
	cn_wr_u32(&w, h->seq);
	cn_wr_u16(&w, h->flags);
	cn_wr_u32(&w, h->votes);
	cn_wr_u32(&w, h->choice_votes);
	cn_wr_u32(&w, h->choice_present);
	cn_wr_u32(&w, h->ring.rep);
	cn_wr_u64(&w, h->ring.seq);
	cn_wr_u32(&w, h->paused_ms);
	cn_wr_u64(&w, h->config_version);
	for (uint32_t i = 0; i < CN_HEARTBEAT_DIGESTS; i++) {
		cn_wr_u16(&w, h->digest[i]);
	}
	cn_wr_u16(&w, (uint16_t)m->n);
	for (uint32_t i = 0; i < m->n; i++) {
		write_leb128(&w, m->node[i] - (i != 0 ? m->node[i - 1] : 0));
		cn_wr_u8(&w, m->path[i].flags);
		cn_wr_u16(&w, m->path[i].rtt_us);
		cn_wr_u16(&w, m->path[i].mtu);
	}
	if ((h->flags & CN_HEARTBEAT_TRAILER) != 0) {
		write_trailer(&w, m);
	}
	return (uint32_t)(w.p - (uint8_t *)dst);
}

enum cn_verdict cn_ended_decode(const void *data, size_t len, struct cn_ended *ret)
{
	struct cn_ended m;
	struct cn_rd r;
	enum cn_verdict v = cn_envelope_read(data, len, CN_PACKET_ENDED, &m.nodeid, &r);

	if (v != CN_OK) {
		return v;
	}
	m.incarnation = cn_rd_u64(&r);
	m.clean = cn_rd_u8(&r) != 0;
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	*ret = m;
	return CN_OK;
}

void cn_ended_encode(const struct cn_ended *m, void *dst)
{
	struct cn_wr w = cn_envelope_write(dst, CN_ENDED_LEN, CN_PACKET_ENDED, m->nodeid);

	cn_wr_u64(&w, m->incarnation);
	cn_wr_u8(&w, m->clean);
}
