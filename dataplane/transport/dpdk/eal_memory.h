/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the kind of pages on which DPDK starts. */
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

#endif
