/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The Internet checksum; see netsum.h. Sums are kept wide and folded once at the end.
 */
#include "dataplane/transport/dpdk/netsum.h"

#include "rings/base/bits.h"

#include <string.h>

/** Vectors sum whole blocks [bytes], and pay from two on. */
#define BLOCK ((size_t)128)

/**
 * Defines a function that sums the 32-bit words of n blocks, with vectors of `width` bytes. The
 * lanes of `all` wrap, but less their upper words they are the exact sums of the lower ones.
 */
#define DEFINE_SUM(name, width)                                                                 \
	static CN_NOINLINE uint64_t name(const uint8_t *p, size_t n)                            \
	{                                                                                       \
		uint64_t __attribute__((vector_size(width))) all = {0}, upper = {0}, v;         \
		uint64_t sum = 0;                                                               \
		for (; n != 0; n--, p += BLOCK) {                                               \
			_Pragma("GCC unroll 8") for (size_t at = 0; at < BLOCK; at += sizeof v) \
			{                                                                       \
				memcpy(&v, p + at, sizeof v);                                   \
				all += v;                                                       \
				upper += v >> 32;                                               \
			}                                                                       \
		}                                                                               \
		all += upper - (upper << 32);                                                   \
		for (size_t i = 0; i < sizeof v / sizeof sum; i++) {                            \
			sum += all[i];                                                          \
		}                                                                               \
		return sum;                                                                     \
	}

DEFINE_SUM(sum_narrow, 16)

#ifdef __x86_64__
__attribute__((target("avx2"))) static uint64_t sum_wide(const uint8_t *p, size_t n);
DEFINE_SUM(sum_wide, 32)
#define SUM_BLOCKS (__builtin_cpu_supports("avx2") ? sum_wide : sum_narrow)
#else
#define SUM_BLOCKS sum_narrow
#endif

/** Adds the 64 bits at p. @return the carry, which counts 1 in a checksum */
static inline bool add_word(uint64_t *sum, const uint8_t *p)
{
	uint64_t word;

	memcpy(&word, p, sizeof word);
	return __builtin_add_overflow(*sum, word, sum);
}

static inline uint64_t sum_short(const uint8_t *p, size_t len)
{
	uint64_t low = 0;
	uint64_t acc = 0;

	for (size_t n = len / 32; n != 0; n--) {
#pragma GCC unroll 4
		for (size_t i = 0; i < 4; i++, p += sizeof low) {
			acc += add_word(&low, p);
		}
	}
	for (size_t n = len % 32 / sizeof low; n != 0; n--, p += sizeof low) {
		acc += add_word(&low, p);
	}
	acc += (low & UINT32_MAX) + (low >> 32);
	if ((len & 4) != 0) {
		acc += cn_netsum_header(p, 4);
		p += 4;
	}
	if ((len & 2) != 0) {
		acc += cn_netsum_number(cn_netsum_get16(p));
		p += 2;
	}
	return (len & 1) != 0 ? acc + cn_netsum_number((uint32_t)*p << 8) : acc;
}

uint64_t cn_netsum_bytes(const void *data, size_t len)
{
	const uint8_t *p = data;

	if (len < 2 * BLOCK) {
		return sum_short(p, len);
	}
	return sum_short(p + len / BLOCK * BLOCK, len % BLOCK) + SUM_BLOCKS(p, len / BLOCK);
}

void cn_netsum_add(struct cn_netsum *s, const void *data, size_t len)
{
	uint64_t acc = cn_netsum_bytes(data, len);

	if (s->odd) {
		/* These bytes stand on the other halves of their words. */
		acc = __builtin_bswap16(cn_netsum_fold(acc));
	}
	s->acc += acc;
	s->odd = s->odd != (len % 2 != 0);
}
