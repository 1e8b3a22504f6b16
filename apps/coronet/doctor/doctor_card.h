/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of a network card that DPDK is to drive, for `coronet doctor`.
 */
#ifndef CN_DOCTOR_CARD_H
#define CN_DOCTOR_CARD_H

#include "apps/coronet/doctor/doctor_host.h"

/** Checks a poll thread's PCI device: driver, IOMMU, NUMA node, and what its family needs. @role
 * any */
void cn_doctor_card(struct cn_doctor *x, const struct cn_doctor_core *c);

#endif
