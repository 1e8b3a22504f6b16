/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices a durable group whose replicas are all gone. host/group_recorder.h records each group
 * that has worked in a shared key (engines/group_key.h), so the record outlives the daemons and
 * reaches nodes that join later. `coronet replica retire` deletes the key.
 */
#ifndef CN_GROUP_REGISTRY_H
#define CN_GROUP_REGISTRY_H

#include "controlplane/engines/map.h"
#include "controlplane/status/status.h"

/** Bytes for the voters in a record, and for a name, each with a terminator. */
#define CN_GROUP_VOTERS_TEXT_MAX (11u * CN_REPLICA_REPORT_VOTERS + 1)
#define CN_GROUP_NAME_TEXT_MAX   129u

/** The value of a group's key. */
struct cn_group_record {
	char voters[CN_GROUP_VOTERS_TEXT_MAX]; /**< ids with commas between them */
	uint32_t n_voters;
	char name[CN_GROUP_NAME_TEXT_MAX];
};

/** What a daemon remembers of one record from status to status. */
struct cn_group_watch {
	uint64_t hash;      /**< of the group's name */
	cn_ns trusted_from; /**< from when a group without a listed replica is absent */
	bool is_absent;
};

/** All zero at first. The fields are private. */
struct cn_group_registry {
	uint32_t n_watches;
	struct cn_group_watch watches[CN_STATUS_ABSENT_CAP];
};

/** @return the record of a group, with its name made printable @role control */
struct cn_group_record cn_group_registry_make_record(
	const char *name, const uint32_t *voters, uint32_t n_voters);

/**
 * Reads a key, which any client may have written.
 *
 * @return whether a daemon could have written its value; *ret is undefined if not
 * @role control
 */
bool cn_group_registry_read_record(
	struct cn_map *keys, const char *key, struct cn_group_record *ret);

/** @param name [len] any bytes. @return whether that group is recorded @role control */
bool cn_group_registry_has_record(struct cn_map *keys, const void *name, size_t len);

/**
 * Adds the groups to a status that are recorded and absent.
 *
 * @param s has its replicas listed
 * @return the number of records, at most CN_STATUS_ABSENT_CAP
 * @role control
 */
uint32_t cn_group_registry_update(
	struct cn_group_registry *registry, struct cn_map *keys, struct cn_status *s);

#endif
