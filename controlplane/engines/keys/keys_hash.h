/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One hash for replicated keys: it tells tables apart in synchronisation, and complete records from
 * incomplete ones on disk. FNV-1a with a final mix; the same in both byte orders. No protection
 * against deliberate collisions. Pure.
 */
#ifndef CN_KEYS_HASH_H
#define CN_KEYS_HASH_H

#include "controlplane/engines/map.h"
#include "rings/base/hash.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** @return h with each bit spread over all others. @role any */
static inline uint64_t cn_keys_hash_mix(uint64_t h)
{
	h = (h ^ h >> 30) * 0xbf58476d1ce4e5b9ull;
	h = (h ^ h >> 27) * 0x94d049bb133111ebull;
	return h ^ h >> 31;
}

/** @return hash of a number's bytes, lowest first whatever the host. @role any */
static inline uint64_t cn_keys_hash_num(uint64_t h, const struct cn_map_value *v)
{
	uint8_t bytes[8];

	memcpy(bytes, v->data, v->len);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
	for (uint32_t i = 0; i < v->len / 2; i++) {
		uint8_t b = bytes[i];
		bytes[i] = bytes[v->len - 1 - i];
		bytes[v->len - 1 - i] = b;
	}
#endif
	return cn_hash(h, bytes, v->len);
}

/** @return hash of a key and its value. @role any */
static inline uint64_t cn_keys_hash_entry(const char *key, const struct cn_map_value *v)
{
	uint8_t type = (uint8_t)v->type;
	uint64_t h = cn_hash(CN_HASH_INIT, key, strlen(key) + 1);

	h = cn_hash(h, &type, 1);
	if (v->len != 0 && v->len == cn_map_width(v->type)) {
		h = cn_keys_hash_num(h, v);
	} else {
		h = cn_hash(h, v->data, v->len);
	}
	return cn_keys_hash_mix(h);
}

#endif
