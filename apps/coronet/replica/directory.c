/* SPDX-License-Identifier: BSD-3-Clause */
/* Opening and describing a stopped replica's directory, and `coronet replica verify`. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "rings/base/printable.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REMEDY        "start the replica: a sound majority repairs it"
#define MIRROR_REMEDY "run `coronet replica mirror` on it again"

void cn_replica_cmd_show_loading(void *context, uint64_t done, uint64_t total)
{
	(void)context;
	cn_replica_cmd_progress("checking the snapshot and the log", done, total);
}

bool cn_replica_cmd_open(const char *path, struct cn_store_options options, struct cn_offline *ret)
{
	int rc;

	options.progress = cn_replica_cmd_show_loading;
	rc = cn_offline_open(path, &options, ret);
	cn_replica_cmd_progress_end();
	if (rc < 0) {
		(void)cn_replica_cmd_fail("%s", ret->text);
		cn_offline_close(ret);
	}
	return rc == 0;
}

bool cn_replica_cmd_become_owner(const char *path)
{
	struct stat st;

	if (stat(path, &st) == 0 && (geteuid() != 0 || st.st_uid == 0 ||
					    (setegid(st.st_gid) == 0 && seteuid(st.st_uid) == 0))) {
		return true;
	}
	(void)cn_replica_cmd_fail("%s: cannot act as its owner: %s", path, strerror(errno));
	return false;
}

/** @return why a replica has this mark */
static const char *cause_of(enum cn_store_mark mark)
{
	static const char *const causes[] = {
		[CN_MARK_NONE] = "none",
		[CN_MARK_EMPTY] = "its directory was empty, and it has not caught up yet",
		[CN_MARK_DAMAGE] = "damage was found in its files",
		[CN_MARK_IO_ERROR] = "its disk has failed a write or a sync",
		[CN_MARK_REBOOT] = "its machine has restarted while writes were not synced",
	};

	return causes[mark];
}

static void describe_snapshot(const struct cn_store_found *found)
{
	if (!found->has_snapshot) {
		(void)puts("snapshot   none");
	} else if (found->snapshot.flags & CN_SNAPSHOT_EXTERNAL) {
		(void)printf("snapshot   at index %" PRIu64 ", kept by the program itself\n",
			found->snapshot.point.index);
	} else {
		(void)printf("snapshot   at index %" PRIu64 ", %" PRIu64 " bytes\n",
			found->snapshot.point.index, found->snapshot_len);
	}
}

void cn_replica_cmd_describe(const struct cn_offline *dir)
{
	const struct cn_store_found *found = &dir->found;
	char name[CN_STORE_NAME_MAX + 1];
	char voters[CN_VOTERS_TEXT_MAX];
	char time[CN_TIME_TEXT_MAX];

	(void)snprintf(name, sizeof name, "%s", cn_store_name(dir->store));
	cn_printable_filter(name, strlen(name));
	(void)printf("group      %s (%016" PRIx64 "%016" PRIx64 ")\n", name, found->state.group[0],
		found->state.group[1]);
	if (cn_is_mirror(found)) {
		(void)puts("replica    none: this is a mirror or a backup");
	} else {
		(void)printf("replica    %" PRIu32 "\n", found->state.replica);
	}
	(void)printf("voters     %s\n",
		found->voters.n != 0 ? cn_replica_cmd_voters(&found->voters, voters) : "none");
	(void)printf("promise    epoch %" PRIu64 "\n", found->state.promise);
	describe_snapshot(found);
	if (found->first > found->last.index) {
		(void)puts("log        empty");
	} else {
		(void)printf("log        index %" PRIu64 " to %" PRIu64 "\n", found->first,
			found->last.index);
	}
	if (found->last.index != 0) {
		(void)printf("last entry epoch %" PRIu64 ", index %" PRIu64 ", %s\n",
			found->last.epoch, found->last.index,
			cn_replica_cmd_time(found->last.time_ns, time));
	}
	(void)printf("mark       %s\n",
		cn_is_mirror(found) ? "a mirror has no vote until `coronet replica recover`"
				    : cause_of(found->state.mark));
	(void)printf("format     version %" PRIu32 "\n", found->version);
}

/** Loading has checked the log after the snapshot; this checks what is retained before it. */
static int verify_retained(struct cn_offline *dir)
{
	const uint64_t first = dir->found.first;
	const uint64_t last = dir->found.snapshot.point.index;
	struct cn_log_point previous = {0};

	for (uint64_t index = first; index <= last; index++) {
		const struct cn_entry *entry = cn_offline_entry(dir, index);

		if (entry == NULL) {
			return cn_replica_cmd_fail(
				"%s; the snapshot covers this part of the log, so "
				"no write is lost, but it cannot be replayed",
				dir->text);
		}
		if (index != first && !cn_entry_follows(entry, &previous)) {
			return cn_replica_cmd_fail("%s: entry %" PRIu64
						   " breaks the chain of checksums",
				dir->fs->path, index);
		}
		previous = cn_entry_point(entry);
		cn_replica_cmd_progress("checking the older log", index - first, last - first);
	}
	cn_replica_cmd_progress_end();
	return CN_CMD_OK;
}

int cn_replica_cmd_verify(const struct cn_replica_args *args)
{
	struct cn_offline dir;
	int status;

	if (!cn_replica_cmd_open(
		    args->target, (struct cn_store_options){.read_only = true}, &dir)) {
		return CN_CMD_FAILED;
	}
	cn_replica_cmd_describe(&dir);
	if (dir.found.damaged) {
		status = cn_replica_cmd_fail(
			"%s; %s", dir.text, cn_is_mirror(&dir.found) ? MIRROR_REMEDY : REMEDY);
	} else if (cn_is_mirror(&dir.found) && !cn_mirror_is_whole(&dir.found)) {
		status = cn_replica_cmd_fail(
			"%s: the copy is unfinished; " MIRROR_REMEDY, args->target);
	} else if (dir.found.flawed) {
		status = cn_replica_cmd_fail("%s; the state loses no write by this", dir.text);
	} else {
		status = verify_retained(&dir);
	}
	if (status == CN_CMD_OK && dir.found.state.mark != CN_MARK_NONE &&
		!cn_is_mirror(&dir.found)) {
		status = cn_replica_cmd_fail("%s: the replica may lack writes, since %s; " REMEDY,
			args->target, cause_of(dir.found.state.mark));
	}
	if (status == CN_CMD_OK && (dir.found.state.differs & CN_DIFFERS_STATE)) {
		status = cn_replica_cmd_fail(
			"%s: its state differed from the majority's; copy another replica. If the "
			"state is right, start this one and run coronet replica trust",
			args->target);
	}
	if (status == CN_CMD_OK) {
		(void)puts("The directory is sound.");
	}
	cn_offline_close(&dir);
	return status;
}
