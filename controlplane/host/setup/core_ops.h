/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects the poll core to the synchronisation and the client poller. */
#ifndef CN_CORE_OPS_H
#define CN_CORE_OPS_H

#include "dataplane/core/core.h"

/** Their `env` is the struct cn_planes. */
extern const struct cn_delivery_ops cn_core_ops_delivery;

/** Their `env` is the struct cn_desk. */
extern const struct cn_source_ops cn_core_ops_source;

#endif
