/* SPDX-License-Identifier: BSD-3-Clause */
/* The directory of a mirror; see mirror_store.h. */
#include "apps/coronet/replica/mirror_store.h"

#include "apps/coronet/replica/replica.h"

#include <string.h>
#include <unistd.h>

bool cn_mirror_execute(struct cn_offline *dir, struct cn_store_request *request)
{
	request->committed = dir->found.state.committed;
	if (!cn_offline_execute(dir, request)) {
		(void)cn_replica_cmd_fail("%s; mend that, and run the command again", dir->text);
		return false;
	}
	dir->found.last = request->last;
	return true;
}

/** A mirror promises nothing; loading raises the promise to the last entry's epoch. */
static bool store_state(struct cn_offline *dir)
{
	return cn_mirror_execute(
		dir, &(struct cn_store_request){.op = CN_STORE_STATE, .state = dir->found.state});
}

bool cn_mirror_check_group(const struct cn_offline *dir, const struct cn_service_welcome *group)
{
	if (cn_is_mirror(&dir->found) &&
		memcmp(dir->found.state.group, group->group, sizeof group->group) == 0) {
		return true;
	}
	(void)cn_replica_cmd_fail("%s: %s; name another directory", dir->fs->path,
		cn_is_mirror(&dir->found) ? "it mirrors another history, as from before a recovery"
					  : "it belongs to a replica, and is no mirror");
	return false;
}

static bool load(const char *path, struct cn_store_options options,
	const struct cn_service_welcome *group, struct cn_offline *ret)
{
	cn_offline_close(ret);
	return cn_replica_cmd_open(path, options, ret) &&
	       (ret->found.empty || cn_mirror_check_group(ret, group));
}

bool cn_mirror_open(
	const char *path, const struct cn_service_welcome *group, struct cn_offline *ret)
{
	char name[sizeof group->name + 1] = "";
	struct cn_store_options options = {.name = name, .read_only = true};
	struct cn_fs *fs = NULL;
	const int rc = getentropy(&options.random, sizeof options.random) == 0
			       ? cn_fs_posix_open(path, true, &fs)
			       : -errno;

	cn_fs_posix_close(fs);
	memcpy(name, group->name, sizeof group->name);
	if (rc < 0) {
		(void)cn_replica_cmd_fail("%s: %s", path, strerror(-rc));
		return false;
	}
	/* Loading for writing changes the files, so a refusal has to come before it. */
	if (!load(path, options, group, ret)) {
		return false;
	}
	options.read_only = false;
	if (!load(path, options, group, ret)) {
		return false;
	}
	if (ret->found.damaged) {
		(void)cn_replica_cmd_fail("%s; that part is fetched again", ret->text);
	}
	memcpy(ret->found.state.group, group->group, sizeof group->group);
	ret->found.state.founders = group->founders;
	ret->found.state.mark = CN_MARK_EMPTY;
	return store_state(ret);
}

bool cn_mirror_append(struct cn_offline *dir, struct cn_buffer *entries)
{
	struct cn_store_found *found = &dir->found;
	const struct cn_entry *e;

	while (found->has_snapshot && (e = cn_entry_at(entries->data, entries->len)) != NULL &&
		e->index <= found->last.index + 1) {
		const size_t most = CN_MIN(entries->len, (size_t)CN_STORE_BATCH_MAX);
		struct cn_store_request batch = {.op = CN_STORE_APPEND, .data = e};

		if (e->index <= found->last.index) {
			cn_buffer_consume(entries, cn_entry_size(e->len));
			continue;
		}
		for (; e != NULL; e = cn_entry_at(entries->data + batch.len, most - batch.len)) {
			batch.len += cn_entry_size(e->len);
		}
		if (!cn_mirror_execute(dir, &batch)) {
			return false;
		}
		found->log_len += batch.len;
		found->padding += batch.padding;
		cn_buffer_consume(entries, batch.len);
	}
	return true;
}

bool cn_mirror_install(
	struct cn_offline *dir, const struct cn_snapshot_info *snapshot, uint64_t target)
{
	struct cn_store_request commit = {.op = CN_STORE_SNAPSHOT_COMMIT};
	struct cn_store_request trim = {.op = CN_STORE_TRIM, .index = snapshot->point.index};

	dir->found.state.committed = target;
	if (!store_state(dir) || !cn_mirror_execute(dir, &commit)) {
		return false;
	}
	dir->found.has_snapshot = true;
	dir->found.snapshot_len = commit.len;
	dir->found.log_len = dir->found.padding = 0;
	return cn_mirror_execute(dir, &trim);
}
