/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The protocol of durable replicas: Raft's log and Zab's election, in the order of a sequencer or
 * of the ring. It is sans-I/O. docs/internals/durable.md has the rules and names the files.
 *
 * The host passes on events and disk completions, which only change the state, and then calls
 * cn_durable_tick(), which acts on them as one batch. The program's callbacks run in the tick
 * alone, and may call cn_durable_write(), _read(), _stored(), _describe() and _stop().
 */
#ifndef CN_DURABLE_H
#define CN_DURABLE_H

#include "ipc-shm/proto/replica_report.h"
#include "ipc-shm/replication/consensus/host.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

struct cn_durable;

/** Replicas' ids, ascending. */
struct cn_durable_ids {
	uint32_t n;
	uint32_t ids[CN_VOTERS_MAX];
};

struct cn_durable_counters {
	uint64_t elections;         /**< epochs that it saw begin */
	uint64_t appends;           /**< batches written to the log */
	uint64_t truncations;       /**< of entries that conflicted with the history */
	uint64_t fetched;           /**< entries taken from a peer's log */
	uint64_t resent;            /**< own writes that were sent again in a later epoch */
	uint64_t snapshots_taken;   /**< own ones, written to the directory */
	uint64_t snapshots_sent;    /**< to peers, whole */
	uint64_t snapshots_fetched; /**< from peers, whole */
	uint64_t disk_failures;     /**< requests that met damage or an I/O error */
	uint64_t retransmits;       /**< datagrams */
	uint64_t skips;             /**< times that it fell behind the sequencer's buffer */
	uint64_t fallbacks;         /**< to ordered epochs, because a stream stood still */
};

/** What `coronet replica check` has found out about a replica's state. The numbers travel. */
enum cn_durable_difference {
	CN_DIFFERENCE_NONE = 0,
	CN_DIFFERENCE_UNDECIDED = 1, /**< the digests differ, and none has a majority */
	CN_DIFFERENCE_ODD = 2        /**< a majority of the voters has another digest */
};

/** The versions of a service's logic that a program implements. */
struct cn_version_range {
	uint32_t min, max;
};

/** Where a replica has met a version outside its program's range, or a library that is too old. */
struct cn_version_conflict {
	enum cn_version_place {
		CN_VERSION_OF_GROUP,
		CN_VERSION_OF_LOG,
		CN_VERSION_OF_SNAPSHOT,
		CN_VERSION_OF_FOUNDER, /**< the highest version of one; another lacks it */
		CN_VERSION_OF_PEER     /**< the library of `peer` */
	} place;
	uint32_t version;
	struct coronet_member peer;
};

/** All that a status, a report or a sentence about a replica needs. */
struct cn_durable_status {
	struct coronet_replica_status base; /**< complete, with `reason` */
	/** It votes, is not marked, has applied the epoch's first entry, and keeps up. */
	bool is_copy;
	uint32_t mark;                 /**< its own enum cn_store_mark */
	uint64_t lag;                  /**< committed entries that it has not applied */
	uint64_t committed;            /**< the highest index that it knows to be committed */
	uint64_t disk_len;             /**< of log and snapshot [bytes] */
	struct cn_durable_ids voters;  /**< as far as it knows; none before a group has begun */
	struct cn_durable_ids present; /**< replicas in the view, voters or not, with itself */
	struct cn_durable_ids marked;  /**< those that may have forgotten, by the last election */
	/** The store's last explanation of damage or an error, or the cause of a final reason. */
	const char *text;
	int disk_error;       /**< the errno behind DISK_FULL or DISK_ERROR, or 0 */
	bool awaits_snapshot; /**< DISK_FULL: what is free is kept for the next snapshot */
	struct cn_durable_counters counters;
	/** The voters of a group that the node remembers, if the directory is empty. */
	struct cn_durable_ids remembered;
	bool is_recorded;          /**< the directory is empty, but the daemons record the group */
	bool outdated;             /**< no log that is here reaches `commit` */
	const char *service_fault; /**< the subject of a warning about `listen`, keys or TLS */
	const char *failed_callback; /**< its name, or NULL */
	bool waits_for_disk;         /**< `wait_ns` is long enough for the peers to know at once */
	bool awaits_twin; /**< it is not ready before another process with its id has gone */
	uint32_t doubts;  /**< enum cn_replica_doubt */
	enum cn_durable_difference difference;
	struct cn_version_conflict conflict; /**< with CORONET_REASON_VERSION */
	struct cn_logic_report replies;      /**< without the versions */
	uint64_t n_span_changes;
	uint32_t unreached_node; /**< the cause of the present fallback, or 0 */
	/* As in struct cn_replica_report. */
	struct cn_commit_point commit;
	uint64_t clock_ns;
	int64_t skew_ns;
	cn_ns sync_ns, wait_ns;
	cn_ns last_sync_ns; /**< without the time of other requests */
	enum cn_replica_warning warning;
	enum cn_replica_mode mode;
	struct cn_service_report service;
	struct cn_past_report past;
	struct cn_snapshot_report snapshot;
};

/** @return the memory that a replica needs [bytes]. @role any */
size_t cn_durable_size(const struct cn_durable_limits *limits);

/**
 * Starts a replica that is not attached to its group yet. Its first tick loads the directory.
 *
 * A directory whose state has a group id, but no founders, mark, snapshot or entry, begins a new
 * group from the program's present state: that is what coronet_replica_create() stores.
 *
 * @param memory [cn_durable_size()] aligned to 64; need not be zero
 * @param config valid, with the defaults of `timeout_ms` and `retention` filled in; copied
 * @return the replica, at the start of `memory`
 * @role owner
 */
struct cn_durable *cn_durable_init(void *memory, const struct coronet_replica_config *config,
	const struct cn_durable_host *host);

/**
 * Makes the replica inert: no callback or operation follows, except snapshot_end() in
 * cn_durable_fini(). Open disk requests still refer to its memory.
 *
 * @role owner
 */
void cn_durable_stop(struct cn_durable *d);

/**
 * For a planned stop, just before cn_durable_stop(). A sequencer proposes an epoch without itself,
 * so that the others do not wait for it to leave.
 *
 * @return that epoch; 0 if it is no sequencer, or the others could not go on
 * @role owner
 */
uint64_t cn_durable_hand_over(struct cn_durable *d);

/** @return true if this record is of a sequencer in that epoch or a later one. @role any */
bool cn_durable_is_successor(const void *record, size_t len, uint64_t epoch);

/** Stops the replica, and releases its streams and an open snapshot of the program's. @role owner
 */
void cn_durable_fini(struct cn_durable *d);

/** It has joined its group as `self`; the next event is its first view. @role owner */
void cn_durable_attach(struct cn_durable *d, struct coronet_member self);

/** It has lost its membership. Log, state, open writes and reads stay. @role owner */
void cn_durable_detach(struct cn_durable *d);

/** A view. The first after cn_durable_attach() is taken to be regular. @role owner */
void cn_durable_view(struct cn_durable *d, const struct coronet_view *view);

/** The regular configuration has ended. @role owner */
void cn_durable_transitional(struct cn_durable *d);

/** A regular configuration begins. @role owner */
void cn_durable_regular(struct cn_durable *d);

/**
 * An ordered message of CN_DURABLE_KIND, own or not. Untrusted.
 *
 * @param data aligned to 8; not used after the call
 * @role owner
 */
void cn_durable_message(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len);

/** A datagram of another member of the view. Untrusted. @role owner */
void cn_durable_datagram(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len);

/** Counts a message of another kind. Only a replica's write can enter the log. @role owner */
void cn_durable_refuse(struct cn_durable *d);

/** The progress record of another member of the view. Untrusted. @role owner */
void cn_durable_progress(
	struct cn_durable *d, struct coronet_member sender, const void *record, size_t len);

/** A member's report, own or not; or of node 0, what the node remembers. Untrusted. @role owner */
void cn_durable_hear(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len);

/** The oldest open disk request is complete. @role owner */
void cn_durable_complete(struct cn_durable *d, struct cn_store_request *request);

/**
 * Does what is due: appends, publishes, applies, sends. Call it after each batch of events and
 * completions, and before sleeping if a write or read was made since.
 *
 * @return when to call it again if nothing arrives: `now` if work is left; or CN_NEVER
 * @role owner
 */
cn_ns cn_durable_tick(struct cn_durable *d, cn_ns now);

/**
 * @return CS_OK while it runs, else the final error of coronet_replica_poll(), with a final
 *   reason; CS_ERR_BAD_HANDLE after cn_durable_stop()
 * @role owner
 */
cs_error_t cn_durable_error(const struct cn_durable *d);

/**
 * Takes a write. It is sent at once if no own write is waiting to be ordered, and else with
 * others at the next tick.
 *
 * @return as coronet_replica_write(), or cn_durable_error()
 * @role owner
 */
CN_MUST_CHECK cs_error_t cn_durable_write(
	struct cn_durable *d, const void *data, size_t len, uint64_t *ret_number);

/** @return as coronet_replica_read(), or cn_durable_error(). @role owner */
CN_MUST_CHECK cs_error_t cn_durable_read(struct cn_durable *d, uint64_t *ret_number);

/** As coronet_replica_retain(). @role owner */
void cn_durable_retain(struct cn_durable *d, uint64_t len);

/** @return as coronet_replica_stored(). @role owner */
CN_MUST_CHECK cs_error_t cn_durable_stored(struct cn_durable *d, uint64_t index);

/** @return why it is not ready, or CORONET_REASON_NONE; cheaper than the status. @role owner */
enum coronet_replica_reason cn_durable_reason(const struct cn_durable *d);

/** Fills in the status; `text` is valid until the next completion or tick. @role owner */
void cn_durable_describe(const struct cn_durable *d, struct cn_durable_status *ret);

/** @return a number that changes whenever a report is due at once. @role any */
uint64_t cn_durable_summary(const struct cn_durable_status *s);

/** Fills in a report, except for `ring`, `disk_free` and `why`. @role any */
void cn_durable_report(
	const struct cn_durable_status *s, uint32_t replicas, struct cn_replica_report *ret);
/** Fills in the sections with times and activity. Call it for each report. @role owner */
void cn_durable_report_meter(struct cn_durable *d, struct cn_report_sections *ret);

/** Fills in the sections with the fitness, the version, and the hashes for peers. @role owner */
void cn_durable_report_logic(const struct cn_durable *d, struct cn_report_sections *ret);

/** Asserts the invariants of the whole replica. @role owner */
void cn_durable_check(const struct cn_durable *d);

#endif
