/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connections as the poll thread sees them: announced by the manager, found by their work requests
 * and queue pairs, and taken down in steps, so that nothing is freed while the device may still
 * touch it. A node without a watcher that disconnects is suspected to be gone; without a failure
 * detector, so is one whose connection fails. With a key neither is, because a connection's end has
 * no tag.
 *
 * Taking down: STOP to the manager, which stops the queue pair and answers STOPPED; everything that
 * was received is read; CLOSE, answered by GONE; what was held is given back; FREE.
 */
#ifndef CN_RDMA_LINK_H
#define CN_RDMA_LINK_H

#include "dataplane/transport/rdma/rdma.h"

/** Handles the manager's notes. @return how many. @role data */
uint32_t cn_rdma_link_notes(struct cn_transport *t);

/** A connection no longer works: takes it down. @role data */
void cn_rdma_link_fail(struct cn_transport *t, struct cn_rdma_link *l);

/** Makes a connection that can send its peer's, in place of an older one. @role data */
void cn_rdma_link_use(struct cn_transport *t, struct cn_rdma_link *l);

/** Finds what every known peer takes: sets `datagram` and what follows it. @role data */
void cn_rdma_link_settle(struct cn_transport *t);

/** Gives back the pieces of a frame that will not become complete. @role data */
void cn_rdma_link_drop_pieces(struct cn_transport *t, struct cn_rdma_link *l);

/** The completion queue was seen empty: nothing more comes from stopped connections. @role data */
void cn_rdma_link_dry(struct cn_transport *t);

/** @return connection of a work request; NULL: it no longer exists. @role data */
struct cn_rdma_link *cn_rdma_link_by_serial(struct cn_transport *t, uint32_t serial);

/** @return connection of a queue pair; NULL: it no longer exists. @role data */
struct cn_rdma_link *cn_rdma_link_by_qpn(struct cn_transport *t, uint32_t qpn);

/** @return the node; NULL: it is not configured, or it is ourselves. @role data */
struct cn_rdma_peer *cn_rdma_link_peer(struct cn_transport *t, uint32_t node);

/**
 * Replaces the list of nodes. The manager takes it after the previous one.
 *
 * @return 0; -E2BIG, -EINVAL: the old list stays
 * @role data
 */
CN_MUST_CHECK int cn_rdma_link_peers(struct cn_transport *t, const struct cn_peer *p, uint32_t n);

/**
 * The port was opened, perhaps again: copies what the poll thread knows of it, and gives it receive
 * buffers.
 *
 * @role data
 */
void cn_rdma_link_port(struct cn_transport *t);

/** Sends a note to the manager. @role data */
void cn_rdma_link_tell(struct cn_transport *t, enum cn_rdma_note_kind kind, void *p);

/** Gives back what every connection holds; the manager has ended. @role control, at the end */
void cn_rdma_link_drop_all(struct cn_transport *t);

#endif
