/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Service lists, barriers and announcements. See sync_wire.h for the contract. The header of group
 * "sync" looks like a service's, but its id is a bare number. Pure.
 */
#include "dataplane/sync/sync_wire.h"

#include "dataplane/sync/exec_wire.h"
#include "rings/base/bytes.h"

/** Where the ring id of both messages of group "sync" stands, and the number of entries. */
#define RING_OFF  16u
#define COUNT_OFF 32u

/** Reads the service list that r stands at into a set; false if it cannot be a list. */
static bool rd_services(struct cn_rd *r, uint64_t *ret)
{
	uint32_t n = cn_rd_u32(r);
	uint64_t set = 0;

	if (n > CN_SYNC_WIRE_PLACES) {
		return false;
	}
	cn_rd_skip(r, 4);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t id = cn_rd_u32(r);

		if (id >= CN_SERVICES_MAX) {
			return false;
		}
		set |= UINT64_C(1) << id;
	}
	*ret = set;
	return cn_rd_ok(r);
}

enum cn_verdict cn_sync_wire_decode(
	const void *msg, size_t len, bool foreign, struct cn_sync_msg *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_sync_msg m = {.services = 0};
	uint32_t id, size, want;

	if (len < CN_EXEC_WIRE_LEN) {
		return CN_DROP_BODY;
	}
	id = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	size = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	if (id != CN_SYNC_BARRIER && id != CN_SYNC_BUILD) {
		return CN_DROP_SERVICE;
	}
	m.kind = (enum cn_sync_kind)id;
	want = m.kind == CN_SYNC_BARRIER ? CN_SYNC_WIRE_BARRIER_LEN : CN_SYNC_WIRE_BUILD_LEN;
	if (len != want || size != want) {
		return CN_DROP_BODY;
	}
	m.ring.rep = cn_rd_u32(&r);
	m.ring.seq = cn_rd_u64(&r);
	cn_rd_skip(&r, COUNT_OFF - RING_OFF - 12);
	if (m.kind == CN_SYNC_BUILD && !rd_services(&r, &m.services)) {
		return CN_DROP_BODY;
	}
	cn_assert(cn_rd_ok(&r));
	*ret = m;
	return CN_OK;
}

size_t cn_sync_wire_encode(const struct cn_sync_msg *m, void *dst, size_t cap)
{
	bool build = m->kind == CN_SYNC_BUILD;
	uint32_t len = build ? CN_SYNC_WIRE_BUILD_LEN : CN_SYNC_WIRE_BARRIER_LEN;
	struct cn_wr w = cn_wr_init(dst, cap);
	uint32_t n = 0;

	cn_assert(build || m->kind == CN_SYNC_BARRIER);
	cn_assert(cap >= len);
	cn_exec_wire_put(&w, 0, (uint32_t)m->kind, len);
	cn_wr_u32(&w, m->ring.rep);
	cn_wr_u64(&w, m->ring.seq);
	cn_wr_zero(&w, 4);
	if (!build) {
		return len;
	}
	for (uint64_t set = m->services; set != 0; set &= set - 1) {
		n++;
	}
	cn_wr_u32(&w, n);
	cn_wr_zero(&w, 4);
	for (uint32_t id = 0; id < CN_SERVICES_MAX; id++) {
		if (m->services >> id & 1) {
			cn_wr_u32(&w, id);
		}
	}
	cn_wr_zero(&w, (size_t)4 * (CN_SYNC_WIRE_PLACES - n));
	return len;
}

enum cn_verdict cn_sync_wire_announce_decode(
	const void *msg, size_t len, bool foreign, struct cn_announce *ret)
{
	struct cn_exec_header h;
	struct cn_announce m;
	struct cn_rd r;
	enum cn_verdict v = cn_exec_wire_decode(msg, len, foreign, &h);

	if (v != CN_OK) {
		return v;
	}
	if (h.service != CN_EXEC_CORONET || h.function != CN_SYNC_WIRE_FN_ANNOUNCE) {
		return CN_DROP_SERVICE;
	}
	r = cn_rd_init(msg, len, foreign);
	cn_rd_skip(&r, CN_EXEC_WIRE_LEN);
	m.version = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	m.features = cn_rd_u64(&r);
	m.window = cn_rd_u32(&r);
	m.rx_frames = cn_rd_u32(&r);
	m.release = m.version >= 2 ? cn_rd_u32(&r) : 0;
	m.oldest = m.version >= 2 ? cn_rd_u32(&r) : 0;
	if (!cn_rd_ok(&r) || m.version == 0 || m.window == 0 || m.rx_frames == 0) {
		return CN_DROP_BODY;
	}
	/* Only a version that we do not know may have more behind it. */
	if (m.version <= CN_SYNC_WIRE_ANNOUNCE_VERSION && cn_rd_left(&r) != 0) {
		return CN_DROP_BODY;
	}
	*ret = m;
	return CN_OK;
}

size_t cn_sync_wire_announce_encode(const struct cn_announce *m, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_assert(cap >= CN_SYNC_WIRE_ANNOUNCE_LEN);
	cn_assert(m->version >= 2 && m->window != 0 && m->rx_frames != 0);
	cn_exec_wire_put(&w, CN_EXEC_CORONET, CN_SYNC_WIRE_FN_ANNOUNCE, CN_SYNC_WIRE_ANNOUNCE_LEN);
	cn_wr_u32(&w, m->version);
	cn_wr_zero(&w, 4);
	cn_wr_u64(&w, m->features);
	cn_wr_u32(&w, m->window);
	cn_wr_u32(&w, m->rx_frames);
	cn_wr_u32(&w, m->release);
	cn_wr_u32(&w, m->oldest);
	return CN_SYNC_WIRE_ANNOUNCE_LEN;
}
