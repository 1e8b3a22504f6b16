/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulated disk; see disk.h. As in the daemon, the latest write is repeated until it succeeds.
 */
#include "tests/sim/cluster/disk.h"

#include "rings/base/assert.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"

#include <stdlib.h>

/** Streams of random numbers: of the run, and of each start of each node from STREAM_DISKS on. */
#define STREAM_RUN   9000U
#define STREAM_DISKS 9001U

/** A write under way. */
struct write {
	struct cn_node *n;
	uint64_t ring_seq;
	uint32_t born; /**< the start of the node that it belongs to */
};

static void write_ends(void *env, uint64_t arg)
{
	struct write *w = env;
	struct cn_node *n = w->n;
	struct cn_disk *d = &n->disk;

	(void)arg;
	if (!n->up || n->born != w->born) {
		free(w);
		return;
	}
	d->failed = n->sim->now < d->fails_until;
	d->unreported = true;
	n->sim->cover.fault[CN_FAULT_BAD_DISK] += d->failed;
	if (!d->failed) {
		d->stored = CN_MAX(d->stored, w->ring_seq);
	}
	cn_node_wake(n, CN_PLANE_CONTROL);
	if (d->failed && w->ring_seq == d->wanted) {
		cn_sim_at(n->sim, n->sim->now + n->sim->opt.token, write_ends, w, 0);
	} else {
		free(w);
	}
}

bool cn_disk_fails_in_run(uint64_t seed)
{
	struct cn_rng rng = cn_rng_init(seed, STREAM_RUN);

	return cn_rng_chance(&rng, CN_PPM / 5);
}

void cn_disk_start(struct cn_node *n)
{
	struct cn_sim *s = n->sim;
	struct cn_disk *d = &n->disk;
	struct cn_trace_rec *start = &s->trace.rec.at[s->trace.rec.n - 1];

	cn_assert(start->kind == CN_TR_START);
	start->hash = d->stored;
	start->b = d->fails_until != 0 && d->stored < d->wanted;
	*d = (struct cn_disk){.stored = d->stored,
		.starts = d->starts + 1,
		.idle_at = s->now,
		.rng = cn_rng_init(
			s->opt.seed, STREAM_DISKS + n->born * CN_SIM_NODES_MAX + n->idx)};
}

void cn_disk_write(void *env, uint64_t ring_seq)
{
	struct cn_node *n = env;
	struct cn_sim *s = n->sim;
	struct cn_disk *d = &n->disk;
	struct write *w = malloc(sizeof *w);
	bool healed = s->opt.mode != CN_SIM_SAFETY && s->now >= s->opt.heal_at;
	cn_ns longest = healed ? s->opt.token / 50 : s->opt.disk_delay;

	cn_assert(w != NULL);
	/* Healing does not repair a disk that fails: the ring has to form all the same. */
	if ((s->opt.faults >> CN_FAULT_BAD_DISK & 1) != 0 && s->now >= d->fails_until &&
		cn_rng_chance(&d->rng, CN_PPM / 2)) {
		d->fails_until = cn_rng_chance(&d->rng, CN_PPM / 2)
					 ? CN_NEVER
					 : s->now + cn_rng_below(&d->rng, 4 * s->opt.fault_length);
	}
	s->cover.fault[CN_FAULT_SLOW_DISK] += longest > s->opt.token / 4;
	*w = (struct write){.n = n, .ring_seq = ring_seq, .born = n->born};
	d->wanted = ring_seq;
	d->idle_at = CN_MAX(d->idle_at, s->now) + CN_US(10) + cn_rng_below(&n->rng, longest + 1);
	cn_sim_at(s, d->idle_at, write_ends, w, 0);
}

void cn_disk_report(struct cn_node *n, cn_ns now)
{
	struct cn_disk *d = &n->disk;

	if (!d->unreported) {
		return;
	}
	d->unreported = false;
	if (d->failed) {
		cn_effects_persist_failed(n->effects, d->starts, now);
	} else {
		/* A higher number is a damaged one of an earlier start, which was not believed. */
		cn_effects_persisted(n->effects, CN_MIN(d->stored, d->wanted), now);
	}
}
