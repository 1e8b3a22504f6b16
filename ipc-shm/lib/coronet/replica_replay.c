/* SPDX-License-Identifier: BSD-3-Clause */
/* coronet_replica_replay(): a stopped replica's snapshot and log, through a program's callbacks. */
#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/lib/coronet/replica_reader.h"
#include "ipc-shm/lib/coronet/settings_size.h"

#include <coronet/replica_replay.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

/** @return whether the program has this version; if not, the directory's text says so */
static bool has_version(struct cn_offline *dir, const struct coronet_replica_config *config,
	uint64_t index, uint64_t version)
{
	if (version >= config->min_version && version <= config->max_version) {
		return true;
	}
	(void)snprintf(dir->text, sizeof dir->text,
		"%s: index %" PRIu64 " has version %" PRIu64
		", and this program implements %" PRIu32 " to %" PRIu32
		"; use one that has that version",
		config->directory, index, version, config->min_version, config->max_version);
	return false;
}

/** @return whether a whole log begins below the program's range, before the snapshot */
static bool skips_old_rules(struct cn_offline *dir, const struct coronet_replica_config *config)
{
	const struct cn_snapshot_info *snapshot = &dir->found.snapshot;
	uint32_t version = 0;

	if (dir->found.first != 1 || config->state_index != 0 ||
		(snapshot->flags & CN_SNAPSHOT_EXTERNAL)) {
		return false;
	}
	for (uint64_t i = 1; version < config->min_version && i <= snapshot->point.index; i++) {
		const struct cn_entry *entry = cn_offline_entry(dir, i);
		struct coronet_write write;

		if (entry == NULL || cn_service_write_of(entry, &write)) {
			return true;
		}
		if (entry->kind == CN_ENTRY_UPGRADE) {
			version = ((const struct cn_upgrade *)cn_entry_data(entry))->version;
		}
	}
	return false;
}

static cs_error_t restore(struct cn_replica_reader *r, const struct coronet_replica_config *config)
{
	struct cn_offline *dir = r->dir;
	struct cn_store_request chunk = r->chunk;

	if (!has_version(
		    dir, config, chunk.index, dir->found.snapshot.protocol[CN_SNAPSHOT_VERSION])) {
		return CS_ERR_VERSION;
	}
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

/** Takes the sessions that a program with own_state has stored, if it gives any. */
static cs_error_t adopt_sessions(
	struct cn_replica_reader *r, const struct coronet_replica_config *config)
{
	if (config->sessions == NULL || config->sessions_len == 0 || config->state_index == 0) {
		return CS_OK;
	}
	if (!cn_sessions_load(&r->sessions, config->sessions, config->sessions_len) ||
		(cn_sessions_begun(&r->sessions) &&
			(config->state_index < r->sessions.state.delivered ||
				config->state_index > r->sessions.state.index))) {
		(void)snprintf(r->dir->text, sizeof r->dir->text,
			"`sessions` is not what coronet_replica_sessions() gave at state_index");
		return CS_ERR_INVALID_PARAM;
	}
	r->lacks_versions = false;
	r->next = CN_MAX(r->sessions.state.index, config->state_index) + 1;
	return CS_OK;
}

static cs_error_t apply(struct cn_replica_reader *r, const struct coronet_replica_config *config,
	uint64_t first, uint64_t last)
{
	struct cn_sessions *const outer = cn_replay_sessions;

	for (uint64_t index = first; index <= last; index++) {
		enum cn_entry_fate fate;
		const struct cn_entry *entry = cn_replica_reader_entry(r, index, &fate);
		struct coronet_write write;

		if (entry == NULL) {
			return r->sessions.failed ? CS_ERR_NO_MEMORY : CS_ERR_MESSAGE_ERROR;
		}
		if (fate == CN_FATE_VOID || !cn_service_write_of(entry, &write)) {
			continue;
		}
		if (fate == CN_FATE_UNKNOWN) {
			(void)snprintf(r->dir->text, sizeof r->dir->text,
				"%s: it does not tell whether entry %" PRIu64
				" was applied; begin at "
				"the snapshot, or with own_state give `sessions`",
				config->directory, index);
			return CS_ERR_NOT_EXIST;
		}
		if (r->lacks_versions && config->max_version != 0) {
			(void)snprintf(r->dir->text, sizeof r->dir->text,
				"%s: it does not tell the version of entry %" PRIu64
				" since its recovery; give `sessions`",
				config->directory, index);
			return CS_ERR_NOT_EXIST;
		}
		write.version = cn_sessions_version_at(&r->sessions, index);
		if (!has_version(r->dir, config, index, write.version)) {
			return CS_ERR_VERSION;
		}
		cn_replay_sessions = &r->sessions;
		r->sessions.applying = &write;
		config->apply(config->context, &write);
		r->sessions.applying = NULL;
		cn_replay_sessions = outer;
	}
	return CS_OK;
}

static cs_error_t replay(
	struct cn_offline *dir, const struct coronet_replica_config *config, uint64_t last)
{
	const struct cn_store_found *found = &dir->found;
	const struct cn_snapshot_info *snapshot = &found->snapshot;
	const bool restores =
		config->restore_begin != NULL &&
		(config->state_index < found->first - 1 || skips_old_rules(dir, config));
	const uint64_t done =
		restores ? snapshot->point.index : CN_MAX(config->state_index, found->first - 1);
	struct cn_replica_reader reader;
	cs_error_t err = CS_ERR_MESSAGE_ERROR;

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
	if (cn_replica_reader_open(dir, restores, &reader)) {
		err = restores ? restore(&reader, config) : adopt_sessions(&reader, config);
	}
	err = err != CS_OK ? err : apply(&reader, config, done + 1, last);
	cn_sessions_reset(&reader.sessions);
	return err;
}

CN_PUBLIC cs_error_t coronet_replica_replay(
	const struct coronet_replica_config *config, uint64_t last, char *why, size_t why_len)
{
	struct cn_offline dir = {.text = "directory, apply() or a restore callback is missing"};
	cs_error_t err = CS_ERR_INVALID_PARAM;

	if (config == NULL || config->size < CN_REPLICA_SETTINGS_SIZE_0_9) {
		(void)snprintf(dir.text, sizeof dir.text, CN_SETTINGS_SIZE_FAULT);
	} else if (config->directory != NULL && config->apply != NULL &&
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
