/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replicas are members of a group that keep equal copies of a state. Include <coronet/coronet.h>
 * and link with -lcoronet. You say how to apply a write, and how to save and restore the state; the
 * library brings late, restarted and cut-off replicas up to date while the others keep working.
 *
 *	struct coronet_replica_config config = {
 *		.size = sizeof config, .replicas = 3, .directory = "/var/lib/orders", ...};
 *	coronet_join("orders", &group);
 *	coronet_replicate(group, &config);
 *	while (coronet_replica_poll(group, 10, NULL) == CS_OK)
 *		if (have_order() && coronet_replica_write(group, &order, len, &number) == CS_OK)
 *			remember_whom_to_answer(number);
 *
 * With a `directory` a replica is durable: a write that done() has reported with CS_OK is on the
 * disks of a majority, and survives any crashes, power failures and partitions, and the loss of a
 * minority's disks. Without one, it survives as long as a running replica holds it in memory, and
 * writes also need the ring's quorum. docs/replicas.md says exactly what survives what.
 * Durable replicas apply only their own writes: a message of a plain member of the group is counted
 * in `refused` and dropped, even if its sender sees it `confirmed`.
 *
 * The rules for threads and errors are those of coronet/group.h. Threads can share a replica under
 * one mutex, while one of them sleeps on coronet_fd() without it. coronet_leave() ends a replica.
 * A durable replica starts two threads for its disk, on the CPUs in CORONET_DISK_CPUS if it is set.
 */
#ifndef CORONET_REPLICA_H_DEFINED
#define CORONET_REPLICA_H_DEFINED

#include <coronet/group.h>
#include <coronet/replica_status.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CORONET_REPLICAS_MAX 32u     /**< most replicas of one group */
#define CORONET_WRITE_MAX    262144u /**< longest write [bytes] */
#define CORONET_CHUNK_MAX    65536u  /**< longest chunk of a snapshot [bytes] */

/** A change of the state. It and its data are valid during apply() only. */
struct coronet_write {
	const void *data; /**< [len] aligned to 8 */
	size_t len;
	struct coronet_member sender; /**< a replica; without a directory, any member */
	uint64_t index;               /**< 1 for the first write, and so on; durable: with gaps */
	uint64_t number;              /**< from coronet_replica_write() if it is ours, else 0 */
	/** Since 1970 [ns]; the same at every replica, and never decreasing. 0 unless durable. */
	uint64_t time_ns;
};

/**
 * Settings and callbacks; zero what you do not set. Callbacks run inside coronet_replica_poll(),
 * and snapshot_end() also inside coronet_leave(). They may write, but not poll.
 */
struct coronet_replica_config {
	size_t size; /**< sizeof(struct coronet_replica_config) */
	/**
	 * How many replicas there are when all run; the same for all. Never run more. A durable
	 * group begins with so many; `coronet replica add` and `remove` change it later.
	 */
	uint32_t replicas;
	/**
	 * Lets a new group start with a majority of such replicas; otherwise it starts when all are
	 * there. Never set it for a restart: an empty state could then replace the real one.
	 * Not with a `directory`.
	 */
	bool bootstrap;
	/**
	 * Room for the writes that arrive while this replica loads a snapshot [bytes]; 0: 64 MiB.
	 * At least 1 MiB for each of `replicas`. A write takes its length and up to 23 bytes. Once
	 * about half is used, the replicas' writes are slowed down so that the rest lasts. If other
	 * members' messages overflow it, the transfer starts again. Durable: not used.
	 */
	size_t backlog;
	/** A transfer that makes no progress for so long is given up [ms]; 0: 10,000. */
	uint32_t timeout_ms;
	void *context; /**< the first argument of every callback */

	/** Changes the state, as a function of the state and the write's data and sender alone. */
	void (*apply)(void *context, const struct coronet_write *write);
	/**
	 * Optional. The outcome of each own write, once and in order. CS_OK, after its apply(): it
	 * may be acknowledged. CS_ERR_FAILED_OPERATION: this replica lost the majority (durable:
	 * had to load a snapshot), and the write may survive or not; the state shows which when the
	 * replica is ready again. A durable replica's writes stay open while it has no majority.
	 * Writes that are open at coronet_leave(), or at a final error of a poll such as
	 * CS_ERR_LIBRARY, get no call. They too may survive or not.
	 */
	void (*done)(void *context, uint64_t number, cs_error_t result);

	/**
	 * Fixes the present state as a snapshot; there is one at a time. apply() goes on while it
	 * is read and must not alter it: copy a small state here, and a large one on write.
	 * Returns false if it cannot; another replica is then asked.
	 */
	bool (*snapshot_begin)(void *context);
	/**
	 * Puts the next chunk, of up to CORONET_CHUNK_MAX bytes, into buf, which is aligned to 8.
	 * Returns its length; 0 at the end; negative to give the transfer up.
	 */
	long (*snapshot_read)(void *context, void *buf);
	/** Releases the snapshot, whether or not all of it was read. */
	void (*snapshot_end)(void *context);

	/**
	 * Empties the state, because a snapshot follows, from a donor or from the directory. It is
	 * called again if that one is given up. There is no apply() until it is complete.
	 */
	void (*restore_begin)(void *context);
	/**
	 * Adds one chunk, exactly as snapshot_read() made it, aligned to 8. Returns false if it is
	 * not valid; the transfer then starts again (durable: after up to 8 s).
	 */
	bool (*restore_chunk)(void *context, const void *data, size_t len);
	/** Optional. The snapshot is complete; apply() continues with the first write after it. */
	void (*restore_end)(void *context);

	/** Makes the replica durable. It is created if its parent exists, and locked. */
	const char *directory;
	/** Names a durable replica within its group; 0: as in the directory, else the node's id. */
	uint32_t id;
	/** Acknowledge without a sync; a majority's power failure can lose writes. No `own_state`.
	 */
	bool no_sync;
	/**
	 * The program keeps its state on disk itself, so no snapshots are taken but for other
	 * replicas, and the log is kept from the index given to coronet_replica_stored().
	 */
	bool own_state;
	/** Outlive the daemon's restart instead of ending with CS_ERR_LIBRARY. Durable: always. */
	bool rejoin;
	/**
	 * The state that the program starts with holds the writes up to here. With `own_state`,
	 * apply() gets the rest. Without a directory, a new group starts from the highest.
	 */
	uint64_t state_index;
	/** Log that is kept for replicas that return, and for replay [bytes]; 0: 64 MiB. */
	uint64_t retention;
	/** For coronet_replica_read(): the outcome of each read, once and in order. */
	void (*readable)(void *context, uint64_t number, cs_error_t result);
	/**
	 * Optional, for `coronet replica check` of durable replicas. Sets *digest to a hash of one
	 * part of the present state; equal parts must give equal hashes. A small state is all in
	 * part 0. A large one, which would hold up the poll, sets *next to the next higher part
	 * that is not empty; any part may be asked for. Both begin as 0. Returns false if it
	 * cannot.
	 */
	bool (*digest)(void *context, uint64_t part, uint64_t *digest, uint64_t *next);
	/**
	 * The most that a durable replica fetches while it catches up [bytes/s]; 0: what its link
	 * allows. At least 1,000,000. Below the group's rate of writes it may never arrive.
	 */
	uint64_t catch_up_rate;
};

/**
 * Makes this member a replica. Call it right after joining; from then on send and poll only with
 * the calls below: the others return CS_ERR_BAD_OPERATION. A new group starts from the present
 * state of one member. A durable replica starts empty, unless it has `own_state` or creates a
 * group.
 *
 * @param config copied
 * @return CS_OK; CS_ERR_INVALID_PARAM: a callback is missing, or a setting is out of range;
 *   CS_ERR_EXIST: it is a replica already; CS_ERR_BAD_OPERATION: it has polled an event, or
 *   has a claim open; CS_ERR_NO_MEMORY; CS_ERR_BUSY: the directory is in use; CS_ERR_ACCESS: it
 *   cannot be used; CS_ERR_NOT_SUPPORTED: the daemon is too old. See coronet_replica_explain()
 */
cs_error_t coronet_replicate(coronet_group_t group, const struct coronet_replica_config *config);

/**
 * Prepares an empty directory so that its replica begins a new durable group, from the state that
 * the program has at its next start. Only a group of one, or a state that is brought along, needs
 * this. Call it on an operator's command, never at each start: the disk might just be unmounted.
 * That replica is the only voter, whatever `replicas` is; `coronet replica add` adds the others.
 *
 * @param name of the group, as for coronet_join()
 * @return CS_OK; CS_ERR_EXIST: it holds a replica; CS_ERR_BUSY; CS_ERR_ACCESS: errno tells why
 */
cs_error_t coronet_replica_create(const char *name, const char *directory);

/**
 * Sends a write to all replicas. It changes the state when it comes back through apply(), here as
 * everywhere. Never waits.
 *
 * @param len    [bytes] 0 to CORONET_WRITE_MAX
 * @param number if not NULL, set to 1 for this replica's first write, and so on
 * @return CS_OK; CS_ERR_TRY_AGAIN: backpressure (512 KiB of own writes are under way, or
 *   4 MiB if durable; a loading replica's backlog is short), or the replica is not ready:
 *   poll, then try again; CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: not a replica
 */
cs_error_t coronet_replica_write(
	coronet_group_t group, const void *data, size_t len, uint64_t *number);

/**
 * Asks for a read that cannot be stale. When readable() reports CS_OK, the state holds every write
 * that any replica had acknowledged before this call. Touches no disk, and never waits.
 *
 * @param number if not NULL, set to 1 for this replica's first read, and so on
 * @return CS_OK; CS_ERR_TRY_AGAIN: not ready; CS_ERR_BAD_OPERATION: not durable, or no readable()
 */
cs_error_t coronet_replica_read(coronet_group_t group, uint64_t *number);

/**
 * With `own_state`: the program's state is synced up to this write, so the log before it may go. A
 * start with a lower `state_index`, as after an unfinished restore, may need another's snapshot.
 *
 * @return CS_OK; CS_ERR_INVALID_PARAM: not applied yet; CS_ERR_BAD_OPERATION: no `own_state`
 */
cs_error_t coronet_replica_stored(coronet_group_t group, uint64_t index);

/**
 * Handles what has arrived, runs the callbacks, and moves transfers on. In an event loop around
 * coronet_fd(), call it with timeout 0 until n is 0, and sleep for at most 100 ms. That
 * descriptor also covers the disk, and stays the same when the replica joins again.
 *
 * @param timeout_ms how long it may sleep if nothing has arrived; negative: as long as it likes
 * @param n          if not NULL, set to the number of events handled
 * @return CS_OK, also after a timeout or a signal; CS_ERR_BAD_OPERATION: not a replica, or called
 *   from a callback. These are final, so leave the group: CS_ERR_INVALID_PARAM: the running
 *   replicas have another value of `replicas`; CS_ERR_NO_SPACE: that many run already;
 *   CS_ERR_EXIST: its id is in use; CS_ERR_ACCESS: the disk has failed, or has another history
 */
cs_error_t coronet_replica_poll(coronet_group_t group, int timeout_ms, size_t *n);

/* In C++, a function with the name of a struct hides that struct's constructor. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
/**
 * Tells where the replica stood after its last poll. Only a poll reports that the daemon is gone.
 * Within restore_end(), `index` is the snapshot's.
 *
 * @return CS_OK; CS_ERR_BAD_OPERATION: not a replica
 */
cs_error_t coronet_replica_status(coronet_group_t group, struct coronet_replica_status *status);
#pragma GCC diagnostic pop

/**
 * Says in a sentence, for a log, why the replica waits or has ended, or why coronet_replicate()
 * failed: which file or replicas, and what to do. A ready replica warns here of a slow disk, a
 * failing callback or a wrong clock.
 *
 * @return never NULL; empty if all is well. Valid until the next call on this handle
 */
const char *coronet_replica_explain(coronet_group_t group);

#ifdef __cplusplus
}
#endif

#endif
