/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport "knet", over kernel sockets.
 */
#ifndef CN_KNET_KERNEL_OPS_H
#define CN_KNET_KERNEL_OPS_H

#include "dataplane/transport/transport.h"

extern const struct cn_transport_ops cn_knet_kernel_ops;

#endif
