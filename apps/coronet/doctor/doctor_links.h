/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of `coronet doctor` for this node's own addresses.
 */
#ifndef CN_DOCTOR_LINKS_H
#define CN_DOCTOR_LINKS_H

#include "controlplane/config/conf.h"

#include <stdio.h>

/**
 * Prints a line for each link: whether a working interface has this node's address. DPDK brings its
 * own addresses, so nothing is printed for it. The same for a watch_addr.
 *
 * @return number of lines that say FIX
 * @role any
 */
CN_MUST_CHECK uint32_t cn_doctor_links(const struct cn_conf *c, FILE *out);

#endif
