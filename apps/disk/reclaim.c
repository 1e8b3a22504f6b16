/* SPDX-License-Identifier: BSD-3-Clause */
/* Freeing the space of erased blocks; see reclaim.h. */
#include "apps/disk/reclaim.h"

#include "apps/disk/freeze.h"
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
		cn_table_set(block, end, 0);
	} else {
		reclaim.next = CN_NO_BLOCK;
		reclaim.is_woken |= is_erased;
	}
	reclaim.busy_end = 0;
	pthread_cond_broadcast(&reclaim.step_ended);
}

/** Nothing is freed before the replica is ready: the volume may be an image that is refused. */
bool cn_reclaim_step(uint64_t step)
{
	uint64_t block;
	uint64_t next_data;

	pthread_mutex_lock(&cn_table_lock);
	block = cn_table_find(reclaim.next, cn_volume_n_blocks(), CN_BLOCK_UNFREED);
	if (block == cn_volume_n_blocks() && reclaim.is_woken) {
		reclaim.is_woken = false;
		block = cn_table_find(0, cn_volume_n_blocks(), CN_BLOCK_UNFREED);
	}
	reclaim.next = block;
	pthread_mutex_unlock(&cn_table_lock);
	if (block >= cn_volume_n_blocks() || !cn_repair_is_current()) {
		return false;
	}
	next_data = cn_volume_next_data(block);
	pthread_mutex_lock(&cn_table_lock);
	if (cn_repair_is_current() && (cn_table_get(block) & CN_BLOCK_UNFREED)) {
		erase_run(block, cn_disk_max(block, next_data), step);
	}
	pthread_mutex_unlock(&cn_table_lock);
	return true;
}
