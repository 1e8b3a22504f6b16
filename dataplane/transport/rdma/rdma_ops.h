/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of the RDMA transport, which its module exports to the registry.
 */
#ifndef CN_RDMA_OPS_H
#define CN_RDMA_OPS_H

#include "dataplane/transport/transport.h"

extern const struct cn_transport_ops *const cn_rdma_ops;

#endif
