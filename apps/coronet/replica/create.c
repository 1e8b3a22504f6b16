/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica create`: lets an empty directory begin a new group. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <coronet/replica.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int cn_replica_cmd_create(const struct cn_replica_args *args)
{
	cs_error_t err;

	if (access(args->directory, F_OK) == 0 && !cn_replica_cmd_become_owner(args->directory)) {
		return CN_CMD_FAILED;
	}
	err = coronet_replica_create(args->target, args->directory);
	if (err == CS_ERR_EXIST) {
		return cn_replica_cmd_fail("%s holds a replica already", args->directory);
	}
	if (err == CS_ERR_BUSY) {
		return cn_replica_cmd_fail("%s is in use: stop its replica first", args->directory);
	}
	if (err == CS_ERR_ACCESS && (errno == EIO || errno == ENOSPC)) {
		return cn_replica_cmd_fail("%s: %s; if it was unused, it may begin a group all the "
					   "same: see coronet replica verify",
			args->directory, strerror(errno));
	}
	if (err == CS_ERR_ACCESS) {
		return cn_replica_cmd_fail("%s: %s", args->directory, strerror(errno));
	}
	if (err != CS_OK) {
		return cn_replica_cmd_fail("GROUP must have 1 to %u bytes", CORONET_NAME_MAX);
	}
	printf("At its next start, the replica of %s begins the group %s as its only voter.\n",
		args->directory, args->target);
	return CN_CMD_OK;
}
