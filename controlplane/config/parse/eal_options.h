/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command-line options of DPDK 22.11 to 25.11, and what dpdk.eal_args does with each.
 *
 * DPDK answers an argument that it does not like by printing its usage to stdout, and some by
 * exit(). So this table knows every option, and checks each value at least as strictly as DPDK.
 */
#ifndef CN_EAL_OPTIONS_H
#define CN_EAL_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>

/** The option works only on hugepages. */
#define CN_EAL_OPTION_HUGE 0x1u
/** It needs hugepages from files. */
#define CN_EAL_OPTION_FILES 0x2u
/** It may be given more than once. */
#define CN_EAL_OPTION_LIST 0x4u
/** Its value may be left out, and so must follow "=". */
#define CN_EAL_OPTION_OPTIONAL 0x8u
/** It says what the daemon says itself, and is not passed on. */
#define CN_EAL_OPTION_IMPLIED 0x10u

/** One option. */
struct cn_eal_option {
	const char *name;                    /**< without the dashes */
	char letter;                         /**< short form, which is the one passed on; 0: none */
	unsigned flags;                      /**< CN_EAL_OPTION_* */
	const char *alias;                   /**< another name, or NULL */
	const char *refusal;                 /**< why it is not accepted; NULL: it is */
	const char *expected;                /**< what its value is; NULL: it takes none */
	bool (*is_valid)(const char *value); /**< NULL: any text */
};

/** All of them; the last has no name. */
extern const struct cn_eal_option cn_eal_options[];

#endif
