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
 * writes also need the ring's quorum. docs/reference/replicas.md says what survives what.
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
#include <coronet/replica_config.h>
#include <coronet/replica_status.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Makes this member a replica. Call it right after joining; from then on send and poll only with
 * the calls below: the others return CS_ERR_BAD_OPERATION. A new group starts from the present
 * state of one member. A durable replica starts empty, unless it has `own_state` or creates a
 * group.
 *
 * @param config copied
 * @return CS_OK; CS_ERR_INVALID_PARAM: a callback is missing, or a setting is out of range;
 *   CS_ERR_EXIST: it is a replica already; CS_ERR_BAD_OPERATION: it has polled an event, or
 *   has a claim open; CS_ERR_NO_MEMORY; CS_ERR_BUSY: the directory or the port is in use;
 *   CS_ERR_ACCESS: one of them, or a file for `listen`, cannot be used; CS_ERR_NOT_SUPPORTED: the
 *   daemon is too old. See coronet_replica_explain()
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
 *   4 MiB if durable; beside sessions 3 MiB, or over 128 writes that apply() is slow to take; a
 *   loading replica's backlog is short), or the replica is not ready: poll, then try again;
 *   CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: not a replica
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
 * Sets how much older log is kept for a voter that is absent or behind, so that it gets only what
 * it has missed. Pass the size of the state whenever that changes. Until then it is the length
 * of the last snapshot, or 0 with `own_state`. That log never takes more room than it leaves free.
 *
 * @param len [bytes] on the disk
 * @return CS_OK; CS_ERR_BAD_OPERATION: not durable
 */
cs_error_t coronet_replica_retain(coronet_group_t group, uint64_t len);

/** What stands in the way of a block's repair. */
enum coronet_damage {
	CORONET_DAMAGE_NONE = 0,    /**< no block is known to be damaged */
	CORONET_DAMAGE_WAITING = 1, /**< a replica that may have it does not answer */
	CORONET_DAMAGE_LOST = 2     /**< no replica has it */
};

/**
 * For a program that verifies and repairs the blocks of its own state: tells `coronet diagnose` and
 * the metrics about that, until the next call.
 *
 * @param n_repaired blocks since the program's start
 * @param offset     of a block that is still damaged [bytes]
 * @return CS_OK; CS_ERR_INVALID_PARAM: no such `damage`; CS_ERR_BAD_OPERATION: no `own_state`
 */
cs_error_t coronet_replica_damage(
	coronet_group_t group, uint64_t n_repaired, enum coronet_damage damage, uint64_t offset);

/**
 * Within apply(): sends a reply to any session. Every replica must make the same calls, since each
 * keeps the reply until the client has read it. A session gets its replies once and in order.
 *
 * @param len [bytes] 0 to CORONET_REQUEST_MAX
 * @return the same at every replica: CS_OK; CS_ERR_NOT_EXIST: the session has ended, or is about to
 *   end with too many unread replies; CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: not within apply(), or
 *   sessions have not begun
 */
cs_error_t coronet_replica_reply(
	coronet_group_t group, uint64_t session, const void *data, size_t len);

/**
 * Within apply(): adds a result to the stream of coronet_subscribe(). Every replica must make the
 * same calls, since a subscriber may read from any. Results are not logged: a replica keeps the
 * latest 64 MiB in memory, with 32 bytes more for each, and waits for no subscriber.
 *
 * @param len [bytes] 0 to CORONET_REQUEST_MAX
 * @return the same at every replica: CS_OK; CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: not within
 *   apply(), or no `service` or `publishes`
 */
cs_error_t coronet_replica_publish(coronet_group_t group, const void *data, size_t len);

/**
 * Within apply(): tells who a session is, also in the write of that session's end. That is the
 * common name of its client's certificate: up to 64 bytes of UTF-8 without control characters.
 *
 * @param identity [CORONET_IDENTITY_MAX] set to a string; empty for a pre-shared key or `cleartext`
 * @return the same at every replica: CS_OK; CS_ERR_NOT_EXIST: there is no such session;
 *   CS_ERR_BAD_OPERATION: not within apply(), or no `service`
 */
cs_error_t coronet_replica_identity(coronet_group_t group, uint64_t session, char *identity);

/**
 * Within apply(): has one write of kind CORONET_WRITE_TIMER applied at all replicas, with a
 * `time_ns` of at least this one.
 *
 * @param time_ns since 1970; compute it from the write's, never from a clock
 * @param tag     comes back in that write
 * @return the same at every replica: CS_OK; CS_ERR_NO_SPACE: 1,048,576 timers are pending;
 *   CS_ERR_BAD_OPERATION: not within apply(), or timers have not begun
 */
cs_error_t coronet_replica_wake_at(coronet_group_t group, uint64_t time_ns, uint64_t tag);

/**
 * Within apply(): cancels one pending timer that was set with this `time_ns` and `tag`. That
 * changes the replicated state, so a running program that begins to cancel needs a new version.
 *
 * @return the same at every replica: CS_OK: it never fires; CS_ERR_TIMEOUT: `time_ns` is not after
 *   the write's, so such a timer has fired or is about to; CS_ERR_NOT_EXIST: there is none;
 *   CS_ERR_BAD_OPERATION: not within apply(), no `cancels_timers`, or timers have not begun
 */
cs_error_t coronet_replica_cancel_timer(coronet_group_t group, uint64_t time_ns, uint64_t tag);

/**
 * With `own_state` and `service`: gives the sessions, unread replies and timers that belong to the
 * present state. Store them atomically with it, and start with them in `sessions`: the library
 * cannot compute them again without applying the writes. Within apply(), call it last.
 *
 * @param data set to [len] bytes, which are valid until the next such call
 * @return CS_OK; CS_ERR_TRY_AGAIN: a restore is unfinished; CS_ERR_NO_MEMORY;
 *   CS_ERR_BAD_OPERATION: no `own_state`
 */
cs_error_t coronet_replica_sessions(coronet_group_t group, const void **data, size_t *len);

/**
 * Handles what has arrived, runs the callbacks, and moves transfers on. In an event loop around
 * coronet_fd(), call it with timeout 0 until n is 0, and sleep for at most 100 ms. That
 * descriptor also covers the disk, and stays the same when the replica joins again.
 *
 * @param timeout_ms how long it may sleep if nothing has arrived; negative: as long as it likes
 * @param n          if not NULL, set to the number of events handled
 * @return CS_OK, also after a timeout or a signal; CS_ERR_BAD_OPERATION: not a replica, or called
 *   from a callback. These are final, so leave the group: CS_ERR_INVALID_PARAM: the running
 *   replicas have another value of `replicas`, or this one lacks `service` or `sessions`;
 *   CS_ERR_NO_SPACE: that many run already; CS_ERR_EXIST: its id is in use; CS_ERR_ACCESS: the
 *   disk has failed, or has another history; CS_ERR_NO_MEMORY: for sessions, results or timers;
 *   CS_ERR_VERSION: the group, the log or the snapshot has a version that the program lacks, or
 *   the library of another replica is too old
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
