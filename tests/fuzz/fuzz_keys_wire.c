/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the codec of replicated keys. The first byte says of which byte order (bit 0); the
 * rest is a message behind its executive header. What is read is the same once it is written and
 * read again, the keys of a snapshot's part too.
 */
#include "controlplane/engines/keys/keys_wire.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

static uint8_t out[CN_KEYS_WIRE_WRITE_MAX];

static bool is_same(const struct cn_map_value *a, const struct cn_map_value *b)
{
	return a->type == b->type && a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

static void try_again(const struct cn_keys_wire *m)
{
	static struct cn_keys_wire again;
	uint32_t len = cn_keys_wire_encode(m, out, sizeof out);

	cn_assert(cn_keys_wire_decode(out, len, false, &again) == CN_OK);
	cn_assert(again.kind == m->kind && again.rep == m->rep && again.ring_seq == m->ring_seq &&
		  again.pos == m->pos && again.digest == m->digest && again.n == m->n);
	if (m->kind == CN_KEYS_WIRE_WRITE) {
		cn_assert(again.id == m->id && again.write.kind == m->write.kind &&
			  again.write.by == m->write.by && strcmp(again.key, m->key) == 0);
		cn_assert(is_same(&again.write.value, &m->write.value));
		cn_assert(is_same(&again.write.expected, &m->write.expected));
	}
}

/** Takes a part's keys, and writes each into a part of its own. */
static void try_entries(struct cn_keys_wire *m)
{
	static struct cn_keys_wire again;
	char key[CN_MAP_KEY_MAX + 1];
	char same[CN_MAP_KEY_MAX + 1];
	struct cn_map_value v;
	struct cn_map_value w;

	while (cn_keys_wire_entry(m, key, &v)) {
		struct cn_keys_wire one = {.kind = CN_KEYS_WIRE_PART, .n = 1, .last = true};
		uint32_t len = cn_keys_wire_encode(&one, out, sizeof out);
		uint32_t put = cn_keys_wire_put_entry(key, &v, out + len, sizeof out - len);

		cn_assert(put != 0);
		cn_assert(cn_keys_wire_decode(out, len + put, false, &again) == CN_OK);
		cn_assert(cn_keys_wire_entry(&again, same, &w));
		cn_assert(strcmp(key, same) == 0 && is_same(&v, &w));
		cn_assert(!cn_keys_wire_entry(&again, same, &w));
	}
}

/** Takes the digests of a STATE, and writes them again. */
static void try_buckets(struct cn_keys_wire *m)
{
	static struct cn_keys_wire again;
	uint64_t bucket[CN_KEYS_BUCKETS], same[CN_KEYS_BUCKETS];

	if (cn_keys_wire_buckets(m, bucket)) {
		const struct cn_keys_wire state = {.kind = CN_KEYS_WIRE_STATE, .bucket = bucket};
		const uint32_t len = cn_keys_wire_encode(&state, out, CN_KEYS_WIRE_STATE_MAX);

		cn_assert(cn_keys_wire_decode(out, len, false, &again) == CN_OK);
		cn_assert(cn_keys_wire_buckets(&again, same) &&
			  memcmp(bucket, same, sizeof same) == 0);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct cn_keys_wire m;
	uint8_t *body;

	if (size == 0) {
		return 0;
	}
	body = malloc(size > 1 ? size - 1 : 1); /* a read past its end is found */
	if (body == NULL) {
		return 0;
	}
	memcpy(body, data + 1, size - 1);
	if (cn_keys_wire_decode(body, size - 1, (data[0] & 1) != 0, &m) == CN_OK) {
		try_again(&m);
		if (m.kind == CN_KEYS_WIRE_PART) {
			try_entries(&m);
		} else if (m.kind == CN_KEYS_WIRE_STATE) {
			try_buckets(&m);
		}
	}
	free(body);
	return 0;
}
