/* SPDX-License-Identifier: BSD-3-Clause */
/* Exact percentiles, for the benchmarks that keep all their samples in an array. */
#ifndef CN_PERF_PERCENTILE_H
#define CN_PERF_PERCENTILE_H

#include <stdint.h>
#include <stdlib.h>

static inline int sample_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a;
	const uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/** Sorts the @p n samples, of which there is at least one. @p percent is below 100. */
static inline uint64_t percentile(uint64_t *samples, size_t n, unsigned percent)
{
	qsort(samples, n, sizeof *samples, sample_compare);
	return samples[n * percent / 100];
}

#endif
