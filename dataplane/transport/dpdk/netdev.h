/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel's interface of a port with a bifurcated driver. Each received packet goes either to
 * DPDK or to the kernel, and no flow rule can tell our ARP packets from the kernel's. So both can
 * use the port only in different VLANs.
 */
#ifndef CN_NETDEV_H
#define CN_NETDEV_H

#include "dataplane/transport/dpdk/dpdk_conf.h"

/**
 * Checks that the port takes no traffic from the kernel's interface or from the bonds, bridges and
 * VLANs above it.
 *
 * @param conf     port
 * @param is_member the card is a member of a bond, which takes all its VLANs
 * @param if_index the interface, as the driver reports it
 * @param errbuf   [errlen] the conflict and its remedy, on failure
 * @param ret_mtu  the interface's MTU; 0: the kernel has no such interface
 * @return 0; -EBUSY; another -errno if the kernel's addresses cannot be read
 * @role control
 */
CN_MUST_CHECK int cn_netdev_check(const struct cn_dpdk_port_conf *conf, bool is_member,
	uint32_t if_index, char *errbuf, uint32_t errlen, uint32_t *ret_mtu);

#endif
