/* SPDX-License-Identifier: BSD-3-Clause */
/* The membership through which `coronet replica` talks to running replicas. */
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/group_layer.h"

#define WAIT_MS 100

static bool is_busy(struct cn_group *group)
{
	(void)group;
	return false;
}

static void close_layer(struct cn_group *group)
{
	(void)group;
}

bool cn_replica_cmd_join(const char *name, coronet_group_t *ret)
{
	/* Only a group with a layer hands out the replicas' messages. */
	static const struct cn_group_layer pass_through = {cn_group_poll, is_busy, close_layer};
	const cs_error_t err = coronet_join(name, ret);

	if (err != CS_OK) {
		(void)cn_replica_cmd_fail("cannot join the group \"%s\": %s%s", name,
			cs_strerror(err), err == CS_ERR_LIBRARY ? "; is coronetd running?" : "");
		return false;
	}
	cn_group_get(*ret)->layer = &pass_through;
	return true;
}

cs_error_t cn_replica_cmd_poll(
	coronet_group_t group, struct coronet_event ret[CN_REPLICA_CMD_EVENTS], size_t *ret_n)
{
	cs_error_t err = coronet_poll(group, ret, CN_REPLICA_CMD_EVENTS, ret_n);

	if (err == CS_OK && *ret_n == 0) {
		err = coronet_wait(group, WAIT_MS);
	}
	return err == CS_ERR_TIMEOUT || err == CS_ERR_INTERRUPT ? CS_OK : err;
}
