/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Membership packets as text, for transcripts that show every packet; written when they are sent.
 * The checkers do not look at them.
 */
#ifndef CN_PACKETS_H
#define CN_PACKETS_H

#include "tests/sim/check/trace.h"

#include <stdint.h>

/** Adds a record for a JOIN, commit token, merge detect or hold cancel; for nothing else. */
void cn_packets_note(struct cn_trace *t, uint32_t proc, const uint8_t *data, uint32_t len);

#endif
