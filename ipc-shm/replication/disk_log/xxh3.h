/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * xxHash's XXH3, for every byte of the log. On x86 the library's plain functions use SSE2 only. Its
 * dispatching ones choose AVX-512 and, in xxHash 0.8.1, leave those registers in use, which slows
 * the whole thread down. So xxh3_avx2.c compiles the library's header for AVX2.
 */
#ifndef CN_XXH3_H
#define CN_XXH3_H

#include <stddef.h>
#include <stdint.h>
#include <xxhash.h>

/** XXH3_64bits_withSeed(), on a CPU with AVX2. @return as that. @role any */
uint64_t cn_xxh3_avx2(const void *data, size_t len, uint64_t seed);

#ifdef HAVE_XXH3_AVX2
#include <sys/platform/x86.h>

/** XXH3 uses no vectors for up to so many bytes. */
#define CN_XXH3_SHORT_MAX 240u

/** XXH3_64bits_withSeed(). With the seed 0 that is XXH3_64bits(). */
static inline uint64_t cn_xxh3(const void *data, size_t len, uint64_t seed)
{
	return len > CN_XXH3_SHORT_MAX && CPU_FEATURE_ACTIVE(AVX2)
		       ? cn_xxh3_avx2(data, len, seed)
		       : XXH3_64bits_withSeed(data, len, seed);
}
#else
static inline uint64_t cn_xxh3(const void *data, size_t len, uint64_t seed)
{
	return XXH3_64bits_withSeed(data, len, seed);
}
#endif

#endif
