/* SPDX-License-Identifier: BSD-3-Clause */
/* XXH3 from xxHash's header; only this file is compiled with -mavx2. */
#define XXH_INLINE_ALL

#include "ipc-shm/replication/disk_log/xxh3.h"

#include <immintrin.h>

uint64_t cn_xxh3_avx2(const void *data, size_t len, uint64_t seed)
{
	const uint64_t hash = XXH3_64bits_withSeed(data, len, seed);

	_mm256_zeroupper(); /* or SSE code runs slower; without optimisation gcc leaves it out */
	return hash;
}
