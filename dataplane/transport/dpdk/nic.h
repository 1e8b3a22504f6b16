/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the DPDK transport: the calls of one device, struct cn_dpdk_port of dpdk.h.
 */
#ifndef CN_NIC_H
#define CN_NIC_H

#include "dataplane/transport/dpdk/dpdk.h"

/* nic.c */

/**
 * Opens the device of p->conf.
 *
 * @param p      zeroed but for conf, mem and the settings of the transport
 * @param group  multicast group; family NONE: none
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control, before the port is polled
 */
CN_MUST_CHECK int cn_nic_open(
	struct cn_dpdk_port *p, const struct cn_addr *group, char *errbuf, uint32_t errlen);
/** Stops and closes; half-open ones too. @role control, after the port has been polled */
void cn_nic_close(struct cn_dpdk_port *p);
/** @return time, by the processor's own clock: it costs no call. @role any */
cn_ns cn_nic_clock(const struct cn_dpdk_port *p);
/** Replaces the nodes. @role data */
void cn_nic_peers(struct cn_dpdk_port *p, const struct cn_peer *peers, uint32_t n);
/** Asks a node whether it is there, if its station is known. Whatever is heard of it from now on
 * counts as later than this call. @role data */
void cn_nic_probe(struct cn_dpdk_port *p, uint32_t peer);
/** @return when anything was last heard of a node on this port; 0: never. @role data */
cn_ns cn_nic_heard(const struct cn_dpdk_port *p, uint32_t peer);
/** @return when a node last answered a question on this port; 0: never. @role data */
cn_ns cn_nic_answered(const struct cn_dpdk_port *p, uint32_t peer);
/** Does what is due: link state, host, stations. @role data */
void cn_nic_tick(struct cn_dpdk_port *p);
/** cn_nic_send() with checksum offload, in nic_tx.c. @return packets taken. @role data, or the
 * port's own thread */
uint32_t cn_nic_tx_prepared(struct cn_dpdk_port *p, struct rte_mbuf **m, uint32_t n);

/* The next five are for the thread that drives the device. */

/**
 * Receives what the device has.
 *
 * @param p     port
 * @param ret   [max]
 * @param max   at most CN_DPDK_BURST
 * @return number
 * @role data, or the port's own thread
 */
CN_MUST_CHECK uint32_t cn_nic_poll(struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max);
/**
 * Gives packets to the device.
 *
 * @param p port
 * @param m [n] as many as the device accepts are taken, from the front
 * @param n number
 * @return how many it took
 * @role data, or the port's own thread
 */
static inline uint32_t cn_nic_send(struct cn_dpdk_port *p, struct rte_mbuf **m, uint32_t n)
{
	if (p->paused) {
		return 0;
	}
	if (p->conf->xdp != NULL) {
		return cn_xdp_tx(p->conf->xdp, m, n, cn_nic_clock(p));
	}
	return p->tx_prepare ? cn_nic_tx_prepared(p, m, n)
			     : rte_eth_tx_burst(p->id, 0, m, (uint16_t)n);
}
/** Descriptor to sleep on. @return descriptor; -ENOTSUP. @role data, or the port's own thread */
int cn_nic_wait_fd(const struct cn_dpdk_port *p);
/** Arms the receive interrupt. @return false: something has come. @role data, or the port's own
 * thread */
bool cn_nic_wait_arm(struct cn_dpdk_port *p);
/** Disarms it after a sleep. @role data, or the port's own thread */
void cn_nic_wait_end(struct cn_dpdk_port *p);

/**
 * Receives a burst, and answers what a host has to.
 *
 * @param p   port
 * @param ret [max] chains of mbufs, cut to the message, with their frames filled. `priv` is the
 *            sender's struct cn_dpdk_peer, or NULL
 * @param max at most CN_DPDK_BURST are asked for
 * @param more set: the device may have more
 * @return number
 * @role data
 */
uint32_t cn_nic_rx(struct cn_dpdk_port *p, struct cn_frame **ret, uint32_t max, bool *more);

/* nic_rx.c */

/** Takes the packets m[n] for cn_nic_rx(). @return how many frames are in ret[n]. @role data */
uint32_t cn_nic_take(
	struct cn_dpdk_port *p, struct rte_mbuf *const *m, uint32_t n, struct cn_frame **ret);

/* nic_stats.c */

/** Adds the names of a port's counters. @role control */
void cn_nic_stats_names(struct cn_dpdk_port *p, struct cn_stats_page *page, uint32_t number);
/** Publishes them. @role data */
void cn_nic_stats_publish(const struct cn_dpdk_port *p, struct cn_stats_page *page);

/* nic_tx.c */

/** @return packets that may be queued now. @role data */
static inline uint32_t cn_nic_tx_room(const struct cn_dpdk_port *p)
{
	return CN_DPDK_TXQ - p->n_txq;
}

/** Sets whether the device takes chains, and so how long a packet sent whole may be. @role control,
 * before start */
void cn_nic_tx_form(struct cn_dpdk_port *p, bool chains);

/** @return most packets that one frame takes to one destination: its fragments. @role data */
static inline uint32_t cn_nic_tx_packets(const struct cn_dpdk_port *p, const struct cn_frame *f)
{
	uint32_t len = f->total + CN_NETWIRE_IPV6 + CN_NETWIRE_UDP;

	/* A fragment carries at least so much. */
	return len <= p->tx_mtu ? 1 : CN_MIN(len / (p->tx_mtu - 64) + 1, CN_DPDK_FRAG_MAX);
}

/**
 * Queues a frame to one node or to the group; without room or a buffer it is lost and counted.
 *
 * @param p     port
 * @param f     frame; lent
 * @param flow  headers of the destination
 * @param sum   sum of the message: computed at the first call for it, `known` set
 * @param known whether it has been computed
 * @role data
 */
void cn_nic_tx(struct cn_dpdk_port *p, struct cn_frame *f, const struct cn_netflow *flow,
	struct cn_netsum *sum, bool *known);
/** Does in software what a packet asks of the device. Its checksum field holds the sum of the
 * pseudo header. @role data, or the port's own thread */
void cn_nic_tx_finish_checksum(struct rte_mbuf *m);
/** Queues a whole frame built by the host. @role data */
void cn_nic_tx_raw(struct cn_dpdk_port *p, const uint8_t *frame, uint32_t len);
/** Gives the queue to the device. @return true if it is empty now. @role data */
bool cn_nic_tx_flush(struct cn_dpdk_port *p);
/** Throws the queue away. @role data */
void cn_nic_tx_give_up(struct cn_dpdk_port *p);

/* fragment.c */

/** Makes the table of packets being joined. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_fragment_open(struct cn_dpdk_port *p);
/** Frees it with what it holds. @role control */
void cn_fragment_close(struct cn_dpdk_port *p);
/**
 * Takes a fragment.
 *
 * @param p  port
 * @param m  frame of kind CN_NETWIRE_FRAGMENT; taken
 * @param pk what it is
 * @return the whole packet, from its Ethernet header on; NULL: not yet, or dropped
 * @role data
 */
struct rte_mbuf *cn_fragment_in(
	struct cn_dpdk_port *p, struct rte_mbuf *m, const struct cn_netwire_packet *pk);
/**
 * Cuts a packet and queues its fragments.
 *
 * @param p    port with room for cn_nic_tx_packets()
 * @param m    packet, from its Ethernet header on; taken
 * @param flow its headers
 * @role data
 */
void cn_fragment_out(struct cn_dpdk_port *p, struct rte_mbuf *m, const struct cn_netflow *flow);

/** @return false: the rest of the send queue, one half, is kept for the ring. @role data */
bool cn_nic_tx_takes_direct(struct cn_dpdk_port *p);

#endif
