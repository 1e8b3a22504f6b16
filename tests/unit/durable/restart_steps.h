/* SPDX-License-Identifier: BSD-3-Clause */
/* Steps of the plays that restart replicas and daemons, or begin with a created group. */
#ifndef CN_DURABLE_RESTART_STEPS_H
#define CN_DURABLE_RESTART_STEPS_H

#include "tests/unit/durable/steps.h"

static inline void restart_daemons(void)
{
	bed.kept = (struct cn_replica_report){0};
}

static inline void restart(struct cn_bed_replica *r)
{
	cn_bed_stop(r);
	start(r);
}

static inline struct cn_simfs *back_up(struct cn_bed_replica *r)
{
	struct cn_simfs *backup;

	cn_bed_stop(r);
	backup = cn_bed_back_up(r);
	start(r);
	return backup;
}

/** A created group of A alone, with one write, that takes no snapshots. */
static inline void create(void)
{
	cn_bed_create(a, 1);
	start(a);
	write_some(a, 1, 8);
}

static inline void add_b_and_c(void)
{
	start(b);
	start(c);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	assert_int_equal(request(CN_DURABLE_ADD, 3), CN_DURABLE_DONE);
}

#endif
