/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a transport module exports to the registry.
 *
 * This is no stable interface. A module shares the layouts of frames, pools and settings with the
 * daemon and links its own copy of rings/, which has no global state, so that its calls on the
 * data path are direct. The registry therefore accepts only modules of its own version.
 */
#ifndef CN_TRANSPORT_MODULE_H
#define CN_TRANSPORT_MODULE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/rdma/rdma_conf.h"
#include "dataplane/transport/transport.h"

/** The one symbol of a module, cn_NAME_module. `version` stays first in every release. */
struct cn_transport_module {
	const char *version; /**< CN_VERSION of its build */
	uint64_t layout;     /**< CN_TRANSPORT_LAYOUT of its build */
	const struct cn_transport_ops *const *ops;
};

/** Sizes of the shared structs: tells apart most builds between two releases. */
#define CN_TRANSPORT_LAYOUT                                                                    \
	((uint64_t)sizeof(struct cn_transport_ops) << 48 |                                     \
		(uint64_t)(sizeof(struct cn_transport_conf) + sizeof(struct cn_frame)) << 32 | \
		(uint64_t)sizeof(struct cn_dpdk_conf) << 16 | sizeof(struct cn_rdma_conf))

#endif
