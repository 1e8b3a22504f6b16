/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The entry point of a transport module. Compiled once for each, with CN_MODULE naming its
 * symbol and CN_MODULE_OPS the transport's table.
 */
#include "dataplane/transport/module.h"

#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/rdma/rdma_ops.h"

__attribute__((visibility("default"))) const struct cn_transport_module CN_MODULE = {
	.version = CN_VERSION,
	.layout = CN_TRANSPORT_LAYOUT,
	.ops = &CN_MODULE_OPS,
};
