/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet dpdk` and `coronet rdma`: the ports of a running daemon.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/dpdk_ports.h"
#include "apps/coronet/status/rdma_status.h"
#include "controlplane/status/status_page.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** How long the share of busy polls is measured [ns]. */
#define MEASURE_NS 200000000L

/** Maps the daemon's counters, until the program ends. @return NULL, after printing why not */
static const struct cn_stats_page *map_counters(const char *command)
{
	char why[256] = "the daemon publishes no counters";
	struct cn_pages pages;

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

static int print_ports(const struct cn_stats_page *page)
{
	static struct cn_stats_page before;
	struct timespec t = {.tv_nsec = MEASURE_NS};

	before = *page;
	(void)nanosleep(&t, NULL); /* woken early it is less exact */
	if (cn_dpdk_ports_print(&before, page, stdout) == 0) {
		(void)fputs(
			"coronet dpdk: the daemon has no DPDK port: totem.transport is not dpdk\n",
			stderr);
		return CN_CMD_FAILED;
	}
	return CN_CMD_OK;
}

static int print_stats(const struct cn_stats_page *page, uint32_t port)
{
	if (!cn_dpdk_ports_print_stats(page, port, stdout)) {
		(void)fprintf(stderr, "coronet dpdk: the daemon has no port %u\n", port);
		return CN_CMD_FAILED;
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

int cn_cmd_dpdk(int argc, char **argv)
{
	const char *verb = argc > 1 ? argv[1] : "";
	bool ports = strcmp(verb, "ports") == 0 && argc == 2;
	const struct cn_stats_page *page;
	uint32_t port = 0;

	if (strcmp(verb, "capture") == 0) {
		return cn_cmd_capture(argc - 1, argv + 1);
	}
	if (!ports && (strcmp(verb, "stats") != 0 || argc > 3 ||
			      (argc == 3 && !read_port(argv[2], &port)))) {
		return CN_CMD_USAGE;
	}
	page = map_counters("dpdk");
	if (page == NULL) {
		return CN_CMD_FAILED;
	}
	return ports ? print_ports(page) : print_stats(page, port);
}

int cn_cmd_rdma(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";
	bool status = strcmp(verb, "status") == 0;
	const struct cn_stats_page *page;

	if (!status && strcmp(verb, "stats") != 0) {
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
	return CN_CMD_OK;
}
