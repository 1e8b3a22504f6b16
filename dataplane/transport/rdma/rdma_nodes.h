/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodes to which the connection manager keeps connections.
 */
#ifndef CN_RDMA_NODES_H
#define CN_RDMA_NODES_H

#include "dataplane/transport/rdma/rdma.h"

/** Adds a node, unless it is there, is this one, or has no address. @role any (the manager's) */
void cn_rdma_nodes_add(struct cn_rdma_cm *m, const struct cn_peer *p);

/** Takes cn_transport.new_peers, and ends the connections to others. @role helper */
void cn_rdma_nodes_take(struct cn_rdma_cm *m, cn_ns now);

#endif
