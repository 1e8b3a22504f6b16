/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet stats`: every counter of the data plane, of membership and of the clients' rings, one a
 * line, or in Prometheus's text format together with the gauges of the status.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/serve/exposition.h"
#include "apps/coronet/stats/counters.h"
#include "apps/coronet/stats/stages_output.h"
#include "apps/coronet/stats/xstats_output.h"
#include "apps/coronet/status/status_metrics.h"
#include "controlplane/status/status_page.h"
#include "dataplane/core/senders.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool wanted(const char *name, const char *prefix)
{
	return prefix == NULL || strncmp(name, prefix, strlen(prefix)) == 0;
}

/** What is printed, and how. */
struct form {
	const char *prefix; /**< names that begin so; NULL: all */
	bool prometheus;
	FILE *out;
};

static void print_value(void *form, const char *name, enum cn_render_kind kind, uint64_t value)
{
	const struct form *f = form;

	if (!wanted(name, f->prefix)) {
		return;
	}
	if (f->prometheus) {
		cn_exposition_stat(f->out, name, NULL, kind == CN_RENDER_COUNTER, value);
	} else {
		(void)fprintf(f->out, "%s %" PRIu64 "\n", name, value);
	}
}

static void print_gauge(void *form, const char *name, uint64_t value)
{
	print_value(form, name, CN_RENDER_GAUGE, value);
}

static void print_stages(const struct cn_pages *pages, struct form *f)
{
	const struct cn_senders_page *p = cn_pages_find(pages, CN_STATUS_PAGE_COUNTERS, sizeof *p);

	if (p != NULL && f->prometheus) {
		cn_stages_output_metrics(&p->latency, f->prefix != NULL ? f->prefix : "", f->out);
	} else if (p != NULL) {
		cn_stages_output_each(&p->latency, print_value, f);
	}
}

/** A status that cannot be read is no failure: the counters of every version can. */
static void print_status(const struct cn_pages *pages, struct form *f)
{
	static struct cn_status status;
	char errbuf[256];

	if (cn_pages_read_status(pages, &status, errbuf, sizeof errbuf) == 0) {
		cn_status_metrics(&status, cn_clock_now(), print_gauge, f);
	} else {
		(void)fprintf(stderr, "coronet stats: no coronet_status_ metrics: %s\n", errbuf);
	}
}

static bool parse_options(int argc, char **argv, struct form *ret)
{
	static const struct option options[] = {{"prometheus", no_argument, NULL, 'p'}, {0}};
	int opt;

	*ret = (struct form){0};
	while ((opt = cn_args_option(argc, argv, "", options)) == 'p') {
		ret->prometheus = true;
	}
	ret->prefix = argv[optind];
	return opt == -1 && cn_args_end_at(argc, argv, optind + 1);
}

static void print_all(const struct cn_pages *pages, struct form *f)
{
	cn_counters_each(pages, print_value, f);
	print_stages(pages, f);
	if (f->prometheus && wanted("dpdk.xstats", f->prefix)) {
		cn_xstats_output_metrics(pages, f->out);
	}
	if (f->prometheus) {
		print_status(pages, f);
	}
}

/**
 * Collects the output, to tell whether there is any. None is no failure, because a script may ask
 * every node for the counters of a transport that only some have.
 */
static int print_or_explain(const struct cn_pages *pages, struct form *f)
{
	char *text = NULL;
	size_t len = 0;
	int status = CN_CMD_OK;

	f->out = open_memstream(&text, &len);
	if (f->out != NULL) {
		print_all(pages, f);
	}
	if (f->out == NULL || fclose(f->out) != 0) {
		perror("coronet stats");
		status = CN_CMD_FAILED;
	} else if (len == 0 && f->prefix != NULL) {
		(void)fprintf(stderr,
			"coronet stats: no statistic begins with \"%s\"; without a prefix, all are "
			"listed\n",
			f->prefix);
	} else {
		(void)fwrite(text, 1, len, stdout); /* main.c checks the stream */
	}
	free(text);
	return status;
}

int cn_cmd_stats(int argc, char **argv)
{
	struct form f;
	char errbuf[256];
	struct cn_pages pages;
	int status;

	if (!parse_options(argc, argv, &f)) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet stats: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	status = print_or_explain(&pages, &f);
	cn_pages_close(&pages);
	return status;
}
