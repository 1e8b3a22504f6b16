/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: progress records (CN_FEATURE_PROGRESS), which travel from
 * node to node outside the order. Other engines have no use for it, so it is not installed.
 */
#ifndef CN_ENGINE_PROGRESS_H
#define CN_ENGINE_PROGRESS_H

#include "controlplane/engines/engine.h"

/** The engine's way to the network. @role data */
struct cn_progress_link {
	void *env;
	/** Sends one PROGRESS packet with this body to each of to[n]. It may be lost. */
	void (*send)(void *env, const uint8_t *body, uint32_t len, const uint32_t *to, uint32_t n);
	/** Asks for a call of run() in this step of the poll loop, or the next. */
	void (*schedule)(void *env);
};

/** Member `progress` of the cpg engine's table. */
struct cn_engine_progress {
	/** @param link copied. @role control, at start */
	void (*attach)(void *e, const struct cn_progress_link *link);
	/** The last barrier of a ring whose members all have the feature. @role data */
	void (*start)(void *e);
	/** The body of a received packet. @return CN_OK or why it is dropped @role data */
	enum cn_verdict (*packet)(
		void *e, const uint8_t *body, uint32_t len, uint32_t node, bool foreign);
	/** Sends what is due. @return when to call it again, or CN_NEVER @role data */
	cn_ns (*run)(void *e, cn_ns now);
};

/** Member `hot_ring` of the cpg engine's table. */
struct cn_engine_hot_ring {
	/**
	 * @param timeout gives the retransmit timeout of a hot ring, and 0 in any other. The data
	 *   plane calls it with the `env` of the progress link
	 * @role control, at start
	 */
	void (*attach)(void *e, cn_ns (*timeout)(void *env));
};

#endif
