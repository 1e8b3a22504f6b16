/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Three or five replicas whose snapshot_begin() takes 300 ms, under a steady load, through many
 * rounds of snapshots. The state may grow, and the disks may have just the manual's room. Replicas
 * restart, stay away, are refilled, and take snapshots on request. Sizes are those of libcoronet,
 * with 4 KiB for each MiB.
 *
 * W9: a serving replica begins no unasked snapshot within two such holds of another's, so that no
 * write waits for both. A hold ends with its process. Snapshots that a lack of room forces take no
 * turns.
 */
#include "tests/sim/load/snapshot_turns.h"

#include "ipc-shm/replication/consensus/parts.h"
#include "tests/sim/rng.h"
#include "tests/unit/durable/bed.h"

#include <stdio.h>

#define MIB      ((uint64_t)4096)
#define HOLD     CN_MS(300)
#define STEP     CN_MS(100)
#define N_PHASES 8u

enum fault { NO_FAULT, RESTART, RESTART_ALL, ABSENCE, REFILL, REQUEST, N_FAULTS };

static struct {
	struct cn_rng rng;
	struct cn_check *check;
	bool verbose;
	uint32_t n_replicas;
	uint64_t state_len, write_len;
	uint64_t growth; /**< the state gains one part in so many of each write */
	uint32_t n_snapshots[CN_BED_REPLICAS];
	const struct cn_bed_replica *last; /**< that has begun an unasked snapshot, */
	cn_ns last_at;                     /**< and when */
	uint64_t n_judged;
	uint64_t n_faults;
} run;

static uint64_t below(uint64_t n)
{
	return cn_rng_below(&run.rng, n);
}

/** The disk has no room for a round of `log_min`, or the log that is kept for a peer takes it. */
static bool is_forced(const struct cn_durable *d)
{
	const uint64_t own_len = d->log.snapshot_len + cn_durable_applied_log_len(d);

	return cn_durable_room_is_short(d) &&
	       (cn_durable_room_round_len(d) < bed.limits.log_min ||
		       d->log.disk_len > own_len + 3 * (uint64_t)bed.segment_len);
}

static void judge(const struct cn_bed_replica *r)
{
	if (run.verbose) {
		printf("%7lu ms: replica %u begins a snapshot at %lu, after %lu of %lu MiB%s\n",
			bed.now / CN_MS(1), r->config.id, r->d->apply.point.index,
			cn_durable_applied_log_len(r->d) / MIB,
			cn_durable_snapshot_round_len(r->d) / MIB,
			cn_durable_room_is_short(r->d) ? ", for room" : "");
	}
	if (run.last != NULL && run.last != r && bed.now < run.last_at + 2 * HOLD &&
		!cn_check_has(run.check, "W9")) {
		cn_check_fail(run.check, "W9", CN_TRACE_NONE,
			"replicas %u and %u begin snapshots within %lu ms", run.last->config.id,
			r->config.id, (bed.now - run.last_at) / CN_MS(1));
	}
	run.last = r;
	run.last_at = bed.now;
	run.n_judged++;
}

static void after_turn(struct cn_bed_replica *r)
{
	const struct cn_durable *d = r->d;
	uint32_t *n_seen = &run.n_snapshots[r - bed.replicas];

	if (*n_seen != r->n_snapshots && d->snapshot.file != CN_FILE_NONE &&
		!cn_durable_snapshot_is_requested(d) && !is_forced(d) &&
		cn_durable_reason(d) == CORONET_REASON_NONE) {
		judge(r);
	}
	*n_seen = r->n_snapshots;
	if (d->snapshot.reader == CN_READER_NONE) {
		r->n_copies = (uint32_t)(CN_MIN(r->n_applied * run.write_len / run.growth,
						 run.state_len) /
					 r->chunk_len);
	}
}

static void begin(void)
{
	const bool is_tight = below(2) != 0;

	run.n_replicas = below(4) != 0 ? 3 : 5;
	run.state_len = (10 + below(300)) * MIB;
	run.write_len = 2500 + below(1400);
	run.growth = 1 + below(8);
	cn_bed_datagram_max = below(4) != 0 ? CN_BED_DATAGRAM : 0;
	cn_bed_open(run.n_replicas);
	bed.segment_len = 16 * MIB;
	bed.limits.log_min = 64 * MIB;
	bed.limits.batch = MIB;
	bed.after_turn = after_turn;
	for (struct cn_bed_replica *r = bed.replicas; r < bed.replicas + run.n_replicas; r++) {
		r->config.retention = 1;
		r->config.service = true; /* only a replica with a port spends time */
		r->chunk_len = 4 * MIB;
		r->snapshot_cost = HOLD;
		r->disk_delay = CN_US(100) + below(CN_US(500));
		cn_simfs_set_capacity(r->fs, is_tight ? 3 * run.state_len + 200 * MIB : 1u << 30);
		cn_bed_start(r);
	}
	cn_bed_run(CN_SEC(1));
}

/** The writes go to any replica that takes them, at about 10 MiB a second. */
static void load(uint64_t len)
{
	static const uint8_t data[MIB];

	for (uint64_t n = len / run.write_len; n != 0; n--) {
		const struct cn_bed_replica *r = &bed.replicas[below(run.n_replicas)];
		const cs_error_t err =
			r->d != NULL ? cn_durable_write(r->d, data, run.write_len, NULL) : CS_OK;

		cn_assert(err == CS_OK || err == CS_ERR_TRY_AGAIN);
		cn_bed_run(STEP);
	}
}

static void request_snapshots(uint64_t nonce)
{
	const struct cn_durable_request request = {CN_DURABLE_SNAPSHOT, 0, nonce};
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	cn_bed_inject(buf, cn_durable_request_encode(&request, buf));
	cn_bed_run(CN_SEC(1));
}

static void strike(enum fault fault)
{
	struct cn_bed_replica *victim = &bed.replicas[below(run.n_replicas)];

	if (run.verbose) {
		printf("%7lu ms: fault %d at replica %u\n", bed.now / CN_MS(1), fault,
			victim->config.id);
	}
	run.n_faults += fault != NO_FAULT;
	if (fault == REQUEST) {
		request_snapshots(run.n_faults);
	}
	for (struct cn_bed_replica *r = bed.replicas; r < bed.replicas + run.n_replicas; r++) {
		if (fault == RESTART_ALL ||
			(r == victim && fault != NO_FAULT && fault != REQUEST)) {
			cn_bed_stop(r);
			run.last = run.last == r ? NULL : run.last;
			load(fault == ABSENCE ? below(128 * MIB) : 0);
			if (fault == REFILL) {
				cn_simfs_replace(r->fs);
			}
			cn_bed_start(r);
		}
	}
}

uint64_t cn_snapshot_turns_run(uint64_t seed, bool verbose, struct cn_check *check)
{
	memset(&run, 0, sizeof run);
	run.rng = cn_rng_init(seed, 42);
	run.check = check;
	run.verbose = verbose;
	begin();
	for (uint32_t i = 0; i < N_PHASES && check->n == 0; i++) {
		load(32 * MIB + below(160 * MIB));
		strike((enum fault)below(N_FAULTS));
	}
	load(CN_MAX(run.state_len, 64 * MIB));
	cn_bed_close();
	return run.n_judged;
}
