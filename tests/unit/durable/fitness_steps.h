/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps that the plays with replicas that differ share. */
#ifndef CN_DURABLE_FITNESS_STEPS_H
#define CN_DURABLE_FITNESS_STEPS_H

#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/service_steps.h"

#define COMPARED CN_SEC(2)

static struct cn_bed_replica *const e = &bed.replicas[4];

static inline void begin_with_five(void)
{
	cn_bed_service_open(5);
	start(d);
	start(e);
	start_all();
	connect_to(x, c, CONFIG(.name = "x"));
}

static inline void restart(struct cn_bed_replica *r)
{
	cn_bed_stop(r);
	start(r);
	cn_bed_serve(COMPARED);
}

/** Has each replica take a snapshot, and trim its log. */
static inline void take_snapshots(void)
{
	write_some(a, 40, 4000);
	cn_bed_serve(COMPARED);
}

static inline void make_odd(struct cn_bed_replica *r)
{
	r->odd_reply = 1;
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_int_equal(cn_bed_status(r).replies.verdict, CN_REPLIES_DIFFER);
}

static inline void tell(const struct cn_bed_replica *r, enum cn_durable_difference difference)
{
	const uint64_t *group = a->d->log.state.group;
	const struct {
		struct cn_durable_header header;
		struct cn_durable_verdict verdict;
	} m = {{.magic = CN_DURABLE_MAGIC,
		       .kind = CN_DURABLE_VERDICTS,
		       .group = {group[0], group[1]}},
		{a->d->election.epoch, r->config.id, difference}};

	cn_bed_inject(&m, sizeof m);
	cn_bed_serve(MOMENT);
}

#endif
