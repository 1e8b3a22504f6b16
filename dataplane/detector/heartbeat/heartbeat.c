/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's packets, from bytes to structs and back; see heartbeat.h. A heartbeat's
 * node ids are differences in LEB128, as are the lengths of its runs.
 */
#include "dataplane/detector/heartbeat/heartbeat.h"

#include "dataplane/detector/envelope.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"
#include "rings/base/hash.h"

/** In the trailer's byte of flags. */
#define TRAILER_TENTATIVE      0x1u
#define TRAILER_REPORTS_QUORUM 0x2u
#define TRAILER_SUSPENDED      0x4u
#define TRAILER_CAN_YIELD      0x8u
#define TRAILER_RING_CLAIMS    0x10u
#define TRAILER_PATIENCE       0x20u /**< `patience_ms` follows */
#define TRAILER_RIVAL_SHIFT    6u
/** In a byte behind `patience_ms`. The rest is `watch`. */
#define TRAILER_GRANTS_PATIENCE 0x1u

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

static bool is_compact(const struct cn_heartbeat *m)
{
	return (m->head.flags & CN_HEARTBEAT_COMPACT) != 0;
}

static bool has_list_hash(const struct cn_heartbeat_head *h)
{
	return (h->flags & CN_HEARTBEAT_TRAILER) != 0 && (h->flags & CN_HEARTBEAT_LIST_HASH) != 0;
}

/** Adds a path that ends a run, or has a loss, to the hash of a compact row. */
static void hash_path(struct cn_heartbeat *m, uint32_t idx)
{
	m->row_hash = cn_hash(m->row_hash, &idx, sizeof idx);
	m->row_hash = cn_hash(m->row_hash, &m->path[idx], sizeof m->path[idx]);
}

static uint64_t read_quorum_seq(struct cn_rd *r, uint64_t ring_seq)
{
	uint64_t age = read_leb128(r);

	return age != 0 && age <= CN_MIN(ring_seq, (uint64_t)UINT32_MAX) ? ring_seq - age + 1 : 0;
}

/** As an age, which mostly takes one byte: 1 for the sender's ring number, 0 for none in range. */
static void write_quorum_seq(struct cn_wr *w, const struct cn_heartbeat_head *h)
{
	uint64_t age = h->ring.seq - h->quorum_seq + 1;

	write_leb128(w, h->quorum_seq != 0 && age <= UINT32_MAX ? (uint32_t)age : 0);
}

static void take_trailer_flags(struct cn_heartbeat_head *h, uint8_t flags)
{
	h->tentative = (flags & TRAILER_TENTATIVE) != 0;
	h->reports_quorum = (flags & TRAILER_REPORTS_QUORUM) != 0;
	h->suspended = (flags & TRAILER_SUSPENDED) != 0;
	h->can_yield = (flags & TRAILER_CAN_YIELD) != 0;
	h->ring_claims = (flags & TRAILER_RING_CLAIMS) != 0;
	h->rival = (enum cn_rival)(flags >> TRAILER_RIVAL_SHIFT);
}

static uint8_t trailer_flags(const struct cn_heartbeat_head *h)
{
	return (uint8_t)((h->tentative ? TRAILER_TENTATIVE : 0) |
			 (h->reports_quorum ? TRAILER_REPORTS_QUORUM : 0) |
			 (h->suspended ? TRAILER_SUSPENDED : 0) |
			 (h->can_yield ? TRAILER_CAN_YIELD : 0) |
			 (h->ring_claims ? TRAILER_RING_CLAIMS : 0) |
			 (h->patience_ms != 0 ? TRAILER_PATIENCE : 0) |
			 (uint32_t)h->rival << TRAILER_RIVAL_SHIFT);
}

static enum cn_verdict read_trailer(struct cn_rd *r, struct cn_heartbeat *m)
{
	uint8_t flags;

	m->head.beat = cn_rd_u16(r);
	m->head.quorum_seq = read_quorum_seq(r, m->head.ring.seq);
	m->head.needed = (uint32_t)read_leb128(r);
	flags = cn_rd_u8(r);
	take_trailer_flags(&m->head, flags);
	for (uint32_t n = cn_rd_u8(r); n != 0; n--) {
		uint16_t entry = cn_rd_u16(r);
		uint8_t loss_pct = cn_rd_u8(r);

		if (!cn_rd_ok(r) || entry >= m->n || loss_pct > 100) {
			return cn_rd_ok(r) ? CN_DROP_FIELD : CN_DROP_SHORT;
		}
		m->path[entry].loss_pct = loss_pct;
		if (is_compact(m)) {
			hash_path(m, entry);
		}
	}
	m->head.list_hash = has_list_hash(&m->head) ? cn_rd_u32(r) : 0;
	m->head.patience_ms = (flags & TRAILER_PATIENCE) != 0 ? (uint32_t)read_leb128(r) : 0;
	flags = m->head.patience_ms != 0 && cn_rd_left(r) != 0 ? cn_rd_u8(r) : 0;
	m->head.grants_patience = (flags & TRAILER_GRANTS_PATIENCE) != 0;
	m->head.watch = flags & (uint8_t)~TRAILER_GRANTS_PATIENCE;
	return cn_rd_ok(r) ? CN_OK : CN_DROP_SHORT;
}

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
	write_quorum_seq(w, &m->head);
	write_leb128(w, m->head.needed);
	cn_wr_u8(w, trailer_flags(&m->head));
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
	if (has_list_hash(&m->head)) {
		cn_wr_u32(w, m->head.list_hash);
	}
	if (m->head.patience_ms != 0) {
		write_leb128(w, m->head.patience_ms);
		cn_wr_u8(
			w, m->head.watch | (m->head.grants_patience ? TRAILER_GRANTS_PATIENCE : 0));
	}
}

static enum cn_verdict read_entries(struct cn_rd *r, struct cn_heartbeat *m)
{
	uint64_t node = 0;

	m->n = cn_rd_u16(r);
	if (m->n > CN_NODES_MAX) {
		return CN_DROP_COUNT;
	}
	for (uint32_t i = 0; i < m->n; i++) {
		uint64_t step = read_leb128(r);

		node += step;
		if (step == 0 || node > UINT32_MAX) {
			return CN_DROP_FIELD;
		}
		m->node[i] = (uint32_t)node;
		m->path[i].flags = cn_rd_u8(r);
		m->path[i].loss_pct = 0;
		m->path[i].rtt_us = cn_rd_u16(r);
		m->path[i].mtu = cn_rd_u16(r);
	}
	return CN_OK;
}

static void write_entries(struct cn_wr *w, const struct cn_heartbeat *m)
{
	cn_wr_u16(w, (uint16_t)m->n);
	for (uint32_t i = 0; i < m->n; i++) {
		write_leb128(w, m->node[i] - (i != 0 ? m->node[i - 1] : 0));
		cn_wr_u8(w, m->path[i].flags);
		cn_wr_u16(w, m->path[i].rtt_us);
		cn_wr_u16(w, m->path[i].mtu);
	}
}

/** A run begins with its length times RUN_FORMS, plus its form. The length 0 ends the row. */
enum run_form {
	RUN_ALTERNATES, /**< like the run before the last, as where every other node is missing */
	RUN_FLAGS,      /**< they follow; the paths are neither slow nor narrow */
	RUN_WHOLE,      /**< flags, slowness and MTU follow */
	RUN_FORMS
};

static enum cn_verdict read_runs(struct cn_rd *r, struct cn_heartbeat *m)
{
	struct cn_path before_last = {0};

	if (cn_rd_u16(r) != 0 || !has_list_hash(&m->head)) {
		return CN_DROP_FIELD;
	}
	m->n = 0;
	m->row_hash = CN_HASH_INIT;
	for (uint64_t word; (word = read_leb128(r)) >= RUN_FORMS;) {
		uint64_t len = word / RUN_FORMS;
		struct cn_path path = before_last;

		if (word % RUN_FORMS != RUN_ALTERNATES) {
			path = (struct cn_path){.flags = cn_rd_u8(r)};
		}
		if (word % RUN_FORMS == RUN_WHOLE) {
			path.rtt_us = cn_rd_u8(r) != 0 ? CN_PATH_RTT_SLOW : 0;
			path.mtu = cn_rd_u16(r);
		}
		before_last = m->n != 0 ? m->path[m->n - 1] : before_last;
		if (len > CN_NODES_MAX - m->n) {
			return CN_DROP_COUNT;
		}
		for (uint32_t i = 0; i < len; i++) {
			m->path[m->n + i] = path;
		}
		m->n += (uint32_t)len;
		hash_path(m, m->n - 1);
	}
	return CN_OK;
}

static bool is_slow(const struct cn_path *path)
{
	return path->rtt_us == CN_PATH_RTT_SLOW;
}

static bool are_alike(const struct cn_path *a, const struct cn_path *b)
{
	return a->flags == b->flags && a->mtu == b->mtu && is_slow(a) == is_slow(b);
}

static void write_run(struct cn_wr *w, uint32_t len, const struct cn_path *path, bool alternates)
{
	enum run_form form = path->mtu != 0 || is_slow(path) ? RUN_WHOLE : RUN_FLAGS;

	form = alternates ? RUN_ALTERNATES : form;
	write_leb128(w, len * RUN_FORMS + form);
	if (form != RUN_ALTERNATES) {
		cn_wr_u8(w, path->flags);
	}
	if (form == RUN_WHOLE) {
		cn_wr_u8(w, is_slow(path));
		cn_wr_u16(w, path->mtu);
	}
}

/** The runs follow an empty list of entries. */
static void write_runs(struct cn_wr *w, const struct cn_heartbeat *m)
{
	struct cn_path before_last = {0};

	cn_wr_u16(w, 0);
	for (uint32_t first = 0, end = 1; first < m->n; end++) {
		const struct cn_path *path = &m->path[first];

		if (end == m->n || !are_alike(&m->path[end], path)) {
			write_run(w, end - first, path, are_alike(path, &before_last));
			before_last = first != 0 ? m->path[first - 1] : before_last;
			first = end;
		}
	}
	write_leb128(w, 0);
}

enum cn_verdict cn_heartbeat_decode(const void *data, size_t len, struct cn_heartbeat *ret)
{
	struct cn_rd r;
	enum cn_verdict v = cn_envelope_read(data, len, CN_PACKET_HEARTBEAT, &ret->head.nodeid, &r);

	if (v != CN_OK) {
		return v;
	}
	read_head(&r, &ret->head);
	ret->row_hash = 0;
	v = is_compact(ret) ? read_runs(&r, ret) : read_entries(&r, ret);
	if (v != CN_OK || !cn_rd_ok(&r)) {
		return cn_rd_ok(&r) ? v : CN_DROP_SHORT;
	}
	if (ret->head.incarnation == 0) {
		return CN_DROP_FIELD;
	}
	/* A sender whose trailer is short or missing is too old. It must still be heard, or it
	 * would form a ring apart instead of being refused. */
	ret->head.beat = 0;
	ret->head.quorum_seq = 0;
	ret->head.needed = 0;
	ret->head.patience_ms = 0;
	ret->head.grants_patience = false;
	ret->head.watch = 0;
	take_trailer_flags(&ret->head, 0);
	ret->head.list_hash = 0;
	return (ret->head.flags & CN_HEARTBEAT_TRAILER) != 0 ? read_trailer(&r, ret) : CN_OK;
}

uint32_t cn_heartbeat_encode(const struct cn_heartbeat *m, void *dst)
{
	const struct cn_heartbeat_head *h = &m->head;
	struct cn_wr w = cn_envelope_write(dst, CN_HEARTBEAT_MAX, CN_PACKET_HEARTBEAT, h->nodeid);

	cn_assert(m->n <= CN_NODES_MAX);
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
	if (is_compact(m)) {
		write_runs(&w, m);
	} else {
		write_entries(&w, m);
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
