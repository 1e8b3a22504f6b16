/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks and the chained checksum of log entries. */
#include "ipc-shm/replication/disk_log/entry.h"

#include "ipc-shm/replication/disk_log/xxh3.h"

#include <string.h>

static uint64_t chain_of(const struct cn_entry *entry, uint64_t previous)
{
	return cn_xxh3(&entry->epoch, sizeof *entry - sizeof entry->chain + entry->len, previous);
}

void cn_entry_seal(struct cn_entry *entry, uint64_t previous)
{
	const size_t used = sizeof *entry + entry->len;

	memset((uint8_t *)entry + used, 0, cn_entry_size(entry->len) - used);
	entry->chain = chain_of(entry, previous);
}

const struct cn_entry *cn_entry_at(const void *data, size_t len)
{
	const struct cn_entry *entry = data;

	if (len < sizeof *entry || entry->len > CN_ENTRY_DATA_MAX ||
		cn_entry_size(entry->len) > len) {
		return NULL;
	}
	if (entry->kind == CN_ENTRY_VOTERS) {
		const struct cn_voters *voters = cn_entry_data(entry);

		return entry->len == sizeof *voters && voters->n <= CN_VOTERS_MAX ? entry : NULL;
	}
	if (entry->kind == CN_ENTRY_UPGRADE) {
		return entry->len == sizeof(struct cn_upgrade) ? entry : NULL;
	}
	return entry->kind >= CN_ENTRY_WRITE && entry->kind <= CN_ENTRY_SERVICE ? entry : NULL;
}

bool cn_entry_follows(const struct cn_entry *entry, const struct cn_log_point *previous)
{
	return cn_entry_is_next(entry, previous) &&
	       entry->chain == chain_of(entry, previous->chain);
}
