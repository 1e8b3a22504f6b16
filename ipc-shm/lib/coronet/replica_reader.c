/* SPDX-License-Identifier: BSD-3-Clause */
/* A stopped replica's entries, and which were void; see replica_reader.h. */
#include "ipc-shm/lib/coronet/replica_reader.h"

#include "ipc-shm/replication/consensus/core.h"

#include <stdio.h>

static bool load_image(struct cn_replica_reader *r, uint64_t len)
{
	struct cn_buffer image = {0};
	bool ok;

	while ((ok = cn_offline_execute(r->dir, &r->chunk))) {
		cn_buffer_add(&image, r->chunk.buf, r->chunk.len);
		if (r->chunk.len == 0 || image.len >= len) {
			break;
		}
	}
	if (ok && (image.len != len || !cn_sessions_load(&r->sessions, image.data, image.len))) {
		(void)snprintf(r->dir->text, sizeof r->dir->text, "%s: the snapshot's sessions %s",
			r->dir->fs->path,
			image.failed || r->sessions.failed ? "exceed the memory" : "are malformed");
		ok = false;
	}
	cn_buffer_free(&image);
	return ok;
}

/** Without an image, the log tells the versions: each upgrade names the version before it. */
static bool scan_upgrades(struct cn_replica_reader *r)
{
	const struct cn_store_found *found = &r->dir->found;
	const uint64_t version = found->snapshot.protocol[CN_SNAPSHOT_VERSION];

	for (uint64_t index = found->first; index <= found->last.index; index++) {
		const struct cn_entry *entry = cn_offline_entry(r->dir, index);

		if (entry == NULL) {
			return false;
		}
		if (entry->kind == CN_ENTRY_UPGRADE) {
			const struct cn_upgrade *upgrade = cn_entry_data(entry);

			cn_sessions_upgrade(&r->sessions, 0, upgrade->previous);
			cn_sessions_upgrade(&r->sessions, index, upgrade->version);
		}
	}
	if (cn_sessions_upgraded(&r->sessions)) {
		return true;
	}
	if (found->snapshot.flags & CN_SNAPSHOT_UPGRADED) {
		cn_sessions_upgrade(&r->sessions, 0, (uint32_t)version);
	}
	r->lacks_versions = version == CN_SNAPSHOT_VERSION_LOST;
	return true;
}

bool cn_replica_reader_open(struct cn_offline *dir, bool at_snapshot, struct cn_replica_reader *ret)
{
	const struct cn_snapshot_info *snapshot = &dir->found.snapshot;

	*ret = (struct cn_replica_reader){.dir = dir,
		.sessions = CN_SESSIONS_EMPTY,
		.next = snapshot->point.index + 1,
		.chunk = {.op = CN_STORE_SNAPSHOT_READ,
			.index = snapshot->point.index,
			.buf = dir->buf,
			.cap = CN_STORE_CHUNK_MAX}};
	if (snapshot->protocol[CN_SNAPSHOT_VERSION] == CN_SNAPSHOT_VERSION_LOST) {
		return scan_upgrades(ret);
	}
	if (!(snapshot->flags & CN_SNAPSHOT_SERVICE)) {
		cn_sessions_adopt_version(&ret->sessions, snapshot);
		return true;
	}
	if (dir->found.first == 1 && !at_snapshot) {
		ret->next = 1;
		return true;
	}
	if (snapshot->flags & CN_SNAPSHOT_EXTERNAL) {
		ret->next = UINT64_MAX;
		return scan_upgrades(ret);
	}
	return load_image(ret, snapshot->protocol[CN_SNAPSHOT_IMAGE_LEN]);
}

static enum cn_entry_fate track(struct cn_replica_reader *r, const struct cn_entry *entry)
{
	struct coronet_write write;
	bool is_new;
	bool is_void;

	if (cn_service_continues(entry) && !cn_sessions_begun(&r->sessions)) {
		r->next = UINT64_MAX; /* a recovery has done without the snapshot */
	}
	is_new = entry->index >= r->next;
	if (is_new) {
		r->next = entry->index + 1;
		is_void = cn_sessions_apply(&r->sessions, entry) != CN_OUTCOME_APPLIED;
	} else {
		is_void = cn_sessions_is_void(&r->sessions, entry->index);
	}
	if (entry->kind != CN_ENTRY_SERVICE) {
		return CN_FATE_APPLIED;
	}
	/* An image remembers only the last void entries, and only those meant for apply(). */
	if (!cn_sessions_begun(&r->sessions) ||
		(!is_new && (entry->index <= r->sessions.state.forgotten ||
				    !cn_service_write_of(entry, &write)))) {
		return CN_FATE_UNKNOWN;
	}
	return is_void ? CN_FATE_VOID : CN_FATE_APPLIED;
}

const struct cn_entry *cn_replica_reader_entry(
	struct cn_replica_reader *r, uint64_t index, enum cn_entry_fate *ret_fate)
{
	const struct cn_entry *entry;

	do {
		entry = cn_offline_entry(r->dir, CN_MIN(r->next, index));
		if (entry == NULL) {
			return NULL;
		}
		*ret_fate = track(r, entry);
	} while (entry->index < index);
	if (r->sessions.failed) {
		(void)snprintf(r->dir->text, sizeof r->dir->text, "the sessions exceed the memory");
		return NULL;
	}
	return entry;
}
