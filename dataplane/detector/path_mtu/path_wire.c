/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes and segments, from bytes to structs and back; see path_wire.h.
 */
#include "dataplane/detector/path_mtu/path_wire.h"

#include "dataplane/detector/envelope.h"

enum cn_verdict cn_path_wire_probe_decode(const void *data, size_t len, struct cn_probe_packet *ret)
{
	struct cn_probe_packet m = {.kind = cn_heartbeat_kind(data, len)};
	struct cn_rd r;
	enum cn_verdict v = cn_envelope_read(data, len, m.kind, &m.nodeid, &r);

	if (v != CN_OK) {
		return v;
	}
	if (m.kind < CN_PACKET_PROBE || m.kind > CN_PACKET_PROBE_ANSWER) {
		return CN_DROP_TYPE;
	}
	m.target = cn_rd_u32(&r);
	m.search = cn_rd_u32(&r);
	m.round = cn_rd_u32(&r);
	m.len = cn_rd_u16(&r);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	*ret = m;
	return CN_OK;
}

void cn_path_wire_probe_encode(const struct cn_probe_packet *m, void *dst)
{
	struct cn_wr w = cn_envelope_write(dst, CN_PROBE_LEN, m->kind, m->nodeid);

	cn_wr_u32(&w, m->target);
	cn_wr_u32(&w, m->search);
	cn_wr_u32(&w, m->round);
	cn_wr_u16(&w, m->len);
}

enum cn_verdict cn_path_wire_segment_decode(const void *data, size_t len, struct cn_segment *ret)
{
	struct cn_segment m;
	struct cn_rd r;
	enum cn_verdict v = cn_envelope_read(data, len, CN_PACKET_SEGMENT, &m.nodeid, &r);

	if (v != CN_OK) {
		return v;
	}
	m.id = cn_rd_u32(&r);
	m.total = cn_rd_u16(&r);
	m.step = cn_rd_u16(&r);
	m.idx = cn_rd_u16(&r);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_SHORT;
	}
	if (m.step == 0 || m.total > CN_FRAME_MAX || m.idx >= cn_path_wire_n_segments(&m) ||
		cn_path_wire_n_segments(&m) > CN_SEGMENTS_MAX) {
		return CN_DROP_FIELD;
	}
	if (cn_rd_left(&r) < cn_path_wire_segment_len(&m)) {
		return CN_DROP_SHORT;
	}
	*ret = m;
	return CN_OK;
}

void cn_path_wire_segment_encode(const struct cn_segment *m, void *dst)
{
	struct cn_wr w =
		cn_envelope_write(dst, CN_SEGMENT_HEADER_LEN, CN_PACKET_SEGMENT, m->nodeid);

	cn_wr_u32(&w, m->id);
	cn_wr_u16(&w, m->total);
	cn_wr_u16(&w, m->step);
	cn_wr_u16(&w, m->idx);
}
