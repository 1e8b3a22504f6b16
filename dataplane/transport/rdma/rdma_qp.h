/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The queue pair of a connection, as the connection manager makes, starts and stops it.
 */
#ifndef CN_RDMA_QP_H
#define CN_RDMA_QP_H

#include "dataplane/transport/rdma/rdma.h"

/** Makes the queue pair of a link. @return false: it failed, and is counted. @role helper */
CN_MUST_CHECK bool cn_rdma_qp_make(struct cn_rdma_cm *m, struct cn_rdma_link *l);

/**
 * Lets it receive and send, once the peer's hello is read. With iWARP the device does so itself.
 *
 * @return false: it failed, and is counted
 * @role helper
 */
CN_MUST_CHECK bool cn_rdma_qp_start(struct cn_rdma_cm *m, struct cn_rdma_link *l);

/** As cn_rdma_qp_make(), beside the main connection l. @return as there. @role helper */
CN_MUST_CHECK bool cn_rdma_qp_make_bulk(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, const struct cn_rdma_link *l);

/** Joins it to its peer_qpn, on l's path. @return false: it failed, and is counted. @role helper */
CN_MUST_CHECK bool cn_rdma_qp_start_bulk(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, const struct cn_rdma_link *l);

/** Sends our hello, as a request or an acceptance. @return false: that failed. @role helper */
CN_MUST_CHECK bool cn_rdma_qp_greet(struct cn_rdma_cm *m, struct cn_rdma_link *l);

/** @return traffic class of connections. @role helper */
uint8_t cn_rdma_qp_traffic_class(const struct cn_rdma_port *p);

/**
 * Moves it to the error state. CN_RDMA_NOTE_STOPPED follows when the device has completed its last
 * receive from the shared queue, because closing it earlier would lose that buffer; at the latest
 * at the link's deadline, because not every device reports that.
 *
 * @role helper
 */
void cn_rdma_qp_stop(struct cn_rdma_cm *m, struct cn_rdma_link *l);

/** The device reports IBV_EVENT_QP_LAST_WQE_REACHED for this queue pair. @role helper */
void cn_rdma_qp_drained(struct cn_rdma_cm *m, const struct ibv_qp *qp);

/** Reports the error of a note in the device's words. @role helper */
void cn_rdma_qp_report(struct cn_rdma_cm *m, const struct cn_rdma_note *n);

/** Ends the waits of cn_rdma_qp_stop() that are over. @return next deadline. @role helper */
cn_ns cn_rdma_qp_keep(struct cn_rdma_cm *m, cn_ns now);

#endif
