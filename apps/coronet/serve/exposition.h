/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes Prometheus's text format: families, samples with escaped labels, and histograms. Every
 * name gets the prefix coronet_. Write errors are left in the stream's error flag.
 */
#ifndef CN_EXPOSITION_H
#define CN_EXPOSITION_H

#include "rings/base/durations.h"

#include <stdbool.h>
#include <stdio.h>

/** A list of labels ends with one whose name is NULL. */
struct cn_label {
	const char *name;
	const char *value; /**< any bytes; those that are not UTF-8 are taken for Latin-1 */
};

/** Begins a family. Its name tells the type: a counter ends in _total. @role any */
void cn_exposition_family(FILE *out, const char *name, const char *help);

/** Writes a sample of the current family. @param labels NULL: none. @role any */
void cn_exposition_sample(FILE *out, const char *name, const struct cn_label *labels, double value);

/** Writes a family that has one sample without labels. @role any */
void cn_exposition_single(FILE *out, const char *name, const char *help, double value);

/**
 * Writes a value of `coronet stats`, with underscores in its name and _total after a counter's.
 * @param help NULL: no such line. @role any
 */
void cn_exposition_stat(
	FILE *out, const char *name, const char *help, bool is_counter, uint64_t value);

/** Begins a family of histograms. @role any */
void cn_exposition_histogram_family(FILE *out, const char *name, const char *help);

/** Writes one histogram of the current family, in seconds. @role any */
void cn_exposition_buckets(
	FILE *out, const char *name, const struct cn_label *labels, const struct cn_durations *d);

/** The same with other buckets. @param bound_of CN_NEVER for the last of `count`. @role any */
void cn_exposition_counts(FILE *out, const char *name, const struct cn_label *labels,
	const uint64_t *count, cn_ns (*bound_of)(uint32_t bucket), cn_ns sum_ns);

/** Writes a whole histogram, in seconds. @param d may be written meanwhile. @role any */
void cn_exposition_histogram(
	FILE *out, const char *name, const char *help, const struct cn_durations *d);

#endif
