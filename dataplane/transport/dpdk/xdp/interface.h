/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the interface of an AF_XDP port, and says what keeps the port from starting, from running,
 * or from bypassing the kernel. Nothing here changes the host or needs DPDK, so `coronet doctor`
 * judges as the daemon does. Each `why` [cap] gets the obstacle and its remedy.
 */
#ifndef CN_XDP_INTERFACE_H
#define CN_XDP_INTERFACE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/dpdk/xdp/rtnetlink.h"

/** Enough for each `why` [bytes]. */
#define CN_XDP_WHY_MAX 288u

/** A link with index 0 does not exist. */
struct cn_xdp_interface {
	struct cn_rtnetlink_link card;  /**< gets the XDP program and the packet socket */
	struct cn_rtnetlink_link upper; /**< the card, or its VLAN interface */
	struct cn_rtnetlink_link home;  /**< has the node's address; usually `upper` */
	bool is_missing;                /**< no interface has the device's name */
	/** The address is the kernel's, or will be. Otherwise the port answers ARP and routes
	 * itself. */
	bool shares_address;
	uint8_t prefix_len; /**< of the address on `home` [bits] */
	uint16_t vlan;      /**< of the port's packets; 0: untagged */
};

/** @return false for a device that a driver of DPDK runs, such as one with `xdp_prog`. @role any */
bool cn_xdp_interface_is_shared(const char *device);

/**
 * Reads the present state.
 *
 * @param port   as configured
 * @param before the last result, by which a renamed interface is kept; NULL at the start
 * @return 0, also if there is no such interface; -errno: the kernel cannot tell now
 * @role any
 */
CN_MUST_CHECK int cn_xdp_interface_read(const struct cn_dpdk_port_conf *port,
	const struct cn_xdp_interface *before, struct cn_xdp_interface *ret);

/** @return 0; -errno: the configuration contradicts the host, so the start is refused. @role any */
CN_MUST_CHECK int cn_xdp_interface_check(const struct cn_xdp_interface *i,
	const struct cn_dpdk_port_conf *port, char *why, size_t cap);

/** @return false: the port has to wait for the host. @role any */
bool cn_xdp_interface_is_ready(const struct cn_xdp_interface *i, char *why, size_t cap);

/**
 * @return 0: the card may get the XDP program; -ENOTSUP: it is a bond, bridge or tunnel; -EBUSY: it
 *   has a foreign program; another -errno: it has one that cannot be inspected
 * @role any
 */
CN_MUST_CHECK int cn_xdp_interface_check_bypass(
	const struct cn_xdp_interface *i, char *why, size_t cap);

/** Claims a card's XDP program. @return a descriptor that holds the claim; -1. @role any */
int cn_xdp_interface_lock(unsigned if_index);

/** @return true if a running node has that claim. @role any */
bool cn_xdp_interface_is_locked(unsigned if_index);

#endif
