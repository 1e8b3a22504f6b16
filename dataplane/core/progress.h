/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's side of PROGRESS packets, which pass the ordering core by: their envelope, and
 * when their module runs. The body is that module's; see struct cn_core_conf.
 */
#ifndef CN_CORE_PROGRESS_H
#define CN_CORE_PROGRESS_H

#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stdbool.h>

/** Longest body that is sent; a received one is cut off there [bytes]. */
#define CN_CORE_PROGRESS_MAX 256u

struct cn_core;

/** The module; as in struct cn_engine_progress. All NULL: there is none. @role data */
struct cn_core_progress {
	void *env;
	enum cn_verdict (*packet)(
		void *env, const uint8_t *body, uint32_t len, uint32_t node, bool foreign);
	cn_ns (*run)(void *env, cn_ns now);
};

/** Queues a packet with this body for each of to[n]. @role data */
void cn_core_progress_send(
	struct cn_core *c, const uint8_t *body, uint32_t len, const uint32_t *to, uint32_t n);

/** Lets the module run in this step, or the next. @role data */
void cn_core_progress_schedule(struct cn_core *c);

/** @return cn_totem_hot_timeout() of the running ring. @role data */
cn_ns cn_core_progress_hot_timeout(const struct cn_core *c);

/** Hands a received packet to the module, and counts it. The frame stays the caller's. @role data
 */
void cn_core_progress_receive(struct cn_core *c, const struct cn_frame *f);

#endif
