/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a durable replica offers to the server of ipc-shm/replication/service: entries and reads
 * beside the program's, its log, and snapshots for mirrors. The server calls these between ticks.
 */
#ifndef CN_DURABLE_SERVICE_H
#define CN_DURABLE_SERVICE_H

#include "ipc-shm/replication/consensus/durable.h"
#include "ipc-shm/replication/sessions/sessions.h"

/** Both must leave the replica as it is. */
struct cn_durable_observer {
	void *env;
	/** The sessions have taken an entry of any kind; `is_own`: this process has written it. */
	void (*applied)(void *env, const struct cn_entry *entry, enum cn_sessions_outcome outcome,
		bool is_own);
	/** The state is about to be emptied, and own entries may never be seen. */
	void (*discarded)(void *env);
};

/** Where the replica stands. */
struct cn_durable_standing {
	bool ready;           /**< it takes writes */
	bool serves;          /**< and its own writes and reads move, and it keeps up */
	bool is_fit, vouches; /**< for CN_DUTY_SERVE, and CN_DUTY_VOUCH; ready or not */
	bool leads; /**< it is the first choice for entries that any replica could write */
	bool cancels_timers;
	uint64_t incarnation;
	uint64_t first;       /**< the lowest index of its log */
	uint64_t applied;     /**< an index */
	uint64_t applied_ns;  /**< the time of that entry */
	uint64_t differed_at; /**< as in struct cn_past_report */
	uint64_t n_reads_done;
	uint64_t allowance; /**< own operations that apply() works off in a few milliseconds */
	bool yields;        /**< to a peer that lags, so clients' backlogs wait */
	bool lags;          /**< its apply() is behind the commit */
	bool is_busy;       /**< it has own writes or reads open, or entries to apply */
	const struct cn_store_state *identity;
};

/** Which of the clients that a replica is set up for can complete a TLS handshake. */
enum cn_handshakes {
	CN_HANDSHAKES_ALL,
	CN_HANDSHAKES_SOME, /**< those with a key, or of clients that trust a cross-signed root */
	CN_HANDSHAKES_NONE
};

/** @param valid_until_s as in struct cn_fitness_report. @role owner */
void cn_durable_note_handshakes(
	struct cn_durable *d, enum cn_handshakes which, uint64_t valid_until_s);

/** @return whether a balancer should send new clients here, if the replica serves. @role owner */
bool cn_durable_attracts_clients(const struct cn_durable *d);

/** @return the replica's sessions. @role owner */
struct cn_sessions *cn_durable_sessions(struct cn_durable *d);

/** @return as coronet_replica_sessions(). @role owner */
CN_MUST_CHECK cs_error_t cn_durable_save_sessions(struct cn_durable *d, struct cn_buffer *ret);

/**
 * Has identities begin by themselves, once all voters take part in an epoch. Call it before the
 * first tick, so that a new group has them at once. cn_sessions_has_identities() tells when they
 * have begun; an upgrade of the logic begins them too.
 *
 * @role owner
 */
void cn_durable_want_identities(struct cn_durable *d);

/** Sets the one observer. @role owner */
void cn_durable_observe(struct cn_durable *d, const struct cn_durable_observer *observer);

/** @return what only a tick or an event changes. @role owner */
struct cn_durable_standing cn_durable_standing(const struct cn_durable *d);

/** @return the last entry that is applied, or the one that apply() has now. @role owner */
const struct cn_log_point *cn_durable_applied_point(const struct cn_durable *d);

/** @return the index from which apply() has got each write of the present state. @role owner */
uint64_t cn_durable_applied_from(const struct cn_durable *d);

/** @return how many own requests and closes are not applied yet. @role owner */
uint64_t cn_durable_n_open_calls(const struct cn_durable *d);

/** @return whether another replica is in the view, and says that it works. @role owner */
bool cn_durable_peer_serves(struct cn_durable *d, uint64_t incarnation);

/**
 * @param ret_clock the trusted wall clock; the group's time stands still while the log is ahead
 * @return the time that an entry would get now
 * @role owner
 */
uint64_t cn_durable_group_time(const struct cn_durable *d, uint64_t *ret_clock);

/**
 * Takes an operation, once sessions have begun. Requests leave half of the window to the program.
 *
 * @param data of an ATTACH: a struct cn_service_attach, or a struct cn_service_claim
 * @return as cn_durable_write(); CS_ERR_NOT_SUPPORTED: cn_service_op_needs_identities(), and they
 *   have not begun
 * @role owner
 */
CN_MUST_CHECK cs_error_t cn_durable_write_op(
	struct cn_durable *d, const struct cn_service_op *op, const void *data, size_t len);

/** Asks for a read that cannot be stale. @return the `n_reads_done` to wait for. @role owner */
uint64_t cn_durable_service_read(struct cn_durable *d);

/** Calls the program's query(). @return as `result` of a client's event. @role owner */
cs_error_t cn_durable_query(
	struct cn_durable *d, const void *data, size_t len, void *answer, uint32_t *ret_len);

/* export.c */

/** Begins the one read of applied entries, into buf[CN_ENTRY_SIZE_MAX]. @role owner */
void cn_durable_export_log(struct cn_durable *d, uint64_t index, void *buf);

/** @return that read, with only applied entries in `len`; NULL while it is open. @role owner */
const struct cn_store_request *cn_durable_exported_log(const struct cn_durable *d);

/**
 * For a follower of writes whose next entry is trimmed.
 *
 * @param chain of its last write; 0: the follower does not know it
 * @return the index behind the snapshot, if the follower has each write in that; else `next`
 * @role owner
 */
uint64_t cn_durable_export_start(const struct cn_durable *d, uint64_t next, uint64_t chain);

/** Keeps the log behind this index, within the limit for peers; UINT64_MAX: none. @role owner */
void cn_durable_export_hold(struct cn_durable *d, uint64_t index);

/** Has a ready replica's program fix a snapshot. @return false: not now. @role owner */
CN_MUST_CHECK bool cn_durable_export_begin(struct cn_durable *d, struct cn_snapshot_info *ret);

/** @return as the program's snapshot_read(); it also fails if it had to give way. @role owner */
long cn_durable_export_chunk(struct cn_durable *d, void *buf);

/** Releases that snapshot, if there is one. @role owner */
void cn_durable_export_end(struct cn_durable *d);

#endif
