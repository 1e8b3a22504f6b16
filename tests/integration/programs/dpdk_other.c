/* SPDX-License-Identifier: BSD-3-Clause */
/* Stands in for the librte_eal of a release that is older than any that Coronet is built with. */
#include <rte_eal.h>
#include <rte_version.h>

int rte_eal_init(int argc, char **argv)
{
	(void)argv;
	return argc - 1;
}

const char *rte_version(void)
{
	return "DPDK 21.11.9";
}
