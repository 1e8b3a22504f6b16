/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport with two links. It holds one transport of rdma.h for each link, which
 * identifiers call a `rail`. The two share the poll thread, the frames' memory and the keyring, and
 * nothing else.
 *
 * rdma_dual.c implements the interface, rdma_routes.c chooses the link to each peer, and
 * rdma_dual_tx.c sends accordingly. A set of links has a bit for each link number.
 */
#ifndef CN_RDMA_DUAL_H
#define CN_RDMA_DUAL_H

#include "dataplane/transport/knet/linkstate.h"
#include "dataplane/transport/link_reports.h"
#include "dataplane/transport/rdma/rdma.h"
#include "rings/base/clock.h"

#define CN_RDMA_RAILS 2U
/** How many of a path's latest pings can still be answered; a power of two. */
#define CN_RDMA_PINGS 32U
/** How many tokens, HOLD CANCELs and PARK packets are kept, to be repeated at a failover. */
#define CN_RDMA_KEPT 16U

/** The numbered probes of one connection, in both directions. Zeroed: there was none yet. */
struct cn_rdma_probing {
	uint16_t sent;     /**< number of the last probe that we sent */
	uint16_t received; /**< number of the last probe that came from the peer */
	bool has_received;
	bool is_after_group;   /**< the group was probed since our last numbered probe */
	uint32_t group_misses; /**< the peer's multicast probes that we have missed in a row */
};

/** One link to one peer. linkstate.h has the rest of its state. */
struct cn_rdma_path {
	struct cn_rdma_peer *peer;    /**< the peer on that link; NULL: it has no address there */
	uint32_t serial;              /**< of the connection that is pinged; 0: there is none */
	uint16_t number;              /**< of the last ping */
	cn_ns sent_at[CN_RDMA_PINGS]; /**< by number; 0: no pong is expected */
	cn_ns avoided_at;             /**< when data left this silent link; 0: it has not */
	struct cn_rdma_probing probing;
	struct cn_link_counters pings;
	struct cn_link_counters pongs;
};

/** Both links to one peer. */
struct cn_rdma_route {
	uint32_t node;
	uint32_t rails; /**< links that its frames take: links.chosen, as of the last review */
	uint32_t shown; /**< state last reported to the control thread, as bits */
	struct cn_knet_linkstate links;
	struct cn_rdma_path path[CN_RDMA_RAILS];
};

/** A copy of a packet that the ring would retransmit only after a timeout. */
struct cn_rdma_kept {
	cn_ns at;
	uint32_t to;
	uint32_t len; /**< 0: the entry is unused */
	uint8_t bytes[CN_RDMA_TOKEN_MAX];
};

/** The state behind the interface's struct cn_transport with two links. The poll thread owns it. */
struct cn_rdma_dual {
	struct cn_transport *rail[CN_RDMA_RAILS];
	const cn_ns *clock;     /**< as in struct cn_rdma_conf */
	cn_ns review_at;        /**< when the routes need their next review */
	cn_ns probe_group_at;   /**< when the links' multicast groups are probed next */
	uint32_t first;         /**< the link that the next rx() reads first */
	uint32_t all_rails;     /**< links that any route uses */
	uint32_t ordered_rails; /**< links of the routes whose peers answer */
	bool changed;           /**< a change that links_changed() has yet to report */
	uint64_t n_switches;
	uint32_t n_kept; /**< ever */
	uint32_t n_routes;
	struct cn_rdma_kept kept[CN_RDMA_KEPT];
	struct cn_rdma_route route[CN_NODES_MAX];
	struct cn_peer second[CN_NODES_MAX]; /**< scratch for the node list of link 1 */
	struct cn_link_reports reports;
};

extern const struct cn_transport_ops cn_rdma_dual_ops;

/** @return the transport that cn_rdma_dual_ops has opened. @role any */
static inline struct cn_rdma_dual *cn_rdma_dual_of(struct cn_transport *t)
{
	return (struct cn_rdma_dual *)(void *)t;
}

/** @return the time. @role data */
static inline cn_ns cn_rdma_dual_now(const struct cn_rdma_dual *d)
{
	return d->clock != NULL ? *d->clock : cn_clock_now();
}

#endif
