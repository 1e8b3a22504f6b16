/* SPDX-License-Identifier: BSD-3-Clause */
/* Fits DPDK's start to the limits of this process, and names the limit at which it has failed. */
#ifndef CN_EAL_MEMORY_H
#define CN_EAL_MEMORY_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

/**
 * Decides between hugepages and normal pages, before DPDK starts.
 *
 * @param conf      settings
 * @param hugepages the choice
 * @param errbuf    [errlen] the limit and the remedy, on failure
 * @return 0; -ENOMEM if hugepages are demanded, and too few can be had
 * @role control
 */
CN_MUST_CHECK int cn_eal_memory_choose(
	const struct cn_dpdk_conf *conf, bool *hugepages, char *errbuf, uint32_t errlen);

/**
 * @return the NUMA node that the calling thread prefers, if DPDK can take all the hugepages of the
 *         last choice there and no card is on another; or CN_NUMA_NONE
 * @role control
 */
int cn_eal_memory_node(const struct cn_dpdk_conf *conf);

/** @return why the last choice found too few hugepages, with the remedy; static. @role control */
const char *cn_eal_memory_lack(void);

/**
 * Appends cn_eal_memory_lack() to errbuf[errlen], if DPDK was started on hugepages despite it.
 * @role control
 */
void cn_eal_memory_explain_attempt(char *errbuf, uint32_t errlen);

/** Appends a cause to errbuf[errlen] if a card's NUMA node has no hugepage left. Some drivers then
 * fail in their probe, without a word. @role control */
void cn_eal_memory_explain_probe(const char *device, char *errbuf, uint32_t errlen);

/**
 * If this process cannot drive one of the cards, puts the cause in front of an error of the start.
 * The start is not refused beforehand, since a driver may need less than the check assumes.
 *
 * @param conf   settings
 * @param errbuf [errlen] the error
 * @role control
 */
void cn_eal_memory_explain(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen);

#endif
