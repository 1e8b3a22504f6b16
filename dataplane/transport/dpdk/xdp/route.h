/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How the kernel would reach a peer, and whether the port can do the same without it. Needs no
 * DPDK, so `coronet doctor` judges as the daemon does.
 */
#ifndef CN_XDP_ROUTE_H
#define CN_XDP_ROUTE_H

#include "dataplane/transport/dpdk/xdp/interface.h"

enum cn_xdp_route_kind {
	CN_XDP_ROUTE_UNKNOWN,    /**< the kernel has not been asked yet */
	CN_XDP_ROUTE_PLAIN,      /**< to a neighbour on the port's interface */
	CN_XDP_ROUTE_UNRESOLVED, /**< the same, but the kernel lacks the neighbour's MAC address */
	CN_XDP_ROUTE_CONFIGURED, /**< through dpdk.port.gateway, whatever the kernel would do */
	CN_XDP_ROUTE_NONE,       /**< the kernel has no route */
	CN_XDP_ROUTE_KERNEL,    /**< by the port's interface, with work that only the kernel does */
	CN_XDP_ROUTE_ELSEWHERE, /**< by another interface */
	CN_XDP_ROUTE_IPSEC      /**< a policy forbids packets in the clear */
};

/** Fits one atomic word. */
struct cn_xdp_route {
	_Alignas(uint64_t) uint8_t kind; /**< enum cn_xdp_route_kind */
	uint8_t mac[6];                  /**< of the next hop, if the route is plain */
	bool is_ipsec_inbound;           /**< with IPSEC: a policy covers the way back */
};

/** What all routes of a port depend on. */
struct cn_xdp_route_source {
	const struct cn_dpdk_port_conf *port; /**< as configured */
	const struct cn_xdp_interface *interface;
	const struct cn_rtnetlink_policies *policies;
};

/**
 * Asks the kernel.
 *
 * @param to       a peer or the multicast group
 * @param resolves the kernel is to resolve the next hop, or keep it fresh, as if it had sent there
 * @return CN_XDP_ROUTE_UNKNOWN if the kernel cannot tell now
 * @role any
 */
struct cn_xdp_route cn_xdp_route_find(
	const struct cn_xdp_route_source *from, const struct cn_addr *to, bool resolves);

/** Says in why[cap] what is unusual about a route. @return false: nothing is. @role any */
bool cn_xdp_route_explain(
	struct cn_xdp_route route, const struct cn_addr *to, char *why, size_t cap);

#endif
