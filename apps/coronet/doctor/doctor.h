/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a host is set up for a poll core, for DPDK and for RDMA, and what to change if not.
 * Called by `coronet doctor`. Reads /proc and /sys, changes nothing.
 */
#ifndef CN_DOCTOR_H
#define CN_DOCTOR_H

#include "apps/coronet/doctor/doctor_host.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/**
 * Looks at everything and prints one line a finding: `ok`, `note` or `FIX`, what is so, and for a
 * FIX what to change.
 *
 * @param p   what is looked at
 * @param out where to
 * @return number of lines that say FIX
 * @role any
 */
CN_MUST_CHECK uint32_t cn_doctor_examine(const struct cn_doctor_patient *p, FILE *out);

#endif
