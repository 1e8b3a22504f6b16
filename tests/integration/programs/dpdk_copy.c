/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * dpdk_copy CONFIG EAL-ARGUMENTS: starts the DPDK that it is linked with, and prints why a node
 * does not open. test_dpdk_guest.py runs it with DPDKs that the module cannot share.
 */
#include <coronet/coronet.h>

#include <stdio.h>

#include <rte_eal.h>

int main(int argc, char **argv)
{
	struct coronet_node_options options = {.size = sizeof options, .config_file = argv[1]};
	struct coronet_node *node;
	char why[512];

	if (rte_eal_init(argc - 1, argv + 1) < 0 ||
		coronet_node_open(&options, &node, why, sizeof why) == CS_OK) {
		return 1;
	}
	printf("refused: %s\n", why);
	return 0;
}
