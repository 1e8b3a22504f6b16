/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica` as a read-only client of a service. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <inttypes.h>
#include <stdio.h>

/** The replicas may be at another site, and no caller waits for a failover. */
#define FAILOVER_MS 2000u

cs_error_t cn_replica_cmd_connect(const struct cn_replica_args *args, struct cn_replica_remote *ret)
{
	const struct coronet_client_config config = {.size = sizeof config,
		.addresses = args->target,
		.key_file = args->key_file,
		.cleartext = args->cleartext,
		.read_only = true,
		.failover_ms = FAILOVER_MS,
		.connect_timeout_ms = (uint32_t)(args->timeout_ns / CN_MS(1)),
		.group = args->group,
		.cert_file = args->cert_file,
		.private_key_file = args->private_key_file,
		.ca_file = args->ca_file};
	char why[1024];
	cs_error_t err;

	*ret = (struct cn_replica_remote){0};
	err = coronet_connect(&config, &ret->client, why, sizeof why);
	if (err == CS_OK) {
		ret->protocol = cn_service_client_of(ret->client);
	} else {
		(void)cn_replica_cmd_fail("%s", why);
	}
	return err;
}

void cn_replica_cmd_report_outage(struct cn_replica_remote *remote)
{
	const struct cn_service_client *c = remote->protocol;
	/* An outage that turns into a refusal will not end by itself, so that is news. */
	const bool is_news =
		!remote->is_out || (c->refusal != CS_OK && c->refusal != remote->refusal);

	if (is_news && c->n_failures >= c->n_addresses && c->phase != CN_PHASE_READY) {
		remote->is_out = true;
		remote->refusal = c->refusal;
		(void)cn_replica_cmd_fail("%s Trying on.", coronet_client_explain(remote->client));
	} else if (remote->is_out && c->n_failures == 0) {
		remote->is_out = false;
		(void)cn_replica_cmd_fail("Replica %" PRIu32 " serves now.", c->welcome.replica);
	}
}

int cn_replica_cmd_print_stream(
	struct cn_replica_remote *remote, void (*print)(const struct coronet_client_event *event))
{
	struct coronet_client_event events[CN_REPLICA_CMD_EVENTS];
	cs_error_t err = CS_OK;
	size_t n;

	while (err == CS_OK && fflush(stdout) == 0 && ferror(stdout) == 0) {
		cn_replica_cmd_report_outage(remote);
		err = coronet_client_poll(remote->client, 100, events, CN_ARRAY_LEN(events), &n);
		for (size_t i = 0; err == CS_OK && i < n; i++) {
			print(&events[i]);
		}
	}
	if (err != CS_OK) {
		(void)cn_replica_cmd_fail("%s", coronet_client_explain(remote->client));
	}
	cn_replica_cmd_disconnect(remote);
	return CN_CMD_FAILED; /* main() reports a failure of the output */
}

void cn_replica_cmd_disconnect(struct cn_replica_remote *remote)
{
	if (remote->client != NULL) {
		(void)coronet_disconnect(remote->client, false); /* it has no session to end */
	}
	*remote = (struct cn_replica_remote){0};
}
