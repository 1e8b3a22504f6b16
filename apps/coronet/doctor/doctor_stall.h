/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares the time for which failing hosts can stall the ring with the watchdog of Proxmox VE.
 *
 * The next ring must wait for the lease of each host that it leaves out. So a second host that
 * fails just before the first is dropped stops all messages for twice the patience.
 */
#ifndef CN_DOCTOR_STALL_H
#define CN_DOCTOR_STALL_H

#include <stdint.h>
#include <stdio.h>

struct cn_conf;

/**
 * Prints that time and timers that fit, if it is too long for the watchdog. That is to be fixed
 * only on a host of Proxmox VE.
 *
 * @param root where etc is: "" on a host
 * @return the number of things to fix
 * @role any
 */
uint32_t cn_doctor_stall(const struct cn_conf *c, const char *root, FILE *out);

#endif
