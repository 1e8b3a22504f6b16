/* SPDX-License-Identifier: BSD-3-Clause */
/* Slow readers of the simulator; see reader.h. */
#include "tests/sim/cluster/reader.h"

#include "ipc-shm/server/watermark.h"
#include "rings/base/bits.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"

/** Most that a slow reader reads in one step [bytes]. */
#define READ_MAX (48u * 1024u)

static bool set_backlog(struct cn_reader *r, uint32_t backlog)
{
	struct cn_trace_rec *rec;
	enum cn_lag before = r->lag;

	if (backlog == r->backlog) {
		return false;
	}
	r->backlog = backlog;
	r->lag = cn_watermark_lag(before, backlog, CN_READER_BOUND);
	rec = cn_trace_add(&r->node->sim->trace, CN_TR_BACKLOG, r->node->proc);
	rec->a = r->pid;
	rec->b = backlog;
	return r->lag != before;
}

bool cn_reader_step(struct cn_reader *r, struct cn_rng *rng)
{
	uint64_t roll = cn_rng_below(rng, 16);
	uint32_t bytes = (uint32_t)cn_rng_below(rng, READ_MAX);

	if (r->backlog == 0) {
		/* It starts near the watermark: sending megabytes to get there tests nothing. */
		return roll == 0 &&
		       set_backlog(r, (uint32_t)cn_watermark_high(CN_READER_BOUND) - bytes);
	}
	if (roll == 0) {
		return cn_reader_clear(r);
	}
	return roll >= 8 && set_backlog(r, r->backlog - CN_MIN(bytes, r->backlog));
}

bool cn_reader_event(struct cn_reader *r, uint32_t len)
{
	return r->backlog != 0 && set_backlog(r, r->backlog + len);
}

bool cn_reader_clear(struct cn_reader *r)
{
	return set_backlog(r, 0);
}
