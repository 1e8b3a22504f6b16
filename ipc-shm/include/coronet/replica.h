/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replicas are members of a group that keep equal copies of a state. Include <coronet/coronet.h>
 * and link with -lcoronet. You say how to apply a write, and how to save and restore the state; the
 * library brings late, restarted and cut-off replicas up to date while the others keep working.
 *
 *	struct coronet_replica_config config = {.size = sizeof config, .replicas = 3, ...};
 *	coronet_join("orders", &group);
 *	coronet_replicate(group, &config);
 *	while (coronet_replica_poll(group, 10, NULL) == CS_OK)
 *		if (have_order() && coronet_replica_write(group, &order, len, &number) == CS_OK)
 *			remember_whom_to_answer(number);
 *
 * A write that done() has reported with CS_OK survives every partition and merge, and every crash
 * as long as some running replica holds a state that contains it. The library stores nothing on
 * disk. Writes need the ring's quorum, and more than half of the replicas. A restarted replica
 * counts only once it has met such a majority, or all the others.
 *
 * The rules for threads and errors are those of coronet/group.h. coronet_leave() ends a replica.
 */
#ifndef CORONET_REPLICA_H_DEFINED
#define CORONET_REPLICA_H_DEFINED

#include <coronet/group.h>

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
	struct coronet_member sender; /**< a replica, or any other member of the group */
	uint64_t index;               /**< 1 for the first write of the history, and so on */
	uint64_t number;              /**< from coronet_replica_write() if it is ours, else 0 */
};

/**
 * Settings and callbacks; zero what you do not set. Callbacks run inside coronet_replica_poll(),
 * and snapshot_end() also inside coronet_leave(). They may write, but not poll.
 */
struct coronet_replica_config {
	size_t size; /**< sizeof(struct coronet_replica_config) */
	/** How many replicas there are when all run; the same for all. Never run more. */
	uint32_t replicas;
	/**
	 * Lets a new group start with a majority of such replicas; otherwise it starts when all are
	 * there. Never set it for a restart: an empty state could then replace the real one.
	 */
	bool bootstrap;
	/**
	 * Room for the writes that arrive while this replica loads a snapshot [bytes]; 0: 64 MiB.
	 * At least 1 MiB for each of `replicas`. A write takes its length and up to 23 bytes. Once
	 * about half is used, the replicas' writes are slowed down so that the rest lasts. If other
	 * members' messages overflow it, the transfer starts again.
	 */
	size_t backlog;
	/** A transfer that makes no progress for so long is given up [ms]; 0: 10,000. */
	uint32_t timeout_ms;
	void *context; /**< the first argument of every callback */

	/** Changes the state, as a function of the state and the write's data and sender alone. */
	void (*apply)(void *context, const struct coronet_write *write);
	/**
	 * Optional. The outcome of each own write, once and in order. CS_OK, after its apply(): it
	 * may be acknowledged. CS_ERR_FAILED_OPERATION: this replica lost the majority, and the
	 * write may survive or not; the state shows which when the replica is ready again.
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
	 * Empties the state, because a donor's snapshot has begun to arrive. It is called again if
	 * another donor takes over. There is no apply() until the snapshot is complete.
	 */
	void (*restore_begin)(void *context);
	/**
	 * Adds one chunk, exactly as snapshot_read() made it, aligned to 8. Returns false if it is
	 * not valid; the transfer then starts again.
	 */
	bool (*restore_chunk)(void *context, const void *data, size_t len);
	/** Optional. The snapshot is complete; apply() continues with the first write after it. */
	void (*restore_end)(void *context);
};

enum coronet_replica_state {
	/** Too few replicas are here, or none of them has the latest state. */
	CORONET_REPLICA_WAITING = 1,
	/** It waits for a snapshot or loads one. Do not read the state. */
	CORONET_REPLICA_LOADING = 2,
	/** It follows the history, but the ring lacks quorum or contains a Corosync node. */
	CORONET_REPLICA_NO_QUORUM = 3,
	/** It follows the history and accepts writes. */
	CORONET_REPLICA_READY = 4
};

struct coronet_replica_status {
	uint32_t state;    /**< enum coronet_replica_state */
	uint32_t replicas; /**< in the majority that this one belongs to; 0 while it waits */
	uint32_t current;  /**< those of them that have the state */
	bool complete;     /**< the state is whole, though maybe old: no restore is unfinished */
	uint64_t index;    /**< of the last write in that state */
	struct coronet_member donor; /**< of the snapshot that it is loading; else zero */
	uint64_t loaded;             /**< of that snapshot so far [bytes] */
	uint64_t backlog;            /**< in use [bytes] */
	uint64_t restarts; /**< transfers to this replica that had begun and were given up */
	uint64_t refused;  /**< messages of other members that were malformed or out of place */
	/**
	 * How often this replica saw the history go on from an older state, because all replicas
	 * were there and none had the latest. Acknowledged writes may have been lost.
	 */
	uint64_t rollbacks;
	uint64_t reserved[4]; /**< zero */
};

/**
 * Makes this member a replica. Call it right after joining; from then on send and poll only with
 * the calls below: the others return CS_ERR_BAD_OPERATION. A new group starts from the present
 * state of its lowest member.
 *
 * @param config copied
 * @return CS_OK; CS_ERR_INVALID_PARAM: a callback is missing, or a setting is out of range;
 *   CS_ERR_EXIST: it is a replica already; CS_ERR_BAD_OPERATION: it has polled an event, or
 *   has a claim open; CS_ERR_NO_MEMORY
 */
cs_error_t coronet_replicate(coronet_group_t group, const struct coronet_replica_config *config);

/**
 * Sends a write, SAFE, to all replicas. It changes the state when it comes back through apply(),
 * here as everywhere. Never waits.
 *
 * @param len    [bytes] 0 to CORONET_WRITE_MAX
 * @param number if not NULL, set to 1 for this replica's first write, and so on
 * @return CS_OK; CS_ERR_TRY_AGAIN: backpressure (512 KiB of own writes are under way, or a
 *   loading replica's backlog is short), or the replica is not ready: poll, then try again;
 *   CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: not a replica
 */
cs_error_t coronet_replica_write(
	coronet_group_t group, const void *data, size_t len, uint64_t *number);

/**
 * Handles what has arrived, runs the callbacks, and moves transfers on. In an event loop around
 * coronet_fd(), call it with timeout 0 until n is 0, and sleep for at most 100 ms.
 *
 * @param timeout_ms how long it may sleep if nothing has arrived; negative: as long as it likes
 * @param n          if not NULL, set to the number of events handled
 * @return CS_OK, also after a timeout or a signal; CS_ERR_BAD_OPERATION: not a replica, or called
 *   from a callback. These are final, so leave the group: CS_ERR_INVALID_PARAM: the running
 *   replicas have another value of `replicas`; CS_ERR_NO_SPACE: that many run already
 */
cs_error_t coronet_replica_poll(coronet_group_t group, int timeout_ms, size_t *n);

/**
 * Tells where the replica stood after its last poll. Only a poll reports that the daemon is gone.
 *
 * @return CS_OK; CS_ERR_BAD_OPERATION: not a replica
 */
cs_error_t coronet_replica_status(coronet_group_t group, struct coronet_replica_status *status);

#ifdef __cplusplus
}
#endif

#endif
