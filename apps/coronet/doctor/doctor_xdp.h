/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of the DPDK ports on the kernel's interfaces, for `coronet doctor`.
 */
#ifndef CN_DOCTOR_XDP_H
#define CN_DOCTOR_XDP_H

#include "controlplane/config/conf.h"

#include <stdio.h>

/** What decides whether a driver takes an XDP program. */
struct cn_doctor_xdp_card {
	char driver[32];
	uint32_t mtu;
	uint32_t n_queues;
	uint32_t max_queues;
	bool has_lro;
};

/** @return what the driver lacks or refuses, and the remedy; NULL: nothing is known. @role any */
const char *cn_doctor_xdp_obstacle(const struct cn_doctor_xdp_card *card);

/** Prints what would refuse or slow each such port. @return lines marked FIX. @role any */
uint32_t cn_doctor_xdp(const struct cn_conf *c, FILE *out);

#endif
