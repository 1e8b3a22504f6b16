/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hash function of the tree: 64-bit FNV-1a. It gives no protection against deliberate
 * collisions. Its values must not change: the shared keys have them on disk and on the wire.
 */
#ifndef CN_HASH_H
#define CN_HASH_H

#include <stddef.h>
#include <stdint.h>

/** The hash of no bytes, from which cn_hash() starts. */
#define CN_HASH_INIT 0xcbf29ce484222325ull

/** @return the hash h, continued over len bytes. @role any */
static inline uint64_t cn_hash(uint64_t h, const void *data, size_t len)
{
	const uint8_t *bytes = (const uint8_t *)data;

	for (size_t i = 0; i < len; i++) {
		h = (h ^ bytes[i]) * 0x100000001b3ull;
	}
	return h;
}

/** @return a hash for table lookups, whose low bits depend on all input bits. @role any */
static inline uint32_t cn_hash32(const void *data, size_t len)
{
	uint64_t h = cn_hash(CN_HASH_INIT, data, len);

	return (uint32_t)(h ^ h >> 32);
}

#endif
