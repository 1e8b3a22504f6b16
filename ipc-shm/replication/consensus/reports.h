/* SPDX-License-Identifier: BSD-3-Clause */
/* What a durable replica knows from reports, and what it measures for its own. */
#ifndef CN_DURABLE_REPORTS_H
#define CN_DURABLE_REPORTS_H

#include "ipc-shm/replication/consensus/state.h"

/** The last report of another member of the view. */
struct cn_durable_report {
	struct coronet_member member;
	uint32_t id;
	uint32_t reason;
	uint32_t doubts; /**< enum cn_replica_doubt */
	bool is_copy, has_clients;
	cn_ns heard_at;
	struct cn_commit_point commit;
	uint64_t clock_offset; /**< its wall clock less our monotonic one; wraps */
	cn_ns sync_ns, wait_ns;
	struct cn_past_report past;
	struct cn_snapshot_report snapshot;
};

/** reports.c */
struct cn_durable_reports {
	struct cn_commit_point known; /**< the latest of this directory's group, from any source */
	struct cn_commit_point remembered; /**< by the node; maybe of another group */
	struct cn_durable_ids remembered_voters;
	bool unread;   /**< `known` lacks what has come since the last tick */
	cn_ns echo_ns; /**< that the last own report took through the ring and the event queue */
	cn_ns echo_at; /**< when it came */
	uint64_t clock_offset; /**< of the majority, when another voter was last heard; or 0 */
	uint32_t n;
	struct cn_durable_report of[CN_DURABLE_PEERS_MAX];
};

/** health.c */
struct cn_durable_health {
	cn_ns busy_since; /**< the disk began the oldest open request */
	cn_ns sync_ns;
	/** Last sync of an append or a check, without other requests' time. */
	cn_ns last_sync_ns;
	uint64_t n_slow_syncs;    /**< slow syncs in a row, up to and including the last */
	uint64_t checked_appends; /**< the count of appends at the last check of the files */
	uint64_t overdue;         /**< committed for so long that every copy must have it */
	uint64_t next_overdue;    /**< the same from `next_at` on */
	cn_ns next_at;
	const char *failed_callback;
	cn_ns failed_at;
};

/* reports.c */

/** @return a peer's last report, or NULL. @role owner */
const struct cn_durable_report *cn_durable_report_of(
	const struct cn_durable *d, const struct cn_durable_peer *p);
/** Forgets the reports of members that have left. @role owner */
void cn_durable_reports_view(struct cn_durable *d, const struct coronet_view *view);
/** Acts on the new reports, and on the own commit. @role owner */
void cn_durable_reports_tick(struct cn_durable *d);
/** @return whether a log with this end and set holds all that is known as committed. @role owner */
bool cn_durable_reaches_commit(const struct cn_durable *d, const struct cn_log_point *last,
	const struct cn_voters *voters);
/** @return whether neither the own log nor that of a later answer does. @role owner */
bool cn_durable_is_outdated(const struct cn_durable *d);

/* median.c */

/** Notes the majority's clock, for writes that leave after the peers have gone. @role owner */
void cn_durable_keep_majority_clock(struct cn_durable *d);
/** @return the majority's wall clock, or `own` if no peer's was ever known. @role owner */
uint64_t cn_durable_majority_clock(const struct cn_durable *d, uint64_t own);
/** @return the time for an entry: the own clock, if the majority's agrees. @role owner */
uint64_t cn_durable_timestamp(const struct cn_durable *d);
/** @return the same for a proposal; 0 if the own clock is all that is known. @role owner */
uint64_t cn_durable_epoch_timestamp(const struct cn_durable *d);
/** @return the time in which a majority's disks sync. @role owner */
cn_ns cn_durable_majority_sync(const struct cn_durable *d);

/* health.c */

/** Times a request that the disk has completed. @role owner */
void cn_durable_time_request(struct cn_durable *d, const struct cn_store_request *r);
/** @return a timeout, lengthened by what a majority's disks need for one step. @role owner */
cn_ns cn_durable_paced(const struct cn_durable *d, cn_ns timeout);
/** @return what the slowest disk adds to the timeout of an election. @role owner */
cn_ns cn_durable_disk_allowance(const struct cn_durable *d);
/** @return the wait after so many failures in a row. @role owner */
cn_ns cn_durable_backoff(const struct cn_durable *d, uint32_t n_failures);
/** Notes that this callback of the program has failed; NULL: it works again. @role owner */
void cn_durable_note_callback(struct cn_durable *d, const char *failed);
/** @return whether a replica at this index keeps up with the commits. @role owner */
bool cn_durable_keeps_up(const struct cn_durable *d, uint64_t index);
/** Moves on the index that every copy must have. @role owner */
void cn_durable_health_tick(struct cn_durable *d);
/** Fills in the times and the warning, and clears `is_copy` if need be. @role owner */
void cn_durable_describe_health(const struct cn_durable *d, struct cn_durable_status *ret);

#endif
