/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of the limits of a process: its CPUs, locked memory, priority and device files. They
 * judge the process of `coronet doctor`, which therefore has to run as the daemon will.
 */
#ifndef CN_DOCTOR_PROCESS_H
#define CN_DOCTOR_PROCESS_H

#include "apps/coronet/doctor/doctor_host.h"

/** Fills p->process and each core's is_refused, as the daemon would find them. @role any */
void cn_doctor_process_probe(struct cn_doctor_patient *p);

/** Checks the limits that concern the whole process. @role any */
void cn_doctor_process(struct cn_doctor *x);

/** Checks that the process can drive the card with this PCI address. @role any */
void cn_doctor_process_card(struct cn_doctor *x, const char *address);

#endif
