/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The counters and gauges of a DPDK port, which nic_stats.c publishes.
 */
#ifndef CN_NIC_STATS_H
#define CN_NIC_STATS_H

#include "dataplane/transport/dpdk/netwire.h"

/* Counters of a port: name, help */
#define CN_DPDK_STATS(X)                                                       \
	X(rx_packets, "frames that the device handed over")                    \
	X(tx_packets, "frames that the device took")                           \
	X(tx_bursts, "transmit bursts")                                        \
	X(tx_full, "transmit bursts that the device took only a part of")      \
	X(tx_unresolved, "frames to a node whose MAC address is unknown")      \
	X(tx_no_route, "frames to a node of another network, without gateway") \
	X(tx_nobuf, "frames for which no buffer was left")                     \
	X(tx_given_up, "packets that a dead link has not taken, thrown away")  \
	X(tx_copied, "frames sent as a copy")                                  \
	X(tx_fragmented, "packets sent in fragments")                          \
	X(rx_fragments, "fragments received")                                  \
	X(rx_joined, "packets put together from fragments")                    \
	X(rx_frag_dropped, "fragments dropped: late, malformed or too many")   \
	X(link_changes, "changes of the link state")                           \
	X(resets, "resets of the device after which it works again")

struct cn_dpdk_stats {
#define CN_DPDK_STAT(name, help) uint64_t name; /**< help */
	CN_DPDK_STATS(CN_DPDK_STAT)
#undef CN_DPDK_STAT
	uint64_t drop[CN_NETWIRE_KIND_N]; /**< by cause; of the drops only */
};

/* Counters of the thread that drives its device, and of its link: name, help */
#define CN_DPDK_POLLS(X)                                                                  \
	X(polls, "receive bursts asked for")                                              \
	X(polls_busy, "receive polls that returned packets")                              \
	X(polls_late, "polls 100 us or more after the last one, without a sleep")         \
	X(sleeps, "sleeps on the receive interrupt")                                      \
	X(rx_slow_path, "AF_XDP: packets that came through the kernel, as ARP does")      \
	X(tx_slow_path, "AF_XDP: packets that left through the kernel, as bursts do")     \
	X(rx_bypass, "AF_XDP: packets that came past the kernel")                         \
	X(tx_bypass, "AF_XDP: packets that left past the kernel")                         \
	X(rx_clear, "AF_XDP: packets in the clear that an IPsec policy forbids, dropped") \
	X(link_repeats, "tokens repeated on another link")

/* State of a port: name, help */
#define CN_DPDK_VALUES(X)                                                      \
	X(link_up, "1: the port's link is up")                                 \
	X(mac, "the port's MAC address, as a number")                          \
	X(mtu, "longest IP packet")                                            \
	X(queues, "receive queues; with AF_XDP, those that bypass the kernel") \
	X(af_xdp, "1: the port shares its interface with the kernel")          \
	X(rx_capacity, "packets that a receive queue holds")                   \
	X(mbufs_free, "buffers for frames that nobody holds")                  \
	X(mbufs, "buffers for frames in all")                                  \
	X(stations, "known MAC addresses of other nodes and gateways")         \
	X(tx_waiting, "packets that the device has not taken yet")             \
	X(link_used, "1: frames take this link")                               \
	X(link_ready, "1: this link is usable if the others fail")             \
	X(link_silent, "1: a node that answers elsewhere does not do so here") \
	X(cycles_per_poll, "TSC cycles of a receive burst asked for, mean since start")

#endif
