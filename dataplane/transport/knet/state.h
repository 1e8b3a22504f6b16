/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of a knet endpoint, and the calls between its files:
 *
 *   endpoint.c  settings: nodes, links, interfaces; the length of packets
 *   send.c      frames to datagrams, in batches
 *   seal.c      the datagrams of a batch, in each form that a receiver needs
 *   receive.c   datagrams to frames
 *   ping.c      pings, probes and their timers
 *   offer.c     the agreement on AES-GCM
 *   report.c    what the control thread sees
 *   check.c     the invariants
 */
#ifndef CN_KNET_STATE_H
#define CN_KNET_STATE_H

#include "dataplane/transport/crypto/gcm.h"
#include "dataplane/transport/crypto/keyring.h"
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/knet/linkstate.h"
#include "dataplane/transport/knet/mtu.h"
#include "dataplane/transport/knet/reassembly.h"
#include "dataplane/transport/knet/replay.h"
#include "dataplane/transport/knet/rollback.h"
#include "dataplane/transport/knet/window.h"
#include "dataplane/transport/link_reports.h"
#include "dataplane/transport/loop.h"

/** Most of one batch. The longest message fits, in fragments for the narrowest path, and so do
 * CN_CRYPTO_LANES jumbo frames. */
#define CN_KNET_BATCH_BYTES     (3 * CN_KNET_MESSAGE_MAX)
#define CN_KNET_BATCH_DATAGRAMS 256u
#define CN_KNET_BATCH_OUTS      (2 * CN_NODES_MAX * CN_LINKS_MAX)

/** Tokens and the like that are kept, and the length of the longest [bytes]. */
#define CN_KNET_KEPT     16u
#define CN_KNET_KEPT_LEN 576u

/** One link to one node, beside what linkstate.h has. */
struct cn_knet_path {
	struct cn_addr addr; /**< the node's */
	struct cn_knet_mtu mtu;
	uint64_t load; /**< bytes sent since the choice of links changed; for CN_LINK_RR */
	uint32_t out;  /**< its last entry in the batch, if that entry names this path */
	uint64_t rx_bad_key;
	struct cn_link_counters traffic[CN_LINK_TRAFFIC_N];
};

/** Another node. */
struct cn_knet_peer {
	uint32_t node;     /**< 0: the slot is free */
	bool outside;      /**< not a member of the ring */
	uint16_t sent_seq; /**< about that of the last message that was sent to it */
	bool greeted;      /**< it has answered the ping that says that our numbers restart */
	uint8_t turn;      /**< with CN_LINK_RR, the set of the one link that this batch takes */
	struct cn_knet_linkstate links;
	struct cn_knet_path path[CN_LINKS_MAX];
	struct cn_knet_window window;
	cn_ns challenge_at; /**< an unproven packet causes no ping before then */
	struct cn_replay replay;
	struct cn_rollback_clock clock;
	struct cn_gcm_peer sessions;
};

/** How a datagram is sealed. */
enum cn_knet_form {
	CN_KNET_FORM_PLAIN,   /**< as libknet does: with the configured cipher and hash, if any */
	CN_KNET_FORM_TRAILER, /**< the same with a trailer, for Coronet nodes */
	CN_KNET_FORM_GCM,     /**< with a trailer, for nodes that have agreed on AES-GCM */
	CN_KNET_FORM_N
};

/** A data packet that is not written yet. */
struct cn_knet_draft {
	const struct cn_frame *frame; /**< has its payload: `data.len` bytes from `off` on */
	uint32_t off;
	struct cn_knet_data data;
	struct cn_knet_trailer trailer;
};

/** The datagrams of a batch in one form. */
struct cn_knet_sealed {
	uint32_t len; /**< used of `bytes` */
	struct iovec datagram[CN_KNET_BATCH_DATAGRAMS];
	struct cn_frame *frame[CN_KNET_BATCH_DATAGRAMS]; /**< that holds it; NULL: `bytes` does */
	uint8_t bytes[CN_KNET_BATCH_BYTES];
};

/** Datagrams on their way to the driver. */
struct cn_knet_batch {
	uint32_t len; /**< of the datagrams in any one form, at most */
	uint32_t n_datagrams;
	uint32_t receivers; /**< `to` of the trailers that are being added */
	uint32_t forms;     /**< the set that the outs need */
	uint32_t n_outs;    /**< between two calls: those that the driver has left */
	uint32_t n_held;
	uint8_t congested; /**< links for which nothing is held back, as they took too long */
	cn_ns offered_at;  /**< when the driver was last called */
	cn_ns moved_at;    /**< when the driver last took something */
	struct cn_knet_draft draft[CN_KNET_BATCH_DATAGRAMS];
	/** Of the form that is being sealed. */
	struct cn_crypto_buf packet[CN_KNET_BATCH_DATAGRAMS];
	/** [n_held] The frames that hold datagrams, of all forms. */
	struct cn_frame *held[CN_KNET_FORM_N * CN_KNET_BATCH_DATAGRAMS];
	struct cn_knet_out out[CN_KNET_BATCH_OUTS];
	const struct iovec *offered[CN_KNET_BATCH_OUTS]; /**< where each out began */
	struct cn_knet_sealed sealed[CN_KNET_FORM_N];
};

/** A message that only a timeout would repeat; it is sent again when its link is left. */
struct cn_knet_kept {
	cn_ns at;
	uint32_t to;
	uint32_t len; /**< 0: the entry is unused */
	uint16_t seq;
	uint8_t bytes[CN_KNET_KEPT_LEN];
};

struct cn_knet {
	uint32_t me;
	uint32_t netmtu;
	bool only_listed;
	struct cn_pool *pool;
	struct cn_keyring *keyring; /**< never NULL */
	struct cn_keyring no_keys;  /**< serves if none is configured */
	struct cn_gcm sessions;
	struct cn_knet_driver driver;
	struct cn_links_conf conf;
	uint32_t interface_mtu[CN_LINKS_MAX];

	uint32_t key_generation; /**< that the paths were searched with */
	uint32_t datagram_max;   /**< what all links that are up are known to carry [bytes] */
	uint32_t datagram_goal;  /**< same, but those that were not searched yet do not count */
	uint32_t datagram_local; /**< the same if only the local interfaces set a limit */
	uint16_t seq;            /**< of the last message sent */
	uint64_t counter;        /**< of the last trailer sent */
	bool changed;            /**< cn_knet_links_changed() has not told yet */
	cn_ns due_at;            /**< no ping or probe is due sooner */
	cn_ns ran_at;            /**< when rollback.h last saw the clock; 0: never */
	struct cn_links_stats stats;
	bool has_links;   /**< a link to some node is up */
	cn_ns linked_at;  /**< since when */
	uint32_t page_at; /**< index of the first counter in the statistics page */

	uint32_t n_peers;
	struct cn_knet_peer *order[CN_NODES_MAX]; /**< [n_peers] as the token goes, from here */
	struct cn_loop loop;
	uint32_t n_kept; /**< ever; the next goes to kept[n_kept % CN_KNET_KEPT] */
	struct cn_knet_kept kept[CN_KNET_KEPT];

	/* Large, and touched only as far as they are used. */
	uint16_t slot_of[UINT16_MAX + 1]; /**< by node id: index in `peer` plus 1; 0: none */
	struct cn_knet_peer peer[CN_NODES_MAX];
	struct cn_knet_batch batch;
	struct cn_knet_batch direct; /**< of tx_direct(), which does not wait for `batch` */
	uint8_t single[CN_FRAME_MAX +
		       CN_CRYPTO_OVERHEAD_MAX]; /**< a datagram that is sent at once */
	struct cn_knet_reassembly reassembly;
	struct cn_link_reports reports;
};

/** @return the node with that id; NULL: it is not configured, or is this one. @role owner */
static inline struct cn_knet_peer *cn_knet_peer(struct cn_knet *k, uint32_t node)
{
	return node <= UINT16_MAX && k->slot_of[node] != 0 ? &k->peer[k->slot_of[node] - 1] : NULL;
}

/** @return a time within which a node that lives is heard several times. @role owner */
static inline cn_ns cn_knet_silence_limit(const struct cn_knet *k, uint32_t link)
{
	const struct cn_link_conf *l = &k->conf.link[link];

	return CN_MAX(2 * CN_MAX(l->ping_timeout_ns, l->ping_interval_ns), CN_REPLAY_AGE);
}

/** Removes the lowest link from a set that is not empty. @return its number. @role any */
static inline uint32_t cn_knet_pop_link(uint32_t *set)
{
	uint32_t link = (uint32_t)__builtin_ctz(*set);

	*set &= *set - 1;
	return link;
}

/** @return the counters that a type of packet belongs to. @role any */
static inline enum cn_link_traffic cn_knet_traffic(enum cn_knet_type type)
{
	return type == CN_KNET_DATA   ? CN_LINK_DATA
	       : type == CN_KNET_PING ? CN_LINK_PING
	       : type == CN_KNET_PONG ? CN_LINK_PONG
				      : CN_LINK_PROBE;
}

/** @return the longest packet in a datagram of `room` bytes, with the present key. @role owner */
static inline uint32_t cn_knet_packet_max(const struct cn_knet *k, uint32_t room)
{
	struct cn_crypto_key *key = k->keyring->send;

	return key == NULL ? room : cn_crypto_fit(key, room) - CN_KNET_TRAILER;
}

/* endpoint.c */

/** @return the longest datagram that a link's interface and settings allow. @role owner */
uint32_t cn_knet_link_room(const struct cn_knet *k, uint32_t link);

/** @return the longest datagram that may be sent on a path. @role owner */
uint32_t cn_knet_path_room(const struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link);

/** A link's state or MTU has changed: renews datagram_max, and the report soon. @role owner */
void cn_knet_refresh(struct cn_knet *k);

/* send.c */

/**
 * Sends one packet at once, ahead of what waits. It is lost if the driver has no room.
 *
 * @param body [len] follows the header; NULL: zeros do
 * @role owner
 */
void cn_knet_send_single(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link,
	const struct cn_knet_packet *packet, const uint8_t *body, uint32_t len);

/** Repeats on a link the kept messages for a node from `since` on. @role owner */
void cn_knet_send_kept(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns since);

/** Offers the driver what it has left. @return true if nothing is left now. @role owner */
bool cn_knet_send_flush(struct cn_knet *k, cn_ns now);

/* ping.c */

/** Pings a node out of turn. @role owner */
void cn_knet_ping_now(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns now);

/** Takes a ping, a probe or an answer, on a link that is configured. @role owner */
void cn_knet_ping_receive(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now);

/** Answers a ping or probe, and does nothing else. @role owner */
void cn_knet_ping_answer(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet);

/** Asks a node for the proof of its epoch (replay.h), at a limited rate. @role owner */
void cn_knet_ping_challenge(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns now);

/** Tells all nodes the last sequence number, which moves their windows. @role owner */
void cn_knet_ping_announce(struct cn_knet *k, cn_ns now);

/** Makes a search of the MTUs of a node's links due, unless one runs. @role owner */
void cn_knet_ping_search(struct cn_knet *k, struct cn_knet_peer *p);

/* report.c */

/** Makes a report, in place of any that was not read. @role owner */
void cn_knet_report_publish(struct cn_knet *k);

#endif
