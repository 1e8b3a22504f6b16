/* SPDX-License-Identifier: BSD-3-Clause */
/* Overwritten reads and writes; see staleness.h. */
#include "apps/disk/staleness.h"

#include "apps/disk/settings.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TRACKED_LEN     4096u /**< of a block [bytes] */
#define BOOT_SECTOR_LEN 512u

/** setbit() draws a warning about its conversion in a build with UBSan. */
static void set_block_bit(uint8_t *bits, uint64_t block)
{
	bits[block / NBBY] = (uint8_t)(bits[block / NBBY] | 1u << block % NBBY);
}

struct cn_open_writes cn_open_writes = {TAILQ_HEAD_INITIALIZER(cn_open_writes.list)};
static LIST_HEAD(, cn_read_set) read_sets;

static uint64_t end_block(const struct cn_read_set *set, uint64_t offset, uint64_t len)
{
	return len != 0 ? cn_disk_min(howmany(offset + len, TRACKED_LEN), set->n_blocks) : 0;
}

static void mark_overwritten(struct cn_read_set *set, uint64_t offset, uint64_t len)
{
	for (uint64_t b = offset / TRACKED_LEN, end = end_block(set, offset, len); b < end; b++) {
		if (isset(set->is_read, b) && isclr(set->is_changed, b)) {
			set_block_bit(set->is_changed, b);
			set->n_changed++;
		}
	}
}

void cn_staleness_note_write(uint64_t client, uint64_t offset, uint64_t len)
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
	for (struct cn_read_set *set = LIST_FIRST(&read_sets); set; set = LIST_NEXT(set, link)) {
		mark_overwritten(set, offset, len);
	}
}

void cn_staleness_note_read(struct cn_read_set *set, uint64_t size, uint64_t offset, uint64_t len)
{
	/* The target of a live migration probes the boot sector long before its guest runs, and
	 * keeps none of it. What it does keep, such as an image's tables, it reads again. */
	if (offset == 0 && len == BOOT_SECTOR_LEN) {
		return;
	}
	if (set->is_read == NULL) {
		set->n_blocks = howmany(size, TRACKED_LEN);
		set->is_read = calloc(howmany(set->n_blocks, NBBY), 1);
		set->is_changed = calloc(howmany(set->n_blocks, NBBY), 1);
		if (set->is_read == NULL || set->is_changed == NULL) {
			cn_disk_exit(CN_EXIT_FAILED, "no memory to track a client's reads");
		}
		LIST_INSERT_HEAD(&read_sets, set, link);
	}
	for (uint64_t b = offset / TRACKED_LEN, end = end_block(set, offset, len); b < end; b++) {
		set_block_bit(set->is_read, b);
		if (isset(set->is_changed, b)) {
			set->is_changed[b / NBBY] ^= (uint8_t)(1u << b % NBBY);
			set->n_changed--;
		}
	}
}

bool cn_staleness_end_reads(struct cn_read_set *set)
{
	const bool has_changed = set->n_changed != 0;

	if (set->is_read != NULL) {
		LIST_REMOVE(set, link);
	}
	free(set->is_read);
	free(set->is_changed);
	*set = (struct cn_read_set){0};
	return has_changed;
}
