/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of the DPDK ports that use AF_XDP, for `coronet doctor`.
 */
#ifndef CN_DOCTOR_XDP_H
#define CN_DOCTOR_XDP_H

#include "controlplane/config/conf.h"

#include <stdio.h>

/** Prints what would refuse or slow each such port. @return lines marked FIX. @role any */
uint32_t cn_doctor_xdp(const struct cn_conf *c, FILE *out);

#endif
