/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica convert`: raises a stopped replica's directory to the latest format. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/disk_log/format.h"

#include <inttypes.h>
#include <stdio.h>

int cn_replica_cmd_convert(const struct cn_replica_args *args)
{
	struct cn_offline dir;
	uint32_t version;

	/* Loading for writing changes the files, so a refusal has to come before it. */
	if (!cn_replica_cmd_open(
		    args->target, (struct cn_store_options){.read_only = true}, &dir)) {
		return CN_CMD_FAILED;
	}
	cn_offline_close(&dir);
	if (dir.found.damaged) {
		return cn_replica_cmd_fail("%s; have the directory repaired first", dir.text);
	}
	version = dir.found.version;
	/* An interrupted conversion may have reached only one copy of the state, so it runs anyway.
	 */
	if (!cn_replica_cmd_become_owner(args->target)) {
		return CN_CMD_FAILED;
	}
	if (!cn_replica_cmd_open(args->target, (struct cn_store_options){0}, &dir)) {
		return cn_replica_cmd_fail(
			"%s may have the new version already; mend that, and run the command again",
			args->target);
	}
	cn_offline_close(&dir);
	if (version == CN_FORMAT_VERSION) {
		printf("%s has version %u already.\n", args->target, CN_FORMAT_VERSION);
	} else {
		printf("%s had version %" PRIu32 ", and now has version %u.\n", args->target,
			version, CN_FORMAT_VERSION);
	}
	return CN_CMD_OK;
}
