/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out whether the token still passes every member. Until a timeout ends the ring, nothing
 * else shows the failure of a member that sends no heartbeats.
 */
#ifndef CN_RING_PROBE_H
#define CN_RING_PROBE_H

#include "rings/base/time.h"

#include <corosync/corotypes.h>

/**
 * Sends messages to a group of this process's own, and waits for them.
 *
 * @return CS_OK; CS_ERR_TIMEOUT: they have not come in time; or an error of libcpg
 * @role any
 */
cs_error_t cn_ring_probe(cn_ns timeout);

#endif
