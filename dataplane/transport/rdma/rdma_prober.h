/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends the long link probes, from the connection manager and on a queue pair of their own. Soft
 * RoCE repeats a datagram for ever if the kernel reports its drop, as a veth with a smaller MTU at
 * its other end does. On the poll thread's queue pair, that would block all later datagrams.
 */
#ifndef CN_RDMA_PROBER_H
#define CN_RDMA_PROBER_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Sends the probe of a CN_RDMA_NOTE_PROBE, waits 10 ms at most until it has left, and answers with
 * CN_RDMA_NOTE_PROBED. A probe that the device refuses or keeps is lost.
 *
 * @role helper
 */
void cn_rdma_prober_send(struct cn_rdma_cm *m, const struct cn_rdma_note *n);

/** Closes its queues, if they are open. @role helper */
void cn_rdma_prober_close(struct cn_rdma_port *p);

#endif
