/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sizes the queues of an RDMA port by the window and by what the device offers.
 */
#ifndef CN_RDMA_DEPTH_H
#define CN_RDMA_DEPTH_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Sets the window and all depths of a port whose device was queried.
 *
 * @param n_peers configured nodes
 * @param errbuf [errlen] the device's limits, on failure
 * @return 0; -ENOSPC: not even the smallest window fits
 * @role control, at start
 */
CN_MUST_CHECK int cn_rdma_depth_settle(
	struct cn_rdma_port *p, uint32_t n_peers, char *errbuf, uint32_t errlen);

/** Sets the depths that follow the number of nodes, for a port that is shut. @role helper */
void cn_rdma_depth_plan(struct cn_rdma_port *p, uint32_t n_peers);

/**
 * Makes room for n connections in an open port, resizing its completion queue if need be.
 *
 * @return 0; -EAGAIN: there is room only after the port is reopened; -ENOSPC: there is none
 * @role helper
 */
CN_MUST_CHECK int cn_rdma_depth_grow(struct cn_rdma_port *p, uint32_t n);

#endif
