/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The route cache of an AF_XDP port, and the choice between the card and the kernel for each
 * datagram. The thread that drives the port (the owner) adds destinations, and the helper thread
 * writes their routes. Pure.
 *
 * A peer may hear only what comes on its card: it may have a card of its own, or its firewall
 * may be closed. So where the kernel would take another interface, datagrams stay on the card, with
 * a copy through the kernel now and then, until the peer is heard through the kernel too. Under an
 * IPsec policy they never do: whoever forged the peer's address could read the answers.
 */
#ifndef CN_XDP_PATHS_H
#define CN_XDP_PATHS_H

#include "dataplane/transport/dpdk/xdp/route.h"

/** Most destinations since the start; further ones are reached through the kernel. */
#define CN_XDP_PATHS_MAX 1024u
/** Least time between two such copies. */
#define CN_XDP_PATHS_PROBE CN_MS(100)
/** For so long datagrams may wait in the kernel for a next hop's MAC address. */
#define CN_XDP_PATHS_RESOLVE CN_MS(500)
/** A way on which a peer has been silent for so long is not the peer's. */
#define CN_XDP_PATHS_SILENCE CN_SEC(5)

/** How a datagram leaves. */
enum cn_xdp_way {
	CN_XDP_WAY_NONE,   /**< the next hop does not answer: it would only fill the socket */
	CN_XDP_WAY_EITHER, /**< both put the same packet on the wire */
	CN_XDP_WAY_CARD,
	CN_XDP_WAY_BOTH,
	CN_XDP_WAY_KERNEL, /**< or by the card, should the kernel refuse */
	CN_XDP_WAY_KERNEL_ONLY
};

struct cn_xdp_path {
	struct cn_addr to;         /**< constant */
	struct cn_xdp_route route; /**< the helper's; atomic */
	bool is_used;              /**< since the helper has cleared this; atomic */
	/* The owner's: */
	cn_ns card_at;    /**< last heard on the port's interface; 0: never */
	cn_ns kernel_at;  /**< last heard through the UDP socket; 0: never */
	cn_ns probe_at;   /**< next copy */
	cn_ns wait_until; /**< for the next hop; 0: the wait has not begun */
};

/** Zeroed: empty. Entries never move or leave. */
struct cn_xdp_paths {
	uint32_t n;                           /**< atomic */
	uint16_t slots[2 * CN_XDP_PATHS_MAX]; /**< hash table of index + 1; the owner's */
	struct cn_xdp_path path[CN_XDP_PATHS_MAX];
};

/** @param addr [4 or 16] @return its path; NULL: it has none. @role owner */
struct cn_xdp_path *cn_xdp_paths_find(struct cn_xdp_paths *t, uint8_t family, const uint8_t *addr);

/** As cn_xdp_paths_find(), but adds a new address. @return NULL: the table is full. @role owner */
struct cn_xdp_path *cn_xdp_paths_get(
	struct cn_xdp_paths *t, uint8_t family, const uint8_t *addr, uint16_t port);

/** @return the path's present route. @role any */
static inline struct cn_xdp_route cn_xdp_paths_route(const struct cn_xdp_path *p)
{
	struct cn_xdp_route route;

	__atomic_load(&p->route, &route, __ATOMIC_RELAXED);
	return route;
}

/**
 * @param mac [6] the next hop by the port's own ARP, or zeros; replaced by the kernel's
 * @return the way of the path's next datagram
 * @role owner
 */
enum cn_xdp_way cn_xdp_paths_choose(struct cn_xdp_path *p, uint8_t *mac, cn_ns now);

/** Records a peer's datagram. @return false: drop it, for it has evaded IPsec. @role owner */
CN_MUST_CHECK bool cn_xdp_paths_heard(struct cn_xdp_path *p, bool through_kernel, cn_ns now);

#endif
