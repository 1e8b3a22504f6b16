/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the replicas' reports in a status say of each replica and each group. The log, `groups`,
 * `diagnose`, the metrics and `ok-to-stop` all judge by these functions. Pure.
 */
#ifndef CN_REPLICA_QUERY_H
#define CN_REPLICA_QUERY_H

#include "controlplane/status/status.h"
#include "ipc-shm/proto/replica_report.h"

/** A replica's condition: the state that it reports, or why its report says nothing. */
enum cn_replica_condition {
	CN_REPLICA_UNREPORTED = 0,
	CN_REPLICA_IS_WAITING = CN_REPLICA_REPORT_WAITING,
	CN_REPLICA_IS_LOADING = CN_REPLICA_REPORT_LOADING,
	CN_REPLICA_IS_WITHOUT_QUORUM = CN_REPLICA_REPORT_NO_QUORUM,
	CN_REPLICA_IS_READY = CN_REPLICA_REPORT_READY,
	CN_REPLICA_UNRESPONSIVE, /**< its report is older than CN_REPLICA_REPORT_STALE */
	CN_REPLICA_CONDITION_N
};

/** The replicas of one group, and their sum. */
struct cn_replica_group {
	const char *name;
	const struct cn_status_replica *begin;
	const struct cn_status_replica *end;
	/** Only if it is absent: the ids of its last voters, with commas between them. */
	const char *absent_voters;
	bool durable;
	uint32_t replicas; /**< when all run; 0: none has said so */
	const uint32_t
		*voters;   /**< [replicas] their ids, zero before it has begun; NULL in memory */
	uint32_t majority; /**< of those */
	uint32_t n_copies; /**< that respond, and can be part of a majority */
	uint32_t n_unreported;     /**< of which nothing is known */
	bool refuses_writes;       /**< for certain, whatever the unreported ones do */
	bool is_split;             /**< two histories work under its name */
	uint64_t index;            /**< the highest that any has reported */
	uint64_t rollbacks;        /**< likewise */
	enum cn_replica_mode mode; /**< by the latest report of a ready durable replica */
	uint32_t sequencer;        /**< likewise */
};

/** Which replicas count as copies, besides having to say so. All zero: those that respond. */
struct cn_replica_filter {
	/** If not 0, only by a report of the present ring that has come since this time. */
	uint64_t since_ns;
	const struct cn_status_ids *without; /**< not those on these nodes; or NULL */
};

/** @return true if the counts and states in the list are in range. @role any */
bool cn_replica_query_is_valid(const struct cn_status_replicas *all);

/**
 * Moves on to the next group of a valid status.
 *
 * @param g all zero at first
 * @return false: there is none
 * @role any
 */
bool cn_replica_query_next(const struct cn_status *s, struct cn_replica_group *g);

/** @param idx below s->absent.n. @return a group that has no replica left. @role any */
struct cn_replica_group cn_replica_query_absent(const struct cn_status *s, uint32_t idx);

/**
 * While the voters are being changed, the replicas name different sets. This is of the worst.
 *
 * @param ret_majority set to the size of that set's majority
 * @return copies in that set
 * @role any
 */
uint32_t cn_replica_query_copies(const struct cn_status *s, const struct cn_replica_group *g,
	struct cn_replica_filter filter, uint32_t *ret_majority);

/** @return a replica's condition when the status was written. @role any */
enum cn_replica_condition cn_replica_query_condition(
	const struct cn_status *s, const struct cn_status_replica *r);

/** @return its word in text, JSON and metrics. @role any */
const char *cn_replica_query_name(enum cn_replica_condition condition);

/** @return true if a replica responds and can be part of a majority. @role any */
bool cn_replica_query_is_copy(const struct cn_status *s, const struct cn_status_replica *r);

/**
 * Reports come at different times, so the indexes of working replicas cannot be compared.
 *
 * @return writes by which r is behind: as it says itself while it is ready, else by its index
 * @role any
 */
uint64_t cn_replica_query_lag(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r);

/** @return the rest of a replica's report. @role any */
const struct cn_status_replica_health *cn_replica_query_health(
	const struct cn_status *s, const struct cn_status_replica *r);

/** Decodes the sections of a replica's report: all zero if it has none. @role any */
void cn_replica_query_sections(const struct cn_status *s, const struct cn_status_replica *r,
	struct cn_report_sections *ret);

/** @return whether the group's copies show that this replica has no vote. @role any */
bool cn_replica_query_is_non_voter(
	const struct cn_replica_group *g, const struct cn_status_replica *r);

/** @return a service's version and verdict; a silent replica's verdict is unknown. @role any */
struct cn_logic_report cn_replica_query_logic(
	const struct cn_status *s, const struct cn_status_replica *r);

/** @return whether a replica is a copy, and has no doubt that bars it from this duty. @role any */
bool cn_replica_query_is_fit(
	const struct cn_status *s, const struct cn_status_replica *r, enum cn_replica_duty duty);

/** @return the highest version of the logic that any replica's state has. @role any */
uint32_t cn_replica_query_version(const struct cn_status *s, const struct cn_replica_group *g);

/** @return the warning of a replica that responds; a later release may have others. @role any */
uint32_t cn_replica_query_warning(const struct cn_status *s, const struct cn_status_replica *r);

/** @return a mode's word in JSON. @role any */
const char *cn_replica_query_mode_name(enum cn_replica_mode mode);

/** @return a warning's word in findings and JSON. @role any */
const char *cn_replica_query_warning_name(uint32_t warning);

/** @return a sentence on what keeps a replica from working; or "". @role any */
const char *cn_replica_query_why(const struct cn_status *s, const struct cn_status_replica *r);

#endif
