/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ports of the DPDK transport, read from the statistics page only by name, because a daemon of
 * another version may have written it. Called by `coronet dpdk`.
 */
#ifndef CN_DPDK_PORTS_H
#define CN_DPDK_PORTS_H

#include "rings/base/bits.h"
#include "rings/base/stats_page.h"

#include <stdbool.h>
#include <stdio.h>

/**
 * Prints one line per port: link, station, buffers, drops, cost of a poll, and the share of polls
 * that found something.
 *
 * @param before an earlier copy, for the share; may be the same
 * @param now    page
 * @param out    where to
 * @return ports printed
 * @role any
 */
CN_MUST_CHECK uint32_t cn_dpdk_ports_print(
	const struct cn_stats_page *before, const struct cn_stats_page *now, FILE *out);

/** Prints the links of the ports and of their members as JSON. @return ports printed. @role any */
CN_MUST_CHECK uint32_t cn_dpdk_ports_print_json(const struct cn_stats_page *page, FILE *out);

/**
 * Prints the counters of a port that are not zero, one per line.
 *
 * @param page   page
 * @param number of the port
 * @param out    where to
 * @return false: there is no such port
 * @role any
 */
CN_MUST_CHECK bool cn_dpdk_ports_print_stats(
	const struct cn_stats_page *page, uint32_t number, FILE *out);

#endif
