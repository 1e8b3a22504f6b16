/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's latency histograms. Messages carry no timestamps, so delivery latency is sampled:
 * the core follows one of its own messages at a time, and looks at it only at the end of a step.
 * A message that is not followed costs one test. stages.h times the parts of its way.
 */
#ifndef CN_LATENCY_H
#define CN_LATENCY_H

#include "dataplane/core/stage_times.h"
#include "rings/base/durations.h"

#include <stdbool.h>

struct cn_ring;

/** Least time from the start of one sample to the start of the next. */
#define CN_LATENCY_INTERVAL CN_MS(1)

/** What other processes read. */
struct cn_latency {
	/** From when a message is next to be sent until this node has delivered it in order. */
	struct cn_durations delivery;
	/** Between two visits of the token, or two rounds of a parked one. */
	struct cn_durations token;
	struct cn_stage_times stage[CN_STAGE_N];
};

enum cn_latency_stage { CN_LATENCY_IDLE, CN_LATENCY_QUEUED, CN_LATENCY_SENT };

/** The message that is followed. All zero at first. */
struct cn_latency_probe {
	enum cn_latency_stage stage;
	bool sent;         /**< the core has sent a message since `began` */
	cn_ns began;       /**< the start of the last sample */
	uint64_t ring_seq; /**< CN_LATENCY_SENT: of the ring in which it was sent */
	uint32_t seq;      /**< CN_LATENCY_SENT: the newest frame after the step that sent it */
};

/** Messages wait to be sent: follows the first of them, if a sample is due. @role data */
static inline void cn_latency_queued(struct cn_latency_probe *p, cn_ns now)
{
	if (p->stage == CN_LATENCY_IDLE && now - p->began >= CN_LATENCY_INTERVAL) {
		*p = (struct cn_latency_probe){.stage = CN_LATENCY_QUEUED, .began = now};
	}
}

/**
 * Follows the message at the end of a step. One that is withdrawn before it is sent gives no
 * sample; one that a ring change interrupts counts as delivered once the next ring runs.
 *
 * @param p      not CN_LATENCY_IDLE
 * @param ring   NULL: there is none now
 * @param queued messages still wait to be sent
 * @return true: it has been delivered, and the sample began at p->began
 * @role data
 */
CN_MUST_CHECK bool cn_latency_follow(
	struct cn_latency_probe *p, const struct cn_ring *ring, bool queued);

#endif
