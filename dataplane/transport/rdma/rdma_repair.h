/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the port again if it can no longer be used as it is: after an error of the device or of a
 * queue that all connections share, without its device, with a smaller MTU. For the connection
 * manager (rdma_cm.c).
 *
 * Connections are taken down with a goodbye to the peers; the poll thread lets go of the port
 * (SHUT, answered by LEFT); the device is closed; the port is opened again, with back-off until
 * that works, and handed to the poll thread (OPENED).
 */
#ifndef CN_RDMA_REPAIR_H
#define CN_RDMA_REPAIR_H

#include "dataplane/transport/rdma/rdma.h"

/** Begins; further errors meanwhile change nothing. @role helper */
void cn_rdma_repair_begin(struct cn_rdma_cm *m, cn_ns now);
/** An event of the port's listener: its address may be elsewhere, or nowhere. @role helper */
void cn_rdma_repair_event(struct cn_rdma_cm *m, enum rdma_cm_event_type type, cn_ns now);
/**
 * The device has refused to stop a queue pair, and has not reported its last receive, as it would
 * if that had failed already. So the queue pair may still take buffers from a shared queue, which
 * would be lost with it. Only reopening the port brings those back.
 *
 * @role helper
 */
void cn_rdma_repair_unstopped(struct cn_rdma_cm *m, cn_ns now);
/** The poll thread has let go of the port. @role helper */
void cn_rdma_repair_left(struct cn_rdma_cm *m, cn_ns now);
/** Does what is due. @return when to be called again. @role helper */
cn_ns cn_rdma_repair_keep(struct cn_rdma_cm *m, cn_ns now);

#endif
