/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The memory that the XDP program shares with the daemon: the one entry of a mapped BPF array.
 */
#ifndef CN_XDP_RULE_H
#define CN_XDP_RULE_H

#include <linux/types.h>

/** The program's name in the kernel, by which a start recognises that of a killed daemon. */
#define CN_XDP_PROGRAM_NAME "coronet_ring"
/** The program redirects from receive queues below this number. */
#define CN_XDP_RULE_QUEUES 1024

/** The datagrams that belong to the ring. Addresses and ports are in network order. */
struct cn_xdp_rule {
	struct cn_xdp_rule_destination {
		__u32 addr[4];
		__u32 port;
	} local, group; /**< without multicast, both are the node's */
	__u32 is_ipv6;
	__u32 vlan;    /**< 0: untagged */
	__u32 max_len; /**< longest IP packet that is redirected [bytes]; 0: none is */
	/** The sockets take a packet in fragments, which the kernel would otherwise drop. */
	__u32 takes_fragments;
};

struct cn_xdp_shared {
	struct cn_xdp_rule rule;
	/** The program counts the ring's datagrams, with or without a socket; wraps. */
	__u32 n_matched[CN_XDP_RULE_QUEUES] __attribute__((aligned(64)));
};

#endif
