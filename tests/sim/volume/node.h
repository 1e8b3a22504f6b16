/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The disk's storage code keeps its state in static variables. So each simulated node loads its own
 * copy of a module with that code, and loses all that state when the module is unloaded.
 */
#ifndef CN_SIM_VOLUME_NODE_H
#define CN_SIM_VOLUME_NODE_H

#include "apps/disk/copy.h"
#include "apps/disk/reclaim.h"
#include "apps/disk/repair.h"

/* clang-format off */
#define CN_NODE_SYMBOLS(X) \
	X(cn_settings) X(cn_copy) X(cn_table_lock) X(cn_copy_open) X(cn_copy_apply) \
	X(cn_copy_seal) X(cn_copy_restored) X(cn_blocks_commit) X(cn_blocks_load) \
	X(cn_blocks_read) X(cn_blocks_next_data) X(cn_blocks_next_hole) X(cn_freeze_begin) \
	X(cn_freeze_end) X(cn_reclaim_step) X(cn_repair_init) X(cn_repair_set_current) \
	X(cn_repair_set_peers) X(cn_repair_tick) X(cn_repair_is_early) X(cn_repair_receive) \
	X(cn_repair_demand) X(cn_repair_outcome) X(cn_repair_report) X(cn_table_get)
/* clang-format on */

/** What the module exports, under the name cn_node_code. */
struct cn_node_code {
#define CN_NODE_MEMBER(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
	CN_NODE_SYMBOLS(CN_NODE_MEMBER)
};

#endif
