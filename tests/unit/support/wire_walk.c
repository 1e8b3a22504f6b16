/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decoders and encoders against each other. See wire_walk.h.
 */
#include "tests/unit/support/wire_walk.h"

#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/wire.h"
#include "rings/base/bytes.h"

#include <string.h>

/** A second re-encoding, to be compared with the first. */
static uint8_t again[CN_WIRE_WALK_MAX];
/** What is decoded, of whatever type. */
static union {
	struct cn_token token;
	struct cn_mcast_hdr mcast;
	struct cn_merge_detect merge;
	struct cn_join join;
	struct cn_commit commit;
	struct cn_hold_cancel hold;
	struct cn_cpg_wire_downlist downlist;
} u;

/** Decodes one message of Totem and encodes what came out; *ret_len is 0 if it was refused. */
static enum cn_verdict totem_once(const uint8_t *data, size_t len, uint8_t *dst, size_t *ret_len)
{
	struct cn_wire_header h;
	enum cn_verdict v = cn_wire_header_decode(data, len, &h);
	const size_t cap = CN_WIRE_WALK_MAX;

	*ret_len = 0;
	if (v != CN_OK) {
		return v;
	}
	switch (h.type) {
	case CN_WIRE_TOKEN:
		v = cn_wire_token_decode(data, len, &u.token);
		*ret_len = v == CN_OK ? cn_wire_token_encode(&u.token, dst, cap) : 0;
		break;
	case CN_WIRE_MCAST:
		v = cn_wire_mcast_decode(data, len, &u.mcast);
		*ret_len = v == CN_OK ? cn_wire_mcast_encode(&u.mcast, dst, cap) : 0;
		break;
	case CN_WIRE_MERGE_DETECT:
		v = cn_wire_merge_decode(data, len, &u.merge);
		*ret_len = v == CN_OK ? cn_wire_merge_encode(&u.merge, dst, cap) : 0;
		break;
	case CN_WIRE_JOIN:
		v = cn_wire_join_decode(data, len, &u.join);
		*ret_len = v == CN_OK ? cn_wire_join_encode(&u.join, dst, cap) : 0;
		break;
	case CN_WIRE_COMMIT:
		v = cn_wire_commit_decode(data, len, &u.commit);
		*ret_len = v == CN_OK ? cn_wire_commit_encode(&u.commit, dst, cap) : 0;
		break;
	case CN_WIRE_HOLD_CANCEL:
		v = cn_wire_hold_cancel_decode(data, len, &u.hold);
		*ret_len = v == CN_OK ? cn_wire_hold_cancel_encode(&u.hold, dst, cap) : 0;
		break;
	case CN_WIRE_TYPE_N:
	default:
		cn_assert(h.type < CN_WIRE_TYPE_N);
	}
	return v;
}

/** Decodes the packing header behind an ordinary MCAST's header and encodes it again. */
static enum cn_verdict packet_walk(const uint8_t *data, size_t len, bool foreign)
{
	static uint16_t lens[65536];
	struct cn_frame f = {.len = (uint32_t)len, .total = (uint32_t)len};
	struct cn_pack_packet p;
	uint32_t off, n, i = 0;
	uint32_t end;
	size_t head;
	enum cn_verdict v;

	/* The codec only reads; a frame's bytes are not const because others write them. */
	memcpy(&f.data, &data, sizeof data);
	v = cn_pack_wire_decode(&f, CN_WIRE_MCAST_LEN, foreign, &p);
	if (v != CN_OK) {
		return v;
	}
	end = p.data_off;
	while (cn_pack_wire_next(&p, &off, &n)) {
		cn_assert(off == end && n <= len - off);
		end = off + n;
		lens[i++] = (uint16_t)n;
	}
	end += cn_packet_has_trailer(data, len) ? CN_PACKET_TRAILER_LEN : 0;
	cn_assert(i == p.count && end == len);
	head = cn_pack_wire_encode(again, p.fragmented, p.continuation, lens, p.count);
	cn_assert(head == p.data_off - CN_WIRE_MCAST_LEN);
	/* Version and type of a packet are read by nobody and sent as 0. */
	cn_assert(foreign || memcmp(again + 4, data + CN_WIRE_MCAST_LEN + 4, head - 4) == 0);
	return CN_OK;
}

enum cn_verdict cn_wire_walk_totem(const uint8_t *data, size_t len, struct cn_wire_walk *ret)
{
	struct cn_mcast_hdr hdr;
	size_t n;
	enum cn_verdict v = totem_once(data, len, ret->bytes, &ret->len);

	if (v != CN_OK) {
		return v;
	}
	cn_assert(ret->len <= len);
	v = totem_once(ret->bytes, ret->len, again, &n);
	cn_assert(v == CN_OK && n == ret->len && memcmp(again, ret->bytes, n) == 0);
	if (ret->bytes[3] != CN_WIRE_MCAST) {
		return CN_OK;
	}
	v = cn_wire_mcast_decode(data, len, &hdr);
	cn_assert(v == CN_OK);
	if (!hdr.recovery) {
		return packet_walk(data, len, hdr.foreign);
	}
	v = cn_wire_inner_decode(data, len, &hdr);
	if (v != CN_OK) {
		return v;
	}
	cn_assert(!hdr.recovery);
	return packet_walk(data + CN_WIRE_MCAST_LEN, len - CN_WIRE_MCAST_LEN, hdr.foreign);
}

static size_t joinlist_encode(const struct cn_cpg_wire_joinlist *l, uint8_t *dst)
{
	struct cn_cpg_wire_entry e;
	size_t n;

	/* An empty list is taken, and never sent. */
	if (l->count == 0) {
		return 0;
	}
	n = cn_cpg_wire_joinlist_encode(l->count, dst, CN_WIRE_WALK_MAX);
	for (uint32_t i = 0; i < l->count; i++) {
		cn_cpg_wire_entry(l, i, &e);
		n += cn_cpg_wire_entry_encode(&e, dst + n, CN_WIRE_WALK_MAX - n);
	}
	return n;
}

static size_t mcast_encode(const struct cn_cpg_wire_mcast *m, uint8_t *dst)
{
	size_t n;

	/* Longer ones are taken, and never sent in one part. */
	if (m->len > CN_CPG_PAYLOAD_MAX) {
		return 0;
	}
	n = cn_cpg_wire_mcast_encode(m, dst, CN_WIRE_WALK_MAX - m->len);
	memcpy(dst + n, m->data, m->len);
	return n + m->len;
}

/** Decodes a body of cpg and encodes it. */
static enum cn_verdict cpg_once(const struct cn_exec_header *h, const uint8_t *body, bool foreign,
	uint8_t *dst, size_t *ret)
{
	struct cn_cpg_wire_proc proc;
	struct cn_cpg_wire_joinlist list;
	struct cn_cpg_wire_mcast m;
	enum cn_verdict v;

	switch (h->function) {
	case CN_CPG_FN_PROCJOIN:
	case CN_CPG_FN_PROCLEAVE:
		v = cn_cpg_wire_proc_decode(body, h->size, foreign, &proc);
		*ret = v == CN_OK ? cn_cpg_wire_proc_encode((enum cn_cpg_fn)h->function, &proc, dst,
					    CN_WIRE_WALK_MAX)
				  : 0;
		return v;
	case CN_CPG_FN_JOINLIST:
		v = cn_cpg_wire_joinlist_decode(body, h->size, foreign, &list);
		*ret = v == CN_OK ? joinlist_encode(&list, dst) : 0;
		return v;
	case CN_CPG_FN_MCAST:
		v = cn_cpg_wire_mcast_decode(body, h->size, foreign, &m);
		*ret = v == CN_OK ? mcast_encode(&m, dst) : 0;
		return v;
	case CN_CPG_FN_PARTIAL_MCAST:
		v = cn_cpg_wire_partial_decode(body, h->size, foreign, &m);
		*ret = v == CN_OK ? mcast_encode(&m, dst) : 0;
		return v;
	case CN_CPG_FN_DOWNLIST:
		v = cn_cpg_wire_downlist_decode(body, h->size, foreign, &u.downlist);
		*ret = v == CN_OK ? cn_cpg_wire_downlist_encode(&u.downlist, dst, CN_WIRE_WALK_MAX)
				  : 0;
		return v;
	default:
		*ret = 0;
		return CN_DROP_SERVICE;
	}
}

/** Decodes the body of one whole message and encodes it. */
static enum cn_verdict body_once(const struct cn_pack_body *b, bool foreign, uint8_t *dst,
	struct cn_wire_walk *ret, size_t *ret_len)
{
	struct cn_exec_header h;
	struct cn_sync_msg sync;
	struct cn_announce a;
	struct cn_cpg_wire_lag lag;
	enum cn_verdict v;

	*ret_len = 0;
	if (b->groups & CN_PACK_GROUP_SYNC) {
		ret->sync = true;
		v = cn_sync_wire_decode(b->data, b->len, foreign, &sync);
		if (v == CN_OK) {
			ret->function = sync.kind;
			*ret_len = cn_sync_wire_encode(&sync, dst, CN_WIRE_WALK_MAX);
		}
		return v;
	}
	v = cn_exec_wire_decode(b->data, b->len, foreign, &h);
	if (v != CN_OK) {
		return v;
	}
	ret->service = h.service;
	ret->function = h.function;
	if (h.service == CN_EXEC_CPG) {
		return cpg_once(&h, b->data, foreign, dst, ret_len);
	}
	if (h.service == CN_EXEC_CORONET && h.function == CN_EXEC_FN_BACKPRESSURE) {
		v = cn_cpg_wire_lag_decode(b->data, b->len, foreign, &lag);
		*ret_len = v == CN_OK ? cn_cpg_wire_lag_encode(&lag, dst, CN_WIRE_WALK_MAX) : 0;
		return v;
	}
	v = cn_sync_wire_announce_decode(b->data, b->len, foreign, &a);
	if (v == CN_OK) {
		a.version = CN_SYNC_WIRE_ANNOUNCE_VERSION; /* no other is ever written */
		*ret_len = cn_sync_wire_announce_encode(&a, dst, CN_WIRE_WALK_MAX);
	}
	return v;
}

enum cn_verdict cn_wire_walk_message(
	const uint8_t *msg, size_t len, bool foreign, struct cn_wire_walk *ret)
{
	struct cn_pack_body b;
	size_t n, prefix;
	enum cn_verdict v = cn_pack_wire_group_decode(msg, len, foreign, &b);

	ret->len = 0;
	ret->sync = false;
	ret->known = false;
	ret->service = 0;
	ret->function = 0;
	if (v != CN_OK) {
		return v;
	}
	cn_assert(b.data >= msg && b.data + b.len == msg + len);
	ret->body_off = (size_t)(b.data - msg);
	prefix = cn_pack_wire_group_encode(
		ret->bytes, b.groups & CN_PACK_GROUP_SYNC ? CN_PACK_GROUP_SYNC : CN_PACK_GROUP_A);
	v = body_once(&b, foreign, ret->bytes + prefix, ret, &n);
	if (v != CN_OK || n == 0) {
		return v;
	}
	ret->known = true;
	ret->len = prefix + n;
	v = cn_pack_wire_group_decode(ret->bytes, ret->len, false, &b);
	cn_assert(v == CN_OK && b.data == ret->bytes + prefix);
	v = body_once(&b, false, again, ret, &n);
	cn_assert(v == CN_OK && n == b.len && memcmp(again, b.data, n) == 0);
	return CN_OK;
}

/**
 * Swaps fields in place: 2, 4, 8 stand for an integer of so many bytes; b, P, N for a byte, padding
 * of 4 and the 128 bytes of a name, which stay.
 */
static uint8_t *swap_fields(uint8_t *p, const char *fields)
{
	for (; *fields != '\0'; fields++) {
		size_t n = 0;

		switch (*fields) {
		case 'b':
			p += 1;
			break;
		case 'P':
			p += 4;
			break;
		case 'N':
			p += CN_CPG_NAME_MAX;
			break;
		default:
			n = (size_t)(*fields - '0');
			break;
		}
		for (size_t i = 0; i < n / 2; i++) {
			uint8_t b = p[i];

			p[i] = p[n - 1 - i];
			p[n - 1 - i] = b;
		}
		p += n;
	}
	return p;
}

static uint8_t *swap_times(uint8_t *p, const char *fields, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		p = swap_fields(p, fields);
	}
	return p;
}

static uint32_t peek32(const uint8_t *p)
{
	uint32_t v;

	memcpy(&v, p, sizeof v);
	return v;
}

static uint32_t peek16(const uint8_t *p)
{
	uint16_t v;

	memcpy(&v, p, sizeof v);
	return v;
}

void cn_wire_walk_swap_totem(uint8_t *data, size_t len)
{
	uint8_t type = data[3];
	bool packet = type == CN_WIRE_MCAST && data[4] != CN_WIRE_RECOVERY;
	uint8_t *p = swap_fields(data, "2bbb44");
	uint32_t n, f;

	cn_assert(len >= CN_WIRE_HEADER_LEN);
	if (type == CN_WIRE_TOKEN) {
		n = peek32(data + 53);
		p = swap_times(swap_fields(p, "4444484444"), "484", n);
	} else if (type == CN_WIRE_MCAST) {
		n = packet ? peek16(data + CN_WIRE_MCAST_LEN + 6) : 0;
		p = swap_fields(p, "4444844");
		p = packet ? swap_times(swap_fields(p, "22bb2"), "2", n) : p;
	} else if (type == CN_WIRE_MERGE_DETECT) {
		p = swap_fields(p, "448");
	} else if (type == CN_WIRE_JOIN) {
		n = peek32(data + 17);
		f = peek32(data + 21);
		p = swap_times(swap_fields(p, "4448"), "4", n + f);
	} else if (type == CN_WIRE_COMMIT) {
		n = peek32(data + 37);
		p = swap_times(swap_fields(p, "448444"), "4", n);
		p = swap_times(p, "48444", n);
	} else {
		p = swap_fields(p, "48");
	}
	cn_assert((size_t)(p - data) <= len);
}

void cn_wire_walk_swap_message(uint8_t *msg, size_t len)
{
	static const char *const cpg[CN_CPG_FN_N] = {
		[CN_CPG_FN_PROCJOIN] = "4P4P4PN4P4P",
		[CN_CPG_FN_PROCLEAVE] = "4P4P4PN4P4P",
		[CN_CPG_FN_JOINLIST] = "4P4P4P",
		[CN_CPG_FN_MCAST] = "4P4P4PN4P4P4P8",
		[CN_CPG_FN_DOWNLIST_OLD] = "4P4P",
		[CN_CPG_FN_DOWNLIST] = "4P4P4P4P",
		[CN_CPG_FN_PARTIAL_MCAST] = "4P4P4PN4P4P4P4P4P8",
	};
	bool sync = msg[2] == 4;
	uint8_t *body = msg + 4 + (sync ? 4 : 1);
	uint32_t id = peek32(body);
	uint32_t size = peek32(body + 8);
	uint8_t *p;

	(void)swap_fields(msg, "22");
	if (sync) {
		p = swap_fields(body, "4P4P48P");
		p = id == CN_SYNC_BUILD ? swap_times(p, "4P", 1) : p;
		p = id == CN_SYNC_BUILD ? swap_times(p, "4", CN_SYNC_WIRE_PLACES) : p;
	} else if (id >> 16 == CN_EXEC_CPG && (id & 0xffffu) < CN_CPG_FN_N) {
		p = swap_fields(body, cpg[id & 0xffffu]);
		if ((id & 0xffffu) == CN_CPG_FN_JOINLIST) {
			p = swap_times(p, "4P4PN", (size - CN_CPG_WIRE_JOINLIST_LEN) / 144);
		} else if ((id & 0xffffu) == CN_CPG_FN_DOWNLIST) {
			p = swap_times(p, "4", CN_CPG_DOWNLIST_MAX);
		}
	} else if (id == (CN_EXEC_CORONET << 16 | CN_EXEC_FN_BACKPRESSURE)) {
		p = swap_fields(body, "4P4P4PN4P4P");
	} else if (id >> 16 == CN_EXEC_CORONET) {
		p = swap_fields(body, "4P4P4P844");
	} else {
		p = swap_fields(body, "4P4P");
	}
	cn_assert((size_t)(p - msg) <= len);
}

enum cn_verdict cn_cpg_wire_downlist_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_downlist *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_exec_header h;

	if (cn_exec_wire_decode(msg, len, foreign, &h) != CN_OK || h.service != CN_EXEC_CPG ||
		h.function != CN_CPG_FN_DOWNLIST || len != CN_CPG_WIRE_DOWNLIST_LEN) {
		return CN_DROP_BODY;
	}
	cn_rd_skip(&r, CN_EXEC_WIRE_LEN);
	ret->old_members = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	ret->count = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	if (ret->count > CN_CPG_DOWNLIST_MAX) {
		return CN_DROP_BODY;
	}
	for (uint32_t i = 0; i < ret->count; i++) {
		ret->left[i] = cn_rd_u32(&r);
	}
	return CN_OK;
}
