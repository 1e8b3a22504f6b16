/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The format of the file of replicated keys; see keys_disk.h. A record is a head of fixed length, a
 * key and a value; the checksum stands in the head and is over all the rest.
 */
#include "controlplane/engines/keys/keys_disk.h"

#include "controlplane/engines/keys/keys_hash.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** First bytes of a file; another byte order reads another number. */
#define MAGIC     0x317379656b6e6f72ull
#define MAGIC_LEN 8u
#define HEAD      32u
#define SUMMED    24u /* bytes of the head before the checksum */

enum kind {
	KIND_SET = 1,
	KIND_DELETE = 2,
	KIND_VERSION = 3,
	KIND_BASE_END = 4 /**< all before are the table with this version */
};

struct record {
	enum kind kind;
	struct cn_keys_version version;
	char key[CN_MAP_KEY_MAX + 1];
	struct cn_map_value value;
};

_Static_assert(CN_KEYS_DISK_RECORD_MAX >= HEAD + CN_MAP_KEY_MAX + CN_MAP_VALUE_MAX, "room");

/** @return bytes written */
static uint32_t put(enum kind kind, const struct cn_keys_version *version, const char *key,
	const struct cn_map_value *v, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_KEYS_DISK_RECORD_MAX);
	uint32_t key_len = (uint32_t)strlen(key);
	uint64_t sum;

	cn_wr_u32(&w, key_len + v->len);
	cn_wr_u8(&w, (uint8_t)kind);
	cn_wr_u8(&w, (uint8_t)v->type);
	cn_wr_u16(&w, (uint16_t)key_len);
	cn_wr_u64(&w, version->ring_seq);
	cn_wr_u64(&w, version->pos);
	cn_wr_u64(&w, 0); /* the checksum */
	cn_wr_copy(&w, key, key_len);
	cn_wr_copy(&w, v->data, v->len);
	sum = cn_hash(CN_HASH_INIT, dst, SUMMED);
	sum = cn_keys_hash_mix(cn_hash(sum, dst + HEAD, key_len + v->len));
	memcpy(dst + SUMMED, &sum, sizeof sum);
	return (uint32_t)(w.p - dst);
}

uint32_t cn_keys_disk_record(const struct cn_keys_table *t, const char *key, uint8_t *dst)
{
	struct cn_map_value v = {.type = CN_MAP_NONE};

	if (key == NULL) {
		return put(KIND_VERSION, &t->version, "", &v, dst);
	}
	if (t->map->ops->get(t->map, key, &v) != 0) {
		v = (struct cn_map_value){.type = CN_MAP_NONE};
		return put(KIND_DELETE, &t->version, key, &v, dst);
	}
	return put(KIND_SET, &t->version, key, &v, dst);
}

uint8_t *cn_keys_disk_base(const struct cn_keys_table *t, size_t *ret_len)
{
	size_t cap = MAGIC_LEN + t->bytes + (size_t)HEAD * t->n + CN_KEYS_DISK_RECORD_MAX;
	uint8_t *buf = malloc(cap);
	struct cn_map_value v = {.type = CN_MAP_NONE};
	uint64_t magic = MAGIC;
	size_t len = MAGIC_LEN;
	const char *key = NULL;

	if (buf == NULL) {
		return NULL;
	}
	memcpy(buf, &magic, sizeof magic);
	while ((key = t->map->ops->next(t->map, CN_KEYS_PREFIX, key, &v)) != NULL) {
		/* The writer's bound is that of the longest record, which is there at the end. */
		cn_assert(cap - len >= CN_KEYS_DISK_RECORD_MAX);
		len += put(KIND_SET, &t->version, key, &v, buf + len);
	}
	v = (struct cn_map_value){.type = CN_MAP_NONE};
	len += put(KIND_BASE_END, &t->version, "", &v, buf + len);
	*ret_len = len;
	return buf;
}

/** Takes the next record. @return false: there is no whole one */
static bool take(struct cn_rd *r, struct record *ret)
{
	size_t left = cn_rd_left(r);
	const uint8_t *head = cn_rd_take(r, HEAD);
	struct cn_rd h;
	const uint8_t *body;
	uint32_t len;
	uint16_t key_len;
	uint64_t sum;

	if (head == NULL) {
		return false;
	}
	h = cn_rd_init(head, HEAD, false);
	len = cn_rd_u32(&h);
	ret->kind = (enum kind)cn_rd_u8(&h);
	ret->value.type = (enum cn_map_type)cn_rd_u8(&h);
	key_len = cn_rd_u16(&h);
	ret->version.ring_seq = cn_rd_u64(&h);
	ret->version.pos = cn_rd_u64(&h);
	memcpy(&sum, head + SUMMED, sizeof sum);
	if (len > left - HEAD || key_len > CN_MAP_KEY_MAX || key_len > len ||
		len - key_len > CN_MAP_VALUE_MAX) {
		return false;
	}
	body = cn_rd_take(r, len);
	if (sum != cn_keys_hash_mix(cn_hash(cn_hash(CN_HASH_INIT, head, SUMMED), body, len))) {
		return false;
	}
	memcpy(ret->key, body, key_len);
	ret->key[key_len] = '\0';
	ret->value.len = len - key_len;
	ret->value.data = body + key_len;
	return true;
}

static int apply(struct cn_keys_table *t, const struct record *rec)
{
	struct cn_map_write w = {.key = rec->key,
		.kind = rec->kind == KIND_SET ? CN_MAP_WRITE_SET : CN_MAP_WRITE_DELETE,
		.value = rec->value};
	int rc = 0;

	if (rec->kind == KIND_SET || rec->kind == KIND_DELETE) {
		rc = cn_keys_table_redo(t, &w);
	}
	t->version = rec->version;
	return rc == -ENOMEM ? rc : 0; /* anything else: it would not have been written */
}

static bool has_base(struct cn_rd r)
{
	struct record rec;

	while (take(&r, &rec)) {
		if (rec.kind == KIND_BASE_END) {
			return true;
		}
	}
	return false;
}

int cn_keys_disk_load(
	struct cn_keys_table *t, const void *data, size_t len, struct cn_keys_disk_found *ret)
{
	struct cn_rd r = cn_rd_init(data, len, false);
	struct record rec;
	uint64_t magic;
	int rc = 0;

	*ret = (struct cn_keys_disk_found){.unread = len};
	cn_rd_copy(&r, &magic, sizeof magic);
	if (!cn_rd_ok(&r) || magic != MAGIC || !has_base(r)) {
		return 0;
	}
	ret->base = true;
	ret->unread = cn_rd_left(&r);
	while (rc == 0 && take(&r, &rec)) {
		rc = apply(t, &rec);
		ret->n++;
		ret->unread = cn_rd_left(&r);
	}
	return rc;
}
