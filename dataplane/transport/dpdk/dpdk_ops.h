/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of the DPDK transport, which its module exports to the registry.
 */
#ifndef CN_DPDK_OPS_H
#define CN_DPDK_OPS_H

#include "dataplane/transport/transport.h"

extern const struct cn_transport_ops *const cn_dpdk_ops;

#endif
