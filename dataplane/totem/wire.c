/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Totem's messages: bytes to structs and back. See wire.h for the contract. Each decoder first
 * checks the lengths that it can know, then reads through one cursor, checks the fields, and copies
 * out. Pure: no state, no allocation.
 */
#include "dataplane/totem/wire.h"

#include "rings/base/bytes.h"
#include "rings/base/frame.h"

#include <string.h>

_Static_assert(
	CN_WIRE_MCAST_LEN == CN_FRAME_ENCAPSULATION, "recovery puts one header more in front");

/** Starts reading behind the header, whose length has been checked. */
static struct cn_rd body_rd(const void *data, size_t len, bool foreign)
{
	struct cn_rd r = cn_rd_init(data, len, foreign);

	cn_rd_skip(&r, CN_WIRE_HEADER_LEN);
	return r;
}

static CN_ALWAYS_INLINE struct cn_ring_id rd_ring_id(struct cn_rd *r)
{
	struct cn_ring_id id;

	id.rep = cn_rd_u32(r);
	id.seq = cn_rd_u64(r);
	return id;
}

static void wr_ring_id(struct cn_wr *w, const struct cn_ring_id *id)
{
	cn_wr_u32(w, id->rep);
	cn_wr_u64(w, id->seq);
}

/** Starts a message; target_nodeid is 0, as nobody on udp reads it. */
static struct cn_wr header_wr(
	void *dst, size_t cap, enum cn_wire_type type, uint8_t encapsulated, uint32_t nodeid)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_wr_u16(&w, CN_WIRE_MAGIC);
	cn_wr_u8(&w, CN_WIRE_VERSION);
	cn_wr_u8(&w, (uint8_t)type);
	cn_wr_u8(&w, encapsulated);
	cn_wr_u32(&w, nodeid);
	cn_wr_u32(&w, 0);
	return w;
}

/** Bytes written so far. */
static size_t wr_len(const struct cn_wr *w, const void *dst)
{
	return (size_t)(w->p - (const uint8_t *)dst);
}

enum cn_verdict cn_wire_header_decode(const void *data, size_t len, struct cn_wire_header *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	uint16_t magic;
	uint8_t type;

	if (len < CN_WIRE_HEADER_LEN) {
		return CN_DROP_SHORT;
	}
	memcpy(&magic, data, sizeof magic);
	if (magic != CN_WIRE_MAGIC && magic != __builtin_bswap16(CN_WIRE_MAGIC)) {
		return CN_DROP_MAGIC;
	}
	h.foreign = magic != CN_WIRE_MAGIC;
	r = cn_rd_init(data, CN_WIRE_HEADER_LEN, h.foreign);
	cn_rd_skip(&r, sizeof magic);
	if (cn_rd_u8(&r) != CN_WIRE_VERSION) {
		return CN_DROP_VERSION;
	}
	type = cn_rd_u8(&r);
	if (type >= CN_WIRE_TYPE_N) {
		return CN_DROP_TYPE;
	}
	h.type = (enum cn_wire_type)type;
	h.encapsulated = cn_rd_u8(&r);
	h.nodeid = cn_rd_u32(&r);
	h.target = cn_rd_u32(&r);
	cn_dassert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	if (h.nodeid == 0 && h.type != CN_WIRE_JOIN) {
		return CN_DROP_FIELD;
	}
	*ret = h;
	return CN_OK;
}

/** Decodes the header of a message that must be of one type and at least min bytes long. */
static enum cn_verdict expect(const void *data, size_t len, enum cn_wire_type type, size_t min,
	struct cn_wire_header *ret)
{
	enum cn_verdict v = cn_wire_header_decode(data, len, ret);

	if (v != CN_OK) {
		return v;
	}
	if (ret->type != type) {
		return CN_DROP_TYPE;
	}
	return len < min ? CN_DROP_SHORT : CN_OK;
}

/** Number of requests of a token that is long enough; a negative count is a huge one here. */
static uint32_t token_count(const void *data, bool foreign)
{
	const uint8_t *at =
		(const uint8_t *)data + offsetof(struct cn_wire_layout_token, rtr_list_entries);
	struct cn_rd r = cn_rd_init(at, sizeof(uint32_t), foreign);

	return cn_rd_u32(&r);
}

enum cn_verdict cn_wire_token_decode(const void *data, size_t len, struct cn_token *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	uint32_t n;
	enum cn_verdict v = expect(data, len, CN_WIRE_TOKEN, CN_WIRE_TOKEN_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	if (len > CN_WIRE_TOKEN_MAX) {
		return CN_DROP_LONG;
	}
	n = token_count(data, h.foreign);
	if (n > CN_WIRE_RTR_MAX) {
		return CN_DROP_COUNT; /* it would end a peer that takes it */
	}
	if (len < CN_WIRE_TOKEN_BYTES(n)) {
		return CN_DROP_SHORT;
	}
	/* All has been checked: written in place, as every microsecond of a visit is the ring's. */
	r = body_rd(data, len, h.foreign);
	ret->nodeid = h.nodeid;
	ret->seq = cn_rd_u32(&r);
	ret->token_seq = cn_rd_u32(&r);
	ret->aru = cn_rd_u32(&r);
	ret->aru_addr = cn_rd_u32(&r);
	ret->ring = rd_ring_id(&r);
	ret->backlog = cn_rd_u32(&r);
	ret->fcc = cn_rd_u32(&r);
	ret->retrans_flg = cn_rd_u32(&r);
	ret->n_rtr = cn_rd_u32(&r);
	for (uint32_t i = 0; i < n; i++) {
		ret->rtr[i].ring = rd_ring_id(&r);
		ret->rtr[i].seq = cn_rd_u32(&r);
	}
	cn_dassert(cn_rd_ok(&r) && ret->n_rtr == n);
	return CN_OK;
}

enum cn_verdict cn_wire_mcast_decode(const void *data, size_t len, struct cn_mcast_hdr *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	enum cn_verdict v = expect(data, len, CN_WIRE_MCAST, CN_WIRE_MCAST_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	if (len > CN_WIRE_MCAST_MAX) {
		return CN_DROP_LONG;
	}
	if (len < CN_WIRE_MCAST_LEN + CN_PACKET_TRAILER_LEN && cn_packet_has_trailer(data, len)) {
		return CN_DROP_SHORT;
	}
	r = body_rd(data, CN_WIRE_MCAST_LEN, h.foreign);
	ret->nodeid = h.nodeid;
	ret->system_from = cn_rd_u32(&r);
	ret->seq = cn_rd_u32(&r);
	ret->this_seqno = cn_rd_u32(&r);
	ret->ring = rd_ring_id(&r);
	ret->node_id = cn_rd_u32(&r);
	ret->guarantee = cn_rd_u32(&r);
	ret->recovery = h.encapsulated == CN_WIRE_RECOVERY;
	ret->foreign = h.foreign;
	cn_dassert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	return CN_OK;
}

enum cn_verdict cn_wire_inner_decode(const void *data, size_t len, struct cn_mcast_hdr *ret)
{
	struct cn_mcast_hdr inner;
	enum cn_verdict v;

	if (len < CN_WIRE_MCAST_LEN) {
		return CN_DROP_SHORT;
	}
	v = cn_wire_mcast_decode(
		(const uint8_t *)data + CN_WIRE_MCAST_LEN, len - CN_WIRE_MCAST_LEN, &inner);
	if (v != CN_OK) {
		return v;
	}
	/* What is kept from a ring are its ordinary messages; nothing nests. */
	if (inner.recovery) {
		return CN_DROP_FIELD;
	}
	*ret = inner;
	return CN_OK;
}

enum cn_verdict cn_wire_merge_decode(const void *data, size_t len, struct cn_merge_detect *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	enum cn_verdict v = expect(data, len, CN_WIRE_MERGE_DETECT, CN_WIRE_MERGE_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	r = body_rd(data, CN_WIRE_MERGE_LEN, h.foreign);
	ret->nodeid = h.nodeid;
	ret->system_from = cn_rd_u32(&r);
	ret->ring = rd_ring_id(&r);
	cn_dassert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	return CN_OK;
}

enum cn_verdict cn_wire_join_decode(const void *data, size_t len, struct cn_join *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	uint32_t system_from, n_proc, n_failed;
	enum cn_verdict v = expect(data, len, CN_WIRE_JOIN, CN_WIRE_JOIN_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	r = body_rd(data, len, h.foreign);
	system_from = cn_rd_u32(&r);
	n_proc = cn_rd_u32(&r);
	n_failed = cn_rd_u32(&r);
	/* Each alone: their sum may wrap. */
	if (n_proc > CN_NODES_MAX || n_failed > CN_NODES_MAX) {
		return CN_DROP_COUNT;
	}
	if (len < CN_WIRE_JOIN_BYTES(n_proc + n_failed)) {
		return CN_DROP_SHORT;
	}
	if (system_from == 0) {
		return CN_DROP_FIELD;
	}
	ret->nodeid = h.nodeid;
	ret->system_from = system_from;
	ret->ring_seq = cn_rd_u64(&r);
	ret->n_proc = n_proc;
	ret->n_failed = n_failed;
	for (uint32_t i = 0; i < n_proc; i++) {
		ret->proc[i] = cn_rd_u32(&r);
	}
	for (uint32_t i = 0; i < n_failed; i++) {
		ret->failed[i] = cn_rd_u32(&r);
	}
	cn_dassert(cn_rd_ok(&r));
	return CN_OK;
}

/** Reads n node ids that must rise strictly from above 0; stores them if to is not NULL. */
static bool rd_addr(struct cn_rd *r, uint32_t n, uint32_t *to)
{
	uint32_t before = 0;

	for (uint32_t i = 0; i < n; i++) {
		uint32_t id = cn_rd_u32(r);

		if (id <= before) {
			return false;
		}
		if (to != NULL) {
			to[i] = id;
		}
		before = id;
	}
	return true;
}

static struct cn_commit_memb rd_commit_memb(struct cn_rd *r)
{
	struct cn_commit_memb m;

	m.ring = rd_ring_id(r);
	m.aru = cn_rd_u32(r);
	m.high_delivered = cn_rd_u32(r);
	m.received = cn_rd_u32(r);
	return m;
}

enum cn_verdict cn_wire_commit_decode(const void *data, size_t len, struct cn_commit *ret)
{
	struct cn_wire_header h;
	struct cn_ring_id ring;
	struct cn_rd r, look;
	uint32_t token_seq, retrans_flg, memb_index, n;
	enum cn_verdict v = expect(data, len, CN_WIRE_COMMIT, CN_WIRE_COMMIT_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	r = body_rd(data, len, h.foreign);
	token_seq = cn_rd_u32(&r);
	ring = rd_ring_id(&r);
	retrans_flg = cn_rd_u32(&r);
	memb_index = cn_rd_u32(&r);
	n = cn_rd_u32(&r);
	if (n == 0 || n > CN_NODES_MAX) {
		return CN_DROP_COUNT;
	}
	if (len != CN_WIRE_COMMIT_BYTES(n)) {
		return len < CN_WIRE_COMMIT_BYTES(n) ? CN_DROP_SHORT : CN_DROP_LONG;
	}
	/* A position behind the list would make the next node write there. */
	look = r;
	if (memb_index == 0 || memb_index > n || !rd_addr(&look, n, NULL)) {
		return CN_DROP_FIELD;
	}
	ret->nodeid = h.nodeid;
	ret->token_seq = token_seq;
	ret->ring = ring;
	ret->retrans_flg = retrans_flg;
	ret->memb_index = memb_index;
	ret->n = n;
	(void)rd_addr(&r, n, ret->addr); /* looked at above */
	for (uint32_t i = 0; i < n; i++) {
		ret->memb[i] = rd_commit_memb(&r);
	}
	cn_dassert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	return CN_OK;
}

enum cn_verdict cn_wire_hold_cancel_decode(const void *data, size_t len, struct cn_hold_cancel *ret)
{
	struct cn_wire_header h;
	struct cn_rd r;
	enum cn_verdict v = expect(data, len, CN_WIRE_HOLD_CANCEL, CN_WIRE_HOLD_CANCEL_LEN, &h);

	if (v != CN_OK) {
		return v;
	}
	r = body_rd(data, CN_WIRE_HOLD_CANCEL_LEN, h.foreign);
	ret->nodeid = h.nodeid;
	ret->ring = rd_ring_id(&r);
	cn_dassert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	return CN_OK;
}

size_t cn_wire_token_encode(const struct cn_token *m, void *dst, size_t cap)
{
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_TOKEN, 0, m->nodeid);

	cn_assert(m->nodeid != 0);
	cn_assert(m->n_rtr <= CN_WIRE_RTR_MAX);
	cn_wr_u32(&w, m->seq);
	cn_wr_u32(&w, m->token_seq);
	cn_wr_u32(&w, m->aru);
	cn_wr_u32(&w, m->aru_addr);
	wr_ring_id(&w, &m->ring);
	cn_wr_u32(&w, m->backlog);
	cn_wr_u32(&w, m->fcc);
	cn_wr_u32(&w, m->retrans_flg);
	cn_wr_u32(&w, m->n_rtr);
	for (uint32_t i = 0; i < m->n_rtr; i++) {
		wr_ring_id(&w, &m->rtr[i].ring);
		cn_wr_u32(&w, m->rtr[i].seq);
	}
	cn_assert(wr_len(&w, dst) == CN_WIRE_TOKEN_BYTES(m->n_rtr));
	return wr_len(&w, dst);
}

size_t cn_wire_mcast_encode(const struct cn_mcast_hdr *m, void *dst, size_t cap)
{
	uint8_t encapsulated = m->recovery ? CN_WIRE_RECOVERY : CN_WIRE_ORDINARY;
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_MCAST, encapsulated, m->nodeid);

	cn_assert(m->nodeid != 0);
	cn_wr_u32(&w, m->system_from);
	cn_wr_u32(&w, m->seq);
	cn_wr_u32(&w, m->this_seqno);
	wr_ring_id(&w, &m->ring);
	cn_wr_u32(&w, m->node_id);
	cn_wr_u32(&w, m->guarantee);
	cn_assert(wr_len(&w, dst) == CN_WIRE_MCAST_LEN);
	return wr_len(&w, dst);
}

size_t cn_wire_merge_encode(const struct cn_merge_detect *m, void *dst, size_t cap)
{
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_MERGE_DETECT, 0, m->nodeid);

	cn_assert(m->nodeid != 0);
	cn_wr_u32(&w, m->system_from);
	wr_ring_id(&w, &m->ring);
	cn_assert(wr_len(&w, dst) == CN_WIRE_MERGE_LEN);
	return wr_len(&w, dst);
}

size_t cn_wire_join_encode(const struct cn_join *m, void *dst, size_t cap)
{
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_JOIN, 0, m->nodeid);

	cn_assert(m->system_from != 0);
	cn_assert(m->n_proc <= CN_NODES_MAX && m->n_failed <= CN_NODES_MAX);
	cn_wr_u32(&w, m->system_from);
	cn_wr_u32(&w, m->n_proc);
	cn_wr_u32(&w, m->n_failed);
	cn_wr_u64(&w, m->ring_seq);
	for (uint32_t i = 0; i < m->n_proc; i++) {
		cn_wr_u32(&w, m->proc[i]);
	}
	for (uint32_t i = 0; i < m->n_failed; i++) {
		cn_wr_u32(&w, m->failed[i]);
	}
	cn_assert(wr_len(&w, dst) == CN_WIRE_JOIN_BYTES(m->n_proc + m->n_failed));
	return wr_len(&w, dst);
}

size_t cn_wire_commit_encode(const struct cn_commit *m, void *dst, size_t cap)
{
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_COMMIT, 0, m->nodeid);
	uint32_t before = 0;

	cn_assert(m->nodeid != 0);
	cn_assert(m->n != 0 && m->n <= CN_NODES_MAX);
	cn_assert(m->memb_index != 0 && m->memb_index <= m->n);
	cn_wr_u32(&w, m->token_seq);
	wr_ring_id(&w, &m->ring);
	cn_wr_u32(&w, m->retrans_flg);
	cn_wr_u32(&w, m->memb_index);
	cn_wr_u32(&w, m->n);
	for (uint32_t i = 0; i < m->n; i++) {
		cn_assert(m->addr[i] > before);
		before = m->addr[i];
		cn_wr_u32(&w, m->addr[i]);
	}
	for (uint32_t i = 0; i < m->n; i++) {
		wr_ring_id(&w, &m->memb[i].ring);
		cn_wr_u32(&w, m->memb[i].aru);
		cn_wr_u32(&w, m->memb[i].high_delivered);
		cn_wr_u32(&w, m->memb[i].received);
	}
	cn_assert(wr_len(&w, dst) == CN_WIRE_COMMIT_BYTES(m->n));
	return wr_len(&w, dst);
}

size_t cn_wire_hold_cancel_encode(const struct cn_hold_cancel *m, void *dst, size_t cap)
{
	struct cn_wr w = header_wr(dst, cap, CN_WIRE_HOLD_CANCEL, 0, m->nodeid);

	cn_assert(m->nodeid != 0);
	wr_ring_id(&w, &m->ring);
	cn_assert(wr_len(&w, dst) == CN_WIRE_HOLD_CANCEL_LEN);
	return wr_len(&w, dst);
}
