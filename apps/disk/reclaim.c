/* SPDX-License-Identifier: BSD-3-Clause */
/* Freeing the space of erased blocks; see reclaim.h. */
#include "apps/disk/reclaim.h"

#include "apps/disk/freeze.h"
#include "apps/disk/journal.h"
#include "apps/disk/recent.h"
#include "apps/disk/repair.h"

static struct reclaim {
	uint64_t next; /**< block of the present sweep */
	bool is_woken; /**< another sweep has to follow */
	uint64_t busy_block, busy_end;
	pthread_cond_t step_ended;
} reclaim = {.step_ended = PTHREAD_COND_INITIALIZER};

void cn_reclaim_wake(void)
{
	reclaim.is_woken = true;
}

void cn_reclaim_await(uint64_t block, uint64_t end)
{
	while (block < reclaim.busy_end && end > reclaim.busy_block) {
		pthread_cond_wait(&reclaim.step_ended, &cn_table_lock);
	}
}

/** Erases the whole units of the medium in a step's worth of equal entries. */
static void erase_run(uint64_t block, uint64_t next_data, uint64_t step)
{
	const uint64_t unit = cn_volume_erase_unit();
	const bool reserves = cn_table_get(block) & CN_BLOCK_RESERVES;
	/* A hole is freed at once, however long it is. It may have reserved space. */
	uint64_t end = ((reserves ? block : next_data) / step + 1) * step;
	bool is_erased;

	end = reclaim.next =
		cn_disk_min(end, cn_disk_min(cn_table_run_end(block), cn_volume_n_blocks()));
	block = (block + unit - 1) / unit * unit;
	end = end / unit * unit;
	if (block >= end || cn_freeze_is_needed(block, end)) {
		return;
	}
	reclaim.busy_block = block;
	reclaim.busy_end = end;
	pthread_mutex_unlock(&cn_table_lock);
	is_erased = cn_volume_erase(block, end, reserves);
	pthread_mutex_lock(&cn_table_lock);
	if (is_erased && cn_table_load() < 100) {
		/* The run may fill a page whose stored copy a start still needs; see table.h. */
		cn_table_set(block, block + 1, 0);
		cn_table_set(block + 1, end, 0);
		/* Later writes there are not noted, and an adoption must not take them for trimmed.
		 */
		cn_recent_note(block, end, 0, NULL);
		cn_journal_note_replaced(block, end, NULL);
	} else {
		reclaim.next = CN_NO_BLOCK;
		reclaim.is_woken |= is_erased;
	}
	reclaim.busy_end = 0;
	pthread_cond_broadcast(&reclaim.step_ended);
}

/** @return the next unfreed block of the sweep, or else the disk's end */
static uint64_t next_unfreed(void)
{
	uint64_t block;

	pthread_mutex_lock(&cn_table_lock);
	block = cn_table_find(reclaim.next, cn_volume_n_blocks(), CN_BLOCK_UNFREED);
	if (block == cn_volume_n_blocks() && reclaim.is_woken) {
		reclaim.is_woken = false;
		block = cn_table_find(0, cn_volume_n_blocks(), CN_BLOCK_UNFREED);
	}
	reclaim.next = block;
	pthread_mutex_unlock(&cn_table_lock);
	return block;
}

/**
 * Until the replica is ready, the volume may be an image that is refused, or be replaced by a
 * restore. Only the thread that applies a record knows that it is neither.
 */
static bool take_reclaim_step(uint64_t step, bool is_applying)
{
	static pthread_mutex_t step_lock = PTHREAD_MUTEX_INITIALIZER;
	uint64_t block;
	bool is_due;

	pthread_mutex_lock(&step_lock);
	block = next_unfreed();
	is_due = block < cn_volume_n_blocks() && (is_applying || cn_repair_is_current());
	if (is_due) {
		const uint64_t next_data = cn_volume_next_data(block);

		pthread_mutex_lock(&cn_table_lock);
		if ((is_applying || cn_repair_is_current()) &&
			(cn_table_get(block) & CN_BLOCK_UNFREED)) {
			erase_run(block, cn_disk_max(block, next_data), step);
		}
		pthread_mutex_unlock(&cn_table_lock);
	}
	pthread_mutex_unlock(&step_lock);
	return is_due;
}

bool cn_reclaim_step(uint64_t step)
{
	return take_reclaim_step(step, false);
}

bool cn_reclaim_room(uint64_t offset, uint64_t len, bool is_applying)
{
	/* Requests wait for a record, so that frees only what it needs, and not the log's reserve.
	 */
	const uint64_t enough = is_applying ? cn_volume_free_space() + len : UINT64_MAX;

	while (!cn_volume_has_space(offset, len, 0)) {
		if (cn_table_load() >= 100 || cn_volume_free_space() >= enough ||
			!take_reclaim_step(CN_READ_BLOCKS_MAX, is_applying)) {
			/* A write must not fail for the space of what only an adoption reads. */
			if (!is_applying && cn_volume_has_space(offset, len, cn_recent_space())) {
				pthread_mutex_lock(&cn_table_lock);
				cn_recent_clear();
				pthread_mutex_unlock(&cn_table_lock);
			}
			return cn_volume_has_space(offset, len, 0);
		}
	}
	return true;
}

bool cn_reclaim_may_be_due(void)
{
	return reclaim.is_woken || reclaim.busy_end != 0 || reclaim.next < cn_volume_n_blocks();
}
