/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The links' part of struct cn_status. Included by status.h, whose rules for changes hold here too.
 */
#ifndef CN_STATUS_LINKS_H
#define CN_STATUS_LINKS_H

#include <stdint.h>

/** Links of a node. */
#define CN_STATUS_LINKS 8u

/** A link of a node, as far as the local node can tell. */
enum cn_status_link_state {
	CN_STATUS_LINK_NONE,    /**< the node has no address on this link */
	CN_STATUS_LINK_UP,      /**< the local port works, and the node is local or a member */
	CN_STATUS_LINK_DOWN,    /**< the local port is down; with knet, pings go unanswered */
	CN_STATUS_LINK_SILENT,  /**< peers answer on another link, but not on this one */
	CN_STATUS_LINK_NO_PEER, /**< the node is not a member of the ring */
	CN_STATUS_LINK_N
};

/** What is wrong with a node's encryption key. */
enum cn_status_key {
	CN_STATUS_KEY_FINE,
	CN_STATUS_KEY_WRONG,  /**< no key of ours opens its packets */
	CN_STATUS_KEY_LAGGING /**< a key change waits for it */
};

/** One of knet's links, or of RDMA's two, from the local node to another. */
struct cn_status_knet_link {
	uint8_t enabled;      /**< both nodes have an address on it; else the rest is 0 */
	uint8_t connected;    /**< pings are answered */
	uint8_t carries_data; /**< the link mode has chosen it */
	uint8_t key;          /**< enum cn_status_key; the same on all links of a node */
	uint16_t port;        /**< UDP port; 0: the link is RDMA's */
	uint16_t mtu;         /**< of the path, with the IP header [bytes]; 0: not measured yet */
	uint32_t rtt_us;      /**< mean round-trip time of pings; 0: not measured yet */
	uint32_t down_count;  /**< how often it was up and went down */
};

/** The loss of pings on such a link, in both directions together. */
struct cn_status_knet_loss {
	uint8_t percent;
	uint8_t is_lossy; /**< pings are lost again and again, not in one outage */
};

/** An RDMA link that has sent its data over connections for some time, because multicast fails. */
struct cn_status_fallback {
	/** Nodes that multicast does not reach; if 0, the other fields are 0. */
	uint32_t n_nodes;
	uint32_t is_joined;   /**< this node has joined the link's multicast group */
	uint32_t is_ethernet; /**< RoCE; 0: InfiniBand */
};

/** What passes the kernel by on a link with AF_XDP. The packets count since the start. */
struct cn_status_bypass {
	uint32_t is_af_xdp;
	uint32_t n_queues;
	uint32_t rx_percent;
	uint32_t tx_percent;
};

#endif
