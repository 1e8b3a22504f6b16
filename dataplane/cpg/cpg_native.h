/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The events of native members (ipc-shm/proto/native.h). A join or leave becomes a view at once. A
 * ring change becomes one view when its quorum is settled, or earlier if the group has another
 * event first. All members of a group thus get the same views at the same places.
 */
#ifndef CN_CPG_NATIVE_H
#define CN_CPG_NATIVE_H

#include "dataplane/sync/order.h"

struct cn_cpg;
struct cn_cpg_client;
struct cn_short_msg;

/** A client's state as a native member. */
struct cn_cpg_native {
	bool on;       /**< it has joined as one, and not left */
	bool view_due; /**< the ring has changed since its last view */
	bool quorate;  /**< as its last view says */
};

/** Member `order` of the engine's table. */
extern const struct cn_engine_order cn_cpg_native_order_ops;

/** A new ring: every native member is due a view. @role data */
void cn_cpg_native_ring(struct cn_cpg *e);

/** The member has been told of a join or leave. @role data */
void cn_cpg_native_changed(struct cn_cpg *e, struct cn_cpg_client *c);

/** Hands the member a message of that process, or a part of one. @role data */
void cn_cpg_native_deliver(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid);

#endif
