/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet rdma`: the RDMA port of a running daemon.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/rdma_status.h"
#include "controlplane/status/status_page.h"

#include <stdio.h>
#include <string.h>

int cn_cmd_rdma(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";
	bool status = strcmp(verb, "status") == 0;
	const struct cn_stats_page *page;
	struct cn_pages pages;
	char errbuf[256];
	bool printed;
	int rc = CN_CMD_OK;

	if (!status && strcmp(verb, "stats") != 0) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet rdma: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	page = cn_pages_find(&pages, CN_STATUS_PAGE_COUNTERS, sizeof *page);
	if (page == NULL || page->magic != CN_STATS_PAGE_MAGIC ||
		page->version != CN_STATS_PAGE_VERSION) {
		(void)fputs("coronet rdma: the daemon publishes no counters\n", stderr);
		rc = CN_CMD_FAILED;
	} else {
		printed = status ? cn_rdma_status_print(page, stdout)
				 : cn_rdma_status_print_stats(page, stdout);
		if (!printed) {
			(void)fputs("coronet rdma: the daemon's transport is not rdma\n", stderr);
			rc = CN_CMD_FAILED;
		}
	}
	cn_pages_close(&pages);
	return rc;
}
