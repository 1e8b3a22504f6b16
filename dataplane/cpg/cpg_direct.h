/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Direct datagrams: from a native member to other members of its group, without the token. The
 * engine addresses and delivers them, and keeps no copy; the members repeat what is lost.
 *
 * Like progress records, they belong to one ring, and flow from its last barrier to the
 * transitional configuration. Everything here is role data.
 */
#ifndef CN_CPG_DIRECT_H
#define CN_CPG_DIRECT_H

#include "dataplane/sync/direct.h"

struct cn_cpg;
struct cn_cpg_client;

/** The engine's part. */
struct cn_cpg_direct {
	struct cn_direct_link link;
	uint32_t longest; /**< datagram in this ring [bytes]; 0: none flow */
};

/** Member `direct` of the engine's table. */
extern const struct cn_engine_direct cn_cpg_direct_ops;

/**
 * Handles CN_REQ_NATIVE_DIRECT. A datagram of an earlier ring is dropped, and a receiver that has
 * left is passed over.
 *
 * @return CN_TAKE_DONE; CN_TAKE_WAIT: the device's queue is full; CN_TAKE_BAD: truncated, too
 *   long, or for too many
 * @role data
 */
enum cn_take cn_cpg_direct_send(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r);

#endif
