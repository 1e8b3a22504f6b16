/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of `coronet doctor` for the kernel's limits that a large cluster reaches.
 */
#ifndef CN_DOCTOR_LARGE_H
#define CN_DOCTOR_LARGE_H

#include "apps/coronet/doctor/doctor_host.h"

/** With up to so many nodes, the kernel's defaults are enough. */
#define CN_DOCTOR_SMALL_CLUSTER 32u

/** Checks the neighbour tables and the limits of socket buffers. @role any */
void cn_doctor_large(struct cn_doctor *x);

#endif
