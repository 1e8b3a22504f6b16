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

/** What a member was last told of the configuration. */
enum cn_cpg_config { CN_CPG_CONFIG_UNTOLD, CN_CPG_CONFIG_TRANSITIONAL, CN_CPG_CONFIG_REGULAR };

/** A client's state as a native member. */
struct cn_cpg_native {
	bool on;        /**< it has joined as one, and not left */
	bool view_due;  /**< the ring has changed since its last view */
	uint8_t quorum; /**< enum cn_native_quorum, as its last view says */
	bool direct;    /**< it has asked for direct datagrams */
	enum cn_cpg_config config;
};

/** Member `order` of the engine's table. */
extern const struct cn_engine_order cn_cpg_native_order_ops;

/** A new ring: every native member is due a view. @role data */
void cn_cpg_native_ring(struct cn_cpg *e);

/**
 * A synchronisation has begun or ended. Members that are due the new ring's view learn of its end
 * after that view.
 *
 * @role data
 */
void cn_cpg_native_boundary(struct cn_cpg *e);

/** Handles one of enum cn_req_native. @return CN_TAKE_DONE; CN_TAKE_BAD. @role data */
enum cn_take cn_cpg_native_request(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r);

/** The member has been told of a join or leave. @role data */
void cn_cpg_native_changed(struct cn_cpg *e, struct cn_cpg_client *c);

/** Hands the member a message of that process, or a part of one. @role data */
void cn_cpg_native_deliver(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid);

#endif
