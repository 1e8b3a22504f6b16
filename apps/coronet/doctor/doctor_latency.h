/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of `coronet doctor` for a short totem.token, such as the latency profile writes.
 */
#ifndef CN_DOCTOR_LATENCY_H
#define CN_DOCTOR_LATENCY_H

#include "apps/coronet/doctor/doctor_host.h"

/** A token timeout up to this one is within reach of a host's ordinary stalls [ms]. */
#define CN_DOCTOR_SHORT_TOKEN_MS 250u

/** Looks for what could stall the daemon into a false alarm, or slow its wake-ups. @role any */
void cn_doctor_latency(struct cn_doctor *x);

#endif
