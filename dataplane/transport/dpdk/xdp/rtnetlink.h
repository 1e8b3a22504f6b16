/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an AF_XDP port asks the kernel about its interface and routes. The calls can wait for the
 * kernel's network lock.
 */
#ifndef CN_RTNETLINK_H
#define CN_RTNETLINK_H

#include "dataplane/transport/address.h"
#include "rings/base/bits.h"

struct cn_rtnetlink_link {
	unsigned index;
	char name[CN_ZONE_BYTES];
	char kind[16]; /**< such as "veth" or "bond"; empty for a card */
	bool is_ethernet;
	bool is_up; /**< by the administrator */
	bool has_carrier;
	uint8_t mac[6];
	uint32_t mtu;
	uint32_t master; /**< index of its bridge or bond; 0: none */
	uint16_t vlan;   /**< of an 802.1Q interface whose parent is in this namespace; else 0 */
	uint32_t parent; /**< index of that parent */
	uint32_t xdp_program; /**< id; 0: none */
};

struct cn_rtnetlink_route {
	uint32_t if_index;
	struct cn_addr gateway; /**< family NONE: the destination is on the link */
};

/** Reads an interface. @return 0; -ENODEV; another -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_link(unsigned if_index, struct cn_rtnetlink_link *ret);

/** Finds the route between two addresses of one family. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_route(
	const struct cn_addr *from, const struct cn_addr *to, struct cn_rtnetlink_route *ret);

#endif
