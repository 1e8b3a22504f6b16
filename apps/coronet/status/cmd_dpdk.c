/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet dpdk`: the ports of a running daemon.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/dpdk_ports.h"
#include "controlplane/status/status_page.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** How long the share of busy polls is measured [ns]. */
#define MEASURE_NS 200000000L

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
	char errbuf[256];
	struct cn_pages pages;
	int status;

	if (!ports && (strcmp(verb, "stats") != 0 || argc > 3 ||
			      (argc == 3 && !read_port(argv[2], &port)))) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet dpdk: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	page = cn_pages_find(&pages, CN_STATUS_PAGE_COUNTERS, sizeof *page);
	if (page == NULL || page->magic != CN_STATS_PAGE_MAGIC ||
		page->version != CN_STATS_PAGE_VERSION) {
		(void)fputs("coronet dpdk: the daemon publishes no counters\n", stderr);
		status = CN_CMD_FAILED;
	} else {
		status = ports ? print_ports(page) : print_stats(page, port);
	}
	cn_pages_close(&pages);
	return status;
}
