/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What `coronet serve` knows of the daemon. It asks the status socket for the pages again at each
 * interval, so a daemon that ends, hangs or restarts needs no special handling. Requests over HTTP
 * only read the result.
 */
#ifndef CN_READER_H
#define CN_READER_H

#include "apps/coronet/stats/pages.h"
#include "dataplane/core/senders.h"

#define CN_READER_INTERVAL CN_SEC(1)
/** A daemon that takes longer to answer counts as down. */
#define CN_READER_TIMEOUT CN_SEC(5)

/** Too large for a stack. */
struct cn_reader {
	bool up;         /**< pages, counters and status are valid */
	char error[512]; /**< if not up: the cause and the remedy */
	struct cn_pages pages;
	const struct cn_senders_page
		*counters; /**< one of the pages; the daemon keeps writing it */
	struct cn_status status;

	const char *dir;
	int fd; /**< waits for the daemon's answer, to be polled for input; -1: none is due */
	cn_ns deadline; /**< the latest time for the next cn_reader_run() */
	cn_ns asked_ns;
};

/** @param dir the daemon's runtime directory; outlives r. @role any */
void cn_reader_init(struct cn_reader *r, const char *dir);

/** Unmaps the pages. @role any */
void cn_reader_fini(struct cn_reader *r);

/** Asks the daemon or takes its answer, if either is due. @return true: r is renewed. @role any */
bool cn_reader_run(struct cn_reader *r, cn_ns now);

#endif
