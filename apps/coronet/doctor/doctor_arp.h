/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether another interface answers ARP for an RDMA port's address, as Linux does by default for
 * interfaces in one VLAN. Peers then send to the wrong port, which drops their RDMA packets.
 */
#ifndef CN_DOCTOR_ARP_H
#define CN_DOCTOR_ARP_H

#include "apps/coronet/doctor/doctor_rdma.h"

/**
 * Prints a finding only if the routes or the neighbours show such an interface.
 *
 * @param subject what the finding begins with
 * @role any
 */
void cn_doctor_arp(
	struct cn_doctor *x, const char *subject, const struct cn_doctor_rdma_link *link);

#endif
