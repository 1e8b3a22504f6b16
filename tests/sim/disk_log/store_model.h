/* SPDX-License-Identifier: BSD-3-Clause */
/* A store on the simulated disk beside a model of it: what the plays of sim_store are made of. */
#ifndef CN_STORE_MODEL_H
#define CN_STORE_MODEL_H

#include "ipc-shm/replication/disk_log/format.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/rng.h"
#include "tests/sim/seeds.h"

#include <setjmp.h>

#define SEGMENT_LEN (8 * CN_FS_BLOCK)
#define INDEX_MAX   2048u
#define BUFFER_LEN  (64u << 10)

struct model {
	uint64_t promise;
	struct cn_log_point snapshot;
	uint64_t last;
	uint32_t voters; /**< their number */
};

enum fault {
	CRASH,
	FULL,
	NO_OVERWRITES,
	NO_DESCRIPTORS,
	FAILED_SYNC,
	DAMAGE,
	ZEROS,
	STALE_FILE,
	N_FAULTS
};
enum ending { POWER_FAILURE, KILL, LOST_CACHE, CLEAN_STOP, N_ENDINGS };

struct run {
	const char *play;
	struct cn_rng rng;
	struct cn_simfs *disk;
	struct cn_store *store;
	bool no_sync;
	bool was_unsynced; /**< no store with syncs has loaded since one without */
	bool may_be_marked;
	bool must_be_marked;
	bool is_damaged;  /**< the files may have damage that nobody has met yet */
	bool is_full;     /**< or short of descriptors */
	uint64_t refused; /**< the last chain of a batch whose write has met a shortage */
	/** The log's end at the last loss of unsynced pages: holes may lie up to this index. */
	uint64_t lost_up_to;
	struct model stored;
	struct model wanted; /**< if the open request succeeds */
	struct cn_log_point points[INDEX_MAX];
	uint32_t voters[INDEX_MAX]; /**< in force at each entry */
	struct cn_store_request request;
	uint64_t buffer[BUFFER_LEN / 8];
};

extern struct cn_check *violations;
extern jmp_buf seed_end;
extern uint64_t n_reuses; /**< of segments, in the runs that have ended */

/** A violation abandons the seed and its memory: the model no longer describes the store. */
void expect(const struct run *run, bool holds, const char *predicate, const char *what);
uint64_t below(struct run *run, uint64_t n);
/** Executes a request. If it succeeds, the wanted model is the stored one. */
bool execute(struct run *run, struct cn_store_request request);
void promise(struct run *run);
void append(struct run *run);
/** Of an own entry, or received: of an entry that this log lacks or has otherwise. */
void take_snapshot(struct run *run);
void read_log(struct run *run);
void check(struct run *run);
/** Makes one random request. False if the store has to be loaded again. */
bool step(struct run *run);
/** Loads, and compares with the model. False if a crash has interrupted that. */
bool load(struct run *run);
void stop(struct run *run, enum ending ending);
struct run *begin(const char *play, uint64_t seed);
void end(struct run *run);
void inject(struct run *run, enum fault fault);
struct run *begin_with_log(const char *play, uint64_t seed, bool no_sync);
/** Loads, and leaves the judgement to the caller. */
struct cn_store_found inspect(struct run *run);

/* These three return false if the store has to be loaded again. */

/** Appends batches of which several fit a segment, with maintenance in between. */
bool fill_log(struct run *run, uint64_t n_batches);
/** Takes a snapshot of the last entry, and trims the log up to there. */
bool trim_all(struct run *run);
/** Fills segments, trims them, and goes on for a while, mostly in a reused one. */
bool cycle(struct run *run);

void finish_maintenance(struct run *run);

/** reuse_plays.c: those of this seed. @return the number of crash points that were tried */
uint64_t play_reuse(uint64_t seed);

#endif
