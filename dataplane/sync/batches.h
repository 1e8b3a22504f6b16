/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: batches (rings/base/batch.h) of one process's messages.
 * Other engines have no use for it, so it is not installed.
 */
#ifndef CN_ENGINE_BATCHES_H
#define CN_ENGINE_BATCHES_H

#include "controlplane/engines/engine.h"
#include "dataplane/sync/order.h"
#include "dataplane/sync/short_headers.h"
#include "rings/base/batch.h"

/** Member `batches` of the cpg engine's table. */
struct cn_engine_batches {
	struct cn_batch_ops clients;
	/**
	 * Delivers whole messages that all have the same short header.
	 *
	 * @param first the place of the first in the order
	 * @return false: it has delivered none, and nothing has changed
	 * @role data
	 */
	bool (*deliver)(void *e, const struct cn_short_msg *header, const struct cn_batch *b,
		const struct cn_order *first);
};

#endif
