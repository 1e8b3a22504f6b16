/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The connection manager: keeps a connection to every configured node, made again with back-off
 * when it ends; handles the multicast group and events of the device. It may block briefly and
 * allocate, and runs in a thread of its own; tests step it.
 *
 * Of two nodes the one with the lower id connects. The other one does so if that has not happened
 * for a second, because the first may not have noticed that an older connection has ended. While
 * connecting they tell each other how to reach them by datagram (rdma_hello.h), so membership
 * packets travel without a connection.
 */
#ifndef CN_RDMA_CM_H
#define CN_RDMA_CM_H

#include "dataplane/transport/rdma/rdma.h"

/** First back-off between attempts to connect. */
#define CN_RDMA_CM_BACKOFF_MIN CN_MS(10)

/**
 * Starts it: nothing is connected yet.
 *
 * @param t     transport with port and rings
 * @param peers [n] the list of nodes
 * @role control, at start
 */
void cn_rdma_cm_init(struct cn_transport *t, const struct cn_peer *peers, uint32_t n);

/**
 * Handles what has happened and what is due.
 *
 * @return when it is to be called again although nothing happens
 * @role helper
 */
cn_ns cn_rdma_cm_step(struct cn_rdma_cm *m, cn_ns now);

/** @return a new link with a free serial; NULL: no memory, or too many are being taken down.
 * @role helper */
struct cn_rdma_link *cn_rdma_cm_link_new(struct cn_rdma_cm *m);

/** Ends a link: at once, or by a note if the poll thread has it. @role helper */
void cn_rdma_cm_link_end(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now);

/** The device says that a queue pair has failed: ends its connection. @role helper */
void cn_rdma_cm_failed(struct cn_rdma_cm *m, const struct ibv_qp *qp, cn_ns now);

/** Ends all connections; they are made anew if the port works. @role helper */
void cn_rdma_cm_hang_up(struct cn_rdma_cm *m, cn_ns now);

/** Ends all connections and frees them. @role control, after the poll thread */
void cn_rdma_cm_fini(struct cn_rdma_cm *m);

#endif
