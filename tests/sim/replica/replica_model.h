/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The application of simulated replicas, and the predicates on it. Its state is the list of all
 * writes that it has applied, so any loss, repetition or reordering shows.
 *
 *   R1  a replica applies each write once, and all that see it confirmed have the same state there
 *   R2  an acknowledged write survives the crash of any minority, and stays in the history while a
 *       running replica holds it
 *   R3  once faults have ended, all replicas are ready and equal, and each write has an outcome
 *   R4  a donor keeps to its window; without faults no backlog overflows
 *   R5  a replica drops its state only when a donor's snapshot arrives
 */
#ifndef CN_REPLICA_MODEL_H
#define CN_REPLICA_MODEL_H

#include "ipc-shm/replication/memory/replica.h"
#include "tests/sim/sim.h"

/** Most replicas of a run. */
#define CN_MODEL_REPLICAS_MAX 5u
/** Most writes of a run; their ids are 1 to this. */
#define CN_MODEL_WRITES_MAX 600u
/** Entries of an initial state, which is different for each process. */
#define CN_MODEL_INITIAL 40u

/** X(name, text): what a swarm must have seen. */
#define CN_MODEL_MARKS(X)                                               \
	X(ACKED, "writes acknowledged")                                 \
	X(UNKNOWN, "writes of unknown outcome")                         \
	X(LOADED, "snapshots loaded")                                   \
	X(REPLAYED, "writes applied from a backlog")                    \
	X(TAKEOVER, "transfers that another snapshot replaced")         \
	X(REPLACED, "states with writes that were replaced")            \
	X(SEVERAL, "transfers that began during another")               \
	X(VIEW_IN_TRANSFER, "joins and merges during a transfer")       \
	X(HELD, "writes refused for a full backlog")                    \
	X(ALL_HOLDERS_DIED, "crashes of the last replica with a write") \
	X(DETACHED, "replicas that outlived their daemon")              \
	X(STAGED, "snapshots that were staged")                         \
	X(CONVERGED, "runs that ended with all replicas equal")

#define CN_MODEL_MARK(name, text) CN_MODEL_##name,
enum cn_model_mark { CN_MODEL_MARKS(CN_MODEL_MARK) CN_MODEL_N_MARKS };

struct cn_model_state {
	uint32_t n;
	uint32_t ids[CN_MODEL_INITIAL + CN_MODEL_WRITES_MAX];
};

struct cn_model;

/** The application in one process. */
struct cn_model_app {
	struct cn_model *model;
	uint32_t pid; /**< 0: no process */
	bool complete;
	struct cn_model_state state;
	const struct coronet_event *event; /**< being handled, or NULL */
	bool has_snapshot;
	uint32_t snapshot_n, snapshot_at; /**< the state only grows, so a snapshot is a length */
	uint64_t n_written, n_done;
	uint32_t own_end[CN_MODEL_WRITES_MAX + 1]; /**< by number: the state's length after it */
};

struct cn_model {
	struct cn_sim *sim;
	struct cn_rng rng;
	uint32_t n_apps;
	struct cn_model_app apps[CN_MODEL_REPLICAS_MAX];
	struct cn_model_state acked;                    /**< what must survive */
	uint64_t confirmed_as[CN_MODEL_WRITES_MAX + 1]; /**< by id: hash of the state after it */
	uint32_t n_crashes; /**< of processes and daemons, since all replicas were last current */
	uint64_t marks[CN_MODEL_N_MARKS];
};

/** A process starts; fills in the callbacks and their context. */
void cn_model_start(struct cn_model_app *a, uint32_t pid, struct coronet_replica_config *config);

/** The process is gone, and its state with it. */
void cn_model_crash(struct cn_model_app *a);

/** The process has lost its daemon, and the events that it had not read. */
void cn_model_detach(struct cn_model_app *a);

/** Every replica is ready: forgets the crashes so far if each holds what must survive. */
void cn_model_all_ready(struct cn_model *m);

/** Checks R2 and R3 at the end of a run in which all replicas are ready. */
void cn_model_check_end(struct cn_model *m);

#endif
