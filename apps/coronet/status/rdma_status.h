/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The port of the RDMA transport, read from the statistics page only by name, because a daemon of
 * another version may have written it. Called by `coronet rdma`.
 */
#ifndef CN_RDMA_STATUS_H
#define CN_RDMA_STATUS_H

#include "rings/base/bits.h"
#include "rings/base/stats_page.h"

#include <stdbool.h>
#include <stdio.h>

/** @return whether the daemon has a second RDMA link. @role any */
bool cn_rdma_status_has_two_links(const struct cn_stats_page *p);

/**
 * Prints each port's state, its queues, drops and errors; with one link also a line per peer.
 *
 * @param page page
 * @param out  where to
 * @return false: there is no such port
 * @role any
 */
CN_MUST_CHECK bool cn_rdma_status_print(const struct cn_stats_page *page, FILE *out);

/**
 * Prints the counters that are not zero, one per line.
 *
 * @param page page
 * @param out  where to
 * @return false: there is no such port
 * @role any
 */
CN_MUST_CHECK bool cn_rdma_status_print_stats(const struct cn_stats_page *page, FILE *out);

#endif
