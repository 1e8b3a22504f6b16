/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a client's backlog of undelivered events leads to, as fractions of ipc.client_backlog:
 *
 *   7/16        a slow reader has caught up below this
 *   1/2         the slow-client timeout runs above this
 *   above 1/2   high watermark: the senders of the client's group are stopped
 *   5/8 to 3/4  last resort: the whole ring is slowed, up to a standstill
 *
 * Without group backpressure the ring is slowed from 1/2 on. The last quarter is for messages in
 * flight. Pure; the client poller (desk.h) and the simulator call it.
 */
#ifndef CN_WATERMARK_H
#define CN_WATERMARK_H

#include "ipc-shm/proto/service.h"

#include <stdbool.h>
#include <stdint.h>

/**
 * The backlog from which a client's group is stopped.
 *
 * @param bound ipc.client_backlog [bytes]
 * @return [bytes]
 * @role any
 */
uint64_t cn_watermark_high(uint64_t bound);

/**
 * Classifies a client's backlog, with hysteresis.
 *
 * @param before  the result of the previous call for this client; CN_LAG_NONE at first
 * @param backlog [bytes]
 * @param bound   ipc.client_backlog [bytes]
 * @return the client's lag now
 * @role any
 */
enum cn_lag cn_watermark_lag(enum cn_lag before, uint64_t backlog, uint64_t bound);

/**
 * How much a client's backlog slows the whole ring.
 *
 * @param backlog      [bytes]
 * @param bound        ipc.client_backlog [bytes]
 * @param backpressure the senders of the client's group are slowed first
 * @return part of the window to leave unused [1/CN_SLOW_ALL]
 * @role any
 */
uint32_t cn_watermark_ring_share(uint64_t backlog, uint64_t bound, bool backpressure);

#endif
