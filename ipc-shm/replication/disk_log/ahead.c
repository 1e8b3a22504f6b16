/* SPDX-License-Identifier: BSD-3-Clause */
/* Formats a batch before its append; see ahead.h. */
#include "ipc-shm/replication/disk_log/ahead.h"

#include "ipc-shm/replication/disk_log/store_parts.h"

#include <stdlib.h>

struct cn_formatted *cn_store_format_ahead(struct cn_store *store, const void *entries, size_t len)
{
	struct cn_ahead *ahead = &store->ahead;
	struct cn_formatted *batch = &ahead->batches[!ahead->latest];
	const uint64_t first = atomic_load_explicit(&ahead->segment_first, memory_order_relaxed);
	const struct cn_entry *entry = entries;

	if (batch->sectors == NULL) {
		batch->sectors = aligned_alloc(CN_FS_BLOCK, CN_BATCH_SPAN_MAX);
	}
	if (batch->sectors == NULL) {
		return NULL;
	}
	cn_format_batch(entries, len, (uint32_t)(entry->index - first), 0, batch->sectors);
	for (size_t at = 0; at < len; at += cn_entry_size(entry->len)) {
		entry = (const void *)((const uint8_t *)entries + at);
	}
	batch->len = len;
	batch->chain = entry->chain;
	ahead->latest = !ahead->latest;
	return batch;
}

struct cn_sector *cn_ahead_take(
	struct cn_formatted *batch, size_t len, uint32_t first, uint64_t chain)
{
	const bool fits =
		batch->len == len && batch->chain == chain && batch->sectors->first == first;

	batch->len = 0;
	return fits ? batch->sectors : NULL;
}

void cn_ahead_fini(struct cn_ahead *ahead)
{
	free(ahead->batches[0].sectors);
	free(ahead->batches[1].sectors);
}
