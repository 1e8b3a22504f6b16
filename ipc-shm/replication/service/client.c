/* SPDX-License-Identifier: BSD-3-Clause */
/* A client's calls. client_failover.c keeps it connected; client_input.c reads the frames. */
#include "ipc-shm/replication/service/client_parts.h"

/** Of the open requests, and of the open queries [bytes]. */
#define OPEN_LEN_MAX ((size_t)4 << 20)
/** Replies that are read before the replica is told without delay [bytes]. */
#define UNACKNOWLEDGED_MAX ((size_t)16 << 10)

void cn_service_client_init(struct cn_service_client *c, const struct coronet_client_config *config,
	uint32_t n_addresses, uint64_t random)
{
	cn_assert(n_addresses != 0 && n_addresses <= CN_CLIENT_ADDRESSES_MAX);
	*c = (struct cn_service_client){.error = CS_OK,
		.why = CN_CLIENT_NO_ANSWER,
		.refusal = CS_OK,
		.n_addresses = n_addresses,
		.failover = CN_MS(config->failover_ms),
		.attach = {.client = random,
			.timeout_ms = config->session_timeout_ms,
			.resume = config->resume},
		.read_only = config->read_only,
		.has_certificate = config->cert_file != NULL};
	for (size_t i = 0; config->name != NULL && config->name[i] != '\0'; i++) {
		c->attach.name[i] = config->name[i];
	}
}

void cn_service_client_fini(struct cn_service_client *c)
{
	cn_buffer_free(&c->input);
	cn_buffer_free(&c->output);
	cn_buffer_free(&c->requests.frames);
	cn_buffer_free(&c->queries.frames);
}

/* Calls. What is not sent here is sent by cn_service_client_resend(). */

static void send_frame(
	struct cn_service_client *c, const struct cn_service_frame *f, const void *data)
{
	if (c->phase == CN_PHASE_READY) {
		cn_service_put(&c->output, f, data);
	}
}

cs_error_t cn_service_client_call(struct cn_service_client *c, enum cn_service_frame_kind kind,
	const void *data, size_t len, uint64_t *ret_number)
{
	struct cn_service_calls *calls = kind == CN_SERVICE_REQUEST ? &c->requests : &c->queries;
	const struct cn_service_frame f = {.len = (uint32_t)len,
		.kind = (uint16_t)kind,
		.number = calls->n_made + 1,
		.serial = c->n_read};

	if (c->error != CS_OK) {
		return c->error;
	}
	if (c->closing != CN_CLOSE_NONE || (kind == CN_SERVICE_REQUEST && c->session == 0)) {
		return CS_ERR_BAD_OPERATION;
	}
	if (len > CORONET_REQUEST_MAX) {
		return CS_ERR_TOO_BIG;
	}
	if (calls->n_made - calls->n_done == CORONET_OPEN_MAX ||
		calls->frames.len >= OPEN_LEN_MAX) {
		return CS_ERR_TRY_AGAIN;
	}
	cn_service_put(&calls->frames, &f, data);
	if (calls->frames.failed) {
		calls->frames.failed = false; /* it lacks nothing, since the call fails */
		return CS_ERR_NO_MEMORY;
	}
	c->heard_at = cn_service_client_expects_input(c) ? c->heard_at : CN_NEVER;
	calls->n_made++;
	if (kind == CN_SERVICE_REQUEST || c->suspicion < CN_QUERIES_ALONE) {
		send_frame(c, &f, data);
	}
	if (ret_number != NULL) {
		*ret_number = f.number;
	}
	return CS_OK;
}

static void send_subscribe(struct cn_service_client *c)
{
	const struct cn_result_point *last = &c->follower.result;

	if (!cn_service_client_lacks_results(c, &c->welcome)) {
		send_frame(c,
			&(struct cn_service_frame){.len = sizeof c->follower.next,
				.kind = CN_SERVICE_SUBSCRIBE,
				.number = last->number,
				.serial = last->chain,
				.index = last->index},
			&c->follower.next);
	}
}

static void send_follow(struct cn_service_client *c)
{
	const bool with_snapshot = c->follower.mode == CN_FOLLOWER_SNAPSHOT;

	if (c->follower.mode == CN_FOLLOWER_RESULTS) {
		send_subscribe(c);
		return;
	}
	send_frame(c,
		&(struct cn_service_frame){.kind = CN_SERVICE_FOLLOW,
			.code = with_snapshot ? CN_START_WITH_SNAPSHOT : CN_START_AT_INDEX,
			.number = CN_FOLLOW_KNOWS_VERSIONS |
				  (c->follower.mode == CN_FOLLOWER_WRITES ? CN_FOLLOW_MAY_SKIP
									  : CN_FOLLOW_KEEPS_STATE),
			.serial = c->follower.write_chain,
			.index = c->follower.next},
		NULL);
}

static cs_error_t follow(struct cn_service_client *c, const struct cn_service_follower *follower)
{
	if (c->error != CS_OK || c->follower.mode != CN_FOLLOWER_OFF) {
		return c->error != CS_OK ? c->error : CS_ERR_EXIST;
	}
	c->follower = *follower;
	send_follow(c);
	return CS_OK;
}

cs_error_t cn_service_client_follow(struct cn_service_client *c, uint64_t from)
{
	/* Only an index that is fixed now misses nothing that is committed before the replica
	 * starts. */
	return follow(c, &(struct cn_service_follower){.mode = CN_FOLLOWER_WRITES,
				 .next = from == CORONET_FOLLOW_NEW ? c->seen + 1 : from});
}

cs_error_t cn_service_client_follow_after(
	struct cn_service_client *c, uint64_t index, uint64_t chain)
{
	struct cn_service_follower follower = {.mode = CN_FOLLOWER_WRITES, .next = index + 1};

	follower.last = (struct cn_log_point){.index = index, .chain = chain};
	follower.write_chain = chain;
	return index != 0 && index < CORONET_FOLLOW_NEW - 1 ? follow(c, &follower)
							    : CS_ERR_INVALID_PARAM;
}

cs_error_t cn_service_client_subscribe(struct cn_service_client *c, struct cn_result_point last)
{
	last.index = last.index == CORONET_FOLLOW_NEW ? c->seen + 1 : last.index;
	return follow(c, &(struct cn_service_follower){
				 .mode = CN_FOLLOWER_RESULTS, .result = last, .next = last.index});
}

void cn_service_client_mirror(struct cn_service_client *c, const struct cn_log_point *last)
{
	cn_assert(c->follower.mode == CN_FOLLOWER_OFF);
	c->follower.mode = last != NULL ? CN_FOLLOWER_ENTRIES : CN_FOLLOWER_SNAPSHOT;
	if (last != NULL) {
		c->follower.last = *last;
		c->follower.next = last->index + 1;
	}
	send_follow(c);
}

void cn_service_client_close(struct cn_service_client *c)
{
	cn_assert(c->session != 0);
	c->closing = CN_CLOSE_DUE;
}

void cn_service_client_ping(struct cn_service_client *c)
{
	c->unacknowledged_len = c->n_read == c->n_replies ? 0 : c->unacknowledged_len;
	send_frame(
		c, &(struct cn_service_frame){.kind = CN_SERVICE_PING, .serial = c->n_read}, NULL);
}

void cn_service_client_release(struct cn_service_client *c, bool at_once)
{
	const uint64_t n_read = c->keep != 0 ? CN_MIN(c->n_replies, c->keep - 1) : c->n_replies;
	const bool has_moved = n_read > c->n_read;

	c->n_read = has_moved ? n_read : c->n_read;
	if (at_once || (has_moved && c->unacknowledged_len > UNACKNOWLEDGED_MAX)) {
		cn_service_client_ping(c);
	}
}

void cn_service_client_send_queries(struct cn_service_client *c)
{
	const struct cn_buffer *open = &c->queries.frames;

	cn_assert(c->phase == CN_PHASE_READY);
	cn_buffer_add(&c->output, open->data,
		c->suspicion == CN_QUERIES_ALONE ? cn_service_frame_size(cn_service_front(open))
						 : open->len);
}

void cn_service_client_resend(struct cn_service_client *c, uint64_t n_applied)
{
	struct cn_buffer open = c->requests.frames;

	cn_assert(c->phase == CN_PHASE_GREETING || c->phase == CN_PHASE_ATTACHING);
	cn_assert(c->requests.n_done <= n_applied && n_applied <= c->requests.n_made);
	c->phase = CN_PHASE_READY;
	c->deadline = CN_NEVER;
	c->n_connections++;
	c->n_refusals = 0;
	c->refusers = 0;
	/* The applied ones stay open until their replies have come. */
	while (open.len != 0 && cn_service_front(&open)->number <= n_applied) {
		cn_service_pop(&open);
	}
	cn_buffer_add(&c->output, open.data, open.len);
	cn_service_client_send_queries(c);
	if (c->follower.mode == CN_FOLLOWER_CHUNKS) {
		c->follower.mode = CN_FOLLOWER_SNAPSHOT;
	}
	if (c->follower.mode != CN_FOLLOWER_OFF) {
		send_follow(c);
	}
	if (c->closing == CN_CLOSE_SENT) {
		cn_service_client_close(c);
	}
}
