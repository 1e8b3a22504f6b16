/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The links of a transport that speaks knet: their settings, and the report of their state for the
 * control thread. RDMA with two links makes that report too. Part of the interface in transport.h.
 */
#ifndef CN_LINKS_H
#define CN_LINKS_H

#include "dataplane/transport/address.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

/** Which of the links that work carry data to a node. */
enum cn_link_mode {
	CN_LINK_PASSIVE, /**< the one with the highest priority; among equals the lowest number */
	CN_LINK_ACTIVE,  /**< all */
	CN_LINK_RR       /**< each in turn */
};

/** Settings of one link, the same for all nodes on it. */
struct cn_link_conf {
	struct cn_addr local;     /**< own address and port; family NONE: there is no such link */
	char zone[CN_ZONE_BYTES]; /**< of `local`, as written after its %; empty: none */
	uint8_t priority;         /**< the highest is preferred */
	uint32_t pong_count;      /**< after a failure, the link is up at the pong after so many */
	uint32_t precision;       /**< samples in the mean round-trip time; 0 counts as 1 */
	cn_ns ping_interval_ns;   /**< less than a millisecond counts as one */
	cn_ns ping_timeout_ns;    /**< the link is down after so long without a pong */
};

/** Settings of all links; plain values. */
struct cn_links_conf {
	enum cn_link_mode mode;
	uint32_t mtu;          /**< IP MTU of every path [bytes]; 0: probe for it */
	cn_ns mtu_interval_ns; /**< between two searches of a path; 0: only when it comes up */
	struct cn_link_conf link[CN_LINKS_MAX];
};

/** What counters tell apart. */
enum cn_link_traffic {
	CN_LINK_DATA,
	CN_LINK_PING,
	CN_LINK_PONG,
	CN_LINK_PROBE, /**< MTU probes and their replies */
	CN_LINK_TRAFFIC_N
};

/** Datagrams of one kind. Bytes count as on the wire when sent, and decrypted when received. */
struct cn_link_counters {
	uint64_t tx_packets;
	uint64_t tx_bytes;
	uint64_t rx_packets;
	uint64_t rx_bytes;
	uint32_t tx_errors;  /**< datagrams that the socket or device refused, or had no room for */
	uint32_t tx_retries; /**< sends that were put off because a buffer was full */
};

/** One link to one other node. */
struct cn_link_status {
	uint32_t node;
	uint8_t link;
	bool up;
	bool carries_data;
	bool lossy;           /**< it loses pings repeatedly; data avoids it if another is better */
	bool narrow;          /**< the path, not the local interface, makes frames shorter */
	uint8_t loss_percent; /**< of the last 64 pings: lost on the way there or back */
	uint32_t mtu;         /**< libknet's "data MTU", which its tools show [bytes] */
	uint32_t ip_mtu;      /**< of the path [bytes]; 0: not measured yet */
	uint32_t up_count;
	uint32_t down_count;  /**< of links that were up */
	uint32_t rtt_us;      /**< mean round-trip time of pings */
	uint32_t rtt_min_us;  /**< of that mean; UINT32_MAX without a sample */
	uint32_t rtt_max_us;  /**< same; 0 without a sample */
	uint32_t rtt_samples; /**< in the mean */
	uint64_t rx_bad_key;  /**< datagrams from this address with a key that is not in use here */
	struct cn_link_counters traffic[CN_LINK_TRAFFIC_N];
};

/** Counters of all links together. */
#define CN_LINKS_STATS(X)                                                                     \
	X(tx_sealed, "packets encrypted or signed")                                           \
	X(tx_sealed_overhead, "bytes that this added")                                        \
	X(tx_seal_failed, "packets that could not be encrypted, and were not sent")           \
	X(tx_gcm, "packets encrypted with AES-GCM")                                           \
	X(tx_fragmented, "messages sent in fragments")                                        \
	X(rx_opened, "packets whose tag was valid")                                           \
	X(rx_gcm, "those of them that had AES-GCM")                                           \
	X(rx_reassembled, "messages received in fragments")                                   \
	X(rx_decompressed, "compressed messages read")                                        \
	X(rx_compressed_bytes, "their bytes as received")                                     \
	X(rx_decompressed_bytes, "their bytes after decompression")                           \
	X(rx_drop_auth, "datagrams that no key opens")                                        \
	X(rx_drop_session, "AES-GCM datagrams whose key their sender has not announced here") \
	X(rx_drop_replay, "replays, and packets of a node that has not yet answered a ping")  \
	X(rx_drop_malformed, "packets that are too short or have a field outside its range")  \
	X(rx_drop_node, "packets that name a node or link that is not configured")            \
	X(rx_drop_source, "packets from an address that is not their sender's")               \
	X(rx_drop_duplicate, "messages and fragments that had come before")                   \
	X(rx_drop_channel, "packets of another channel than Totem's, such as a nozzle's")     \
	X(rx_drop_target, "messages for another node")                                        \
	X(rx_drop_compressed, "compressed messages that are damaged, too long, or unknown")   \
	X(rx_drop_library, "compressed messages whose library is missing, or not loaded yet") \
	X(rx_drop_incomplete, "messages given up because a fragment was missing")             \
	X(epochs_renewed, "new epochs after what may have been a restore from a snapshot")    \
	X(gcm_keys_derived, "AES-GCM keys derived")                                           \
	X(link_switches, "times that a link was avoided because only another answered pings") \
	X(mtu_searches_failed, "searches of a path's MTU in which no probe was answered")

struct cn_links_stats {
#define CN_LINKS_STAT(name, help) uint64_t name; /**< help */
	CN_LINKS_STATS(CN_LINKS_STAT)
#undef CN_LINKS_STAT
};

/** The state of all links at one moment. Only the first n rows are ever touched. */
struct cn_links_report {
	struct cn_links_stats stats;
	uint32_t mtu; /**< the lowest data MTU of the links that are up [bytes] */
	uint32_t n;
	/** [n] the links that both ends have, a node's together and by number. None to this node.
	 */
	struct cn_link_status row[CN_NODES_MAX * CN_LINKS_MAX];
};

#endif
