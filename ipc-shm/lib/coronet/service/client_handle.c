/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of coronet/client.h on a client that is connected. */
#include "ipc-shm/lib/coronet/service/client_handle.h"

#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/lib/coronet/service/client_connection.h"
#include "ipc-shm/lib/coronet/service/position.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdio.h>

/** Events of one poll. */
#define BATCH_MAX ((size_t)2 * CORONET_OPEN_MAX)
/** Calls that have gathered leave without a poll once they fill a TLS record [bytes]. */
#define GATHER_MAX 16384u

struct cn_service_client *cn_service_client_of(coronet_client_t client)
{
	return &client->protocol;
}

CN_PUBLIC cs_error_t coronet_client_poll(coronet_client_t client, int timeout_ms,
	struct coronet_client_event *events, size_t max, size_t *n)
{
	if (client == NULL || events == NULL || max == 0 || n == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	*n = 0;
	if (client->protocol.error == CS_ERR_BAD_HANDLE) {
		return CS_ERR_BAD_HANDLE; /* it is shut down, and its events are dropped */
	}
	max = CN_MIN(max, BATCH_MAX);
	if (client->protocol.follower.mode != CN_FOLLOWER_OFF &&
		client->protocol.follower.mode != CN_FOLLOWER_RESULTS &&
		cn_buffer_reserve(&client->writes, max * sizeof(struct coronet_write)) == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	cn_service_client_release(&client->protocol, false);
	*n = cn_client_connection_run(client,
		timeout_ms < 0 ? CN_NEVER : cn_clock_now() + CN_MS(timeout_ms), events, max);
	cn_client_connection_arm(client);
	return *n != 0 ? CS_OK : client->protocol.error;
}

/* Calls. */

/** Sends now, or has an event loop poll for that. */
static cs_error_t flush(struct coronet_client *c, cs_error_t err)
{
	struct cn_service_client *p = &c->protocol;

	if (err != CS_OK || p->phase != CN_PHASE_READY) {
		return err;
	}
	if (!c->tls.is_blocked &&
		(cn_service_client_n_open(p) <= 1 || p->output.len >= GATHER_MAX)) {
		cn_tls_send(&c->tls, &p->output);
	}
	if (c->alarm.fd >= 0 && c->wake_at != 0) {
		c->wake_at = p->output.len != 0
				     ? 0
				     : cn_ns_min(c->wake_at,
					       cn_clock_now() + CN_CLIENT_PROBE_AFTER(p->failover));
		cn_client_connection_arm(c);
	}
	return CS_OK;
}

static cs_error_t call(struct coronet_client *c, enum cn_service_frame_kind kind, const void *data,
	size_t len, uint64_t *number)
{
	return c == NULL || (data == NULL && len != 0)
		       ? CS_ERR_INVALID_PARAM
		       : flush(c, cn_service_client_call(&c->protocol, kind, data, len, number));
}

CN_PUBLIC cs_error_t coronet_submit(
	coronet_client_t client, const void *data, size_t len, uint64_t *number)
{
	return call(client, CN_SERVICE_REQUEST, data, len, number);
}

CN_PUBLIC cs_error_t coronet_query(
	coronet_client_t client, const void *data, size_t len, uint64_t *number)
{
	return call(client, CN_SERVICE_QUERY, data, len, number);
}

CN_PUBLIC cs_error_t coronet_follow(coronet_client_t client, uint64_t from)
{
	return client != NULL ? flush(client, cn_service_client_follow(&client->protocol, from))
			      : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t coronet_follow_after(coronet_client_t client, const char *position)
{
	struct cn_log_point last;

	return client != NULL && position != NULL && cn_position_parse(position, &last)
		       ? flush(client, cn_service_client_follow_after(
					       &client->protocol, last.index, last.chain))
		       : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t coronet_client_position(
	const struct coronet_client_event *event, char *position)
{
	if (event == NULL || position == NULL || event->type != CORONET_CLIENT_WRITE) {
		return CS_ERR_INVALID_PARAM;
	}
	(void)cn_position_format(cn_service_entry_of(event->write), position);
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_subscribe(coronet_client_t client, uint64_t from)
{
	return client != NULL ? flush(client, cn_service_client_subscribe(&client->protocol,
						      (struct cn_result_point){.index = from}))
			      : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t coronet_subscribe_after(coronet_client_t client, const char *position)
{
	struct cn_result_point last;

	return client != NULL && position != NULL && cn_position_parse_result(position, &last)
		       ? flush(client, cn_service_client_subscribe(&client->protocol, last))
		       : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t coronet_result_position(
	const struct coronet_client_event *event, char *position)
{
	if (event == NULL || position == NULL || event->type != CORONET_CLIENT_RESULT) {
		return CS_ERR_INVALID_PARAM;
	}
	cn_position_format_result(
		(struct cn_result_point){event->index, event->number, event->serial}, position);
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_client_keep(coronet_client_t client, uint64_t serial)
{
	if (client == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	client->protocol.keep = serial;
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_client_fd(coronet_client_t client, int *fd)
{
	if (client == NULL || fd == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (client->alarm.fd < 0 && !cn_alarm_open(&client->alarm)) {
		cn_alarm_close(&client->alarm);
		client->alarm = CN_ALARM_CLOSED;
		return CS_ERR_NO_RESOURCES;
	}
	client->wake_at = 0; /* for the calls so far */
	cn_client_connection_arm(client);
	*fd = client->alarm.fd;
	return CS_OK;
}

/* Status. */

CN_PUBLIC cs_error_t coronet_client_status(
	coronet_client_t client, struct coronet_client_info *info)
{
	if (client == NULL || info == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	*info = (struct coronet_client_info){.session = client->protocol.session,
		.submitted = client->protocol.requests.n_made,
		.done = client->protocol.requests.n_done,
		.connections = client->protocol.n_connections,
		.replica = client->protocol.phase == CN_PHASE_READY
				   ? client->protocol.welcome.replica
				   : 0};
	return CS_OK;
}

CN_PUBLIC const char *coronet_client_group(coronet_client_t client)
{
	if (client == NULL) {
		return "";
	}
	(void)snprintf(client->group, sizeof client->group, "%.*s", (int)CORONET_NAME_MAX,
		client->protocol.welcome.name);
	return client->group;
}

CN_PUBLIC const char *coronet_client_explain(coronet_client_t client)
{
	const struct cn_service_client *p = client != NULL ? &client->protocol : NULL;
	char place[336];
	char more[96] = "";
	char names[352] = "";
	const char *fault;
	bool is_refused;

	if (p == NULL || p->phase == CN_PHASE_READY) {
		return "";
	}
	fault = client->key_fault[0] != '\0' ? client->key_fault
					     : client->keys.certificates.files.fault;
	is_refused = client->refusal[0] != '\0';
	cn_address_list_name(&client->addresses, is_refused ? &client->refuser : &client->lost,
		place, sizeof place);
	cn_address_list_explain(&client->addresses, names, sizeof names);
	if (p->error == CS_ERR_NO_SECTIONS && p->follower.mode == CN_FOLLOWER_RESULTS) {
		(void)snprintf(more, sizeof more,
			" (this client has those before index %" PRIu64 ")", p->follower.next);
	} else if (p->error == CS_ERR_NO_SECTIONS) {
		(void)snprintf(more, sizeof more,
			": index %" PRIu64 " is next, and the log begins at %" PRIu64,
			p->follower.next, p->follower.oldest);
	}
	(void)snprintf(client->why, sizeof client->why, "%s%s: %s%s.%s%s%s%s",
		p->phase == CN_PHASE_ENDED ? "" : "No replica serves this client. ", place,
		is_refused ? client->refusal : p->why, more, names[0] != '\0' ? " " : "", names,
		fault[0] == '\0'             ? ""
		: fault == client->key_fault ? " The old key stays in use: "
					     : " The old certificates stay in use: ",
		fault);
	return client->why;
}
