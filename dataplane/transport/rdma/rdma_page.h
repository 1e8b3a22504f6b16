/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The port's counters on the statistics page, as rdma.<name>; its number as rdma.device.<device>;
 * of peers, which a reload may change, rdma.peer.<place>.node and rdma.peer.<place>.state. A place
 * with node 0 is free. A second link has the same as rdma.link1.<name>, without the peers.
 */
#ifndef CN_RDMA_PAGE_H
#define CN_RDMA_PAGE_H

#include "dataplane/transport/rdma/rdma.h"

/** See struct cn_transport_ops. @role control, before the poll core runs */
void cn_rdma_page_names(struct cn_transport *t, struct cn_stats_page *p);
/** The same. @role data */
void cn_rdma_page_publish(struct cn_transport *t, struct cn_stats_page *p);

/** State of a peer on the page. */
enum cn_rdma_page_peer {
	CN_RDMA_PAGE_UNKNOWN,  /**< never connected, or our port is down */
	CN_RDMA_PAGE_DATAGRAM, /**< not connected; reached by datagram */
	CN_RDMA_PAGE_CONNECTED
};

#endif
