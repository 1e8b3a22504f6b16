/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Address handles for datagrams. A RoCE handle contains the MAC address that its peer had when the
 * handle was made, so a peer gets a new one whenever it connects or is heard again. The old one is
 * closed in three steps: RETIRE to the poll thread, its datagrams complete, RETIRED to the manager.
 */
#ifndef CN_RDMA_AH_H
#define CN_RDMA_AH_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Finds or makes a handle. The same address has the same one, whatever its flow label.
 *
 * @param a with the port's own source, service level and class: cn_rdma_port_address()
 * @return it; NULL: the device refuses, or CN_RDMA_AHS are in use
 * @role helper
 */
struct ibv_ah *cn_rdma_ah_find(struct cn_rdma_port *p, const struct ibv_ah_attr *a);

/**
 * Makes a new handle for a peer, and retires the address's previous one.
 *
 * @return it; the previous one if the device refuses; NULL: there is neither, which is counted
 * @role helper
 */
struct ibv_ah *cn_rdma_ah_renew(struct cn_rdma_cm *m, const struct ibv_ah_attr *a);

/** Closes a handle that no datagram uses. @role helper */
void cn_rdma_ah_close(struct cn_rdma_port *p, struct cn_rdma_ah *slot);

/** Closes all, after the datagrams' queue pair. @role helper */
void cn_rdma_ah_close_all(struct cn_rdma_port *p);

/** Uses `successor` wherever the slot's handle was used. @role data */
void cn_rdma_ah_retire(struct cn_transport *t, struct cn_rdma_ah *slot, struct ibv_ah *successor);

/** Returns to the manager the retired handles whose datagrams have completed. @role data */
void cn_rdma_ah_release(struct cn_transport *t);

#endif
