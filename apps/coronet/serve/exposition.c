/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prometheus's text exposition format, version 0.0.4; see exposition.h.
 */
#include "apps/coronet/serve/exposition.h"

#include "apps/coronet/status/json.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

/** Prometheus drops a whole scrape that is not UTF-8, so values are converted as in JSON. */
static void print_label_value(FILE *out, const char *value)
{
	json_t *utf8 = cn_json_string(value);

	for (const char *c = json_string_value(utf8); *c != '\0'; c++) {
		if (*c == '\\' || *c == '"' || *c == '\n') {
			(void)fputc('\\', out);
		}
		(void)fputc(*c == '\n' ? 'n' : *c, out);
	}
	json_decref(utf8);
}

static void print_head(FILE *out, const char *name, const char *type, const char *help)
{
	if (help != NULL) {
		(void)fprintf(out, "# HELP coronet_%s %s\n", name, help);
	}
	(void)fprintf(out, "# TYPE coronet_%s %s\n", name, type);
}

void cn_exposition_family(FILE *out, const char *name, const char *help)
{
	const char *last_word = strrchr(name, '_');
	bool counter = last_word != NULL && strcmp(last_word, "_total") == 0;

	print_head(out, name, counter ? "counter" : "gauge", help);
}

/** Writes a sample up to its value. @param bound NULL, or the label `le` of a bucket */
static void print_series(FILE *out, const char *name, const char *suffix,
	const struct cn_label *labels, const char *bound)
{
	char separator = '{';

	(void)fprintf(out, "coronet_%s%s", name, suffix);
	for (const struct cn_label *l = labels; l != NULL && l->name != NULL; l++) {
		(void)fprintf(out, "%c%s=\"", separator, l->name);
		print_label_value(out, l->value);
		(void)fputc('"', out);
		separator = ',';
	}
	if (bound != NULL) {
		(void)fprintf(out, "%cle=\"%s\"", separator, bound);
	}
	(void)fputs(bound != NULL || separator == ',' ? "} " : " ", out);
}

void cn_exposition_sample(FILE *out, const char *name, const struct cn_label *labels, double value)
{
	print_series(out, name, "", labels, NULL);
	(void)fprintf(out, "%.15g\n", value);
}

void cn_exposition_single(FILE *out, const char *name, const char *help, double value)
{
	cn_exposition_family(out, name, help);
	cn_exposition_sample(out, name, NULL, value);
}

void cn_exposition_stat(
	FILE *out, const char *name, const char *help, bool is_counter, uint64_t value)
{
	char metric[256];

	(void)snprintf(metric, sizeof metric, "%s%s", name, is_counter ? "_total" : "");
	for (char *c = metric; *c != '\0'; c++) {
		if (!isalnum((unsigned char)*c)) {
			*c = '_';
		}
	}
	print_head(out, metric, is_counter ? "counter" : "gauge", help);
	(void)fprintf(out, "coronet_%s %" PRIu64 "\n", metric, value);
}

void cn_exposition_histogram_family(FILE *out, const char *name, const char *help)
{
	print_head(out, name, "histogram", help);
}

void cn_exposition_buckets(
	FILE *out, const char *name, const struct cn_label *labels, const struct cn_durations *d)
{
	cn_exposition_counts(out, name, labels, d->count, cn_durations_bound, d->sum_ns);
}

void cn_exposition_counts(FILE *out, const char *name, const struct cn_label *labels,
	const uint64_t *count, cn_ns (*bound_of)(uint32_t bucket), cn_ns sum_ns)
{
	uint64_t n = 0;
	cn_ns bound_ns = 0;

	for (uint32_t i = 0; bound_ns != CN_NEVER; i++) {
		char bound[16] = "+Inf";

		bound_ns = bound_of(i);
		if (bound_ns != CN_NEVER) {
			(void)snprintf(bound, sizeof bound, "%g", (double)bound_ns / 1e9);
		}
		n += count[i];
		print_series(out, name, "_bucket", labels, bound);
		(void)fprintf(out, "%" PRIu64 "\n", n);
	}
	print_series(out, name, "_sum", labels, NULL);
	(void)fprintf(out, "%.9f\n", (double)sum_ns / 1e9);
	print_series(out, name, "_count", labels, NULL);
	(void)fprintf(out, "%" PRIu64 "\n", n);
}

void cn_exposition_histogram(
	FILE *out, const char *name, const char *help, const struct cn_durations *d)
{
	const struct cn_durations copy = cn_durations_read(d);

	cn_exposition_histogram_family(out, name, help);
	cn_exposition_buckets(out, name, NULL, &copy);
}
