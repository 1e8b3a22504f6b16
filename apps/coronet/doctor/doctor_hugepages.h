/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of hugepages, for `coronet doctor`: DPDK needs them for every PCI device.
 */
#ifndef CN_DOCTOR_HUGEPAGES_H
#define CN_DOCTOR_HUGEPAGES_H

#include "apps/coronet/doctor/doctor_host.h"

/** Checks that enough hugepages are free, of whatever size. @role any */
void cn_doctor_hugepages(struct cn_doctor *x);

#endif
