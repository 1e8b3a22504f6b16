/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices a durable group whose replicas are all gone. Each group that has worked is recorded in a
 * shared key (engines/group_key.h), so the record outlives the daemons and reaches nodes that join
 * later. `coronet replica retire` deletes the key.
 */
#ifndef CN_GROUP_REGISTRY_H
#define CN_GROUP_REGISTRY_H

#include "controlplane/engines/map.h"
#include "controlplane/status/status.h"

/** What a daemon remembers of one record from status to status. */
struct cn_group_watch {
	uint64_t hash;      /**< of the group's name */
	cn_ns trusted_from; /**< from when a group without a listed replica is absent */
	bool is_absent;
};

/** All zero at first. The fields are private. */
struct cn_group_registry {
	uint32_t n_writing; /**< keys on their way through the ring */
	bool has_logged_limit, has_logged_no_space;
	uint32_t n_watches;
	struct cn_group_watch watches[CN_STATUS_ABSENT_CAP];
};

/**
 * Records the groups that work in a status, and adds those to it that are recorded and absent.
 *
 * @param registry must outlive the engines
 * @param s        has its replicas listed
 * @role control
 */
void cn_group_registry_update(
	struct cn_group_registry *registry, struct cn_map *keys, struct cn_status *s);

#endif
