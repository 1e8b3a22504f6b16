/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages of the cpg engines. See cpg_wire.h for the contract. Integers stand in places of 8 bytes
 * whose second half is padding; zero-copy senders leave old memory there, so it is never looked at.
 * Pure.
 */
#include "dataplane/cpg/cpg_wire.h"

#include "dataplane/sync/exec_wire.h"
#include "rings/base/bytes.h"
#include "rings/base/limits.h"

#include <string.h>

_Static_assert(CN_CPG_WIRE_PROC_LEN == CN_EXEC_WIRE_LEN + 8 + CN_CPG_NAME_MAX + 2 * 8, "proc");
_Static_assert(CN_CPG_WIRE_JOINLIST_LEN == CN_EXEC_WIRE_RESPONSE_LEN, "joinlist");
_Static_assert(CN_CPG_WIRE_ENTRY_LEN == 8 + 8 + CN_CPG_NAME_MAX, "entry");
_Static_assert(CN_CPG_WIRE_MCAST_LEN == CN_CPG_WIRE_PROC_LEN + 2 * 8, "mcast");
_Static_assert(CN_CPG_WIRE_PARTIAL_LEN == CN_CPG_WIRE_MCAST_LEN + 2 * 8, "partial");
_Static_assert(
	CN_CPG_WIRE_DOWNLIST_LEN == CN_EXEC_WIRE_LEN + 2 * 8 + 4 * CN_CPG_DOWNLIST_MAX, "downlist");
_Static_assert(CN_NODES_MAX <= CN_CPG_DOWNLIST_MAX, "whoever has left fits");
_Static_assert(CN_CPG_WIRE_JOINLIST_LEN + CN_CPG_WIRE_ENTRY_LEN * CN_CPG_JOINLIST_MAX < 1 << 20,
	"the longest joinlist fits a message of 1 MiB");

/** Reads a 4-byte value and its padding. */
static uint32_t rd_word(struct cn_rd *r)
{
	uint32_t v = cn_rd_u32(r);

	cn_rd_skip(r, 4);
	return v;
}

/** Writes a 4-byte value and its padding. */
static void wr_word(struct cn_wr *w, uint32_t v)
{
	cn_wr_u32(w, v);
	cn_wr_zero(w, 4);
}

/** Reads a name; false if it is longer than its place. */
static bool rd_name(struct cn_rd *r, struct cn_cpg_wire_name *ret)
{
	uint32_t len = rd_word(r);

	if (len > CN_CPG_NAME_MAX) {
		return false;
	}
	cn_rd_copy(r, ret->value, CN_CPG_NAME_MAX);
	memset(ret->value + len, 0, CN_CPG_NAME_MAX - len);
	ret->len = len;
	return true;
}

static void wr_name(struct cn_wr *w, const struct cn_cpg_wire_name *name)
{
	cn_assert(name->len <= CN_CPG_NAME_MAX);
	wr_word(w, name->len);
	cn_wr_copy(w, name->value, name->len);
	cn_wr_zero(w, CN_CPG_NAME_MAX - name->len);
}

/**
 * Checks the executive header and the length, and starts reading behind the header.
 *
 * @param mask bit f set = function f of cpg is what the caller decodes
 * @param min  shortest length of it [bytes]
 */
static bool body_rd(struct cn_rd *r, size_t len, uint32_t mask, size_t min)
{
	struct cn_exec_header h;

	if (cn_exec_wire_decode(r->p, len, r->swap, &h) != CN_OK || h.service != CN_EXEC_CPG ||
		h.function >= CN_CPG_FN_N || (mask >> h.function & 1) == 0 || len < min) {
		return false;
	}
	cn_rd_skip(r, CN_EXEC_WIRE_LEN);
	return true;
}

enum cn_verdict cn_cpg_wire_proc_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_proc *ret)
{
	const uint32_t mask = 1u << CN_CPG_FN_PROCJOIN | 1u << CN_CPG_FN_PROCLEAVE;
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_cpg_wire_proc m;

	if (!body_rd(&r, len, mask, CN_CPG_WIRE_PROC_LEN) || len != CN_CPG_WIRE_PROC_LEN ||
		!rd_name(&r, &m.group)) {
		return CN_DROP_BODY;
	}
	m.pid = rd_word(&r);
	m.reason = rd_word(&r);
	cn_assert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	*ret = m;
	return CN_OK;
}

enum cn_verdict cn_cpg_wire_joinlist_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_joinlist *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	const uint8_t *entries;
	size_t n;

	if (!body_rd(&r, len, 1u << CN_CPG_FN_JOINLIST, CN_CPG_WIRE_JOINLIST_LEN)) {
		return CN_DROP_BODY;
	}
	cn_rd_skip(&r, CN_CPG_WIRE_JOINLIST_LEN - CN_EXEC_WIRE_LEN);
	n = cn_rd_left(&r) / CN_CPG_WIRE_ENTRY_LEN;
	if (cn_rd_left(&r) % CN_CPG_WIRE_ENTRY_LEN != 0 || n > CN_CPG_JOINLIST_MAX) {
		return CN_DROP_BODY;
	}
	entries = r.p;
	for (size_t i = 0; i < n; i++) {
		cn_rd_skip(&r, 8);
		if (rd_word(&r) > CN_CPG_NAME_MAX) {
			return CN_DROP_BODY;
		}
		cn_rd_skip(&r, CN_CPG_NAME_MAX);
	}
	cn_assert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	*ret = (struct cn_cpg_wire_joinlist){
		.count = (uint32_t)n, .foreign = foreign, .entries = entries};
	return CN_OK;
}

void cn_cpg_wire_entry(
	const struct cn_cpg_wire_joinlist *list, uint32_t idx, struct cn_cpg_wire_entry *ret)
{
	struct cn_rd r;
	bool name_ok;

	cn_assert(idx < list->count);
	r = cn_rd_init(list->entries + (size_t)CN_CPG_WIRE_ENTRY_LEN * idx, CN_CPG_WIRE_ENTRY_LEN,
		list->foreign);
	ret->pid = rd_word(&r);
	name_ok = rd_name(&r, &ret->group);
	cn_assert(name_ok && cn_rd_ok(&r));
}

enum cn_verdict cn_cpg_wire_mcast_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_mcast *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_cpg_wire_mcast m;

	if (!body_rd(&r, len, 1u << CN_CPG_FN_MCAST, CN_CPG_WIRE_MCAST_LEN) ||
		!rd_name(&r, &m.group)) {
		return CN_DROP_BODY;
	}
	m.msg_len = rd_word(&r);
	m.len = m.msg_len;
	m.pid = rd_word(&r);
	m.nodeid = rd_word(&r);
	cn_rd_skip(&r, 8); /* an address inside the sender */
	m.part = 0;
	/* More than there is would hand our memory to clients. */
	if (m.len != cn_rd_left(&r)) {
		return CN_DROP_BODY;
	}
	m.data = cn_rd_take(&r, m.len);
	cn_assert(cn_rd_ok(&r));
	*ret = m;
	return CN_OK;
}

enum cn_verdict cn_cpg_wire_partial_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_mcast *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_cpg_wire_mcast m;

	if (!body_rd(&r, len, 1u << CN_CPG_FN_PARTIAL_MCAST, CN_CPG_WIRE_PARTIAL_LEN) ||
		!rd_name(&r, &m.group)) {
		return CN_DROP_BODY;
	}
	m.msg_len = rd_word(&r);
	m.len = rd_word(&r);
	m.pid = rd_word(&r);
	m.part = rd_word(&r);
	m.nodeid = rd_word(&r);
	cn_rd_skip(&r, 8); /* an address inside the sender */
	if (m.part < CN_CPG_PART_FIRST || m.part > CN_CPG_PART_LAST) {
		return CN_DROP_BODY;
	}
	if (m.len != cn_rd_left(&r) || m.len > m.msg_len) {
		return CN_DROP_BODY;
	}
	m.data = cn_rd_take(&r, m.len);
	cn_assert(cn_rd_ok(&r));
	*ret = m;
	return CN_OK;
}

enum cn_verdict cn_cpg_wire_lag_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_lag *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_exec_header h;
	struct cn_cpg_wire_lag m;

	if (len != CN_CPG_WIRE_LAG_LEN || cn_exec_wire_decode(msg, len, foreign, &h) != CN_OK ||
		h.service != CN_EXEC_CORONET || h.function != CN_EXEC_FN_BACKPRESSURE) {
		return CN_DROP_BODY;
	}
	cn_rd_skip(&r, CN_EXEC_WIRE_LEN);
	if (!rd_name(&r, &m.group)) {
		return CN_DROP_BODY;
	}
	m.pid = rd_word(&r);
	m.kind = rd_word(&r);
	cn_assert(cn_rd_ok(&r) && cn_rd_left(&r) == 0);
	if (m.kind < CN_CPG_LAG_SLOW || m.kind > CN_CPG_LAG_CAUGHT_UP) {
		return CN_DROP_BODY;
	}
	*ret = m;
	return CN_OK;
}

size_t cn_cpg_wire_proc_encode(
	enum cn_cpg_fn fn, const struct cn_cpg_wire_proc *m, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_assert(fn == CN_CPG_FN_PROCJOIN || fn == CN_CPG_FN_PROCLEAVE);
	cn_exec_wire_put(&w, CN_EXEC_CPG, (uint32_t)fn, CN_CPG_WIRE_PROC_LEN);
	wr_name(&w, &m->group);
	wr_word(&w, m->pid);
	wr_word(&w, m->reason);
	return CN_CPG_WIRE_PROC_LEN;
}

size_t cn_cpg_wire_mcast_encode(const struct cn_cpg_wire_mcast *m, void *dst, size_t cap)
{
	bool partial = m->part != 0;
	uint32_t len = partial ? CN_CPG_WIRE_PARTIAL_LEN : CN_CPG_WIRE_MCAST_LEN;
	uint32_t fn = partial ? CN_CPG_FN_PARTIAL_MCAST : CN_CPG_FN_MCAST;
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_assert(m->part <= CN_CPG_PART_LAST);
	cn_assert(m->len <= CN_CPG_PAYLOAD_MAX);
	cn_assert(partial ? m->len <= m->msg_len : m->len == m->msg_len);
	cn_exec_wire_put(&w, CN_EXEC_CPG, fn, len + m->len);
	wr_name(&w, &m->group);
	wr_word(&w, m->msg_len);
	if (partial) {
		wr_word(&w, m->len);
	}
	wr_word(&w, m->pid);
	if (partial) {
		wr_word(&w, m->part);
	}
	wr_word(&w, m->nodeid);
	cn_wr_u64(&w, 0); /* an address inside us concerns nobody */
	return len;
}

size_t cn_cpg_wire_downlist_encode(const struct cn_cpg_wire_downlist *m, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_assert(m->count <= CN_CPG_DOWNLIST_MAX);
	cn_exec_wire_put(&w, CN_EXEC_CPG, CN_CPG_FN_DOWNLIST, CN_CPG_WIRE_DOWNLIST_LEN);
	wr_word(&w, m->old_members);
	wr_word(&w, m->count);
	for (uint32_t i = 0; i < m->count; i++) {
		cn_wr_u32(&w, m->left[i]);
	}
	cn_wr_zero(&w, (size_t)4 * (CN_CPG_DOWNLIST_MAX - m->count));
	return CN_CPG_WIRE_DOWNLIST_LEN;
}

size_t cn_cpg_wire_lag_encode(const struct cn_cpg_wire_lag *m, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_exec_wire_put(&w, CN_EXEC_CORONET, CN_EXEC_FN_BACKPRESSURE, CN_CPG_WIRE_LAG_LEN);
	wr_name(&w, &m->group);
	wr_word(&w, m->pid);
	wr_word(&w, m->kind);
	return CN_CPG_WIRE_LAG_LEN;
}

size_t cn_cpg_wire_joinlist_encode(uint32_t count, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	cn_assert(count != 0 && count <= CN_CPG_JOINLIST_MAX);
	cn_exec_wire_put(&w, CN_EXEC_CPG, CN_CPG_FN_JOINLIST,
		CN_CPG_WIRE_JOINLIST_LEN + CN_CPG_WIRE_ENTRY_LEN * count);
	cn_wr_zero(&w, CN_CPG_WIRE_JOINLIST_LEN - CN_EXEC_WIRE_LEN);
	return CN_CPG_WIRE_JOINLIST_LEN;
}

size_t cn_cpg_wire_entry_encode(const struct cn_cpg_wire_entry *m, void *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);

	wr_word(&w, m->pid);
	wr_name(&w, &m->group);
	return CN_CPG_WIRE_ENTRY_LEN;
}
