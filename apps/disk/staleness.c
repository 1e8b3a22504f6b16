/* SPDX-License-Identifier: BSD-3-Clause */
/* The last write to each slot; see staleness.h. */
#include "apps/disk/staleness.h"

#include "apps/disk/settings.h"

#include <stdlib.h>
#include <string.h>

#define TRACKED_LEN 4096u /**< of a block [bytes] */

struct cn_open_writes cn_open_writes = {TAILQ_HEAD_INITIALIZER(cn_open_writes.list)};
static uint64_t written_at[CN_STALENESS_SLOTS];

static uint64_t count_slots(uint64_t offset, uint64_t len)
{
	const uint64_t n = (offset % TRACKED_LEN + len + TRACKED_LEN - 1) / TRACKED_LEN;

	return n < CN_STALENESS_SLOTS ? n : CN_STALENESS_SLOTS;
}

void cn_staleness_note_write(uint64_t index, uint64_t client, uint64_t offset, uint64_t len)
{
	for (struct cn_open_write *w = TAILQ_FIRST(&cn_open_writes.list); w;
		w = TAILQ_NEXT(w, link)) {
		const uint64_t from = offset > w->offset ? offset : w->offset;
		const uint64_t to = cn_disk_min(offset + len, w->end);

		if (w->began != 0 && client > w->began && from < to) {
			w->is_overwritten = w->is_overwritten ?: calloc(w->end - w->offset, 1);
			if (w->is_overwritten == NULL) {
				cn_disk_exit(CN_EXIT_FAILED, "no memory to order two writes");
			}
			memset(w->is_overwritten + (from - w->offset), true, to - from);
		}
	}
	for (uint64_t i = 0, n = count_slots(offset, len); i < n; i++) {
		written_at[(offset / TRACKED_LEN + i) % CN_STALENESS_SLOTS] = index;
	}
}

void cn_staleness_note_read(struct cn_read_set *set, uint64_t index, uint64_t offset, uint64_t len)
{
	set->since = set->since != 0 ? set->since : index;
	for (uint64_t i = 0, n = count_slots(offset, len); i < n; i++) {
		const uint64_t slot = (offset / TRACKED_LEN + i) % CN_STALENESS_SLOTS;

		set->slots[slot / 64] |= UINT64_C(1) << slot % 64;
	}
}

bool cn_staleness_has_changed(const struct cn_read_set *set)
{
	for (uint64_t slot = 0; slot < CN_STALENESS_SLOTS; slot++) {
		if ((set->slots[slot / 64] >> slot % 64 & 1) && written_at[slot] > set->since) {
			return true;
		}
	}
	return false;
}
