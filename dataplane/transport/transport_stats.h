/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The counters that every transport keeps; part of the interface in transport.h.
 */
#ifndef CN_TRANSPORT_STATS_H
#define CN_TRANSPORT_STATS_H

#include <stdint.h>

/** Counters; each is written by role data only. */
#define CN_TRANSPORT_STATS(X)                                                         \
	X(rx_frames, "frames received")                                               \
	X(rx_bytes, "bytes received")                                                 \
	X(rx_calls, "receive system calls")                                           \
	X(rx_drop_source, "datagrams from an address that is not configured")         \
	X(rx_drop_nobuf, "datagrams for which the pool had no buffer")                \
	X(rx_drop_trunc, "datagrams longer than a message may be")                    \
	X(rx_own, "own multicasts that came back")                                    \
	X(rx_errors, "receive errors")                                                \
	X(tx_frames, "frames sent; one to all counts once a destination")             \
	X(tx_bytes, "bytes sent")                                                     \
	X(tx_calls, "send system calls")                                              \
	X(tx_again, "sends put off because a buffer was full")                        \
	X(tx_errors, "send errors")                                                   \
	X(tx_no_peer, "frames to a node that is not configured")                      \
	X(tx_down, "frames that the interface was down for")                          \
	X(offload_pauses, "times that batches were refused, or suspected of a stall") \
	X(reopened, "times the sockets were reopened")

struct cn_transport_stats {
#define CN_TRANSPORT_STAT(name, help) uint64_t name; /**< help */
	CN_TRANSPORT_STATS(CN_TRANSPORT_STAT)
#undef CN_TRANSPORT_STAT
};

#endif
