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

void cn_exposition_sample(FILE *out, const char *name, const struct cn_label *labels, double value)
{
	(void)fprintf(out, "coronet_%s", name);
	for (const struct cn_label *l = labels; l != NULL && l->name != NULL; l++) {
		(void)fprintf(out, "%c%s=\"", l == labels ? '{' : ',', l->name);
		print_label_value(out, l->value);
		(void)fputs(l[1].name == NULL ? "\"}" : "\"", out);
	}
	(void)fprintf(out, " %.15g\n", value);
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

void cn_exposition_histogram(
	FILE *out, const char *name, const char *help, const struct cn_durations *d)
{
	const struct cn_durations copy = cn_durations_read(d);
	uint64_t n = 0;

	print_head(out, name, "histogram", help);
	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		char bound[16] = "+Inf";

		if (cn_durations_bound(i) != CN_NEVER) {
			(void)snprintf(
				bound, sizeof bound, "%g", (double)cn_durations_bound(i) / 1e9);
		}
		n += copy.count[i];
		(void)fprintf(out, "coronet_%s_bucket{le=\"%s\"} %" PRIu64 "\n", name, bound, n);
	}
	(void)fprintf(out, "coronet_%s_sum %.9f\n", name, (double)copy.sum_ns / 1e9);
	(void)fprintf(out, "coronet_%s_count %" PRIu64 "\n", name, n);
}
