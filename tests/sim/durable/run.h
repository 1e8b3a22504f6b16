/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Durable replicas in the simulator: the real protocol and store, above the real ring and a
 * simulated disk. Each node has one replica, whose process outlives its daemon.
 *
 *   run.c      what a seed means, and the life of a process
 *   ending.c   the end of a run: all replicas come back, and are compared
 *   operator.c `coronet replica recover`, and the predicate on `coronet ok-to-stop`
 *   reports.c  the replicas' reports, and what nodes remember of them
 *   link.c     stands in for libcoronet's group: events, sending, progress records
 *   datagrams.c direct datagrams, and the predicate on the pace of a majority
 *   disk.c     executes the store's requests, after a delay
 *   program.c  the replicated program, and the predicates on what it sees
 *   admin.c    changes of the set, and the predicate on them
 *   hand_over.c `coronet replica hand-over`, and the predicate on it
 *   compare.c  `coronet replica check`, and the predicate on its verdicts
 *   faulty.c   programs with faulty replies, and the predicate on the guards
 *   small_disks.c the same predicate with too little room for a snapshot
 *   shortages.c shortages of disk space that pass, and the predicates on them
 *   record.c   the daemons' record of the group, and the predicate on it
 *   strikes.c  faults of processes, power and disks
 *
 * D1: no acknowledged write is lost. D2: all replicas apply the same write, with the same time, at
 * an index, and number entries only in a regular configuration. D3: a write is applied once, and in
 * its writer's order. D4: no read is stale. D5: a sound majority makes progress. D6: the set
 * changes by the rules. D7: nobody is marked, refused or rolled back without a cause. D8: each
 * answer rests on a stored promise of its own, and an unmarked one has all that its replica has
 * ever applied. D9: a stop that `ok-to-stop` allows leaves a group that writes. D10: one wrong
 * clock does not move the log's time. D11: slow disks cause no elections. D12: no second group
 * begins. D13: a check names the replica that differs, and no other. D14: while the sequencer and a
 * majority are sound and reach each other, commits go on, whatever the other nodes do. D15: within
 * the program's limit, a trim spares what another voter lacks. D16: with own_state, no received
 * snapshot stays beside a state that is stored. D17: no peer or mirror gets the state of a replica
 * that is known to differ. D18: only a faulty replica is barred, and once the faults have ended, a
 * majority that has every write serves. D19: a shortage of disk space that is over stops no log.
 * D20: in a shortage, a log stops only at the limits in the manual, with or without a restart.
 * D21: a snapshot that has filled a disk is not soon tried again with the same state and room.
 * D22: empty replicas begin no group while the daemons' record of it exists.
 * D23: a sound voter that an administrator names becomes the sequencer, and stays so beside a
 * writer.
 */
#ifndef CN_SIM_DURABLE_RUN_H
#define CN_SIM_DURABLE_RUN_H

#include "ipc-shm/replication/consensus/parts.h"
#include "ipc-shm/replication/disk_log/store.h"
#include "rings/base/list.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/durable/marks.h"
#include "tests/sim/sim.h"

#define SLOTS_MAX 5u
/** Members of a view: besides the replicas, dead processes whose leave is still to come. */
#define VIEW_MAX     64u
#define DATAGRAM_MAX 900u
#define SEGMENT_LEN  32768ul
/** Sends that find the queue full [ppm]. */
#define QUEUE_FULL_PPM 10000u
/** Until all replicas agree, at most [token timeouts]. */
#define SETTLE_TOKENS 300u
/** A snapshot with run.has_ballast: its chunks, and their length [bytes]. */
#define BALLAST_CHUNKS    1024u
#define BALLAST_CHUNK_LEN 400ul
/** Of a wrong clock. */
#define CLOCK_ERROR ((int64_t)CN_SEC(8 * 3600))

enum strike {
	STRIKE_KILL,
	STRIKE_TEAR, /**< a kill or a power failure within a request to the store */
	STRIKE_POWER,
	STRIKE_BLACKOUT,
	STRIKE_PAUSE,
	STRIKE_DISCONNECT,
	STRIKE_ISOLATE,
	STRIKE_LOSE_DATAGRAMS,
	STRIKE_SLOW_DISK,
	STRIKE_FULL_DISK,
	STRIKE_CALLBACKS,
	STRIKE_LOSE_CACHE, /**< without a reboot */
	STRIKE_FAIL_SYNC,
	STRIKE_DAMAGE,
	STRIKE_REPLACE,
	N_STRIKES
};

/** The program's state: so many writes of the history. */
struct state {
	uint64_t count, index, hash;
	uint64_t epoch; /**< of the last write */
};

/** A write that some replica has taken. */
struct write {
	uint64_t writer, number;
	uint32_t ordinal; /**< its place in the history, from 1; 0: nobody has applied it */
};

/** A write of the history. */
struct fact {
	uint32_t id, version;
	uint64_t epoch, time_ns;
	struct state after;
};

/** How far the run was when a read was asked. */
struct read {
	uint64_t n_applied, n_records, n_restarts;
};

/** A node's replica, through all its processes. */
struct slot {
	struct cn_node *node;
	uint32_t idx;
	bool spare; /**< no founder; it starts once the group works */

	/* The process. */
	struct cn_durable *d; /**< NULL while there is none */
	uint64_t incarnation;
	cn_ns idle_until; /**< it is paused, or not started yet */
	cn_ns turn_at;
	cn_ns lag; /**< until it reads an event, at most */
	uint32_t write_ppm;
	uint64_t catch_up_rate; /**< of its next start [bytes/s]; 0: no limit */
	bool lacks_datagrams;
	bool was_marked;
	uint64_t checked_epoch; /**< whose history was compared with the run's */

	/* Its membership. */
	uint32_t pid;  /**< 0: none */
	uint32_t born; /**< the start of the daemon that it belongs to */
	bool regular;  /**< the node's configuration */
	bool told;     /**< the last boundary that was queued is a regular one */
	struct cn_list events;
	bool transitional; /**< the last configuration among the events that were read */
	uint32_t n_members;
	struct coronet_member members[VIEW_MAX]; /**< of the last view that was queued */
	uint64_t record[CN_DURABLE_RECORD_LEN / sizeof(uint64_t)];
	uint64_t record_serial;   /**< 0: there is no record */
	uint64_t last_serial;     /**< the same, but it outlives the membership */
	uint64_t seen[SLOTS_MAX]; /**< the serial of each slot's record that was queued here */
	bool underway[SLOTS_MAX]; /**< its record travels to that slot */
	uint64_t noted_serial;    /**< the replica's own for the record of `last_serial` */
	size_t datagram_max;      /**< by the events that were read */
	uint32_t loss_ppm;        /**< of the datagrams for it */

	/* Its reports. */
	uint64_t summary;
	cn_ns report_at, reported_at;
	struct cn_replica_report report; /**< the last that was delivered */
	struct cn_replica_report kept;   /**< by its node, */
	uint32_t kept_born;              /**< until that start of the daemon ends */
	int64_t clock_offset;

	/* Its disk. */
	struct cn_simfs *fs;
	struct cn_store *store;
	struct cn_store_request *requests[CN_DURABLE_REQUESTS_MAX];
	uint32_t n_submitted, n_executed, n_taken;
	cn_ns disk_delay, disk_slow_until;
	bool tear_power;             /**< the crash that is armed is a power failure */
	bool was_full;               /**< a request has ever met or seen a shortage */
	uint64_t n_snapshots_full;   /**< own ones that have met a full disk or quota */
	bool harmed;                 /**< its disk has ever had a fault that may mark it */
	bool suspect;                /**< and no repair has been seen since */
	uint64_t promised, answered; /**< the last epoch that it has stored, and answered */
	uint64_t owes;               /**< the highest index that it has ever applied */
	struct cn_log_point reached; /**< the latest entry that it has ever had */
	uint64_t appended; /**< the last index that it has added, maybe behind a truncation */
	struct cn_voters trim_voters; /**< that it knew when it asked for its last trim */

	/* Its program. */
	struct state state, saved, frozen;
	uint64_t saved_sessions; /**< the index of those that belong to `saved` */
	bool whole, snapshot_open;
	bool snapshot_has_ballast;
	bool was_faulty;     /**< its replies or its digest have been other than the majority's */
	bool must_be_barred; /**< this process is faulty, and has had the time to find that out */
	cn_ns fails_until;   /**< all its callbacks for snapshots */
	uint32_t n_chunks;   /**< of the open snapshot, read so far; or of a restore */
	uint32_t n_restored;
	uint64_t n_written, n_done, n_applied, n_reads, n_reads_done;
	uint64_t last_number; /**< the write that shows progress after the faults; 0: none yet */
	struct read reads[8]; /**< by number */
};

/** The hooks have no argument for it. */
struct run {
	struct cn_sim *sim;
	struct cn_rng rng;
	uint64_t *marks;
	bool verbose;

	uint32_t n_slots, n_founders;
	uint32_t replicas; /**< as configured */
	uint32_t spared;   /**< the founder whose directory is never emptied or damaged */
	bool has_reports;  /**< otherwise all of them are lost */
	bool grows; /**< the set only grows, spares could found a group, and nodes forget nothing */
	cn_ns sync_time; /**< that each request to a disk takes at least */
	struct cn_durable_limits limits;
	uint64_t retention;
	bool no_sync, own_state, created, resized;
	bool retains;     /**< the programs allow any log for absent voters */
	bool compares;    /**< `coronet replica check` runs */
	bool harsh;       /**< a majority's disks may be harmed */
	bool donor_hangs; /**< the first that is asked after the other faults, for good */
	uint32_t strikes; /**< bits of enum strike */
	uint32_t aimed_ppm, record_loss_ppm, burst, n_chunks;
	cn_ns strike_period;
	uint32_t plain_ppm, plain_ring_ppm; /**< of processes and of rings without datagrams */
	bool ring_stalls;                   /**< it takes no replica's message */

	uint64_t group[2]; /**< the id of the history; zero before its first write */
	bool recovered;
	bool is_recorded;       /**< the daemons' shared keys have the group */
	bool has_ballast;       /**< new snapshots are large */
	bool had_other_replies; /**< some program has made a reply that another did not */
	uint64_t n_restarts;    /**< of `history`, after reported losses */
	uint64_t first_epoch;   /**< of `history` */
	uint64_t n_before;      /**< writes before `history`; known once that has one */
	uint64_t n_incarnations, n_records;
	uint64_t n_replay_reads; /**< that have given a replica its next entries to apply */
	uint32_t n_acked;        /**< the ordinal of the latest write that was acknowledged */
	CN_TRACE_VEC(struct write) writes;
	CN_TRACE_VEC(struct fact) history;
	struct cn_durable_request request;
	struct slot slots[SLOTS_MAX];
};

extern struct run run;
/** The runs are those of service.h. */
extern bool has_service;

/** Reports each predicate once a run. */
#define VIOLATE(id, ...)                   \
	(cn_check_has(&run.sim->check, id) \
			? (void)0          \
			: cn_check_fail(&run.sim->check, id, CN_TRACE_NONE, __VA_ARGS__))

static inline bool chance(uint32_t ppm)
{
	return cn_rng_chance(&run.rng, ppm);
}

static inline uint64_t below(uint64_t n)
{
	return cn_rng_below(&run.rng, n);
}

static inline uint64_t true_time(void)
{
	return CN_SEC(1800000000) + run.sim->now;
}

static inline bool is_healed(void)
{
	return run.sim->now >= run.sim->opt.heal_at;
}

/** The replica is of a group that a recovery has replaced. */
static inline bool is_replaced(const struct slot *s)
{
	return run.recovered && !cn_durable_same_group(s->d->log.state.group, run.group);
}

#endif
