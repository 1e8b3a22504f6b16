/* SPDX-License-Identifier: BSD-3-Clause */
/* The body of a PROGRESS packet; see progress_wire.h. */
#include "dataplane/cpg/progress_wire.h"

#include "rings/base/bytes.h"

uint32_t cn_progress_wire_encode(const struct cn_progress_packet *p, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_PROGRESS_WIRE_MAX);

	cn_wr_u64(&w, p->ring_seq);
	cn_wr_u64(&w, p->record.joined);
	cn_wr_u64(&w, p->record.serial);
	cn_wr_u32(&w, p->ring_rep);
	cn_wr_u32(&w, p->pid);
	cn_wr_u8(&w, (uint8_t)p->group.len);
	cn_wr_u8(&w, p->record.len);
	cn_wr_copy(&w, p->group.value, p->group.len);
	cn_wr_copy(&w, p->record.data, p->record.len);
	return (uint32_t)(w.p - dst);
}

enum cn_verdict cn_progress_wire_decode(
	const uint8_t *body, size_t len, bool foreign, struct cn_progress_packet *ret)
{
	struct cn_rd r = cn_rd_init(body, len, foreign);
	struct cn_progress_packet p = {0};

	p.ring_seq = cn_rd_u64(&r);
	p.record.joined = cn_rd_u64(&r);
	p.record.serial = cn_rd_u64(&r);
	p.ring_rep = cn_rd_u32(&r);
	p.pid = cn_rd_u32(&r);
	p.group.len = cn_rd_u8(&r);
	p.record.len = cn_rd_u8(&r);
	if (p.group.len > CN_CPG_NAME_MAX || p.record.len > CN_NATIVE_PROGRESS_MAX ||
		p.record.len == 0 || p.record.serial == 0) {
		return CN_DROP_BODY;
	}
	cn_rd_copy(&r, p.group.value, p.group.len);
	cn_rd_copy(&r, p.record.data, p.record.len);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_BODY;
	}
	*ret = p;
	return CN_OK;
}
