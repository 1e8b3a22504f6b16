/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica results`: what a running service publishes, as JSON lines. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <inttypes.h>
#include <stdio.h>

static void print_result(const struct coronet_client_event *result)
{
	char position[CORONET_RESULT_POSITION_MAX];

	(void)coronet_result_position(result, position); /* a subscriber gets nothing else */
	(void)printf(
		"{\"index\": %" PRIu64 ", \"number\": %" PRIu64, result->index, result->number);
	cn_replica_cmd_print_data(result->data, result->len);
	(void)printf(", \"position\": \"%s\"}\n", position);
}

int cn_replica_cmd_results(const struct cn_replica_args *args)
{
	struct cn_replica_remote remote;

	if (args->after != NULL && args->from != 0) {
		(void)cn_replica_cmd_fail("results takes either --from or --after");
		return CN_CMD_USAGE;
	}
	cn_replica_cmd_make_output_private();
	if (cn_replica_cmd_connect(args, &remote) != CS_OK) {
		return CN_CMD_FAILED;
	}
	if (args->after == NULL) {
		(void)coronet_subscribe(remote.client, args->from); /* or else the poll says why */
	} else if (coronet_subscribe_after(remote.client, args->after) == CS_ERR_INVALID_PARAM) {
		(void)cn_replica_cmd_fail(
			"--after takes a line's position, such as 1042.3-9f86d081884c7d65");
		cn_replica_cmd_disconnect(&remote);
		return CN_CMD_USAGE;
	}
	return cn_replica_cmd_print_stream(&remote, print_result);
}
