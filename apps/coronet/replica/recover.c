/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica recover`: makes one directory a group of its own. That group has a new id, so a
 * replica of the old one that comes back can neither vote in it nor overwrite it.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/consensus/admin.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void warn(const struct cn_offline *dir)
{
	const struct cn_store_found *found = &dir->found;
	char time[CN_TIME_TEXT_MAX];

	cn_replica_cmd_describe(dir);
	(void)printf(
		"\nThis makes replica %" PRIu32 " the only voter of a new group with this "
		"history.\nWrites after index %" PRIu64 " (%s) WILL BE LOST,\n"
		"also if they were acknowledged. Compare the last entry with that of every other "
		"replica\nthat is left: the highest epoch, and then the highest index, loses "
		"least.\nStop the other replicas first, and empty their directories before they "
		"start again.\n",
		found->state.replica, found->last.index,
		cn_replica_cmd_time(found->last.time_ns, time));
	if (found->damaged) {
		(void)cn_replica_cmd_fail(
			"%s; all after the damage will be deleted, so keep a copy", dir->text);
	}
}

static bool is_confirmed(void)
{
	char answer[8] = "";

	(void)fputs("Type yes to go on: ", stdout);
	(void)fflush(stdout); /* main() reports a failure */
	return fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0;
}

/** Appends the first entry of an epoch, and the set of one. */
static bool append_own_epoch(struct cn_offline *dir, uint64_t epoch)
{
	const struct cn_log_point *last = &dir->found.last;
	struct {
		struct cn_entry epoch;
		struct cn_entry change;
		struct cn_voters voters;
	} batch = {.voters = {.index = last->index + 2,
			   .n = 1,
			   .flags = CN_VOTERS_RECOVERED,
			   .ids = {dir->found.state.replica}}};
	struct cn_store_request append = {
		.op = CN_STORE_APPEND, .data = &batch, .len = sizeof batch};

	batch.epoch = (struct cn_entry){.epoch = epoch,
		.index = last->index + 1,
		.time_ns = CN_MAX(CN_SEC(time(NULL)), last->time_ns),
		.kind = CN_ENTRY_EPOCH};
	batch.change = batch.epoch;
	batch.change.index++;
	batch.change.kind = CN_ENTRY_VOTERS;
	batch.change.len = sizeof batch.voters;
	cn_entry_seal(&batch.epoch, last->chain);
	cn_entry_seal(&batch.change, batch.epoch.chain);
	return cn_offline_execute(dir, &append);
}

/** The directory is marked until the last step, so a crash in between starts no group. */
static int recover(struct cn_offline *dir)
{
	struct cn_store_request marked = {.op = CN_STORE_STATE, .state = dir->found.state};
	struct cn_store_request sound;

	if (getentropy(marked.state.group, sizeof marked.state.group) != 0) {
		return cn_replica_cmd_fail("no random number for the group: %s", strerror(errno));
	}
	marked.state.promise++;
	marked.state.mark = CN_MARK_DAMAGE;
	sound = marked;
	sound.state.mark = CN_MARK_NONE;
	if (!cn_offline_execute(dir, &marked) || !append_own_epoch(dir, marked.state.promise) ||
		!cn_offline_execute(dir, &sound)) {
		return cn_replica_cmd_fail("%s; mend that, and run the command again", dir->text);
	}
	(void)printf("Replica %" PRIu32
		     " is now a group of one. Start it, then start the others with "
		     "empty directories,\nand add each with: coronet replica add GROUP ID\n",
		sound.state.replica);
	return CN_CMD_OK;
}

int cn_replica_cmd_recover(const struct cn_replica_args *args)
{
	struct cn_offline dir;
	struct cn_log_point shown;
	int status = CN_CMD_OK;

	if (!cn_replica_cmd_open(args->target, true, &dir)) {
		return CN_CMD_FAILED;
	}
	shown = dir.found.last;
	if (shown.index == 0 || dir.found.state.replica == 0) {
		status = cn_replica_cmd_fail("%s; no state can be recovered from this directory",
			dir.found.damaged ? dir.text : "its log is empty");
	} else {
		warn(&dir);
		if (!args->yes && !is_confirmed()) {
			status = cn_replica_cmd_fail("not confirmed; nothing is changed");
		}
	}
	cn_offline_close(&dir);
	if (status != CN_CMD_OK || !cn_replica_cmd_become_owner(args->target) ||
		!cn_replica_cmd_open(args->target, false, &dir)) {
		return CN_CMD_FAILED;
	}
	status = dir.found.last.chain == shown.chain
			 ? recover(&dir)
			 : cn_replica_cmd_fail("%s: the log has changed meanwhile", args->target);
	cn_offline_close(&dir);
	return status;
}
