/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The codec of replicated keys; see keys_wire.h. Pure.
 */
#include "controlplane/engines/keys/keys_wire.h"

#include "rings/base/assert.h"

#include <string.h>

/** What stands before key and value of one key of a part. */
#define ENTRY_HEAD 8u
/** Flags in the `id` of a STATE. Each bucket that is not empty follows, as its number and digest.
 */
#define REPORTS_SYNCS 1u
#define LISTS_BUCKETS 2u

_Static_assert(CN_KEYS_BUCKETS == UINT8_MAX + 1, "any byte is the number of a bucket");

/** Turns a number of a sender with the other byte order; buf takes it. */
static void turn(struct cn_map_value *v, bool foreign, uint64_t *buf)
{
	uint32_t width = cn_map_width(v->type);
	uint8_t bytes[8];
	const uint8_t *p = v->data;

	if (!foreign || width == 0 || v->len != width) {
		return;
	}
	for (uint32_t i = 0; i < width; i++) {
		bytes[i] = p[width - 1 - i];
	}
	memcpy(buf, bytes, width);
	v->data = buf;
}

/** A key of this length, with an end. @return false: it has a NUL, or is too long */
static bool take_key(struct cn_rd *r, uint32_t len, char *ret)
{
	const uint8_t *p = len > CN_MAP_KEY_MAX ? NULL : cn_rd_take(r, len);

	if (p == NULL || memchr(p, '\0', len) != NULL) {
		return false;
	}
	memcpy(ret, p, len);
	ret[len] = '\0';
	return cn_keys_table_is_key(ret);
}

static bool take_value(struct cn_rd *r, uint32_t len, struct cn_map_value *v)
{
	v->len = len;
	v->data = len > CN_MAP_VALUE_MAX ? NULL : cn_rd_take(r, len);
	return v->data != NULL && v->type < CN_MAP_TYPE_N && (v->type != CN_MAP_NONE || len == 0);
}

enum cn_verdict cn_keys_wire_decode(
	const void *body, size_t len, bool foreign, struct cn_keys_wire *ret)
{
	struct cn_rd r = cn_rd_init(body, len, foreign);
	struct cn_map_write *w = &ret->write;
	uint32_t key_len;
	uint32_t value_len;
	uint32_t expected_len;

	memset(ret, 0, sizeof *ret);
	ret->kind = (enum cn_keys_wire_kind)cn_rd_u8(&r);
	w->kind = (enum cn_map_write_kind)cn_rd_u8(&r);
	w->value.type = (enum cn_map_type)cn_rd_u8(&r);
	w->expected.type = (enum cn_map_type)cn_rd_u8(&r);
	ret->rep = cn_rd_u32(&r);
	ret->ring_seq = cn_rd_u64(&r);
	ret->pos = cn_rd_u64(&r);
	ret->digest = cn_rd_u64(&r);
	ret->id = cn_rd_u32(&r);
	w->by = (int32_t)cn_rd_u32(&r);
	key_len = cn_rd_u32(&r);
	value_len = cn_rd_u32(&r);
	expected_len = cn_rd_u32(&r);
	ret->n = cn_rd_u32(&r);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_BODY;
	}
	switch (ret->kind) {
	case CN_KEYS_WIRE_WRITE:
		if (w->kind >= CN_MAP_WRITE_N || !take_key(&r, key_len, ret->key) ||
			!take_value(&r, value_len, &w->value) ||
			!take_value(&r, expected_len, &w->expected)) {
			return CN_DROP_BODY;
		}
		w->key = ret->key;
		turn(&w->value, foreign, &ret->num[0]);
		turn(&w->expected, foreign, &ret->num[1]);
		return CN_OK;
	case CN_KEYS_WIRE_PART:
		ret->last = ret->id != 0;
		ret->parts = r;
		return CN_OK;
	case CN_KEYS_WIRE_STATE:
		ret->unstored_votes = ret->n; /* they share a field */
		ret->reports_syncs = (ret->id & REPORTS_SYNCS) != 0;
		ret->parts = r;
		return CN_OK;
	case CN_KEYS_WIRE_SYNCED:
		ret->votes = ret->n;
		ret->failed = ret->id != 0;
		return CN_OK;
	case CN_KEYS_WIRE_MARK:
	case CN_KEYS_WIRE_STORED:
		return CN_OK;
	default:
		return CN_DROP_BODY;
	}
}

bool cn_keys_wire_entry(struct cn_keys_wire *m, char *key, struct cn_map_value *ret)
{
	struct cn_rd *r = &m->parts;
	uint32_t key_len;
	uint32_t len;

	if (m->n == 0) {
		return false;
	}
	m->n--;
	key_len = cn_rd_u16(r);
	ret->type = (enum cn_map_type)cn_rd_u8(r);
	cn_rd_skip(r, 1);
	len = cn_rd_u32(r);
	if (!take_key(r, key_len, key) || !take_value(r, len, ret) || ret->type == CN_MAP_NONE) {
		m->n = 0;
		return false;
	}
	turn(ret, r->swap, &m->num[0]);
	return true;
}

bool cn_keys_wire_buckets(struct cn_keys_wire *m, uint64_t *ret)
{
	memset(ret, 0, CN_KEYS_BUCKETS * sizeof *ret);
	while (cn_rd_ok(&m->parts) && cn_rd_left(&m->parts) != 0) {
		const uint8_t i = cn_rd_u8(&m->parts);

		ret[i] = cn_rd_u64(&m->parts);
	}
	return (m->id & LISTS_BUCKETS) != 0 && cn_rd_ok(&m->parts);
}

/** @return what travels in the field `id` */
static uint32_t id_field(const struct cn_keys_wire *m)
{
	switch (m->kind) {
	case CN_KEYS_WIRE_PART:
		return m->last;
	case CN_KEYS_WIRE_STATE:
		return (m->reports_syncs ? REPORTS_SYNCS : 0) |
		       (m->bucket != NULL ? LISTS_BUCKETS : 0);
	case CN_KEYS_WIRE_SYNCED:
		return m->failed;
	case CN_KEYS_WIRE_WRITE:
	case CN_KEYS_WIRE_MARK:
	case CN_KEYS_WIRE_STORED:
	default:
		return m->id;
	}
}

uint32_t cn_keys_wire_encode(const struct cn_keys_wire *m, uint8_t *dst, size_t cap)
{
	struct cn_wr w = cn_wr_init(dst, cap);
	bool write = m->kind == CN_KEYS_WIRE_WRITE;
	uint32_t key_len = write ? (uint32_t)strlen(m->write.key) : 0;

	cn_wr_u8(&w, (uint8_t)m->kind);
	cn_wr_u8(&w, write ? (uint8_t)m->write.kind : 0);
	cn_wr_u8(&w, write ? (uint8_t)m->write.value.type : 0);
	cn_wr_u8(&w, write ? (uint8_t)m->write.expected.type : 0);
	cn_wr_u32(&w, m->rep);
	cn_wr_u64(&w, m->ring_seq);
	cn_wr_u64(&w, m->pos);
	cn_wr_u64(&w, m->digest);
	cn_wr_u32(&w, id_field(m));
	cn_wr_u32(&w, write ? (uint32_t)m->write.by : 0);
	cn_wr_u32(&w, key_len);
	cn_wr_u32(&w, write ? m->write.value.len : 0);
	cn_wr_u32(&w, write ? m->write.expected.len : 0);
	cn_wr_u32(&w, m->kind == CN_KEYS_WIRE_STATE    ? m->unstored_votes
		      : m->kind == CN_KEYS_WIRE_SYNCED ? m->votes
						       : m->n);
	if (write) {
		cn_wr_copy(&w, m->write.key, key_len);
		cn_wr_copy(&w, m->write.value.data, m->write.value.len);
		cn_wr_copy(&w, m->write.expected.data, m->write.expected.len);
	}
	for (uint32_t i = 0; m->bucket != NULL && i < CN_KEYS_BUCKETS; i++) {
		if (m->bucket[i] != 0) {
			cn_wr_u8(&w, (uint8_t)i);
			cn_wr_u64(&w, m->bucket[i]);
		}
	}
	return (uint32_t)(w.p - dst);
}

void cn_keys_wire_set_ring(uint8_t *body, uint32_t rep, uint64_t ring_seq)
{
	memcpy(body + 4, &rep, sizeof rep);
	memcpy(body + 8, &ring_seq, sizeof ring_seq);
}

uint32_t cn_keys_wire_put_entry(
	const char *key, const struct cn_map_value *v, uint8_t *dst, size_t cap)
{
	size_t key_len = strlen(key);
	struct cn_wr w;

	if (cap < ENTRY_HEAD + key_len + v->len) {
		return 0;
	}
	w = cn_wr_init(dst, cap);
	cn_wr_u16(&w, (uint16_t)key_len);
	cn_wr_u8(&w, (uint8_t)v->type);
	cn_wr_u8(&w, 0);
	cn_wr_u32(&w, v->len);
	cn_wr_copy(&w, key, key_len);
	cn_wr_copy(&w, v->data, v->len);
	return (uint32_t)(w.p - dst);
}
