/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A histogram of times with a bounded relative error over the whole range from 1 ns to centuries:
 * each power of two is cut into CN_HISTOGRAM_SUB equal steps, so a reported value is at most 1/256
 * (0.4 %) above the recorded one. Fixed size, no allocation; the load generator records each
 * latency here.
 */
#ifndef CN_HISTOGRAM_H
#define CN_HISTOGRAM_H

#include <stdint.h>
#include <stdio.h>

/** Steps a power of two is cut into; values below this are kept exactly. */
#define CN_HISTOGRAM_SUB_BITS 8u
#define CN_HISTOGRAM_SUB      (1u << CN_HISTOGRAM_SUB_BITS)

/** Counters: the exact values, then one row for each higher power of two of a 64-bit value. */
#define CN_HISTOGRAM_CELLS ((64u - CN_HISTOGRAM_SUB_BITS + 1u) * CN_HISTOGRAM_SUB)

/** Percentiles are given in parts per million, so that p99.99 is a whole number. */
#define CN_HISTOGRAM_PPM 1000000u

struct cn_percentile {
	const char *key;  /**< for programs */
	const char *text; /**< for people */
	uint32_t ppm;
};

/** The percentiles that reports give, ascending. */
#define CN_HISTOGRAM_REPORTED 5u
extern const struct cn_percentile cn_histogram_reported[CN_HISTOGRAM_REPORTED];

/** A histogram. Zeroed memory is an empty one; read the totals freely, write through the calls. */
struct cn_histogram {
	uint64_t count; /**< values recorded */
	uint64_t sum;   /**< their sum [ns], for the mean */
	uint64_t min;   /**< smallest value, exact; meaningless while count is 0 */
	uint64_t max;   /**< largest value, exact; 0 while count is 0 */
	uint64_t cells[CN_HISTOGRAM_CELLS];
};

/**
 * Counts one value.
 *
 * @param h        histogram
 * @param value_ns any value [ns]
 * @role any
 */
void cn_histogram_record(struct cn_histogram *h, uint64_t value_ns);

/**
 * The value that the given share of all recorded values does not exceed.
 *
 * @param h   histogram
 * @param ppm the share [parts per million, 0..CN_HISTOGRAM_PPM; more counts as that]; 990000 is p99
 * @return the upper end of the value's step, never above the exact maximum [ns]; 0 if h is empty
 * @role any
 */
uint64_t cn_histogram_percentile(const struct cn_histogram *h, uint32_t ppm);

/**
 * The arithmetic mean.
 *
 * @param h histogram
 * @return mean of the exact values, rounded down [ns]; 0 if h is empty
 * @role any
 */
uint64_t cn_histogram_mean(const struct cn_histogram *h);

/**
 * Prints the percentile distribution in HdrHistogram's text form (.hgrm), with values in
 * microseconds. Lines get denser towards the tail: five for each halving of the distance to 100 %.
 *
 * @param h   histogram; an empty one gives the heading and the totals only
 * @param out the caller checks it for errors
 * @role any
 */
void cn_histogram_print(const struct cn_histogram *h, FILE *out);

#endif
