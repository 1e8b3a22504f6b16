/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds the states of the failure detectors to a transcript.
 */
#ifndef CN_DETECTOR_NOTES_H
#define CN_DETECTOR_NOTES_H

#include "tests/sim/sim.h"

struct cn_detector;

/** Writes a line if the detector's state differs from its last line. */
void cn_detector_note(struct cn_sim *s, const struct cn_detector *d);

#endif
