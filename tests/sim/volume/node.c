/* SPDX-License-Identifier: BSD-3-Clause */
/* The module's one export; see node.h. */
#include "tests/sim/volume/node.h"

#include <stdio.h>

#define ADDRESS(name) &(name),

__attribute__((visibility("default")))
const struct cn_node_code cn_node_code = {CN_NODE_SYMBOLS(ADDRESS)};

/** The log of a simulated node is in no directory. */
cs_error_t coronet_replica_replay(
	const struct coronet_replica_config *config, uint64_t last, char *why, size_t why_len)
{
	(void)config;
	(void)last;
	(void)snprintf(why, why_len, "there is no log");
	return CS_ERR_ACCESS;
}
