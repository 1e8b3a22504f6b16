/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a kernel does for a host on its segment: answers ARP, neighbour discovery and echo requests,
 * finds the stations we send to and keeps them fresh, announces itself, joins its group. Frames in,
 * frames out; the port (nic_rx.c) carries them. No device, clock or memory of its own.
 */
#ifndef CN_NETHOST_H
#define CN_NETHOST_H

#include "dataplane/transport/dpdk/neigh.h"
#include "dataplane/transport/dpdk/netwire.h"

/** Longest frame that is answered, and longest answer [bytes]. */
#define CN_NETHOST_FRAME_MAX 1518u
/** Announcements at start, CN_NETHOST_ANNOUNCE apart, as a switch or a station may miss one. */
#define CN_NETHOST_ANNOUNCES 3u
#define CN_NETHOST_ANNOUNCE  CN_SEC(1)
/** Shortest time between two announcements that answer another station's claim to our address.
 * @source RFC 5227, DEFEND_INTERVAL */
#define CN_NETHOST_DEFEND CN_SEC(10)
/** Most echo requests of strangers that are answered in a second; the rest is dropped. */
#define CN_NETHOST_ECHO_MAX 1000u

/* Counters: name, help */
#define CN_NETHOST_STATS(X)                                                  \
	X(arp_rx, "ARP and neighbour discovery messages received")           \
	X(arp_bad, "malformed ARP and neighbour discovery messages")         \
	X(arp_answered, "ARP requests and neighbour solicitations answered") \
	X(arp_asked, "ARP requests and neighbour solicitations sent")        \
	X(arp_claimed, "claims of other hosts to this port's IP address")    \
	X(echo_asked, "echo requests to nodes of other networks sent")       \
	X(echo_heard, "echo replies received")                               \
	X(echo_answered, "echo requests answered")                           \
	X(echo_dropped, "echo requests beyond the limit of a second")        \
	X(icmp_bad, "malformed ICMP, ICMPv6 and IGMP messages")              \
	X(icmp_other, "other ICMP, ICMPv6 and IGMP messages, ignored")       \
	X(group_queries, "queries for group members received")               \
	X(group_reports, "reports of our group sent")

struct cn_nethost_stats {
#define CN_NETHOST_STAT(name, help) uint64_t name; /**< help */
	CN_NETHOST_STATS(CN_NETHOST_STAT)
#undef CN_NETHOST_STAT
};

/** Settings. */
struct cn_nethost_conf {
	struct cn_netwire_self self;
	uint8_t prefix_len;     /**< of the segment [bits] */
	struct cn_addr gateway; /**< where other networks are; family NONE: nowhere */
	/** The kernel has the address too, and does all answering, announcing and reporting. */
	bool shares_address;
};

/** The host. */
struct cn_nethost {
	struct cn_nethost_conf conf;
	struct cn_nethost_stats stats;
	struct cn_neigh neigh;
	uint32_t n_announced;
	cn_ns announce_at;
	bool claimed;        /**< another station claims our address: to be answered */
	cn_ns defend_at;     /**< not before this time */
	uint32_t n_reported; /**< reports of joining sent */
	cn_ns report_at;     /**< CN_NEVER: none is due */
	bool report_asked;   /**< the next report answers a query */
	uint32_t report_old; /**< next group to report in the older version; 0: none */
	cn_ns echo_second;   /**< start of the second that echoes are counted in */
	uint32_t n_echo;
	bool answered; /**< the last frame was a node's answer to an echo request of ours */
};

/**
 * Starts a host.
 *
 * @param h    zeroed or used before
 * @param conf copied
 * @param now  time
 * @role control, before the port is polled
 */
void cn_nethost_init(struct cn_nethost *h, const struct cn_nethost_conf *conf, cn_ns now);

/**
 * Adds a destination that packets will be sent to.
 *
 * @param h    host
 * @param addr [4 or 16 bytes] destination
 * @param now  time
 * @return place of its station, or of the gateway's, in h->neigh; CN_NEIGH_NONE: it lies in another
 * network and there is no gateway, or the table is full
 * @role data
 */
uint32_t cn_nethost_route(struct cn_nethost *h, const uint8_t *addr, cn_ns now);

/**
 * Builds the question whether a node is there: for its station, or, behind a gateway, an echo
 * request, which the gateway does not answer in its place.
 *
 * @param h    host
 * @param addr [4 or 16 bytes] the node
 * @param i    what cn_nethost_route() gave for it
 * @param out  [CN_NETHOST_FRAME_MAX]
 * @return bytes, 0: the station is not known
 * @role data
 */
CN_MUST_CHECK uint32_t cn_nethost_ask(
	struct cn_nethost *h, const uint8_t *addr, uint32_t i, uint8_t *out);

/**
 * Says whose station is in a place.
 *
 * @param h    host
 * @param addr [4 or 16 bytes] a node
 * @param i    what cn_nethost_route() gave for it
 * @return true: the node's own; false: the gateway's
 * @role data
 */
bool cn_nethost_is_near(const struct cn_nethost *h, const uint8_t *addr, uint32_t i);

/**
 * Takes a received frame of kind CN_NETWIRE_ARP or CN_NETWIRE_CONTROL.
 *
 * @param h     host
 * @param p     what cn_netwire_classify() said of it
 * @param frame [p->end bytes] in one piece
 * @param now   time
 * @param out   [CN_NETHOST_FRAME_MAX] answer
 * @return bytes of the answer, 0: none
 * @role data
 */
CN_MUST_CHECK uint32_t cn_nethost_input(struct cn_nethost *h, const struct cn_netwire_packet *p,
	const uint8_t *frame, cn_ns now, uint8_t *out);

/**
 * Gives the next frame that is due by time. To be called until there is none.
 *
 * @param h   host
 * @param now time
 * @param out [CN_NETHOST_FRAME_MAX]
 * @return bytes, 0: none is due
 * @role data
 */
CN_MUST_CHECK uint32_t cn_nethost_due(struct cn_nethost *h, cn_ns now, uint8_t *out);

/**
 * Announces everything again: the link came back.
 *
 * @param h   host
 * @param now time
 * @role data
 */
void cn_nethost_restart(struct cn_nethost *h, cn_ns now);

/**
 * Builds the frame that leaves the group.
 *
 * @param h   host
 * @param out [CN_NETHOST_FRAME_MAX]
 * @return bytes, 0: no group was joined
 * @role control, after the port has been polled
 */
uint32_t cn_nethost_leave(struct cn_nethost *h, uint8_t *out);

#endif
