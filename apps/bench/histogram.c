/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The histogram's arithmetic. Called by the load generator for each timed message, so recording is
 * a shift and an increment. Knows nothing of cpg.
 */
#include "apps/bench/histogram.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <inttypes.h>
#include <math.h>

/** Lines of the distribution for each halving of the distance to 100 %; HdrHistogram's default. */
#define LINES_PER_HALF 5u

static uint32_t cell_of(uint64_t value);
static uint64_t cell_top(uint32_t cell);
static double share_of_line(uint32_t line);
static double deviation(const struct cn_histogram *h);

const struct cn_percentile cn_histogram_reported[CN_HISTOGRAM_REPORTED] = {
	{"p50", "p50", 500000},
	{"p90", "p90", 900000},
	{"p99", "p99", 990000},
	{"p99_9", "p99.9", 999000},
	{"p99_99", "p99.99", 999900},
};

void cn_histogram_record(struct cn_histogram *h, uint64_t value_ns)
{
	if (h->count == 0 || value_ns < h->min) {
		h->min = value_ns;
	}
	if (value_ns > h->max) {
		h->max = value_ns;
	}
	h->count++;
	h->sum += value_ns;
	h->cells[cell_of(value_ns)]++;
}

uint64_t cn_histogram_percentile(const struct cn_histogram *h, uint32_t ppm)
{
	uint64_t seen = 0;

	if (h->count == 0) {
		return 0;
	}
	if (ppm > CN_HISTOGRAM_PPM) {
		ppm = CN_HISTOGRAM_PPM;
	}
	/* The rank is rounded up (p50 of three values is the second) and computed in two parts, so
	 * that no count overflows. */
	uint64_t rest = (h->count % CN_HISTOGRAM_PPM) * ppm;
	uint64_t rank = h->count / CN_HISTOGRAM_PPM * ppm +
			(rest + CN_HISTOGRAM_PPM - 1) / CN_HISTOGRAM_PPM;
	if (rank == 0) {
		return h->min;
	}
	for (uint32_t i = 0; i < CN_HISTOGRAM_CELLS; i++) {
		seen += h->cells[i];
		if (seen >= rank) {
			uint64_t top = cell_top(i);
			return top < h->max ? top : h->max;
		}
	}
	return h->max;
}

uint64_t cn_histogram_mean(const struct cn_histogram *h)
{
	return h->count == 0 ? 0 : h->sum / h->count;
}

void cn_histogram_print(const struct cn_histogram *h, FILE *out)
{
	uint64_t seen = 0;
	uint32_t line = 0;

	fprintf(out, "%12s %14s %10s %14s\n\n", "Value", "Percentile", "TotalCount",
		"1/(1-Percentile)");
	for (uint32_t i = 0; i < CN_HISTOGRAM_CELLS && seen < h->count; i++) {
		if (h->cells[i] == 0) {
			continue;
		}
		seen += h->cells[i];
		double value_us = (double)CN_MIN(cell_top(i), h->max) / 1e3;
		double reached = (double)seen / (double)h->count;
		while (share_of_line(line) <= reached) {
			double share = share_of_line(line++);
			fprintf(out, "%12.3f %2.12f %10" PRIu64 " %14.2f\n", value_us, share, seen,
				1 / (1 - share));
			if (seen == h->count) { /* all further shares have the maximum as well */
				fprintf(out, "%12.3f %2.12f %10" PRIu64 "\n", value_us, 1.0, seen);
				break;
			}
		}
	}
	fprintf(out, "#[Mean    = %12.3f, StdDeviation   = %12.3f]\n",
		(double)cn_histogram_mean(h) / 1e3, deviation(h) / 1e3);
	fprintf(out, "#[Max     = %12.3f, Total count    = %12" PRIu64 "]\n", (double)h->max / 1e3,
		h->count);
	fprintf(out, "#[Buckets = %12u, SubBuckets     = %12u]\n",
		CN_HISTOGRAM_CELLS / CN_HISTOGRAM_SUB, CN_HISTOGRAM_SUB);
}

/* The share of all values that a line of the distribution stands for: 0, 0.1 ... 0.5, 0.55 ... */
static double share_of_line(uint32_t line)
{
	double rest = ldexp(1, -(int)(line / LINES_PER_HALF));

	return 1 - rest + rest / 2 * (line % LINES_PER_HALF) / LINES_PER_HALF;
}

/* The standard deviation [ns], with each value at the upper end of its cell. */
static double deviation(const struct cn_histogram *h)
{
	double mean = (double)cn_histogram_mean(h);
	double squares = 0;

	for (uint32_t i = 0; i < CN_HISTOGRAM_CELLS; i++) {
		double distance = (double)CN_MIN(cell_top(i), h->max) - mean;
		squares += distance * distance * (double)h->cells[i];
	}
	return h->count == 0 ? 0 : sqrt(squares / (double)h->count);
}

/*
 * Row 0 holds the values below CN_HISTOGRAM_SUB, each in a cell of its own. Row r > 0 holds those
 * with the top bit at position SUB_BITS + r - 1; the SUB_BITS bits below the top bit choose the
 * cell.
 */
static uint32_t cell_of(uint64_t value)
{
	if (value < CN_HISTOGRAM_SUB) {
		return (uint32_t)value;
	}
	uint32_t top_bit = 63u - (uint32_t)__builtin_clzll(value);
	uint32_t shift = top_bit - CN_HISTOGRAM_SUB_BITS;
	uint32_t step = (uint32_t)(value >> shift) - CN_HISTOGRAM_SUB;
	uint32_t cell = (shift + 1u) * CN_HISTOGRAM_SUB + step;
	cn_assert(cell < CN_HISTOGRAM_CELLS);
	return cell;
}

/* The largest value that falls into the cell. */
static uint64_t cell_top(uint32_t cell)
{
	if (cell < CN_HISTOGRAM_SUB) {
		return cell;
	}
	uint32_t shift = cell / CN_HISTOGRAM_SUB - 1u;
	uint64_t first = (uint64_t)(CN_HISTOGRAM_SUB + cell % CN_HISTOGRAM_SUB) << shift;
	return first + (((uint64_t)1 << shift) - 1u);
}
