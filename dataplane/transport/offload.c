/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The pauses of segmentation offload; see offload.h.
 */
#include "dataplane/transport/offload.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

static void pause_until(struct cn_offload *o, cn_ns resume_at)
{
	cn_assert(o->state != CN_OFFLOAD_OFF);
	o->state = CN_OFFLOAD_PAUSED;
	o->resume_at = resume_at;
	o->n_batches = 0;
}

void cn_offload_refused(struct cn_offload *o, cn_ns now)
{
	o->pause_ns = 0;
	pause_until(o, now + CN_OFFLOAD_PAUSE_MIN);
}

bool cn_offload_stalled(struct cn_offload *o, cn_ns now)
{
	/* Late in a pause, a stall shows that single datagrams are lost too. */
	if (o->state == CN_OFFLOAD_PAUSED && now + o->pause_ns / 2 >= o->resume_at) {
		o->pause_ns = 0;
	}
	if (o->state != CN_OFFLOAD_ON || o->n_batches == 0) {
		return false;
	}
	o->pause_ns = o->n_batches < CN_OFFLOAD_PROVEN ? o->pause_ns * CN_OFFLOAD_PAUSE_FACTOR : 0;
	o->pause_ns = CN_MIN(CN_MAX(o->pause_ns, CN_OFFLOAD_PAUSE_MIN), CN_OFFLOAD_PAUSE_MAX);
	pause_until(o, now + o->pause_ns);
	return true;
}

void cn_offload_on_time(struct cn_offload *o, cn_ns now)
{
	if (o->state == CN_OFFLOAD_PAUSED && now >= o->resume_at) {
		o->state = CN_OFFLOAD_ON;
	}
}
