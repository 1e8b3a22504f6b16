/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet stats`: every counter of the data plane, of membership and of the clients' rings, one a
 * line, or in Prometheus's text format together with the gauges of the status.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/pages.h"
#include "apps/coronet/render.h"
#include "apps/coronet/status_metrics.h"
#include "controlplane/status/status_page.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/clock.h"
#include "rings/base/stats_page.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

/** Names of the clients' counters, in the order of their struct. */
static const char *const ipc_names[] = {
#define CN_IPC_NAME(name, help) "ipc." #name,
	CN_IPC_STATS(CN_IPC_NAME)
#undef CN_IPC_NAME
};

/** Those that are no counters, as places in that struct. */
static const size_t ipc_gauges[] = {
#define CN_IPC_PLACE(name) offsetof(struct cn_ipc_stats, name) / sizeof(uint64_t),
	CN_IPC_GAUGES(CN_IPC_PLACE)
#undef CN_IPC_PLACE
};

static enum cn_render_kind ipc_kind(size_t place)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(ipc_gauges); i++) {
		if (ipc_gauges[i] == place) {
			return CN_RENDER_GAUGE;
		}
	}
	return CN_RENDER_COUNTER;
}

static bool wanted(const char *name, const char *prefix)
{
	return prefix == NULL || strncmp(name, prefix, strlen(prefix)) == 0;
}

/** What is printed, and how. */
struct form {
	const char *prefix; /**< names that begin so; NULL: all */
	bool prometheus;
};

static void print_value(
	const struct form *f, const char *name, enum cn_render_kind kind, uint64_t value)
{
	if (!wanted(name, f->prefix)) {
		return;
	}
	if (f->prometheus) {
		cn_render_prometheus(name, kind, value, stdout);
	} else {
		(void)printf("%s %" PRIu64 "\n", name, value);
	}
}

static void print_counters(const struct cn_stats_page *p, const struct form *f)
{
	if (p == NULL || p->magic != CN_STATS_PAGE_MAGIC || p->version != CN_STATS_PAGE_VERSION) {
		return;
	}
	for (uint32_t i = 0; i < p->n && i < CN_STATS_PAGE_CAP; i++) {
		char name[CN_STATS_NAME_MAX + 1];
		(void)snprintf(name, sizeof name, "%.*s", CN_STATS_NAME_MAX, p->stat[i].name);
		print_value(f, name, p->stat[i].gauge != 0 ? CN_RENDER_GAUGE : CN_RENDER_COUNTER,
			__atomic_load_n(&p->stat[i].value, __ATOMIC_RELAXED));
	}
}

static void print_ipc(const struct cn_ipc_page *p, const struct form *f)
{
	const uint64_t *v = (const uint64_t *)&p->stats;

	for (size_t i = 0; i < CN_ARRAY_LEN(ipc_names); i++) {
		print_value(f, ipc_names[i], ipc_kind(i), __atomic_load_n(&v[i], __ATOMIC_RELAXED));
	}
}

static void print_gauge(void *form, const char *name, uint64_t value)
{
	print_value(form, name, CN_RENDER_GAUGE, value);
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
	// NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread
	while ((opt = getopt_long(argc, argv, ":", options, NULL)) == 'p') {
		ret->prometheus = true;
	}
	ret->prefix = argv[optind];
	return opt == -1 && argc - optind <= 1;
}

int cn_cmd_stats(int argc, char **argv)
{
	struct form f;
	char errbuf[256];
	struct cn_pages pages;
	static const uint32_t kinds[] = {CN_STATUS_PAGE_COUNTERS, CN_STATUS_PAGE_MEMBERSHIP};
	const struct cn_ipc_page *ipc;

	if (!parse_options(argc, argv, &f)) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet stats: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	ipc = cn_pages_find(&pages, CN_ATTACH_PAGE_IPC, sizeof *ipc);
	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		print_counters(cn_pages_find(&pages, kinds[i], sizeof(struct cn_stats_page)), &f);
	}
	if (ipc != NULL) {
		print_ipc(ipc, &f);
	}
	if (f.prometheus) {
		print_status(&pages, &f);
	}
	cn_pages_close(&pages);
	return CN_CMD_OK;
}
