/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encoding, decoding and checking of the bench's own messages. Called by the session for each
 * message sent or received; what arrives is another process's and is checked before use.
 */
#include "apps/bench/load_wire.h"

#include "rings/base/assert.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#define MAGIC      0xc0b7u
#define FLAG_FULL  0x01u
#define FLAG_STAMP 0x02u
#define EDGE_BYTES 64u
#define PRIME_A    UINT64_C(0x9fb21c651e98df25)
#define PRIME_B    UINT64_C(0xd6e8feb86659fd93)

/** The stamp follows a control message's number. */
#define STAMP_AT (CN_LOAD_HEADER_LEN + 8)

static uint64_t mix(uint64_t h, uint64_t word);
static uint64_t hash_bytes(uint64_t seed, const uint8_t *p, size_t len);

static void put_u64(uint8_t *p, uint64_t v)
{
	v = htole64(v);
	memcpy(p, &v, sizeof v);
}

static uint64_t get_u64(const uint8_t *p)
{
	uint64_t v;
	memcpy(&v, p, sizeof v);
	return le64toh(v);
}

void cn_load_wire_header_put(const struct cn_load_header *h, void *ret_msg)
{
	uint8_t *p = ret_msg;
	uint16_t magic = htole16(MAGIC);
	uint32_t check = htole32(h->check);

	cn_assert(h->kind >= CN_LOAD_READY && h->kind < CN_LOAD_KIND_N);
	memcpy(p, &magic, sizeof magic);
	p[2] = (uint8_t)h->kind;
	p[3] = (uint8_t)((h->full ? FLAG_FULL : 0) | (h->stamp != 0 ? FLAG_STAMP : 0));
	memcpy(p + 4, &check, sizeof check);
	put_u64(p + 8, h->seq);
}

int cn_load_wire_header_get(const void *msg, size_t len, struct cn_load_header *ret)
{
	const uint8_t *p = msg;
	uint16_t magic;
	uint32_t check;

	if (len < CN_LOAD_HEADER_LEN) {
		return -EBADMSG;
	}
	memcpy(&magic, p, sizeof magic);
	memcpy(&check, p + 4, sizeof check);
	if (le16toh(magic) != MAGIC || p[2] < CN_LOAD_READY || p[2] >= CN_LOAD_KIND_N) {
		return -EBADMSG;
	}
	bool has_stamp = (p[3] & FLAG_STAMP) != 0;
	if (has_stamp && len < CN_LOAD_STAMPED_LEN_MIN) {
		return -EBADMSG;
	}
	*ret = (struct cn_load_header){
		.kind = (enum cn_load_kind)p[2],
		.full = (p[3] & FLAG_FULL) != 0,
		.check = le32toh(check),
		.seq = get_u64(p + 8),
		.stamp = has_stamp ? get_u64(p + STAMP_AT) : 0,
	};
	return 0;
}

size_t cn_load_wire_control_put(enum cn_load_kind kind, uint64_t value, void *ret_msg)
{
	struct cn_load_header h = {.kind = kind};
	uint8_t *p = ret_msg;

	cn_load_wire_header_put(&h, p);
	put_u64(p + CN_LOAD_HEADER_LEN, value);
	return CN_LOAD_HEADER_LEN + 8;
}

size_t cn_load_wire_control_stamp(uint64_t stamp, void *msg)
{
	uint8_t *p = msg;

	p[3] |= FLAG_STAMP;
	put_u64(p + STAMP_AT, stamp);
	return CN_LOAD_STAMPED_LEN_MIN;
}

int cn_load_wire_control_get(const void *msg, size_t len, uint64_t *ret_value)
{
	const uint8_t *p = msg;

	if (len < CN_LOAD_HEADER_LEN + 8) {
		return -EBADMSG;
	}
	*ret_value = get_u64(p + CN_LOAD_HEADER_LEN);
	return 0;
}

size_t cn_load_wire_result_put(const struct cn_load_result *r, void *ret_msg)
{
	struct cn_load_header h = {.kind = CN_LOAD_RESULT};
	uint8_t *p = ret_msg;

	cn_load_wire_header_put(&h, p);
	p += CN_LOAD_HEADER_LEN;
	put_u64(p, r->digest);
	put_u64(p + 8, r->n_messages);
	put_u64(p + 16, r->n_bytes);
	put_u64(p + 24, r->n_errors);
	put_u64(p + 32, r->elapsed_ns);
	return CN_LOAD_HEADER_LEN + 40;
}

int cn_load_wire_result_get(const void *msg, size_t len, struct cn_load_result *ret)
{
	const uint8_t *p = msg;

	if (len < CN_LOAD_HEADER_LEN + 40) {
		return -EBADMSG;
	}
	p += CN_LOAD_HEADER_LEN;
	*ret = (struct cn_load_result){
		.digest = get_u64(p),
		.n_messages = get_u64(p + 8),
		.n_bytes = get_u64(p + 16),
		.n_errors = get_u64(p + 24),
		.elapsed_ns = get_u64(p + 32),
	};
	return 0;
}

void cn_load_wire_pool_fill(uint64_t seed, uint8_t *ret_pool, size_t len)
{
	uint64_t state = seed;

	for (size_t off = 0; off < len; off += 8) {
		uint8_t word[8];
		state += PRIME_A;
		put_u64(word, mix(state, PRIME_B));
		memcpy(ret_pool + off, word, CN_MIN((size_t)8, len - off));
	}
}

void cn_load_wire_payload_put(
	const struct cn_load_header *h, const uint8_t *pool, uint8_t *msg, size_t len)
{
	struct cn_load_header out = *h;
	size_t payload_len = len - CN_LOAD_HEADER_LEN;

	cn_assert(len >= CN_LOAD_HEADER_LEN);
	if (h->full) {
		memcpy(msg + CN_LOAD_HEADER_LEN, pool + h->seq * 8 % CN_LOAD_POOL_SLACK,
			payload_len);
	}
	if (payload_len >= 8) {
		put_u64(msg + len - 8, h->seq);
	}
	if (h->stamp != 0) {
		cn_assert(len >= CN_LOAD_STAMPED_LEN_MIN);
		put_u64(msg + STAMP_AT, h->stamp);
	}
	out.check = cn_load_wire_check(msg, len, h->seq, h->full);
	cn_load_wire_header_put(&out, msg);
}

uint32_t cn_load_wire_check(const uint8_t *msg, size_t len, uint64_t seq, bool full)
{
	const uint8_t *payload = msg + CN_LOAD_HEADER_LEN;
	size_t payload_len = len - CN_LOAD_HEADER_LEN;
	uint64_t h = mix(mix(PRIME_A, len), seq);

	if (full || payload_len <= 2 * EDGE_BYTES) {
		h = hash_bytes(h, payload, payload_len);
	} else {
		h = hash_bytes(h, payload, EDGE_BYTES);
		h = hash_bytes(h, payload + payload_len - EDGE_BYTES, EDGE_BYTES);
	}
	return (uint32_t)h; /* mix() has folded the upper half into the lower one */
}

/* One multiplication and two shifts: every bit of the word reaches the upper half at once, the
 * second shift brings it down again. */
static uint64_t mix(uint64_t h, uint64_t word)
{
	h = (h ^ word) * PRIME_A;
	h ^= h >> 29;
	h *= PRIME_B;
	return h ^ (h >> 32);
}

/* Four independent lanes of 8 bytes, so that long payloads are hashed at memory speed and checking
 * them costs the receiver little. */
static uint64_t hash_bytes(uint64_t seed, const uint8_t *p, size_t len)
{
	uint64_t lane[4] = {seed, seed ^ PRIME_A, seed ^ PRIME_B, ~seed};

	while (len >= 32) {
		for (int i = 0; i < 4; i++) {
			uint64_t h = (lane[i] ^ get_u64(p + 8 * i)) * PRIME_A;
			lane[i] = (h << 31) | (h >> 33);
		}
		p += 32;
		len -= 32;
	}
	uint64_t h = mix(mix(mix(mix(seed, lane[0]), lane[1]), lane[2]), lane[3]);
	for (; len >= 8; p += 8, len -= 8) {
		h = mix(h, get_u64(p));
	}
	if (len != 0) {
		uint8_t word[8] = {0};
		memcpy(word, p, len);
		h = mix(h, get_u64(word));
	}
	return h;
}
