/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Records each durable group that works in a shared key (engines/group_key.h), so that
 * status/group_registry.h can notice its absence.
 */
#ifndef CN_GROUP_RECORDER_H
#define CN_GROUP_RECORDER_H

#include "controlplane/engines/map.h"
#include "controlplane/status/status.h"

/** All zero at first. The fields are private. */
struct cn_group_recorder {
	uint32_t n_writing; /**< keys on their way through the ring */
	bool has_logged_limit, has_logged_no_space;
};

/**
 * Writes the records that are missing or out of date for the groups in a status.
 *
 * @param recorder  must outlive the engines
 * @param s         has its replicas listed
 * @param n_records in `keys`, from cn_group_registry_update()
 * @role control
 */
void cn_group_recorder_update(struct cn_group_recorder *recorder, struct cn_map *keys,
	const struct cn_status *s, uint32_t n_records);

#endif
