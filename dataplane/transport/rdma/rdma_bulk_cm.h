/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The connection manager's side of bulk connections (rdma_bulk.h): makes and starts their queue
 * pairs, gives up a handshake that stalls, backs off after an end, and logs why there is none.
 */
#ifndef CN_RDMA_BULK_CM_H
#define CN_RDMA_BULK_CM_H

#include "dataplane/transport/rdma/rdma.h"

/** Takes CN_RDMA_NOTE_BULK_WANTED for a main connection. @role helper */
void cn_rdma_bulk_cm_wanted(struct cn_rdma_cm *m, struct cn_rdma_link *l, enum cn_rdma_event need);

/** Takes CN_RDMA_NOTE_BULK_START. @role helper */
void cn_rdma_bulk_cm_start(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, uint32_t peer_qpn, cn_ns now);

/** Makes and gives up what is due. @return next time. @role helper */
cn_ns cn_rdma_bulk_cm_keep(struct cn_rdma_cm *m, cn_ns now);

#endif
