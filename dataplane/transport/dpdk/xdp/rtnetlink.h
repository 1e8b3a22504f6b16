/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an AF_XDP port asks the kernel about its interface, routes, neighbours and IPsec policies.
 * The calls can wait for the kernel's network lock.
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
	uint16_t vlan;   /**< of an 802.1Q interface whose parent is in this namespace; else 0 */
	uint32_t parent; /**< index of that parent */
	uint32_t xdp_program; /**< id; 0: none */
};

struct cn_rtnetlink_route {
	uint32_t if_index;
	struct cn_addr gateway; /**< family NONE: the destination is on the link */
	uint32_t mtu;           /**< of the route or the path [bytes]; 0: the interface's */
	bool is_special;        /**< it encapsulates, or its gateway is of another family */
};

struct cn_rtnetlink_neighbour {
	bool is_known;
	bool needs_use; /**< the kernel would resolve or confirm it for a packet of its own */
	uint8_t mac[6];
};

/** Most IPsec policies for one address that are told apart. */
#define CN_RTNETLINK_POLICIES 1024u

/** The IPsec policies for UDP from and to one address and port. */
struct cn_rtnetlink_policies {
	uint32_t n;
	bool overflows;
	struct cn_rtnetlink_policy {
		uint8_t network[16]; /**< of the peers */
		uint8_t prefix_len;
		bool is_inbound;
		bool allows_clear;
		uint32_t priority; /**< the lowest wins */
	} policy[CN_RTNETLINK_POLICIES];
};

/** Reads an interface. @return 0; -ENODEV; another -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_link(unsigned if_index, struct cn_rtnetlink_link *ret);

/** Finds the route between two addresses of one family. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_route(
	const struct cn_addr *from, const struct cn_addr *to, struct cn_rtnetlink_route *ret);

/** Reads a neighbour's entry, which may be missing. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_neighbour(
	unsigned if_index, const struct cn_addr *addr, struct cn_rtnetlink_neighbour *ret);

/** Has the kernel resolve a neighbour with `needs_use`. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_rtnetlink_use_neighbour(unsigned if_index, const struct cn_addr *addr);

/** Reads policies. @return 0; -errno, and `ret` is incomplete: -EPERM without CAP_NET_ADMIN. @role
 * any */
CN_MUST_CHECK int cn_rtnetlink_policies(
	const struct cn_addr *local, struct cn_rtnetlink_policies *ret);

enum cn_rtnetlink_topic {
	CN_RTNETLINK_INTERFACES, /**< and their addresses */
	CN_RTNETLINK_ROUTES,     /**< and neighbours */
	CN_RTNETLINK_IPSEC,
	CN_RTNETLINK_TOPICS
};

/** @return a descriptor for cn_rtnetlink_has_changed(); -1: none. @role any */
int cn_rtnetlink_subscribe(enum cn_rtnetlink_topic topic);

/** @return true if the kernel has announced a change since the last call. @role any */
bool cn_rtnetlink_has_changed(int fd);

#endif
