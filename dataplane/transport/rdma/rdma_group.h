/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The multicast group, the queue pair for datagrams and the device's own events, for the connection
 * manager (rdma_cm.c).
 */
#ifndef CN_RDMA_GROUP_H
#define CN_RDMA_GROUP_H

#include "dataplane/transport/rdma/rdma.h"

/** An answer to a join, or the group's end. @role helper */
void cn_rdma_group_event(struct cn_rdma_cm *m, const struct rdma_cm_event *ev, cn_ns now);
/**
 * The queue pair for datagrams has failed: stops it. The poll thread reads what it has received
 * and asks for it to be revived.
 *
 * @role helper
 */
void cn_rdma_group_halt(struct cn_rdma_cm *m, cn_ns now);
/** Starts it again; the group is then joined anew. @role helper */
void cn_rdma_group_revive(struct cn_rdma_cm *m, cn_ns now);
/** Revives and joins if that is due. @return when to be called again. @role helper */
cn_ns cn_rdma_group_keep(struct cn_rdma_cm *m, cn_ns now);
/**
 * A node that is not connected was heard: derives its address from the group's, tells the poll
 * thread, and connects to the node soon.
 *
 * @param n CN_RDMA_NOTE_HEARD
 * @role helper
 */
void cn_rdma_group_heard(struct cn_rdma_cm *m, const struct cn_rdma_note *n, cn_ns now);
/** Leaves it. @role helper */
void cn_rdma_group_close(struct cn_rdma_cm *m);
/** Takes one event of the device. @return false: there is none. @role helper */
bool cn_rdma_group_async(struct cn_rdma_cm *m, cn_ns now);

#endif
