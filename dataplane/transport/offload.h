/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a socket sends with segmentation offload. A batch is one long packet until a device cuts
 * it, so a filter, tunnel or driver may refuse or drop batches although single datagrams pass.
 * Offload then pauses. Pure.
 *
 * A refusal shows at once and costs one system call, so its pause is always the shortest. A drop
 * shows only when the ring or a stream of direct datagrams stalls, so that pause grows while the
 * stalls follow the batches.
 */
#ifndef CN_OFFLOAD_H
#define CN_OFFLOAD_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

#define CN_OFFLOAD_PAUSE_MIN    CN_SEC(4)
#define CN_OFFLOAD_PAUSE_MAX    CN_SEC(600)
#define CN_OFFLOAD_PAUSE_FACTOR 8U
/** After so many batches without a stall, offload is known to work. */
#define CN_OFFLOAD_PROVEN 4096U

enum cn_offload_state {
	CN_OFFLOAD_OFF, /**< by the configuration, or the kernel lacks it */
	CN_OFFLOAD_ON,
	CN_OFFLOAD_PAUSED
};

/** Zeroed: off. */
struct cn_offload {
	enum cn_offload_state state;
	uint64_t n_batches; /**< sent since the last pause; the owner counts them */
	cn_ns resume_at;    /**< while paused */
	cn_ns pause_ns;     /**< of the last stall that offload is suspected of; 0: none */
};

/** The kernel has refused a batch, and has taken its datagrams one by one. @role owner */
void cn_offload_refused(struct cn_offload *o, cn_ns now);

/** Retransmits do not help. @return true if that has paused offload. @role owner */
bool cn_offload_stalled(struct cn_offload *o, cn_ns now);

/** Ends a pause that is over. @role owner */
void cn_offload_on_time(struct cn_offload *o, cn_ns now);

#endif
