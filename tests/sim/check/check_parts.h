/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of cn_check_order() and cn_check_cpg(), which are too long for one file. Only those and
 * tests call them.
 */
#ifndef CN_CHECK_PARTS_H
#define CN_CHECK_PARTS_H

#include "tests/sim/check/check.h"
#include "tests/sim/check/spans.h"

/** X1, X2: configurations. */
void cn_check_confs(const struct cn_spans *s, struct cn_check *ret);

/** X3, X5, X6: what is delivered of the frames of a ring, and in which configuration. */
void cn_check_prefix(const struct cn_spans *s, struct cn_check *ret);

/** X4, X7, X8, X9, P1 to P7: tokens and frames. */
void cn_check_token(
	const struct cn_trace *t, const struct cn_check_limits *limits, struct cn_check *ret);

/** X10: no client misses a message of a sender that, as far as it was told, has been there all the
 * time. O(records). */
void cn_check_missing(const struct cn_trace *t, struct cn_check *ret);

#endif
