/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of real-time throttling, for `coronet doctor`.
 */
#ifndef CN_DOCTOR_REALTIME_H
#define CN_DOCTOR_REALTIME_H

#include "apps/coronet/doctor/doctor_host.h"

/** Checks that a busy-polling thread can have the real-time priority it asks for. @role any */
void cn_doctor_realtime(struct cn_doctor *x);

#endif
