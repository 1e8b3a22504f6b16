/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting for a moment before a sleep: a thread that expects work soon yields the processor turn by
 * turn, which takes less time than sleeping and being woken. Used by the poll core, by the control
 * thread after requests of clients, and by a client that waits for an answer.
 *
 * If several yields in close succession return late, busy threads want the processor. The caller is
 * then told to sleep at once for a while: the scheduler runs a woken sleeper before a busy thread,
 * but a yielding one after it. The while grows from 50 ms to a second if the late returns continue.
 * A single late return may come from a hypervisor, against which sleeping does not help.
 */
#ifndef CN_LINGER_H
#define CN_LINGER_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>

/** State of one waiting thread. All zero at first. Treat the fields as private. */
struct cn_linger {
	cn_ns since;     /**< first turn without work [ns]; 0: the last one had work */
	unsigned n_late; /**< late yields in close succession */
	cn_ns late_at;   /**< when the last of them came back [ns] */
	cn_ns alone;     /**< how long the processor was left to others last time [ns] */
	cn_ns alone_at;  /**< when that ends [ns] */
};

/** Says that there was work: the next wait begins anew. @role any */
static inline void cn_linger_worked(struct cn_linger *l)
{
	l->since = 0;
}

/**
 * A turn without work: yields, or says that it is time to sleep.
 *
 * @param l     state
 * @param now   [ns]
 * @param limit how long to wait since the last work [ns]; 0: not at all
 * @return true: look again; false: sleep
 * @role any
 */
CN_MUST_CHECK bool cn_linger_turn(struct cn_linger *l, cn_ns now, cn_ns limit);

/** The first half of cn_linger_turn(): decides. @return as there. @role any */
CN_MUST_CHECK bool cn_linger_continues(struct cn_linger *l, cn_ns now, cn_ns limit);

/** The second half: yields, and counts the time since `now` as the yield's. @return nothing.
 * @role any */
void cn_linger_yield(struct cn_linger *l, cn_ns now);

/**
 * Notes a yield. Called by cn_linger_yield(), and by a test.
 *
 * @param l    state
 * @param from when it began [ns]
 * @param to   when it came back [ns]
 * @return nothing
 * @role any
 */
void cn_linger_yielded(struct cn_linger *l, cn_ns from, cn_ns to);

#endif
