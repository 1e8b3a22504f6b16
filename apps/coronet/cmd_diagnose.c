/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet diagnose`: what is wrong with the cluster, as the daemon of this host sees it.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/diagnose.h"
#include "apps/coronet/pages.h"
#include "controlplane/status/status_page.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/stats_page.h"

#include <stdio.h>
#include <string.h>

static uint64_t counter(const struct cn_stats_page *p, const char *name)
{
	const struct cn_stat *s = p == NULL ? NULL : cn_stats_page_find(p, name);

	return s == NULL ? 0 : __atomic_load_n(&s->value, __ATOMIC_RELAXED);
}

/** @return false: the daemon has written nothing */
static bool collect(
	const struct cn_pages *pages, struct cn_status_text *text, struct cn_diagnose_facts *ret)
{
	const struct cn_status_page *status =
		cn_pages_find(pages, CN_STATUS_PAGE_TEXT, sizeof *status);
	const struct cn_stats_page *counters =
		cn_pages_find(pages, CN_STATUS_PAGE_COUNTERS, sizeof *counters);
	const struct cn_ipc_page *ipc = cn_pages_find(pages, CN_ATTACH_PAGE_IPC, sizeof *ipc);

	if (status == NULL || !cn_status_read(status, text)) {
		return false;
	}
	*ret = (struct cn_diagnose_facts){.text = text->text,
		.len = text->len,
		.now_ms = cn_pages_now_ms(),
		.laggard = counter(counters, "srp.aru_node"),
		.late_behind = counter(counters, "srp.late_behind"),
		.window = counter(counters, "ring.window_size")};
	if (ipc != NULL) {
		ret->backlog = __atomic_load_n(&ipc->stats.backlog, __ATOMIC_RELAXED);
	}
	return true;
}

static int cannot_tell(const char *why)
{
	(void)fprintf(stderr, "coronet diagnose: %s\n", why);
	return CN_CMD_FAILED;
}

int cn_cmd_diagnose(int argc, char **argv)
{
	static struct cn_status_text text;
	static struct cn_diagnose found;
	struct cn_diagnose_facts facts;
	struct cn_pages pages;
	char errbuf[256];
	bool json = argc == 2 && strcmp(argv[1], "--json") == 0;
	bool written;

	if (argc > 1 && !json) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		return cannot_tell(errbuf);
	}
	written = collect(&pages, &text, &facts);
	cn_pages_close(&pages);
	if (!written) {
		return cannot_tell("the daemon has not written its status yet");
	}
	cn_diagnose(&facts, &found);
	if (!found.known) {
		return cannot_tell(found.why);
	}
	if (json) {
		cn_diagnose_json(&found, stdout);
	} else {
		cn_diagnose_print(&found, stdout);
	}
	return found.n == 0 ? CN_CMD_OK : CN_CMD_FOUND;
}
