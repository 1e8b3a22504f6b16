/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a batch of messages (rings/base/batch.h) from their frames into a delivery queue. */
#ifndef CN_FLOW_BATCH_H
#define CN_FLOW_BATCH_H

#include "ipc-shm/proto/service.h"
#include "ipc-shm/server/flow.h"
#include "rings/base/batch.h"

/** @return true if no event waits, and the queue has space for the batch. @role owner */
CN_MUST_CHECK bool cn_flow_batch_fits(
	struct cn_flow *f, const struct cn_batch *b, uint32_t head_len);

/** Commits an event for each message of a batch that fits. @role owner */
void cn_flow_batch_write(
	struct cn_flow *f, const struct cn_batch *b, const struct cn_batch_form *form);

#endif
