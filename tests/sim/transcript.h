/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A run as text: one line per record, in order of time. docs/internals/testing.md says how to read
 * it.
 */
#ifndef CN_TRANSCRIPT_H
#define CN_TRANSCRIPT_H

#include "tests/sim/check/check.h"
#include "tests/sim/check/trace.h"

#include <stdbool.h>
#include <stdio.h>

/**
 * Prints a trace.
 *
 * @param first  record to begin with
 * @param frames every packet too, not only what the layers above see
 * @param check  its violations are shown in their places; or NULL
 */
void cn_transcript_print(const struct cn_trace *t, uint32_t first, bool frames,
	const struct cn_check *check, FILE *out);

/** Prints one line of it without a line feed. */
void cn_transcript_line(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out);

#endif
