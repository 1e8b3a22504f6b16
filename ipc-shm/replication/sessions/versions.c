/* SPDX-License-Identifier: BSD-3-Clause */
/* Where each version of a service's logic begins. All are kept: a follower may start anywhere. */
#include "ipc-shm/replication/sessions/sessions.h"

void cn_sessions_upgrade(struct cn_sessions *all, uint64_t index, uint32_t version)
{
	const struct cn_version_start start = {index, version};

	if (cn_sessions_upgraded(all) && version <= all->version) {
		return;
	}
	cn_buffer_add(&all->upgrades, &start, sizeof start);
	all->failed |= all->upgrades.failed;
	all->version = version;
}

void cn_sessions_adopt_version(struct cn_sessions *all, const struct cn_snapshot_info *info)
{
	if ((info->flags & CN_SNAPSHOT_UPGRADED) && !cn_sessions_upgraded(all)) {
		cn_sessions_upgrade(
			all, info->point.index, (uint32_t)info->protocol[CN_SNAPSHOT_VERSION]);
	}
}

uint32_t cn_sessions_version_at(const struct cn_sessions *all, uint64_t index)
{
	const struct cn_version_start *starts = (const void *)all->upgrades.data;

	for (size_t i = all->upgrades.len / sizeof *starts; i-- > 0;) {
		if (starts[i].index <= index) {
			return (uint32_t)starts[i].version;
		}
	}
	return 0;
}
