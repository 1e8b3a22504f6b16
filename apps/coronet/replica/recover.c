/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica recover`: makes one directory a group of its own. That group has a new id, so a
 * replica of the old one that comes back can neither vote in it nor overwrite it.
 */
#include "ipc-shm/replication/consensus/recover.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void warn(const struct cn_offline *dir, uint32_t id)
{
	const struct cn_store_found *found = &dir->found;
	char time[CN_TIME_TEXT_MAX];

	cn_replica_cmd_describe(dir);
	(void)printf(
		"\nThis makes replica %" PRIu32
		" the only voter of a new group with this history.\nWrites after index %" PRIu64
		" (%s) WILL BE LOST,\n"
		"also if they were acknowledged. Compare the last entry with that of every other "
		"replica\nthat is left: the highest epoch, and then the highest index, loses "
		"least.\nStop the other replicas first, and move their directories aside before "
		"they start again.\n",
		id, found->last.index, cn_replica_cmd_time(found->last.time_ns, time));
	if (found->salvaged) {
		(void)cn_replica_cmd_fail(
			"%s; the snapshot will be deleted, so keep a copy. The program must have "
			"own_state, with all writes up to index %" PRIu64,
			dir->text, found->snapshot.point.index);
	} else if (found->damaged) {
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

/** Says what would be lost, and asks. */
static int review(const struct cn_offline *dir, const struct cn_replica_args *args, uint32_t id)
{
	const struct cn_store_found *found = &dir->found;
	const bool is_unfinished = cn_is_mirror(found) && !cn_mirror_is_whole(found);
	const bool differs = (found->state.differs & CN_DIFFERS_STATE) != 0;

	if (found->last.index == 0 || (found->state.replica == 0 && !cn_is_mirror(found))) {
		return cn_replica_cmd_fail("%s; no state can be recovered from this directory%s",
			found->damaged ? dir->text : "its log is empty",
			found->damaged && !args->own_state
				? ", unless the program keeps its own: see --own-state"
				: "");
	}
	if (id == 0) {
		return cn_replica_cmd_fail(
			"%s is a mirror: give its replica an id with --id, usually "
			"that of this node",
			args->target);
	}
	warn(dir, id);
	if (is_unfinished) {
		(void)cn_replica_cmd_fail("the copy is unfinished: its snapshot may hold parts of "
					  "writes up to index %" PRIu64
					  ". --yes does not cover that",
			found->state.committed);
	}
	if (differs) {
		(void)cn_replica_cmd_fail(
			"its state differed from the majority's; prefer another "
			"replica, a mirror or a backup. --yes does not cover that");
	}
	return (args->yes ? !is_unfinished && !differs : is_confirmed())
		       ? CN_CMD_OK
		       : cn_replica_cmd_fail("not confirmed; nothing is changed");
}

static int recover(struct cn_offline *dir, uint32_t id)
{
	struct cn_durable_recovery plan;
	uint32_t random;

	if (getentropy(&random, sizeof random) != 0) {
		return cn_replica_cmd_fail("no random number for the group: %s", strerror(errno));
	}
	dir->found.state.replica = id;
	cn_durable_plan_recovery(&dir->found, random, &plan);
	for (uint32_t i = 0; i < plan.n_steps; i++) {
		if (!cn_offline_execute(dir, &plan.steps[i])) {
			return cn_replica_cmd_fail(
				"%s; the directory may have left its old group already: mend that, "
				"and run the command again before you start its replica",
				dir->text);
		}
	}
	(void)printf("Replica %" PRIu32
		     " is now a group of one. Start it, then start the others with empty "
		     "directories,\nand add each with: coronet replica add GROUP ID\n",
		id);
	return CN_CMD_OK;
}

int cn_replica_cmd_recover(const struct cn_replica_args *args)
{
	struct cn_store_options options = {.replica = args->id,
		.read_only = true,
		.salvage_len = args->own_state ? UINT64_MAX : CN_STORE_NOTE_LEN};
	struct cn_offline dir;
	struct cn_log_point shown;
	uint32_t id;
	int status;

	if (!cn_replica_cmd_open(args->target, options, &dir)) {
		return CN_CMD_FAILED;
	}
	shown = dir.found.last;
	id = args->id != 0 ? args->id : dir.found.state.replica;
	status = review(&dir, args, id);
	cn_offline_close(&dir);
	options.read_only = false;
	if (status != CN_CMD_OK || !cn_replica_cmd_become_owner(args->target)) {
		return CN_CMD_FAILED;
	}
	if (!cn_replica_cmd_open(args->target, options, &dir)) {
		return cn_replica_cmd_fail("%s is not recovered, but a failing disk may have "
					   "marked it; mend that, and run the command again",
			args->target);
	}
	status = dir.found.last.chain == shown.chain
			 ? recover(&dir, id)
			 : cn_replica_cmd_fail("%s: the log has changed meanwhile", args->target);
	cn_offline_close(&dir);
	return status;
}
