/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices a durable group whose replicas are all gone. Each group that has worked is recorded in a
 * shared key (group_key.h), so the record outlives the daemons and reaches nodes that join later.
 * `coronet replica retire` deletes the key.
 */
#ifndef CN_GROUP_REGISTRY_H
#define CN_GROUP_REGISTRY_H

#include "controlplane/engines/map.h"
#include "controlplane/status/status.h"

/** All zero at first. The fields are private. */
struct cn_group_registry {
	cn_ns first_ring_at; /**< of this daemon; 0: none yet */
	uint32_t n_writing;  /**< keys on their way through the ring */
	bool has_logged_limit;
	uint32_t n_logged;
	uint64_t logged[CN_STATUS_ABSENT_CAP]; /**< hashes of the groups that were absent before */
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
