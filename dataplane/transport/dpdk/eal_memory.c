/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the kind of pages on which DPDK starts; see eal_memory.h. */
#include "dataplane/transport/dpdk/eal_memory.h"

#include "dataplane/transport/dpdk/sysfs.h"

#include <errno.h>
#include <stdio.h>

/** Hugepages that the advice adds for the daemon's other buffers [MiB]. */
#define HUGE_SPARE 128u

int cn_eal_memory_choose(
	const struct cn_dpdk_conf *conf, bool *hugepages, char *errbuf, uint32_t errlen)
{
	uint64_t free_mib = cn_sysfs_free_hugepages();

	*hugepages = conf->hugepages != CN_DPDK_HUGEPAGES_NO && free_mib >= conf->memory_mib;
	if (conf->hugepages == CN_DPDK_HUGEPAGES_YES && !*hugepages) {
		(void)snprintf(errbuf, errlen,
			"dpdk.hugepages is yes and dpdk.memory %u MiB, but only %llu MiB of "
			"hugepages are free: reserve more with `sysctl vm.nr_hugepages=%llu`",
			conf->memory_mib, (unsigned long long)free_mib,
			(unsigned long long)cn_sysfs_hugepages_for(
				conf->memory_mib - free_mib + HUGE_SPARE));
		return -ENOMEM;
	}
	return 0;
}
