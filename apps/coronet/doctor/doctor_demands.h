/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll threads and hugepages that a configuration asks of a host.
 */
#ifndef CN_DOCTOR_DEMANDS_H
#define CN_DOCTOR_DEMANDS_H

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

/**
 * Fills the patient's poll threads and hugepages.
 *
 * @param names holds the cards' addresses, and must last as long as the patient
 * @role any
 */
void cn_doctor_demands(
	const struct cn_conf *c, struct cn_doctor_patient *p, char names[CN_DOCTOR_CORES][40]);

#endif
