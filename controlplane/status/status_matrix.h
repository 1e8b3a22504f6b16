/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's part of struct cn_status: who hears whom. Included by status.h, whose
 * rules for changes hold here too.
 */
#ifndef CN_STATUS_MATRIX_H
#define CN_STATUS_MATRIX_H

#include <stdint.h>

/** Groups of settings that nodes compare. */
#define CN_STATUS_GROUPS 12u

enum cn_status_peer_state {
	CN_STATUS_PEER_UNKNOWN, /**< not heard since this daemon started */
	CN_STATUS_PEER_HEARD,   /**< so it is known whom it hears; the local node too */
	CN_STATUS_PEER_SILENT,
	CN_STATUS_PEER_STOPPED, /**< its daemon was told to end */
	CN_STATUS_PEER_DIED,    /**< its daemon ended otherwise, and its host reported that */
	CN_STATUS_PEER_CLASSIC, /**< it sends no heartbeats */
	CN_STATUS_PEER_N
};

/** A configured node, as the local node's detector knows it. */
struct cn_status_peer {
	uint32_t id;
	uint32_t state;          /**< enum cn_status_peer_state */
	uint64_t lost_ns;        /**< silent, stopped or died since then; 0: not known */
	uint64_t config_version; /**< when it was last heard; 0: none */
	uint32_t differs;        /**< bits of the groups of settings in which it lastingly does */
	uint32_t other_version;  /**< its config_version lastingly differs from the local one */
	uint32_t paused_ms;      /**< it did not run for so long, lately */
	uint32_t held_s;         /**< the local node keeps it out for so much longer */
	uint32_t outranks;       /**< it has agreed on a better ring, without the local node */
	uint32_t flags;          /**< enum cn_status_peer_flag */
};

enum cn_status_peer_flag {
	CN_STATUS_PEER_RIVAL = 0x1,          /**< it reports quorum in another ring than ours */
	CN_STATUS_PEER_YIELDS = 0x4,         /**< local node: its quorum is suspended for a rival */
	CN_STATUS_PEER_OTHER_PATIENCE = 0x8, /**< its totem.patience lastingly differs */
	CN_STATUS_PEER_TIE_BREAKER = 0x10    /**< the member that breaks a tie of two equal sets */
};

/** What the receiver of a path says of its sender. */
enum cn_status_path_flag {
	CN_STATUS_PATH_UNICAST = 0x1,      /**< unicast packets arrive */
	CN_STATUS_PATH_HEARD = 0x2,        /**< so does multicast, if the transport needs it */
	CN_STATUS_PATH_CHOSEN = 0x4,       /**< it is in the ring that the receiver wants */
	CN_STATUS_PATH_HELD = 0x8,         /**< it has to wait, because it was lost lately */
	CN_STATUS_PATH_OTHER_NODES = 0x10, /**< it has another node list */
	CN_STATUS_PATH_SILENT = 0x20       /**< no heartbeat for seconds, even if still HEARD */
};

/** What is lastingly wrong with a path whose ends both run, and whose settings are not at fault. */
enum cn_status_fault {
	CN_STATUS_FAULT_NONE,
	CN_STATUS_FAULT_UNHEARD,
	CN_STATUS_FAULT_MULTICAST, /**< only unicast arrives */
	CN_STATUS_FAULT_MTU,       /**< only shorter packets arrive */
	CN_STATUS_FAULT_LOSS,      /**< many heartbeats are missed */
	CN_STATUS_FAULT_SLOW,      /**< the round trip is capped, unlike that of other paths */
	CN_STATUS_FAULT_N
};

/** The round trip of a path that takes so long or longer [us]. */
#define CN_STATUS_RTT_CAPPED UINT16_MAX

/** One direction between two nodes. */
struct cn_status_path {
	uint8_t flags;   /**< enum cn_status_path_flag; 0 unless the receiver is heard */
	uint8_t fault;   /**< enum cn_status_fault */
	uint16_t rtt_us; /**< as the receiver measures it; 0: not measured */
	uint16_t mtu;    /**< with the IP header, if less than the sender's [bytes]; else 0 */
};

/** How well a peer works. */
struct cn_status_quality {
	uint32_t rtt_us;           /**< from the local node, without a cap; 0: not measured */
	uint8_t stalled_percent;   /**< as its heartbeats say; 0 for the local node */
	uint8_t loss_to_percent;   /**< mean of the paths to it with CN_STATUS_FAULT_LOSS */
	uint8_t loss_from_percent; /**< the same of the paths from it */
	uint8_t unused;
};

#endif
