/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Times the stages of stage_times.h: those of the own message that latency.h follows, and of one
 * received burst in each CN_LATENCY_INTERVAL. The clock is read only for these samples.
 */
#ifndef CN_STAGES_H
#define CN_STAGES_H

#include "dataplane/core/stage_times.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_core;

/** A sample of a frame on its way out. */
struct cn_stages_send {
	enum { CN_STAGES_SEND_IDLE, CN_STAGES_SEND_FRAMED, CN_STAGES_SEND_BEGUN } state;
	uint32_t after_seq; /**< the sampled frame is the first with a higher seq than this */
	cn_ns began;        /**< start of the sample, in CN_STAGES_SEND_BEGUN */
};

/** A sample of a received burst. It is HELD if its own step could not deliver all of it. */
struct cn_stages_receive {
	enum { CN_STAGES_RECEIVE_IDLE, CN_STAGES_RECEIVE_BEGUN, CN_STAGES_RECEIVE_HELD } state;
	uint32_t seq; /**< CN_STAGES_RECEIVE_HELD: the newest frame after that step */
	uint64_t ring_seq;
	cn_ns began; /**< start of the sample, plus the time that its step spent in sending */
	cn_ns due;   /**< when the next sample is due */
};

/** All zero at first. */
struct cn_stages {
	bool sampling; /**< a sample is under way, or has ended in this step */
	struct cn_stages_send send;
	struct cn_stages_receive receive;
	bool has_ended[CN_STAGE_N]; /**< the stage's sample has ended in this step */
	cn_ns duration[CN_STAGE_N]; /**< of those */
};

/** The message that the probe follows, if any, is in a frame now. @role data */
void cn_stages_framed(struct cn_core *c);

/** A burst with an ordered frame has been received, and a sample is due. @role data */
void cn_stages_received(struct cn_core *c);

/** While sampling, offers n frames of the outbox to the transport. @return those taken @role data
 */
uint32_t cn_stages_transmit(struct cn_core *c, uint32_t n);

/** While sampling, ends a step. A dropped frame or a ring's end gives no sample. @role data */
void cn_stages_follow(struct cn_core *c);

#endif
