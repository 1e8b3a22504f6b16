/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the RDMA transport counts and shows; internal to it.
 */
#ifndef CN_RDMA_STATS_H
#define CN_RDMA_STATS_H

#include <stdint.h>

/* Counters of the poll thread: name, help */
#define CN_RDMA_STATS(X)                                                                      \
	X(tx_posts, "posts of work requests, each of one or more")                            \
	X(tx_group, "frames sent by multicast")                                               \
	X(tx_sealed, "messages encrypted or signed")                                          \
	X(tx_gcm, "messages encrypted with AES-GCM")                                          \
	X(tx_rc, "frames sent over a connection")                                             \
	X(tx_ud, "frames sent as a datagram to one node")                                     \
	X(tx_probes, "link probes sent")                                                      \
	X(tx_bundles, "bundles of direct datagrams sent over a bulk connection")              \
	X(tx_unbundled, "direct datagrams sent without a bulk connection")                    \
	X(tx_inline, "pieces sent inside the work request")                                   \
	X(tx_copied, "pieces sent as a copy")                                                 \
	X(tx_signalled, "work requests whose completion was asked for")                       \
	X(tx_drop_full, "frames to a node whose send queue was full")                         \
	X(tx_drop_unreachable, "frames to a node that is not connected and not known")        \
	X(tx_drop_nobuf, "frames for whose copy no buffer was left")                          \
	X(tx_held, "tokens that waited for the datagrams of their previous visit")            \
	X(post_errors, "posts that the device refused")                                       \
	X(rx_rc, "messages received over connections")                                        \
	X(rx_ud, "datagrams received")                                                        \
	X(rx_probes, "link probes received")                                                  \
	X(rx_bundles, "bundles of direct datagrams received")                                 \
	X(rx_gcm, "messages decrypted with AES-GCM")                                          \
	X(rx_joined, "frames put together from pieces")                                       \
	X(rx_drop_short, "datagrams or pieces too short to be one")                           \
	X(rx_drop_source, "datagrams of nodes or addresses that are not configured")          \
	X(rx_drop_stale, "pieces of a connection that has ended")                             \
	X(rx_drop_long, "frames of pieces that are longer than a message may be")             \
	X(rx_drop_bundle, "malformed parts of bundles")                                       \
	X(rx_drop_auth, "messages that no key opens")                                         \
	X(rx_drop_session, "AES-GCM messages whose key their sender has not announced here")  \
	X(rx_drop_header, "sealed messages that are malformed, or for another node")          \
	X(rx_drop_replay, "sealed messages that came before, or of a node not authenticated") \
	X(refills, "batches of receive buffers given to the device")                          \
	X(starved, "times the device could not be given all its receive buffers")             \
	X(wc_send_errors, "sends that failed")                                                \
	X(wc_retry, "sends that the peer did not acknowledge")                                \
	X(wc_rnr, "sends for which the peer had no receive buffer")                           \
	X(wc_flushed, "work requests that came back with a queue pair's end")                 \
	X(wc_recv_errors, "receives that failed")                                             \
	X(suspicions, "nodes that were found to be gone")                                     \
	X(unheard, "times that a connected node was not heard by multicast")                  \
	X(polls, "polls of the completion queue")                                             \
	X(polls_busy, "polls that returned completions")                                      \
	X(sleeps, "sleeps on the completion channel")

struct cn_rdma_stats {
#define CN_RDMA_STAT(name, help) uint64_t name; /**< help */
	CN_RDMA_STATS(CN_RDMA_STAT)
#undef CN_RDMA_STAT
};

/* Counters of the connection manager: name, help */
#define CN_RDMA_CM_STATS(X)                                                           \
	X(cm_attempts, "connections begun")                                           \
	X(cm_requests, "connections asked for by others")                             \
	X(cm_established, "connections established")                                  \
	X(cm_rejected, "connections that the other node rejected")                    \
	X(cm_refused, "connections that we rejected: not a configured node")          \
	X(cm_failed, "connections that failed while they were made")                  \
	X(cm_timeouts, "connections given up because the other node was silent")      \
	X(cm_unauthentic, "connections whose peer did not prove that it has the key") \
	X(cm_lost, "established connections that ended")                              \
	X(bulk_attempts, "bulk connections begun")                                    \
	X(bulk_timeouts, "bulk connections that the other node did not accept")       \
	X(qp_failed, "queue pairs that the device refused")                           \
	X(ah_failed, "address handles that the device refused")                       \
	X(joins, "times the multicast group was joined")                              \
	X(join_failed, "failed joins of the multicast group")                         \
	X(port_changes, "times the port went up or down")                             \
	X(gid_changes, "changes of the port's addresses")                             \
	X(sm_changes, "changes of the subnet manager, or of what it assigned")        \
	X(device_errors, "errors of the device, of its queues or queue pairs")        \
	X(reopened, "times the port was opened again")                                \
	X(reopen_failed, "failed attempts to reopen the port")

struct cn_rdma_cm_stats {
#define CN_RDMA_STAT(name, help) uint64_t name; /**< help */
	CN_RDMA_CM_STATS(CN_RDMA_STAT)
#undef CN_RDMA_STAT
};

/* State of the port: name, help */
#define CN_RDMA_VALUES(X)                                                          \
	X(link_up, "1: the port is active")                                        \
	X(ethernet, "0: InfiniBand; 1: RoCE; 2: iWARP")                            \
	X(mtu, "active path MTU [bytes]")                                          \
	X(datagram, "longest datagram that all connected nodes take [bytes]")      \
	X(gid_high, "first half of the port's GID, as a number")                   \
	X(gid_low, "second half of the port's GID, as a number")                   \
	X(group, "1: data go to the multicast group")                              \
	X(peers, "configured nodes besides this one")                              \
	X(connected, "other nodes with a connection")                              \
	X(bulk_connected, "other nodes with a bulk connection")                    \
	X(srq_depth, "receive buffers that the device is to have")                 \
	X(srq_posted, "receive buffers posted to the device")                      \
	X(sq_depth, "work requests that a connection's send queue holds")          \
	X(cq_depth, "completions that the completion queue holds")                 \
	X(inline, "longest piece sent inside the work request [bytes]")            \
	X(buffers, "buffers in all")                                               \
	X(buffers_free, "free buffers")                                            \
	X(rq_depth, "receive buffers of each connection; 0: they share one queue") \
	X(rq_posted, "receive buffers that connections have of their own")         \
	X(window, "largest window that the queues hold [frames]")                  \
	X(thread_domain, "1: connections are posted to without a lock")            \
	X(group_fallbacks, "connected nodes that get data by connection because multicast fails")

#endif
