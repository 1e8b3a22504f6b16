/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet dpdk` and `coronet rdma`: the ports of a running daemon.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/stats/xstats_output.h"
#include "apps/coronet/status/dpdk_ports.h"
#include "apps/coronet/status/json.h"
#include "apps/coronet/status/links_output.h"
#include "apps/coronet/status/rdma_status.h"
#include "controlplane/status/status_page.h"
#include "rings/base/key_name.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** How long the share of busy polls is measured [ns]. */
#define MEASURE_NS 200000000L

/** The daemon's pages, which stay mapped until the program ends. */
static struct cn_pages pages;

/** Maps the daemon's counters. @return NULL, after printing why not */
static const struct cn_stats_page *map_counters(const char *command)
{
	char why[256] = "the daemon publishes no counters";

	if (cn_pages_open(&pages, why, sizeof why) == 0) {
		const struct cn_stats_page *page =
			cn_pages_find(&pages, CN_STATUS_PAGE_COUNTERS, sizeof *page);

		if (page != NULL && page->magic == CN_STATS_PAGE_MAGIC &&
			page->version == CN_STATS_PAGE_VERSION) {
			return page;
		}
	}
	(void)fprintf(stderr, "coronet %s: %s\n", command, why);
	return NULL;
}

static int print_ports(const struct cn_stats_page *page, bool json)
{
	static struct cn_stats_page before;
	struct timespec t = {.tv_nsec = MEASURE_NS};

	before = *page;
	(void)nanosleep(&t, NULL); /* woken early it is less exact */
	if ((json ? cn_dpdk_ports_print_json(page, stdout)
		  : cn_dpdk_ports_print(&before, page, stdout)) == 0) {
		(void)fputs(
			"coronet dpdk: the daemon has no DPDK port: totem.transport is not dpdk\n",
			stderr);
		return CN_CMD_FAILED;
	}
	return CN_CMD_OK;
}

/** @return false: there is no such port */
static bool print_json(const struct cn_stats_page *page, uint32_t port)
{
	char prefix[CN_STATS_NAME_MAX];
	size_t skip = (size_t)snprintf(prefix, sizeof prefix, "dpdk.%u.", port);
	json_t *document;
	json_t *counters;

	if (cn_stats_page_find(page, CN_KEY_NAME("dpdk.%u.link_up", port)) == NULL) {
		return false;
	}
	counters = json_object();
	for (uint32_t i = 0; i < page->n && i < CN_STATS_PAGE_CAP; i++) {
		const struct cn_stat *s = &page->stat[i];

		if (strncmp(s->name, prefix, skip) == 0) {
			cn_json_set_number(counters,
				CN_KEY_NAME("%.*s", (int)(sizeof s->name - skip), s->name + skip),
				__atomic_load_n(&s->value, __ATOMIC_RELAXED));
		}
	}
	document = json_object();
	cn_json_set_number(document, "port", port);
	json_object_set_new(document, "counters", counters);
	json_object_set_new(document, "devices", cn_xstats_output_json(&pages, port));
	cn_json_print(document, stdout);
	return true;
}

static int print_stats(const struct cn_stats_page *page, uint32_t port, bool json)
{
	if (!(json ? print_json(page, port) : cn_dpdk_ports_print_stats(page, port, stdout))) {
		(void)fprintf(stderr, "coronet dpdk: the daemon has no port %u\n", port);
		return CN_CMD_FAILED;
	}
	if (!json) {
		cn_xstats_output_text(&pages, port, stdout);
	}
	return CN_CMD_OK;
}

/** @return false: no number of a port */
static bool read_port(const char *text, uint32_t *ret)
{
	char *end;
	unsigned long v = strtoul(text, &end, 10);

	*ret = (uint32_t)v;
	return end != text && *end == '\0' && v < UINT32_MAX;
}

/** Reads what follows `stats`, in any order. @return false: it is wrong */
static bool read_stats_arguments(int argc, char **argv, uint32_t *port, bool *json)
{
	bool has_port = false;

	for (int i = 2; i < argc; i++) {
		if (strcmp(argv[i], "--json") == 0) {
			*json = true;
		} else if (has_port || !read_port(argv[i], port)) {
			return cn_args_refuse_word(argv[i]);
		} else {
			has_port = true;
		}
	}
	return true;
}

int cn_cmd_dpdk(int argc, char **argv)
{
	const char *verb = argc > 1 ? argv[1] : "";
	bool json = argc > 2 && strcmp(argv[2], "--json") == 0;
	bool ports = strcmp(verb, "ports") == 0;
	const struct cn_stats_page *page;
	uint32_t port = 0;

	if (strcmp(verb, "capture") == 0) {
		return cn_cmd_capture(argc - 1, argv + 1);
	}
	if (!ports && strcmp(verb, "stats") != 0) {
		return cn_args_refuse_verb(argv[1]);
	}
	if (!(ports ? cn_args_end_at(argc, argv, json ? 3 : 2)
		    : read_stats_arguments(argc, argv, &port, &json))) {
		return CN_CMD_USAGE;
	}
	page = map_counters("dpdk");
	if (page == NULL) {
		return CN_CMD_FAILED;
	}
	return ports ? print_ports(page, json) : print_stats(page, port, json);
}

/** Prints which link reaches each node, and which carries the data. */
static int print_links(void)
{
	static struct cn_status status;
	char why[256];

	if (cn_pages_read_status(&pages, &status, why, sizeof why) != 0) {
		(void)fprintf(stderr, "coronet rdma: %s\n", why);
		return CN_CMD_FAILED;
	}
	(void)putchar('\n');
	cn_links_output_print(&status, CN_DETAIL_ALL, stdout);
	return CN_CMD_OK;
}

int cn_cmd_rdma(int argc, char **argv)
{
	const char *verb = argc > 1 ? argv[1] : "";
	bool status = strcmp(verb, "status") == 0;
	const struct cn_stats_page *page;

	if (!status && strcmp(verb, "stats") != 0) {
		return cn_args_refuse_verb(argv[1]);
	}
	if (!cn_args_end_at(argc, argv, 2)) {
		return CN_CMD_USAGE;
	}
	page = map_counters("rdma");
	if (page == NULL) {
		return CN_CMD_FAILED;
	}
	if (!(status ? cn_rdma_status_print : cn_rdma_status_print_stats)(page, stdout)) {
		(void)fputs("coronet rdma: the daemon's transport is not rdma\n", stderr);
		return CN_CMD_FAILED;
	}
	return status && cn_rdma_status_has_two_links(page) ? print_links() : CN_CMD_OK;
}
