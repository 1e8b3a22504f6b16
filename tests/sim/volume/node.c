/* SPDX-License-Identifier: BSD-3-Clause */
/* The module's one export; see node.h. */
#include "tests/sim/volume/node.h"

#define ADDRESS(name) &(name),

__attribute__((visibility("default")))
const struct cn_node_code cn_node_code = {CN_NODE_SYMBOLS(ADDRESS)};
