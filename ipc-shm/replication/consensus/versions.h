/* SPDX-License-Identifier: BSD-3-Clause */
/* Versions of a service's logic: a replica's state for them, and what other files call. */
#ifndef CN_DURABLE_VERSIONS_H
#define CN_DURABLE_VERSIONS_H

#include "ipc-shm/replication/consensus/state.h"
#include "ipc-shm/replication/consensus/version_request.h"

struct cn_durable_versions {
	/* upgrade.c */
	bool wants_identities;
	uint64_t proposed_in; /**< the epoch in which it has called for an upgrade */
	struct cn_version_request upgrade;
	uint32_t target;               /**< of that request; 0: the highest common one */
	uint32_t obstacle;             /**< the replica that the refusal is about, */
	struct cn_version_range range; /**< and its versions */
	/* snapshot_request.c */
	struct cn_version_request snapshot;
	uint64_t snapshot_index; /**< that the snapshot must reach; 0: not known yet */
	/* version_range.c */
	uint64_t loaded; /**< the log's last index at the start */
	struct cn_version_conflict conflict;
};

/* upgrade.c */

/** Notes a request for an upgrade. @role owner */
void cn_durable_on_upgrade_request(struct cn_durable *d, const struct cn_durable_request *request);
/** @return whether the next proposal is of an upgrade; and then *ret. @role owner */
bool cn_durable_plan_upgrade(
	const struct cn_durable *d, bool begins_service, struct cn_upgrade_plan *ret);
/** @return whether the election still needs the range of one of these voters. @role owner */
bool cn_durable_awaits_ranges(const struct cn_durable *d, const struct cn_durable_answer *winner);
/** Judges the plan by the answers. @return whether *ret is the second entry. @role owner */
bool cn_durable_decide_upgrade(struct cn_durable *d, const struct cn_log_point *base,
	const struct cn_voters *voters, struct cn_upgrade *ret);
/** @return whether the election begins sessions, behind this entry. @role owner */
bool cn_durable_begins_service(const struct cn_durable *d, const struct cn_log_point *base);
/** Calls for the upgrade that is due, and replies. @role owner */
void cn_durable_upgrade_tick(struct cn_durable *d);

/* snapshot_request.c */

/** Notes a request for a snapshot. @role owner */
void cn_durable_on_snapshot_request(struct cn_durable *d, const struct cn_durable_request *request);
/** @return whether a request waits for a snapshot of the present state. @role owner */
bool cn_durable_snapshot_is_requested(const struct cn_durable *d);
/** Watches that snapshot, and replies. @role owner */
void cn_durable_snapshot_request_tick(struct cn_durable *d);

/* version_range.c */

/** Ends the replica unless its program has this version. @return false then. @role owner */
bool cn_durable_expect_version(struct cn_durable *d, uint64_t version, enum cn_version_place place);
/** @return whether the next entry may be applied; the replica may have ended. @role owner */
bool cn_durable_version_admits(struct cn_durable *d, const struct cn_entry *e);
/** @return whether a peer's snapshot may replace the own; likewise. @role owner */
bool cn_durable_version_admits_snapshot(struct cn_durable *d, const struct cn_snapshot_info *info);
/** @return the flags of a record that tell whether the range has been checked. @role owner */
uint32_t cn_durable_version_flags(const struct cn_durable *d);
/**
 * The version changes only with the epoch, so a record of this epoch vouches for its sender.
 *
 * @return whether that sender's program is known to have the group's version
 * @role owner
 */
bool cn_durable_version_suits(const struct cn_durable *d, const struct cn_durable_record *r);
/** Ends a replica whose program lacks the group's present version. @role owner */
void cn_durable_version_range_tick(struct cn_durable *d);

#endif
