/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The devices that DPDK probes for the ports. They are checked first, because DPDK's own messages
 * name neither the directive nor the remedy.
 */
#ifndef CN_EAL_DEVICE_H
#define CN_EAL_DEVICE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

/**
 * Checks that the device of a port exists, and that DPDK can take it from its kernel driver.
 *
 * @param conf   settings
 * @param port   index in conf->port
 * @param errbuf [errlen] the cause and the remedy, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_eal_device_check(
	const struct cn_dpdk_conf *conf, uint32_t port, char *errbuf, uint32_t errlen);

/** Writes [cap] a device with its arguments, and those that its driver needs. @role control */
void cn_eal_device_args(const char *device, char *ret, uint32_t cap);

#endif
