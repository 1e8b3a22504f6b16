/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: direct datagrams (CN_FEATURE_DIRECT), which travel from a
 * member of a group to other members outside the order. Other engines have no use for it, so it
 * is not installed.
 */
#ifndef CN_ENGINE_DIRECT_H
#define CN_ENGINE_DIRECT_H

#include "controlplane/engines/engine.h"
#include "rings/base/frame.h"

/** The engine's way to the network; see dataplane/core/direct.h. @role data */
struct cn_direct_link {
	void *env;
	/** @return the longest body of a packet [bytes] */
	uint32_t (*longest)(void *env);
	/** @return false: earlier packets wait for the device, and so must the next */
	bool (*has_room)(void *env);
	/** Sends a DIRECT packet to the other nodes to[n], or to this one alone. It may be lost. */
	void (*send)(void *env, const struct cn_out *body, const uint32_t *to, uint32_t n);
	/** A member's retransmits do not reach this node, which may be any number. */
	void (*stalled)(void *env, uint32_t node);
};

/** Member `direct` of the cpg engine's table. */
struct cn_engine_direct {
	/** @param link copied. @role control, at start */
	void (*attach)(void *e, const struct cn_direct_link *link);
	/** The last barrier of a ring whose members all have the feature. @role data */
	void (*start)(void *e);
	/**
	 * Takes the body of a packet.
	 *
	 * @return CN_OK; CN_DROP_BODY; CN_DROP_STATE: of another ring or membership; CN_DROP_NOBUF:
	 *   the receiver's queue is full
	 * @role data
	 */
	enum cn_verdict (*packet)(
		void *e, const struct cn_frame *body, uint32_t node, bool foreign);
};

#endif
