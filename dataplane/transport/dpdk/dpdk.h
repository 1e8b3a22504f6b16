/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The DPDK transport's internals; for its own files only. dpdk.c implements the interface,
 * mempool.c allocates memory, ethdev.c starts a device, nic.c, nic_rx.c and nic_tx.c drive it,
 * fragment.c cuts and joins packets, trunk.c combines the ports, pump.c polls those that do not own
 * the ring, devwatch.c asks the devices for their state, bond.c tends a port of several cards,
 * dpdk_knet.c speaks knet, xdp/ shares an interface with the kernel.
 *
 * A frame of the data plane's pool is the private area of an mbuf: a received message stays where
 * the device wrote it, also in the window, and is sent again by reference.
 */
#ifndef CN_DPDK_H
#define CN_DPDK_H

#include "dataplane/transport/dpdk/bond.h"
#include "dataplane/transport/dpdk/capture.h"
#include "dataplane/transport/dpdk/devwatch.h"
#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/dpdk/drivers.h"
#include "dataplane/transport/dpdk/linkset.h"
#include "dataplane/transport/dpdk/mempool.h"
#include "dataplane/transport/dpdk/netflow.h"
#include "dataplane/transport/dpdk/nethost.h"
#include "dataplane/transport/dpdk/nic_stats.h"
#include "dataplane/transport/dpdk/xdp/xdp.h"
#include "dataplane/transport/dpdk/xstats.h"
#include "dataplane/transport/loop.h"
#include "dataplane/transport/transport.h"
#include "rings/base/limits.h"
#include "rings/ring/pool.h"

#include <rte_ethdev.h>
#include <rte_ip_frag.h>
#include <rte_mbuf.h>

/** Mbufs of one receive or transmit burst. */
#define CN_DPDK_BURST 64u
/** Packets built that the device has not taken yet. */
#define CN_DPDK_TXQ 1024u
/** Descriptors of a transmit queue, and the fewest that are requested for a receive queue. */
#define CN_DPDK_DESCRIPTORS 512u
/** Most packets in a receive queue: the largest window. More would only evict the CPU's cache. */
#define CN_DPDK_RX_PACKETS 4096u
/** Most descriptors of a receive queue, where a packet takes several. */
#define CN_DPDK_RX_DESCRIPTORS_MAX 32768u
/** Mbufs that a thread caches. */
#define CN_DPDK_CACHE 128u
/** Fragmented packets that can be joined at a time, and their timeout. */
#define CN_DPDK_FRAG_PACKETS 128u
#define CN_DPDK_FRAG_TIMEOUT CN_MS(50)
/** Fragments of a sent packet at most: the longest message over the shortest MTU. */
#define CN_DPDK_FRAG_MAX 64u
/** Room behind the headers in a header mbuf: messages up to this are copied into it [bytes]. */
#define CN_DPDK_SMALL 256u
/** Hop limit of unicast packets, as in the kernel. */
#define CN_DPDK_TTL 64u
/** Packets of a ring between the poll core and a port's own thread. */
#define CN_DPDK_PUMP_RING 1024u
/** Packets of the token's queue that are asked for at a time. A few would do, but drivers
 * that receive by vectors round the number down, to a multiple of 32 at worst, and so to none. */
#define CN_DPDK_TOKENS 32u
/** Most bursts of the other queue that a token waits for: two windows in bursts of 32. */
#define CN_DPDK_TOKEN_WAITS 32u
/** Most receive bursts of a port in one call, if nothing in them is for us. */
#define CN_DPDK_BURSTS 16u
/** Longest token that is repeated on another link [bytes]. */
#define CN_DPDK_TOKEN_MAX 2048u
/** Longest time between two polls of a thread that nothing keeps from running. */
#define CN_DPDK_LATE CN_US(100)
/** How often timers and the device's last answers are looked at. */
#define CN_DPDK_TICK CN_MS(5)
/** How often a device is asked for something, and given what it has not taken. */
#define CN_DPDK_LINK_CHECK CN_MS(50)
/** How long to sleep before offering the device again what it has not taken. */
#define CN_DPDK_RETRY CN_US(50)
/** Missing receive interrupts after which they are no longer relied on. */
#define CN_DPDK_INTR_MISSES 3u
/** How often the receive interrupt is enabled again, for a driver that needs it to poll. */
#define CN_DPDK_INTR_RENEW CN_US(10)

/** One configured node as seen from a port. */
struct cn_dpdk_peer {
	uint32_t node;
	struct cn_addr addr;
	uint32_t neigh;         /**< place of its station; CN_NEIGH_NONE: no way there */
	bool outside;           /**< not a member of the ring */
	bool ready;             /**< flow is filled */
	cn_ns heard_at;         /**< last datagram or ping of it, or answer to ours */
	cn_ns answer_at;        /**< last answer to a ping of ours */
	struct cn_netflow flow; /**< headers to it */
};

struct cn_dpdk_knet; /* dpdk_knet.h */
struct cn_pump;      /* pump.c */

/** What a thread that drives a device counts; others read it while it runs. */
struct cn_nic_polls {
	uint64_t polls;  /**< receive bursts asked for */
	uint64_t busy;   /**< those that brought something */
	uint64_t late;   /**< those that came CN_DPDK_LATE after the last one */
	uint64_t sleeps; /**< on the receive interrupt */
	uint64_t tsc;    /**< spent in bursts, estimated from samples [TSC cycles] */
};

/** What a device is started with, at first and after each reset. Constant once the port is open. */
struct cn_ethdev_settings {
	const struct cn_dpdk_driver *driver;
	struct cn_addr group; /**< family NONE: none */
	uint32_t mtu;         /**< of the device; the port may use less [bytes] */
	uint32_t kernel_mtu;  /**< of a shared port's interface before we came; 0: not shared */
	uint64_t rx_offloads;
	uint64_t tx_offloads;
};

/** One device. Everything but open and close belongs to its poll thread. */
struct cn_dpdk_port {
	const struct cn_dpdk_port_conf *conf;
	struct cn_dpdk_memory *mem;
	struct cn_pump *pump; /**< its own thread; NULL: the poll core drives the device */
	struct cn_tap *tap;   /**< NULL: no capture wants its packets; atomic */
	bool is_direct; /**< it has neither `pump` nor `tap`, which so cost one test; atomic */
	const struct cn_linkset *links;
	bool knet;       /**< knet chooses the links, for each node; `links` is not used */
	uint32_t number; /**< of its link */
	uint16_t id;     /**< DPDK's number; none with conf->xdp */
	bool open;
	bool is_only;    /**< there is no second port, which could refer to a frame's mbuf too */
	bool is_xdp;     /**< conf->xdp drives it, or DPDK's af_xdp */
	bool is_bond;    /**< its cards are the members of a bond */
	bool multi_segs; /**< sends chains */
	bool tx_prepare; /**< checksum offload is configured, so bursts have to be prepared */
	bool tx_offload; /**< and no packet was refused yet; atomic */
	bool up;         /**< link state; the port's own thread reads it, too */
	bool is_group;   /**< multicast form */
	uint8_t ttl;     /**< of what goes to the group */
	uint8_t dscp;    /**< of UDP packets sent */
	uint8_t control_dscp; /**< of tokens and membership packets */
	bool marks_control;   /**< their DSCP or VLAN priority differs from that of data */
	bool only_listed;     /**< drop packets from other addresses */
	uint16_t n_queues;    /**< receive queues */
	uint16_t n_rx_desc;
	uint16_t n_tx_desc;
	uint16_t ip_id;
	uint32_t rx_capacity; /**< packets that a receive queue holds */
	uint32_t mtu;         /**< longest IP packet [bytes] */
	uint32_t tx_mtu;      /**< longest packet sent whole; without chains it has to fit a buffer
				 [bytes] */
	cn_ns now;            /**< time of the last tick */
	struct cn_devwatch_said said;  /**< by the device; another thread writes it */
	struct cn_xstats_slot *xstats; /**< [CN_XSTATS_DEVICES] shared; NULL: not yet; atomic */
	cn_ns queue_at;                /**< next look at the queue */
	uint64_t queue_taken;          /**< packets that the device had taken by the last one */
	uint64_t tick_tsc;             /**< next tick */
	uint64_t tick_len;             /**< [TSC cycles] */
	uint32_t stats_at;             /**< place of its first counter on the statistics page */
	double ns_per_tsc;
	struct cn_dpdk_stats stats;
	struct cn_nethost host;
	uint32_t neigh_version; /**< of the table that the flows were filled from */
	uint32_t last_peer;     /**< place of the peer that sent last */
	uint32_t n_peers;
	struct cn_dpdk_peer peers[CN_NODES_MAX];
	struct cn_netflow group; /**< headers to the group */
	uint32_t n_txq;
	struct rte_mbuf *txq[CN_DPDK_TXQ];
	struct rte_mbuf *burst[CN_DPDK_BURST]; /**< what cn_nic_rx() has just received */
	bool pump_armed;                       /**< the owner may be asleep */
	bool intr_look; /**< the link has come up, and with it perhaps an interrupt; atomic */
	struct rte_ip_frag_tbl *frag_table;
	struct rte_ip_frag_death_row frag_dead;
	struct cn_ethdev_settings dev;
	struct cn_devwatch_reset reset;
	uint32_t n_cards; /**< 0 with conf->xdp */
	struct cn_card card[CN_BOND_MEMBERS];
	uint32_t cards_at; /**< place of their first value on the statistics page */
	struct cn_bond bond;
	/* What follows to the end belongs to the thread that drives the device. */
	bool paused;       /**< the device is being reset, and must not be called */
	uint32_t n_tokens; /**< packets of the token's queue that wait for what came before them */
	struct rte_mbuf *tokens[CN_DPDK_TOKENS];
	uint32_t token_waits; /**< bursts that they have waited for */
	uint32_t n_rxq;       /**< received ahead, when going to sleep failed */
	uint32_t rxq_at;
	struct rte_mbuf *rxq[CN_DPDK_BURST];
	bool intr_wanted; /**< to sleep on the receive interrupt */
	bool intr_there;  /**< the device has one, and intr_fd waits for it */
	int intr_fd;      /**< epoll descriptor; -1: none */
	bool intr_armed;
	bool intr_renew;         /**< the interrupt has to stay enabled while we poll */
	uint64_t intr_renew_tsc; /**< when it is enabled again */
	uint32_t intr_misses;
	uint64_t intr_seen;
	struct cn_nic_polls polled;
	uint64_t polled_tsc; /**< end of the last burst; 0: it has slept since */
	uint64_t late_len;   /**< CN_DPDK_LATE [TSC cycles] */
};

/** The ports together; trunk.c. */
struct cn_trunk {
	struct cn_linkset links;
	cn_ns probe_at;       /**< next questions to the nodes */
	uint64_t look_tsc;    /**< next look at the links */
	struct cn_frame last; /**< the last token, kept to be repeated; total 0: none */
	uint32_t last_to;     /**< node that it was for */
	uint8_t last_bytes[CN_DPDK_TOKEN_MAX];
};

struct cn_transport {
	struct cn_transport_conf conf; /**< without the list of peers */
	struct cn_dpdk_conf dpdk;
	struct cn_transport_stats stats;
	struct cn_dpdk_memory *mem;
	bool registered; /**< the poll thread is known to DPDK */
	struct cn_dpdk_port port[CN_DPDK_PORTS];
	struct cn_trunk trunk;
	struct cn_devwatch watch;
	struct cn_loop loop;
	struct cn_dpdk_knet *knet; /**< NULL: another form */
	struct cn_capture capture;
};

/** @return the mbuf that a frame of the data plane's pool lies in. @role data */
static inline struct rte_mbuf *cn_dpdk_mbuf(struct cn_frame *f)
{
	return (struct rte_mbuf *)(void *)f - 1;
}

/** @return the frame in an mbuf of that pool. @role data */
static inline struct cn_frame *cn_dpdk_frame(struct rte_mbuf *m)
{
	return rte_mbuf_to_priv(m);
}

/** Drops a frame's reference to its mbuf. An mbuf's `cap` is 0 unless it is a frame, by which
 * cn_mempool_release() finds the frames that a closed node has left. @role data */
static inline void cn_dpdk_piece_free(struct cn_frame *f)
{
	f->cap = 0;
	rte_pktmbuf_free_seg(cn_dpdk_mbuf(f));
}

/** Frees a received chain that the pool has not adopted. @role data */
static inline void cn_dpdk_frame_free(struct cn_frame *f)
{
	while (f != NULL) {
		struct cn_frame *next = f->next;
		cn_dpdk_piece_free(f);
		f = next;
	}
}

#endif
