/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Disks of the size that the manual asks for, and writers that send as fast as they may. The state
 * grows with the writes, up to its final size. One replica may be away or emptied for a while, or
 * all snapshots may fail. Sizes are those of libcoronet, with 4 KiB for each MiB.
 *
 * In runs with shortages, other files take any share of the disks at any time, and give it back.
 * Replicas restart meanwhile. Half of those runs have less room than the manual asks for.
 *
 * W6: writes go on, and all replicas get them. W7: without a shortage, no append meets a full disk.
 * W8: a passing shortage never becomes a lasting one.
 */
#include "tests/sim/load/finite_disks.h"

#include "ipc-shm/replication/consensus/parts.h"
#include "tests/sim/rng.h"
#include "tests/unit/durable/bed.h"

#include <stdio.h>

#define N_REPLICAS 3u
#define MIB        ((uint64_t)4096)
#define CHUNK_LEN  1024u
#define STEP       CN_MS(5)
/** Without any write done, at most. A failed snapshot is tried again within 8 s. */
#define STANDSTILL_MAX CN_SEC(30)
#define END            (bed.replicas + N_REPLICAS)

enum fault { NO_FAULT, ABSENT, EMPTIED, SNAPSHOTS_FAIL, N_FAULTS };

static struct {
	struct cn_rng rng;
	struct cn_check *check;
	bool verbose, has_shortages;
	bool is_tight; /**< the disks have one snapshot less than the manual's room */
	uint64_t state_len, room, write_len;
	enum fault fault;
	struct cn_bed_replica *victim;
} run;

static uint64_t below(uint64_t n)
{
	return cn_rng_below(&run.rng, n);
}

static void after_turn(struct cn_bed_replica *r)
{
	const struct cn_durable_io *io = &r->d->log.io;

	/* A snapshot keeps the length that the state had at its beginning. */
	if (r->d->snapshot.reader == CN_READER_NONE) {
		r->n_copies = (uint32_t)(CN_MIN(r->n_applied * run.write_len, run.state_len) /
					 r->chunk_len);
	}
	if (!io->open && io->request.op == CN_STORE_APPEND && io->request.result == CN_STORE_FULL &&
		!run.has_shortages && !cn_check_has(run.check, "W7")) {
		cn_check_fail(
			run.check, "W7", CN_TRACE_NONE, "the log has filled disk %u", r->config.id);
	}
}

static void begin(void)
{
	const uint64_t retention = below(2) != 0 ? 64 * MIB : 1;

	cn_bed_datagram_max = below(4) != 0 ? CN_BED_DATAGRAM : 0;
	cn_bed_open(N_REPLICAS);
	bed.segment_len = 16 * MIB;
	bed.limits.log_min = 64 * MIB;
	bed.limits.batch = MIB;
	bed.limits.window = 1u << 16;
	bed.limits.stream = 1u << 17;
	bed.limits.cache = bed.limits.sequenced = 1u << 19;
	bed.after_turn = after_turn;
	/* A smaller snapshot fits the manual's 200 MiB, whatever a shortage does. */
	run.state_len = ((run.has_shortages ? 150 : 20) + below(300)) * MIB;
	run.write_len = 1000 + below(3000);
	run.fault = (enum fault)below(N_FAULTS);
	run.victim = &bed.replicas[below(N_REPLICAS)];
	run.room = 3 * run.state_len + retention + 200 * MIB;
	run.is_tight = run.has_shortages && below(2) != 0;
	run.room -= run.is_tight ? run.state_len : 0;
	for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		r->config.retention = retention;
		r->chunk_len = run.has_shortages ? 4 * MIB : CHUNK_LEN;
		r->disk_delay = CN_US(200) + below(CN_MS(1));
		r->disk_is_serial = true;
		cn_simfs_set_capacity(r->fs, run.room);
		cn_bed_start(r);
	}
	cn_bed_run(CN_SEC(1));
}

static void set_fault(bool is_on)
{
	if (run.fault == SNAPSHOTS_FAIL) {
		for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
			r->refuses_snapshots = is_on;
		}
	} else if (run.fault != NO_FAULT && is_on) {
		cn_bed_stop(run.victim);
	} else if (run.fault != NO_FAULT) {
		if (run.fault == EMPTIED) {
			cn_simfs_replace(run.victim->fs);
		}
		cn_bed_start(run.victim);
	}
}

/** @return of the replica that is furthest behind, or of the one furthest ahead [bytes] */
static uint64_t applied_len(bool of_last)
{
	uint64_t n = of_last ? UINT64_MAX : 0;

	for (const struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		n = of_last ? CN_MIN(n, r->n_applied) : CN_MAX(n, r->n_applied);
	}
	return n * run.write_len;
}

static void transcribe(void)
{
	printf("%6lu ms:", bed.now / CN_MS(1));
	for (const struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		const struct cn_durable *d = r->d;

		if (d != NULL) {
			printf(" [why %u e%lu, %lu <= %lu <= %lu, %lu MiB, reader %u file %u]",
				cn_durable_reason(d), d->election.epoch,
				d->log.snapshot.point.index, d->apply.point.index,
				d->log.last.index, cn_simfs_used(r->fs) / MIB, d->snapshot.reader,
				d->snapshot.file);
		}
	}
	printf("\n");
}

/** Writes until so much is applied. @return false if nothing was for `patience` */
static bool write_until(uint64_t len, bool by_all, cn_ns patience)
{
	static const uint8_t data[MIB];
	cn_ns moved_at = bed.now;

	while (applied_len(by_all) < len && bed.now < moved_at + patience) {
		const uint64_t before = applied_len(by_all);

		for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
			while (r->d != NULL && applied_len(false) < len &&
				cn_durable_write(r->d, data, run.write_len, NULL) == CS_OK) {
			}
		}
		cn_bed_run(STEP);
		if (run.verbose && bed.now % CN_MS(50) < STEP) {
			transcribe();
		}
		moved_at = applied_len(by_all) != before ? bed.now : moved_at;
	}
	return applied_len(by_all) >= len;
}

static void play_fault(void)
{
	bool goes_on = write_until(below(run.room / 2), true, STANDSTILL_MAX);

	set_fault(true);
	goes_on &= write_until(applied_len(false) + run.room, false,
			   run.fault == SNAPSHOTS_FAIL ? CN_SEC(2) : STANDSTILL_MAX) ||
		   run.fault == SNAPSHOTS_FAIL;
	set_fault(false);
	if (!goes_on || !write_until(applied_len(false) + run.room / 2, true, STANDSTILL_MAX)) {
		cn_check_fail(run.check, "W6", CN_TRACE_NONE, "writes stand still at %lu bytes",
			applied_len(true));
	}
}

/** The log can take the most if the room that is left is just too little for a snapshot. */
static void take_room(void)
{
	const bool is_aimed = below(2) != 0;

	for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		const struct cn_durable_log *log = &r->d->log;
		const uint64_t left = is_aimed ? log->snapshot_len : below(2 * run.state_len);

		cn_simfs_set_capacity(r->fs, CN_MIN(log->disk_len + left + 1, run.room));
	}
	/* The writers go on before or after the replicas' next sample of the free space. */
	cn_bed_run(below(CN_SEC(2)));
}

static void restart_some(void)
{
	for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		if (below(4) == 0) {
			cn_bed_stop(r);
			cn_bed_start(r);
		}
	}
	cn_bed_run(CN_SEC(1));
}

static void play_shortage(void)
{
	/* A state that grows needs the manual's room, or a replica that is behind has too little.
	 */
	const uint64_t begins_at = (run.is_tight ? run.state_len : 0) + below(run.room);

	if (!write_until(begins_at, true, STANDSTILL_MAX)) {
		cn_check_fail(run.check, "W6", CN_TRACE_NONE, "writes stand still at the start");
		return;
	}
	for (uint64_t n = 1 + below(3); n != 0; n--) {
		take_room();
		(void)write_until(applied_len(false) + below(run.room), false, CN_SEC(2));
		restart_some();
	}
	for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		cn_simfs_set_capacity(r->fs, run.room);
	}
	/* So much log does not fit without a further snapshot. */
	if (!write_until(applied_len(false) + run.room - run.state_len, true, STANDSTILL_MAX)) {
		cn_check_fail(run.check, "W8", CN_TRACE_NONE,
			"the room is back, but writes stand still at %lu bytes", applied_len(true));
	}
}

uint64_t cn_finite_disks_run(
	uint64_t seed, bool has_shortages, bool verbose, struct cn_check *check)
{
	uint64_t n_snapshots = 0;

	run.rng = cn_rng_init(seed, 41);
	run.check = check;
	run.verbose = verbose;
	run.has_shortages = has_shortages;
	begin();
	if (verbose) {
		printf("state %lu, room %lu, fault %d\n", run.state_len, run.room,
			has_shortages ? -1 : (int)run.fault);
	}
	(has_shortages ? play_shortage : play_fault)();
	for (const struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		n_snapshots += r->d->counters.snapshots_taken;
	}
	cn_bed_close();
	return n_snapshots;
}
