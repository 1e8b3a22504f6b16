/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X1 to X9: the parts put together.
 */
#include "tests/sim/check/check_parts.h"

void cn_check_order(
	const struct cn_trace *t, const struct cn_check_limits *limits, struct cn_check *ret)
{
	struct cn_check well_formed = {0}; /* cn_check_evs() reports these */
	struct cn_spans s;

	cn_spans_init(&s, t, &well_formed);
	cn_check_confs(&s, ret);
	cn_check_prefix(&s, ret);
	cn_spans_fini(&s);
	cn_check_token(t, limits, ret);
}
