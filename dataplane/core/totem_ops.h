/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects the ordering core to the poll core's pool, outbox, source and delivery. */
#ifndef CN_TOTEM_OPS_H
#define CN_TOTEM_OPS_H

#include "dataplane/totem/totem.h"

/** Their `env` is the struct cn_core. */
extern const struct cn_totem_ops cn_core_totem_ops;

#endif
