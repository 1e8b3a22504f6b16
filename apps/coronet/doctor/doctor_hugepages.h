/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of hugepages, for `coronet doctor`: a card without an IOMMU needs them.
 */
#ifndef CN_DOCTOR_HUGEPAGES_H
#define CN_DOCTOR_HUGEPAGES_H

#include "apps/coronet/doctor/doctor_host.h"

/** Checks that the process can have enough hugepages, of whatever size. @role any */
void cn_doctor_hugepages(struct cn_doctor *x);

#endif
