/* SPDX-License-Identifier: BSD-3-Clause */
/* What a client gets for its calls: its session, replies, and the count of applied requests. */
#include "ipc-shm/replication/service/server_parts.h"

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
	cn_assert(c->phase == CN_CONNECTION_ATTACHING && session->local.connection == NULL);
	cn_assert(state->owner == c->server->standing.incarnation);
	session->local.connection = c;
	c->session = session;
	c->phase = CN_CONNECTION_ATTACHED;
	c->attachment = state->attachment;
	c->n_attached = state->n_applied;
	cn_server_begin_admission(c);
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
	struct cn_server *s, const struct cn_entry *entry, enum cn_sessions_outcome outcome)
{
	static const enum cn_service_goodbye goodbyes[] = {[CN_OUTCOME_STALE] = CN_GOODBYE_STALE,
		[CN_OUTCOME_ENDED] = CN_GOODBYE_ENDED,
		[CN_OUTCOME_TAKEN] = CN_GOODBYE_TAKEN,
		[CN_OUTCOME_EXISTS] = CN_GOODBYE_EXISTS,
		[CN_OUTCOME_FULL] = CN_GOODBYE_FULL,
		[CN_OUTCOME_DENIED] = CN_GOODBYE_OTHER_IDENTITY};
	const struct cn_service_op *op = cn_service_op_of(entry);
	const struct cn_service_attach *a = (const void *)(op + 1);

	CN_LIST_FOREACH (struct cn_service_connection, c, &s->attaching, attaching) {
		/* Any follower can read a client's numbers in the log, so they prove nothing. */
		if (c->client != a->client || c->attempt != a->attempt ||
			memcmp(&c->identity, cn_service_identity_of(entry), sizeof c->identity) !=
				0) {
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

void cn_server_write_replies(struct cn_service_connection *c)
{
	const struct cn_service_session_state *state = &c->session->state;
	uint64_t n_complete = state->n_applied;

	cn_assert(c->attachment == state->attachment && state->end == 0);
	cn_assert(state->n_read <= c->n_sent && c->n_sent <= state->n_replies);
	if (!cn_server_has_room(c)) {
		return;
	}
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
	/* A request is complete once its replies are on their way, whatever later ones wait for. */
	if (c->n_sent < state->n_replies) {
		n_complete = next_reply(c)->request - (next_reply(c)->request != 0);
	}
	if (c->n_reported < n_complete && c->n_attached <= n_complete) {
		c->n_reported = n_complete;
		cn_service_put(&c->output,
			&(struct cn_service_frame){.kind = CN_SERVICE_APPLIED,
				.number = c->n_reported,
				.index = c->server->standing.applied},
			NULL);
	}
}
