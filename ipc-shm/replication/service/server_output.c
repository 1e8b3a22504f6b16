/* SPDX-License-Identifier: BSD-3-Clause */
/* What a client gets for its calls: its session, replies, the count of applied requests, answers.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** For query() in one step; after it, each connection gets one answer. */
#define ANSWER_TIME CN_MS(1)

static const struct cn_service_reply *next_reply(const struct cn_service_connection *c)
{
	const struct cn_service_session *session = c->session;

	cn_assert(c->sent_len - session->state.read_len < session->unread.len);
	return (const void *)(session->unread.data + (c->sent_len - session->state.read_len));
}

static void attach(struct cn_service_connection *c, struct cn_service_session *session)
{
	const struct cn_service_session_state *state = &session->state;
	const uint64_t n_received = c->n_sent;

	if (state->end != 0 || n_received > state->n_replies) {
		cn_server_goodbye(
			c, state->end != 0 ? CN_GOODBYE_OVERFLOW : CN_GOODBYE_OTHER_HISTORY);
		return;
	}
	session->local.connection = c;
	c->session = session;
	c->phase = CN_CONNECTION_ATTACHED;
	c->attachment = state->attachment;
	c->n_written = state->n_applied;
	c->n_read = state->n_read;
	c->sent_len = state->read_len;
	for (c->n_sent = state->n_read; c->n_sent < n_received; c->n_sent++) {
		c->sent_len += cn_service_reply_size(next_reply(c));
	}
	cn_service_put(&c->output,
		&(struct cn_service_frame){.kind = CN_SERVICE_ATTACHED,
			.number = state->n_applied,
			.serial = c->n_sent,
			.index = state->id},
		NULL);
	cn_server_notify(c, true);
}

void cn_server_on_attach(
	struct cn_server *s, const struct cn_service_op *op, enum cn_sessions_outcome outcome)
{
	static const enum cn_service_goodbye goodbyes[] = {[CN_OUTCOME_STALE] = CN_GOODBYE_STALE,
		[CN_OUTCOME_ENDED] = CN_GOODBYE_ENDED,
		[CN_OUTCOME_TAKEN] = CN_GOODBYE_TAKEN,
		[CN_OUTCOME_EXISTS] = CN_GOODBYE_EXISTS,
		[CN_OUTCOME_FULL] = CN_GOODBYE_FULL};
	const struct cn_service_attach *a = (const void *)(op + 1);

	CN_LIST_FOREACH (struct cn_service_connection, c, &s->attaching, attaching) {
		if (c->client != a->client || c->attempt != a->attempt) {
			continue;
		}
		cn_list_del(&c->attaching);
		if (outcome == CN_OUTCOME_APPLIED) {
			attach(c, cn_sessions_find_claimed(s->sessions, op));
		} else {
			cn_server_goodbye(c, goodbyes[outcome]);
		}
		return;
	}
}

void cn_server_pong(struct cn_service_connection *c)
{
	if (c->output.len == 0) {
		cn_service_put(&c->output,
			&(struct cn_service_frame){
				.kind = CN_SERVICE_PONG, .index = c->server->standing.applied},
			NULL);
	}
}

static void write_replies(struct cn_service_connection *c)
{
	const struct cn_service_session_state *state = &c->session->state;

	while (c->n_sent < state->n_replies && cn_server_has_room(c)) {
		const struct cn_service_reply *reply = next_reply(c);

		c->sent_len += cn_service_reply_size(reply);
		cn_service_put(&c->output,
			&(struct cn_service_frame){.len = (uint32_t)reply->len,
				.kind = CN_SERVICE_REPLY,
				.number = reply->request,
				.serial = ++c->n_sent,
				.index = reply->index},
			reply + 1);
	}
	/* With room left, the replies of all those requests are on their way. */
	if (c->n_reported != state->n_applied && cn_server_has_room(c)) {
		c->n_reported = state->n_applied;
		cn_service_put(&c->output,
			&(struct cn_service_frame){.kind = CN_SERVICE_APPLIED,
				.number = c->n_reported,
				.index = c->server->standing.applied},
			NULL);
	}
}

/** @return true if time has run out */
static bool write_answers(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;

	while (c->queries.len != 0 && cn_server_has_room(c) &&
		cn_durable_error(s->replica) == CS_OK) {
		const struct cn_server_query *q = (const void *)c->queries.data;
		struct cn_service_frame f = {.kind = CN_SERVICE_ANSWER,
			.number = q->number,
			.index = s->standing.applied};

		if ((q->read > s->standing.n_reads_done && !CN_MUTANT(service_stale_query)) ||
			(q->n_requests > c->n_reported && !CN_MUTANT(service_query_overtakes))) {
			return false;
		}
		if (s->answer_until == 0) {
			s->answer_until = s->host.clock(s->host.env) + ANSWER_TIME;
		}
		f.code = (uint16_t)cn_durable_query(
			s->replica, q + 1, (size_t)q->len, s->scratch, &f.len);
		cn_service_put(&c->output, &f, s->scratch);
		cn_buffer_consume(&c->queries, sizeof *q + cn_buffer_padded((size_t)q->len));
		if (c->queries.len != 0 && s->host.clock(s->host.env) >= s->answer_until) {
			return true;
		}
	}
	if (c->queries.len == 0) {
		cn_list_del(&c->querying);
	}
	return false;
}

bool cn_server_write_frames(struct cn_service_connection *c)
{
	if (c->phase == CN_CONNECTION_ATTACHED) {
		write_replies(c);
	}
	return write_answers(c);
}
