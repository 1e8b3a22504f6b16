/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: backpressure per group. Other engines have no use for it,
 * so it is not installed.
 */
#ifndef CN_ENGINE_BACKPRESSURE_H
#define CN_ENGINE_BACKPRESSURE_H

#include "controlplane/engines/engine.h"

/** Bytes of a group's name as text, with its terminator. */
#define CN_SLOW_READER_NAME 129u

/** A client, on any node, that slows the senders of its group. */
struct cn_slow_reader {
	uint32_t node;
	uint32_t pid;
	char group[CN_SLOW_READER_NAME]; /**< printable UTF-8; other bytes appear as '?' */
};

/** Member `backpressure` of the cpg engine's table. */
struct cn_engine_backpressure {
	const struct cn_backpressure_ops *clients;
	/** A message of some member's report(), in total order. @return verdict @role data */
	enum cn_verdict (*message)(void *e, const struct cn_svc_msg *m);
	/** Writes the first cap slow readers to ret. @return how many there are @role control */
	uint32_t (*slow_readers)(void *e, struct cn_slow_reader *ret, uint32_t cap);
};

#endif
