/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The lines of `coronet top` about the members.
 */
#ifndef CN_TOP_MEMBERS_H
#define CN_TOP_MEMBERS_H

#include "apps/coronet/status/fold.h"
#include "dataplane/core/senders.h"

#include <stdio.h>

/**
 * Prints what each member has sent between two samples. Folded, it has the busiest members first,
 * one line for all others, and the nodes that are missing or have a fault.
 *
 * @param ns the time between the samples
 * @role any
 */
void cn_top_members_print(const struct cn_status *s, enum cn_detail detail,
	const struct cn_senders *from, const struct cn_senders *to, uint64_t ns, FILE *out);

#endif
