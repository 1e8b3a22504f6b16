/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time slice of a thread at normal priority; Linux before 6.12 ignores the request. A thread
 * with a short slice runs sooner when it is woken. But a yield costs a thread the rest of its
 * slice, so a thread that yields with a short one takes many turns for each turn of a client that
 * yields with the default.
 */
#ifndef CN_SLICE_H
#define CN_SLICE_H

enum cn_slice {
	CN_SLICE_DEFAULT, /**< the kernel's: for a thread that yields */
	CN_SLICE_SHORT    /**< the shortest that the kernel grants: for a thread that sleeps */
};

/**
 * Asks for a slice for the calling thread. A thread of another policy than SCHED_OTHER, or one that
 * is refused, stays as it is.
 *
 * @return nothing
 * @role any
 */
void cn_slice_ask(enum cn_slice slice);

#endif
