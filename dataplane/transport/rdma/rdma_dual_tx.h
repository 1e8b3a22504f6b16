/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending with two links: each frame takes the links of its receivers' routes.
 */
#ifndef CN_RDMA_DUAL_TX_H
#define CN_RDMA_DUAL_TX_H

#include "dataplane/transport/rdma/rdma_dual.h"

/** See struct cn_transport_ops. @return as there. @role data */
uint32_t cn_rdma_dual_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);
/** The same. @return as there. @role data */
uint32_t cn_rdma_dual_tx_direct(struct cn_transport *t, const struct cn_burst *b);
/** The same. @return as there. @role data */
struct cn_room cn_rdma_dual_tx_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t to);

/** Repeats on a link the kept packets for a node, from `since` on. @role data */
void cn_rdma_dual_tx_repeat(struct cn_rdma_dual *d, uint32_t rail, uint32_t node, cn_ns since);

#endif
