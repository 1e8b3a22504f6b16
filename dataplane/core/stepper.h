/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the poll core inside somebody else's event loop, in place of cn_core_run(): a step per
 * call, and one descriptor that stands for the transport, both queues and the core's deadline.
 */
#ifndef CN_STEPPER_H
#define CN_STEPPER_H

#include "dataplane/core/idle.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_core;

/** Treat the fields as private. */
struct cn_stepper {
	struct cn_core *core; /**< NULL before the start and after the end */
	bool armed;           /**< the queues expect us to sleep */
	int epfd;
	int timer_fd;
	cn_ns timer_at;    /**< what timer_fd is set to; 0: nothing yet */
	uint32_t n_checks; /**< the core's count when `fds` were added */
	uint32_t n_fds;
	int fds[CN_IDLE_TRANSPORT_FDS]; /**< the transport's, as far as they are in epfd */
};

/**
 * Makes the descriptor.
 *
 * @param s to be ended with cn_stepper_fini() whatever the result
 * @return 0; -errno
 * @role data
 */
CN_MUST_CHECK int cn_stepper_init(struct cn_stepper *s);

/** Closes the descriptor. The core has ended, or was never started. @role data */
void cn_stepper_fini(struct cn_stepper *s);

/** Makes the calling thread the poll thread of a core that has not run yet. @role data */
void cn_stepper_start(struct cn_stepper *s, struct cn_core *core);

/**
 * Runs one step, and up to three more while each sends a full burst. Never blocks.
 *
 * @param s   started, and not ended
 * @param now the clock's time
 * @return units of work done; -1: the core has ended by CN_CMD_QUIT and is the control thread's
 *   again. The descriptor stays readable from then on
 * @role data
 */
CN_MUST_CHECK int cn_stepper_step(struct cn_stepper *s, cn_ns now);

/**
 * Prepares a sleep: the descriptor becomes readable when the next step is due, which may be at
 * once. The next step undoes this.
 *
 * @param s started, and not ended
 * @role data
 */
void cn_stepper_arm(struct cn_stepper *s);

/** Makes the descriptor readable until the next cn_stepper_arm(). @role data */
void cn_stepper_wake(struct cn_stepper *s);

/** @return the descriptor, still the stepper's. @role data */
static inline int cn_stepper_fd(const struct cn_stepper *s)
{
	return s->epfd;
}

#endif
