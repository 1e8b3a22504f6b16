/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's side of direct datagrams: their common header, and the bursts in which they and
 * progress records reach the transport. Neither passes the ordering core or its transmit queue, so
 * both flow whoever owns the ring. Nothing is kept beyond the step that queues it.
 */
#ifndef CN_CORE_DIRECT_H
#define CN_CORE_DIRECT_H

#include "dataplane/transport/transport.h"
#include "rings/base/msg.h"
#include "rings/base/verdict.h"

/** Sets of nodes for which frames are collected side by side. */
#define CN_CORE_BURSTS 4u

struct cn_core;

/** The module; as in struct cn_engine_direct. All NULL: there is none. @role data */
struct cn_core_direct {
	void *env;
	enum cn_verdict (*packet)(
		void *env, const struct cn_frame *body, uint32_t node, bool foreign);
};

/** Frames that wait for cn_core_direct_flush(). No node is in two bursts, which keeps its order. */
struct cn_core_bursts {
	uint32_t n;
	struct cn_burst burst[CN_CORE_BURSTS];
};

/** @return the longest body that every path carries in one packet now [bytes]. @role data */
uint32_t cn_core_direct_max(const struct cn_core *c);

/**
 * Queues a DIRECT packet.
 *
 * @param body no longer than cn_core_direct_max() has been
 * @param to   [n] other nodes; or this node alone, whose module gets it during the call
 * @role data
 */
void cn_core_direct_send(
	struct cn_core *c, const struct cn_out *body, const uint32_t *to, uint32_t n);

/** Queues a frame for the other nodes to[n], and takes the caller's reference. @role data */
void cn_core_direct_queue(struct cn_core *c, struct cn_frame *f, const uint32_t *to, uint32_t n);

/**
 * Retransmitted datagrams do not reach a node. Tries what helps a stalled ring: pauses segmentation
 * offload, and checks the path's MTU. An idle ring would notice neither cause.
 *
 * @param node untrusted
 * @role data
 */
void cn_core_direct_stalled(struct cn_core *c, uint32_t node);

/** Sends what is queued. @role data */
void cn_core_direct_flush(struct cn_core *c);

/** Hands a DIRECT packet to the module, and counts it. The frame stays the caller's. @role data */
void cn_core_direct_receive(struct cn_core *c, const struct cn_frame *f);

#endif
