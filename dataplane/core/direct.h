/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's side of direct datagrams: their common header, and the bursts in which they and
 * progress records reach the transport. Neither passes the ordering core or its transmit queue, so
 * both flow whoever owns the ring.
 *
 * A burst for which the transport has no room is held, and further datagrams wait in their clients'
 * queues. That delays other nodes too, so the wait is short if only one node's queue is full: that
 * node then loses what does not fit, until its queue takes a whole burst again.
 */
#ifndef CN_CORE_DIRECT_H
#define CN_CORE_DIRECT_H

#include "dataplane/transport/transport.h"
#include "rings/base/msg.h"
#include "rings/base/verdict.h"

/** Sets of nodes for which frames are collected side by side. */
#define CN_CORE_BURSTS 4u
/** Longest wait for the queue of one node, while others have room. */
#define CN_CORE_NODE_WAIT CN_MS(2)
/** Longest wait for a device that takes nothing. */
#define CN_CORE_DEVICE_WAIT CN_SEC(1)

struct cn_core;

/** The module; as in struct cn_engine_direct. All NULL: there is none. @role data */
struct cn_core_direct {
	void *env;
	enum cn_verdict (*packet)(
		void *env, const struct cn_frame *body, uint32_t node, bool foreign);
};

/** Frames that wait for cn_core_direct_flush(). They leave in this order. */
struct cn_core_bursts {
	uint32_t n;
	bool held; /**< the transport had no room for the first */
	uint32_t n_full;
	/** The second half is for the rest of a request during which one was held. */
	struct cn_burst burst[2 * CN_CORE_BURSTS];
	/** [n_full] Nodes for which there has been no room, and since when. */
	struct cn_core_full {
		uint32_t node;
		uint32_t mark;   /**< of struct cn_room */
		cn_ns since;     /**< that has not changed */
		cn_ns own_since; /**< for a cause other than the device; CN_NEVER: none */
	} full[CN_NODES_MAX];
};

/** @return the longest body that every path carries as one message now [bytes]. @role data */
uint32_t cn_core_direct_max(const struct cn_core *c);

/** @return false: a burst is held, and clients are to keep their datagrams. @role data */
bool cn_core_direct_has_room(const struct cn_core *c);

/**
 * Queues a DIRECT packet.
 *
 * @param body no longer than cn_core_direct_max() has been
 * @param to   [n] other nodes; or this node alone, whose module gets it during the call
 * @role data
 */
void cn_core_direct_send(
	struct cn_core *c, const struct cn_out *body, const uint32_t *to, uint32_t n);

/** Queues a progress record for the other nodes to[n], and takes the caller's reference. It passes
 * a burst that is held. @role data */
void cn_core_direct_queue(struct cn_core *c, struct cn_frame *f, const uint32_t *to, uint32_t n);

/**
 * Retransmitted datagrams do not reach a node. Tries what helps a stalled ring: pauses segmentation
 * offload, and checks the path's MTU. An idle ring would notice neither cause.
 *
 * @param node untrusted
 * @role data
 */
void cn_core_direct_stalled(struct cn_core *c, uint32_t node);

/** Sends what is queued, up to a burst that has to be held. @role data */
void cn_core_direct_flush(struct cn_core *c);

/** Gives back the frames that are queued. @role control, at the end */
void cn_core_direct_drop(struct cn_core *c);

/** Hands a DIRECT packet to the module, and counts it. The frame stays the caller's. @role data */
void cn_core_direct_receive(struct cn_core *c, const struct cn_frame *f);

#endif
