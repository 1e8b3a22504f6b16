/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides how an AF_XDP port divides its interface with the kernel, and refuses what cannot work.
 * Nothing here changes the host or needs DPDK, so `coronet doctor` runs the checks of the start.
 */
#ifndef CN_XDP_INTERFACE_H
#define CN_XDP_INTERFACE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/dpdk/xdp/rtnetlink.h"

/** Most receive queues with an AF_XDP socket. The driver takes 2,048 buffers for each. */
#define CN_XDP_QUEUES_MAX 16u
/** Drivers accept an XDP program only if a frame fits one page; all do up to here [bytes]. */
#define CN_XDP_MTU_MAX 3000u

enum cn_xdp_mode {
	/** The kernel has the node's address, and answers ARP and ping for it. */
	CN_XDP_SHARED_ADDRESS,
	/** The node's address is unknown to the kernel, so the port answers. */
	CN_XDP_OWN_ADDRESS,
	/** The device names an XDP program of its own, and the driver gets it as written. */
	CN_XDP_UNFILTERED
};

/** With CN_XDP_UNFILTERED only the mode counts. */
struct cn_xdp_interface {
	enum cn_xdp_mode mode;
	struct cn_rtnetlink_link card;  /**< gets the XDP program */
	struct cn_rtnetlink_link upper; /**< the card, or its VLAN interface */
	uint32_t n_card_queues;         /**< receive queues */
	uint32_t n_queues;              /**< those that get a socket */
	bool misses_queues;             /**< some get none, and the user has not chosen that */
};

/**
 * Inspects the interface of a port.
 *
 * @param port   its device is one of cn_device_name_is_xdp(). The VLAN, the MTU and a missing
 *               prefix length are set as the kernel has them
 * @param errbuf [errlen] the obstacle and its remedy, on failure
 * @return 0; -errno
 * @role any
 */
CN_MUST_CHECK int cn_xdp_interface_inspect(struct cn_dpdk_port_conf *port, char *errbuf,
	uint32_t errlen, struct cn_xdp_interface *ret);

/**
 * Sets the port's gateway, or widens its network, so that it reaches a node as the kernel does.
 *
 * @param port   inspected, and configured without a gateway
 * @param errbuf [errlen] as above
 * @return 0; -EHOSTUNREACH: no such route leaves by this interface, or another node's differs
 * @role any
 */
CN_MUST_CHECK int cn_xdp_interface_route(const struct cn_xdp_interface *i,
	struct cn_dpdk_port_conf *port, const struct cn_addr *node, char *errbuf, uint32_t errlen);

/** Says how to steer the ring to one queue, for `misses_queues`. @param ret [cap] @role any */
void cn_xdp_interface_advise_queues(const struct cn_xdp_interface *i,
	const struct cn_dpdk_port_conf *port, char *ret, size_t cap);

#endif
