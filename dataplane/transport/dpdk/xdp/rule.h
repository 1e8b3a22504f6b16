/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The settings of the XDP program. DPDK's driver loads the program from a file and offers no way to
 * configure it, so program.c writes them into its copy of the object.
 */
#ifndef CN_XDP_RULE_H
#define CN_XDP_RULE_H

#include <linux/types.h>

/** The program's name in the kernel, by which a start recognises that of a killed daemon. */
#define CN_XDP_PROGRAM_NAME "coronet_ring"
/** Marks the place of the rule in the object. */
#define CN_XDP_RULE_MARK "<coronet rule>"
/** The program redirects from receive queues below this number. */
#define CN_XDP_RULE_QUEUES 1024

/** The datagrams that belong to the ring. Addresses and ports are in network order. */
struct cn_xdp_rule {
	char mark[16];
	struct cn_xdp_rule_destination {
		__u32 addr[4];
		__u32 port;
	} local, group; /**< without multicast, both are the node's */
	__u32 is_ipv6;
	__u32 vlan;    /**< 0: untagged */
	__u32 max_len; /**< longest frame that fits a buffer [bytes] */
};

#endif
