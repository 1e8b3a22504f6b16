/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * knet endpoints on a simulated network, in virtual time, without Totem above them. Nodes send
 * numbered messages, and each delivery is checked for K1, K2 and K7 of sim_knet.c, each datagram
 * for K8 and K9. Node i has id i + 1.
 */
#ifndef CN_SIM_KNET_WORLD_H
#define CN_SIM_KNET_WORLD_H

#include "dataplane/transport/crypto/gcm.h"
#include "dataplane/transport/knet/endpoint.h"
#include "tests/sim/check/check.h"
#include "tests/sim/rng.h"

#define CN_KNET_WORLD_NODES     4U
#define CN_KNET_WORLD_LINKS     3U
#define CN_KNET_WORLD_MESSAGES  32768U
#define CN_KNET_WORLD_IN_FLIGHT 16384U
#define CN_KNET_WORLD_NONCES    65536U
/** IP MTU of every interface [bytes]. */
#define CN_KNET_WORLD_MTU 1500U

/** One direction of one link between two nodes. Zeroed: it works. */
struct cn_knet_world_path {
	bool cut;
	uint32_t mtu;      /**< longer IP packets vanish [bytes]; 0: none does */
	uint8_t drop_type; /**< enum cn_knet_type of the packets that n_drop is about */
	uint32_t n_drop;   /**< so many of the next ones vanish */
};

/** What happens on all paths. Zeroed: nothing. Rates are in CN_PPM. */
struct cn_knet_world_noise {
	uint32_t loss;
	uint32_t duplication;
	uint32_t full;   /**< a sender's buffer is full */
	cn_ns jitter_ns; /**< most extra delay; reorders packets */
};

struct cn_knet_world_node {
	struct cn_knet_world *world;
	struct cn_knet *endpoint;
	struct cn_pool *pool;
	struct cn_keyring keyring;
	struct cn_transport_stats stats;
};

/** A message that was sent. Sets of nodes have a bit for each index. */
struct cn_knet_world_message {
	cn_ns sent_at;
	uint32_t len;
	uint8_t from;
	uint8_t receivers;
	uint8_t delivered;
};

/** A datagram with AES-GCM that was sent. */
struct cn_knet_world_nonce {
	uint8_t head[CN_GCM_HEAD]; /**< names the key, and holds the nonce */
	uint64_t tag;              /**< its first bytes; 0: the entry is free */
};

struct cn_knet_world_packet;
struct cn_knet_world_snapshot;

struct cn_knet_world {
	/* Set before cn_knet_world_start(). */
	uint32_t n_nodes;
	uint32_t n_links;
	struct cn_links_conf links; /**< without addresses */
	enum cn_crypto_cipher cipher;
	enum cn_crypto_hash hash; /**< CN_HASH_NONE: in the clear */
	cn_ns latency_ns;         /**< of link 0; link n takes n + 1 times as long */
	struct cn_rng rng;

	/* A play may change these at any time. */
	struct cn_knet_world_noise noise;
	/** By sender, receiver and link. */
	struct cn_knet_world_path path[CN_KNET_WORLD_NODES][CN_KNET_WORLD_NODES]
				      [CN_KNET_WORLD_LINKS];
	/** Longest time between two deliveries from one node to another, since it was zeroed. */
	cn_ns longest_pause_ns;
	struct cn_gcm_shared gcm[CN_KNET_WORLD_NODES]; /**< each node's setting of AES-GCM */
	bool gcm_required;                             /**< data without AES-GCM violates K9 */
	bool recording; /**< packets are kept for cn_knet_world_replay() */

	cn_ns now;
	struct cn_check check;
	struct cn_knet_world_node node[CN_KNET_WORLD_NODES];
	cn_ns started_at[CN_KNET_WORLD_NODES];
	cn_ns delivered_at[CN_KNET_WORLD_NODES][CN_KNET_WORLD_NODES]; /**< 0: nothing yet */
	uint32_t n_messages;
	struct cn_knet_world_message message[CN_KNET_WORLD_MESSAGES];
	uint32_t n_in_flight;
	struct cn_knet_world_packet *in_flight[CN_KNET_WORLD_IN_FLIGHT]; /**< a heap, by arrival */
	uint64_t n_packets;
	uint32_t n_recorded;
	struct cn_knet_world_packet *recorded[CN_KNET_WORLD_IN_FLIGHT / 2];
	uint32_t n_old_messages; /**< those sent before the last replay, which must not arrive */
	uint32_t n_nonces;
	struct cn_knet_world_nonce nonce[CN_KNET_WORLD_NONCES]; /**< a hash table */
	uint8_t n_key_changes;
	struct cn_crypto_key *key; /**< the network's copy, to tell the types of packets */
};

/** Starts all nodes. @role any */
void cn_knet_world_start(struct cn_knet_world *w);

/** Frees what the nodes and the network hold. @role any */
void cn_knet_world_stop(struct cn_knet_world *w);

/** Replaces a node by a new one, which remembers nothing. @role any */
void cn_knet_world_restart(struct cn_knet_world *w, uint32_t idx);

/** @return a copy of a node's memory, for one cn_knet_world_restore(). @role any */
struct cn_knet_world_snapshot *cn_knet_world_snapshot(struct cn_knet_world *w, uint32_t idx);

/** Puts the copy back and frees it. The node has not restarted or changed keys since. @role any */
void cn_knet_world_restore(struct cn_knet_world *w, struct cn_knet_world_snapshot *s);

/** All nodes drop their previous key, and accept a new one; node `idx` uses it. @role any */
void cn_knet_world_change_key(struct cn_knet_world *w, uint32_t idx);

/**
 * A node sends a message, unless its endpoint has no room.
 *
 * @param to  a node's id, or CN_TO_ALL
 * @param len 24 to CN_FRAME_MAX
 * @role any
 */
void cn_knet_world_send(struct cn_knet_world *w, uint32_t idx, uint32_t to, uint32_t len);

/** Sends all recorded packets again, in order. No message may be under way. @role any */
void cn_knet_world_replay(struct cn_knet_world *w);

/** Lets so much time pass. @role any */
void cn_knet_world_run(struct cn_knet_world *w, cn_ns span);

#endif
