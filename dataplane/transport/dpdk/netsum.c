/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The Internet checksum; see netsum.h. Sums are kept wide and folded once at the end.
 */
#include "dataplane/transport/dpdk/netsum.h"

#include <string.h>

typedef uint64_t lanes __attribute__((vector_size(16)));

/** @return the sum of the 32-bit words in n blocks of two vectors. The lanes of `all` wrap, but
 * less their upper words they are the exact sums of the lower ones. */
static uint64_t sum_blocks(const uint8_t *p, size_t n)
{
	lanes all = {0};
	lanes upper = {0};

	for (; n != 0; n--, p += 2 * sizeof(lanes)) {
		lanes a, b;

		memcpy(&a, p, sizeof a);
		memcpy(&b, p + sizeof a, sizeof b);
		all += a + b;
		upper += (a >> 32) + (b >> 32);
	}
	all += upper - (upper << 32);
	return all[0] + all[1];
}

uint64_t cn_netsum_bytes(const void *data, size_t len)
{
	const size_t block = 2 * sizeof(lanes);
	const uint8_t *p = (const uint8_t *)data + len / block * block;
	uint64_t acc = sum_blocks(data, len / block);
	uint32_t word;
	uint16_t half = 0;

	len %= block;
	for (; len >= 4; len -= 4, p += 4) {
		memcpy(&word, p, sizeof word);
		acc += word;
	}
	if (len >= 2) {
		memcpy(&half, p, sizeof half);
		acc += half;
		p += 2;
		len -= 2;
	}
	if (len == 1) {
		half = 0;
		memcpy(&half, p, 1);
		acc += half;
	}
	return acc;
}

uint16_t cn_netsum_fold(uint64_t acc)
{
	acc = (acc & UINT32_MAX) + (acc >> 32);
	acc = (acc & UINT32_MAX) + (acc >> 32);
	acc = (acc & UINT16_MAX) + (acc >> 16);
	acc = (acc & UINT16_MAX) + (acc >> 16);
	return (uint16_t)((acc & UINT16_MAX) + (acc >> 16));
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

uint16_t cn_netsum_end(uint64_t acc)
{
	return (uint16_t)~cn_netsum_fold(acc);
}
