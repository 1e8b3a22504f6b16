/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds each change of a failure detector's state to the transcript, as in
 *
 *     detector: agreed, unbacked, 1: heard lossy waived, 3: heard accepted chosen proposed
 *
 * The program must be linked with --wrap=cn_detector_check.
 */
#ifndef CN_DETECTOR_NOTES_H
#define CN_DETECTOR_NOTES_H

#include "tests/sim/sim.h"

/** Takes notes from now on. @param sim where the running simulation is found */
void cn_detector_notes_begin(struct cn_sim *const *sim);

#endif
