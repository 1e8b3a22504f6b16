/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * coronet-bench: loads a process group and measures it. Links nothing but the public cpg interface,
 * so that the same binary runs against Coronet's library and against Corosync's.
 */
#include "apps/bench/load_modes.h"
#include "apps/bench/load_options.h"
#include "apps/bench/load_report.h"
#include "apps/bench/load_session.h"
#include "apps/bench/suite_exec.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Too large for a stack, and one of each is all there is. */
static struct cn_load_session session;
static struct cn_load_generator generator;

static void histogram_failed(const char *path)
{
	// NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
	fprintf(stderr, "coronet-bench: --histogram: %s: %s\n", path, strerror(errno));
}

int main(int argc, char **argv)
{
	struct cn_load_options opt;
	FILE *histogram = NULL;
	int status = 1;

	if (argc > 1 && strcmp(argv[1], "suite") == 0) {
		return cn_suite_exec(argc - 2, argv + 2);
	}
	switch (cn_load_options_parse(argc, argv, stdout, stderr, &opt)) {
	case CN_LOAD_PARSED_EXIT:
		return fflush(stdout) == 0 ? 0 : 1;
	case CN_LOAD_PARSED_BAD:
		return 2;
	case CN_LOAD_PARSED_RUN:
	default:
		break;
	}
	/* Opened first, so that a wrong path does not cost a whole run. */
	if (opt.histogram != NULL) {
		histogram = fopen(opt.histogram, "we");
		if (histogram == NULL) {
			histogram_failed(opt.histogram);
			return 1;
		}
	}
	if (cn_load_session_open(&session, &opt, &generator) != 0 ||
		cn_load_session_run(&session) != 0) {
		fprintf(stderr, "coronet-bench: %s\n", session.error);
		goto out;
	}
	cn_load_report_print(&session, stdout);
	if (fflush(stdout) != 0) {
		perror("coronet-bench: report");
		goto out;
	}
	if (histogram != NULL) {
		cn_histogram_print(&generator.latency, histogram);
		if (fflush(histogram) != 0 || ferror(histogram)) {
			histogram_failed(opt.histogram);
			goto out;
		}
	}
	status = cn_load_report_good(&session) ? 0 : 1;
out:
	if (histogram != NULL) {
		(void)fclose(histogram); /* flushed and checked above */
	}
	cn_load_session_close(&session);
	return status;
}
