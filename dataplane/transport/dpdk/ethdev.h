/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control path of a device: find it, start it with as much as it accepts, start it again after
 * a reset, close it. No call here may overlap with a burst on the device.
 */
#ifndef CN_ETHDEV_H
#define CN_ETHDEV_H

#include "dataplane/transport/dpdk/dpdk.h"

/**
 * Finds where a port's device is.
 *
 * @param conf port; DPDK is started
 * @return NUMA node; SOCKET_ID_ANY: not known, as of all virtual devices, or there is no device
 * @role control
 */
int cn_ethdev_socket(const struct cn_dpdk_port_conf *conf);

/**
 * Asks how deep a receive queue of a port's device can usefully be.
 *
 * @param conf port; DPDK is started
 * @return descriptors: a power of two, at least CN_DPDK_DESCRIPTORS
 * @role control
 */
uint32_t cn_ethdev_rx_depth(const struct cn_dpdk_port_conf *conf);

/**
 * Starts the device of p->conf, and fills in what the port knows about it.
 *
 * @param p      port; cn_ethdev_close() is due if p->open is set, on failure too
 * @param group  multicast group; family NONE: none
 * @param errbuf [errlen] what is wrong, on failure; else what the device refused is appended
 * @return 0; -errno
 * @role control, before the port is polled
 */
CN_MUST_CHECK int cn_ethdev_open(
	struct cn_dpdk_port *p, const struct cn_addr *group, char *errbuf, uint32_t errlen);

/**
 * Resets the device and starts it with the same settings. May block for seconds.
 *
 * @param p open port
 * @return 0; -errno: it is stopped, and the call may be repeated
 * @role helper
 */
CN_MUST_CHECK int cn_ethdev_reset(struct cn_dpdk_port *p);

/**
 * Resets a member that has left its bond, and puts it back. The bond's bursts may go on.
 *
 * @return 0; -errno: it is still outside, and the call may be repeated
 * @role helper
 */
CN_MUST_CHECK int cn_ethdev_reset_member(struct cn_dpdk_port *p, struct cn_card *card);

/** Stops and closes the device, and restores the MTU of a shared port. @role control */
void cn_ethdev_close(struct cn_dpdk_port *p);

#endif
