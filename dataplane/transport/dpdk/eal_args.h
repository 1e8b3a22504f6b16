/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * dpdk.eal_args, as the configuration has checked them and DPDK's start takes them. Plain values;
 * no DPDK header.
 */
#ifndef CN_EAL_ARGS_H
#define CN_EAL_ARGS_H

#include <stdbool.h>
#include <stdint.h>

/** Most arguments. */
#define CN_EAL_ARGS_MAX 32u
/** Space for one argument with its value [bytes]. */
#define CN_EAL_ARG_LEN 256u

/** One argument in a single word, as "--name=value" or "-dvalue", and never abbreviated. */
struct cn_eal_arg {
	char text[CN_EAL_ARG_LEN];
	bool needs_hugepages; /**< it is left out on normal pages, where DPDK may refuse it */
};

/** All arguments, and which of the daemon's own they replace. */
struct cn_eal_args {
	uint32_t line;       /**< of the configuration file */
	uint32_t memory_mib; /**< sum of --socket-mem, which replaces -m; 0: not given */
	uint32_t n_sockets;  /**< most NUMA nodes that an argument lists */
	bool needs_files;    /**< hugepages come from files, which replaces --in-memory */
	bool sets_layout;    /**< it is said whether those files are single, or are unlinked */
	bool sets_simd;      /**< --force-max-simd-bitwidth is given */
	bool sets_log_level; /**< --log-level is given */
	char huge_dir[CN_EAL_ARG_LEN]; /**< the value of --huge-dir; empty: not given */
	uint32_t n;
	struct cn_eal_arg arg[CN_EAL_ARGS_MAX];
};

#endif
