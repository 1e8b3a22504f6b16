/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds a DPDK in the process that the module could not share.
 *
 * Loading the module beside such a one brings a second copy, whose constructors register with the
 * first and abort the process. So this is asked before the module is loaded, and needs no DPDK.
 */
#ifndef CN_DPDK_COPIES_H
#define CN_DPDK_COPIES_H

#include <stdbool.h>
#include <stddef.h>

/**
 * Looks for a DPDK that is linked statically, or has another ABI version.
 *
 * @param version of the module's DPDK, as "22.11.4"; "": not known, and any version passes
 * @param errbuf  [errlen] the cause and the remedy, if there is one
 * @return true if there is one
 * @role control
 */
bool cn_dpdk_copies_conflict(const char *version, char *errbuf, size_t errlen);

#endif
