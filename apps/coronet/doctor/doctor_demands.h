/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll threads and hugepages that a configuration asks of a host.
 */
#ifndef CN_DOCTOR_DEMANDS_H
#define CN_DOCTOR_DEMANDS_H

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

/**
 * Fills in the poll threads and hugepages that the checked node needs.
 *
 * @param names holds the cards' addresses, and must last as long as the patient
 * @role any
 */
void cn_doctor_demands(
	const struct cn_conf *c, struct cn_doctor_patient *p, char names[CN_DOCTOR_CORES][40]);

#endif
