/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether the poll core hangs; see stall_detect.h.
 */
#include "controlplane/host/health/stall_detect.h"

bool cn_pulse_look(struct cn_pulse *p, cn_ns published)
{
	if (published != p->seen) {
		p->seen = published;
		p->n_silent = 0;
		return false;
	}
	p->n_silent++;
	return p->n_silent >= CN_PULSE_LOOKS;
}
