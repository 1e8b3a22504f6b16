/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads dpdk.eal_args as DPDK's getopt_long() would, but without it: its state is global, and an
 * embedded node shares that with the application.
 */
#ifndef CN_EAL_PARSE_H
#define CN_EAL_PARSE_H

#include "dataplane/transport/dpdk/eal_args.h"
#include "rings/base/bits.h"

#include <stddef.h>

/**
 * Splits the text into arguments, and checks each of them and their combination.
 *
 * @param text   words between blanks; single or double quotes protect blanks
 * @param errbuf [errlen] the argument and what is wrong with it, on failure
 * @param ret    the arguments, without their line
 * @return 0; -EINVAL
 * @role any
 */
CN_MUST_CHECK int cn_eal_parse(
	const char *text, char *errbuf, size_t errlen, struct cn_eal_args *ret);

#endif
