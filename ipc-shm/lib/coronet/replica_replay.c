/* SPDX-License-Identifier: BSD-3-Clause */
/* coronet_replica_replay(): a stopped replica's snapshot and log, through a program's callbacks. */
#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/replication/disk_log/offline.h"

#include <coronet/replica_replay.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

static cs_error_t restore(struct cn_offline *dir, const struct coronet_replica_config *config)
{
	struct cn_store_request chunk = {.op = CN_STORE_SNAPSHOT_READ,
		.index = dir->found.snapshot.point.index,
		.buf = dir->buf,
		.cap = CORONET_CHUNK_MAX};

	config->restore_begin(config->context);
	for (;;) {
		if (!cn_offline_execute(dir, &chunk)) {
			return CS_ERR_MESSAGE_ERROR;
		}
		if (chunk.len == 0) {
			break;
		}
		if (!config->restore_chunk(config->context, chunk.buf, chunk.len)) {
			(void)snprintf(dir->text, sizeof dir->text,
				"%s: the program has rejected a chunk of the snapshot",
				config->directory);
			return CS_ERR_MESSAGE_ERROR;
		}
	}
	if (config->restore_end != NULL) {
		config->restore_end(config->context);
	}
	return CS_OK;
}

static cs_error_t apply(struct cn_offline *dir, const struct coronet_replica_config *config,
	uint64_t first, uint64_t last)
{
	for (uint64_t index = first; index <= last; index++) {
		const struct cn_entry *entry = cn_offline_entry(dir, index);

		if (entry == NULL) {
			return CS_ERR_MESSAGE_ERROR;
		}
		if (entry->kind == CN_ENTRY_WRITE) {
			config->apply(config->context,
				&(struct coronet_write){.data = cn_entry_data(entry),
					.len = entry->len,
					.sender = {entry->node, entry->pid},
					.index = index,
					.time_ns = entry->time_ns});
		}
	}
	return CS_OK;
}

static cs_error_t replay(
	struct cn_offline *dir, const struct coronet_replica_config *config, uint64_t last)
{
	const struct cn_store_found *found = &dir->found;
	const struct cn_snapshot_info *snapshot = &found->snapshot;
	const bool restores =
		config->restore_begin != NULL && config->state_index < found->first - 1;
	const uint64_t done =
		restores ? snapshot->point.index : CN_MAX(config->state_index, found->first - 1);
	cs_error_t err = CS_OK;

	if (found->damaged) {
		return CS_ERR_MESSAGE_ERROR;
	}
	if (restores && snapshot->flags & CN_SNAPSHOT_EXTERNAL) {
		(void)snprintf(dir->text, sizeof dir->text,
			"%s: the program keeps the state itself; state_index must be at least "
			"%" PRIu64,
			config->directory, found->first - 1);
		return CS_ERR_NOT_EXIST;
	}
	last = last != 0 ? last : found->last.index;
	if (last < done || last > found->last.index) {
		(void)snprintf(dir->text, sizeof dir->text,
			"%s: the replay would go from index %" PRIu64 " to %" PRIu64
			", and the log ends at %" PRIu64,
			config->directory, done, last, found->last.index);
		return CS_ERR_NOT_EXIST;
	}
	if (restores) {
		err = restore(dir, config);
	}
	return err != CS_OK ? err : apply(dir, config, done + 1, last);
}

CN_PUBLIC cs_error_t coronet_replica_replay(
	const struct coronet_replica_config *config, uint64_t last, char *why, size_t why_len)
{
	struct cn_offline dir = {
		.text = "size, directory, apply() or a restore callback is missing"};
	cs_error_t err = CS_ERR_INVALID_PARAM;

	if (config != NULL && config->size >= offsetof(struct coronet_replica_config, retention) &&
		config->directory != NULL && config->apply != NULL &&
		(config->restore_begin == NULL) == (config->restore_chunk == NULL)) {
		const int rc = cn_offline_open(
			config->directory, &(struct cn_store_options){.read_only = true}, &dir);

		if (rc == 0) {
			err = replay(&dir, config, last);
		} else {
			err = rc == -EWOULDBLOCK ? CS_ERR_BUSY : CS_ERR_ACCESS;
		}
		cn_offline_close(&dir);
	}
	if (why != NULL) {
		(void)snprintf(why, why_len, "%s", err == CS_OK ? "" : dir.text);
	}
	return err;
}
