/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The traffic class and service level that the host gives to a RoCE port's data. Linux applies the
 * port's default_roce_tos, and the VLAN priority that a class maps to, to routes but not to joins.
 * Without them, multicast data would miss the lossless priority that connections have.
 */
#ifndef CN_RDMA_CLASS_H
#define CN_RDMA_CLASS_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Sets the port's `route`. If the lookup fails, `route` is unchanged.
 *
 * @param local address of this node
 * @return 0, also for a port that is not RoCE; -errno
 * @role helper
 */
int cn_rdma_class_find(struct cn_rdma_port *p, const struct sockaddr_storage *local);

/** Gives an address the class and level of the port's `route`, if that is known. @role helper */
void cn_rdma_class_use(const struct cn_rdma_port *p, struct ibv_ah_attr *a);

#endif
