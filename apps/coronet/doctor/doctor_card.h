/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of a network card that DPDK is to drive, for `coronet doctor`.
 */
#ifndef CN_DOCTOR_CARD_H
#define CN_DOCTOR_CARD_H

#include "apps/coronet/doctor/doctor_host.h"

/** Checks a poll thread's card, or each card of its bond: driver, IOMMU, NUMA node, and what its
 * family needs. @role any */
void cn_doctor_card(struct cn_doctor *x, const struct cn_doctor_core *c);

/** Space for a PCI address or a UUID [bytes]. */
#define CN_DOCTOR_CARD_NAME 40u

/**
 * Reads the PCI address of a device.
 *
 * @param device as written, or NULL
 * @param ret    [CN_DOCTOR_CARD_NAME] the address in full
 * @return false: it is no PCI device
 * @role any
 */
bool cn_doctor_card_address(const char *device, char *ret);

#endif
