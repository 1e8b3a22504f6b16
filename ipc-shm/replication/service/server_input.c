/* SPDX-License-Identifier: BSD-3-Clause */
/* A client's frames, which are untrusted. One that cannot be handled yet holds up those behind it.
 */
#include "ipc-shm/replication/service/server_parts.h"

enum handling {
	TAKEN,
	STALLED,   /**< it waits for the replica */
	BACKLOGGED /**< it waits for the connection's earlier queries */
};

static enum handling refuse(struct cn_service_connection *c, enum cn_service_goodbye why)
{
	cn_server_goodbye(c, why);
	return TAKEN;
}

static enum handling on_hello(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const struct cn_service_hello *hello = (const void *)(f + 1);
	struct cn_server *s = c->server;
	const struct cn_store_state *identity = s->standing.identity;
	struct cn_service_welcome welcome = {.version = CN_SERVICE_VERSION,
		.replica = identity->replica,
		.group = {identity->group[0], identity->group[1]},
		.founders = identity->founders};

	if (f->kind != CN_SERVICE_HELLO || hello->version != CN_SERVICE_VERSION ||
		memcmp(hello->magic, CN_SERVICE_MAGIC, sizeof hello->magic) != 0) {
		return refuse(c, CN_GOODBYE_VERSION);
	}
	if (!cn_session_timeout_is_valid(hello->timeout_ms)) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	if (s->n_clients == s->host.limits.clients ||
		(c->read_only && 2 * s->n_readers >= s->host.limits.clients)) {
		return refuse(c, CN_GOODBYE_FULL);
	}
	if (!s->standing.serves) {
		return s->n_outage_sweeps < CN_SERVER_OUTAGE_SWEEPS
			       ? STALLED
			       : refuse(c, CN_GOODBYE_NOT_READY);
	}
	s->n_clients++;
	s->n_readers += c->read_only;
	cn_list_del(&c->unwelcome);
	c->phase = CN_CONNECTION_WELCOMED;
	c->timeout = CN_MS(hello->timeout_ms);
	c->silence = 0;
	memcpy(welcome.name, s->host.name, sizeof welcome.name);
	cn_service_put(&c->output,
		&(struct cn_service_frame){.len = sizeof welcome,
			.kind = CN_SERVICE_WELCOME,
			.index = s->standing.applied},
		&welcome);
	return TAKEN;
}

static enum handling on_attach(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const struct cn_service_attach *a = (const void *)(f + 1);
	struct cn_server *s = c->server;

	if (c->phase != CN_CONNECTION_WELCOMED || !cn_session_timeout_is_valid(a->timeout_ms)) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	if (c->read_only || !cn_sessions_begun(s->sessions)) {
		return refuse(c, c->read_only ? CN_GOODBYE_READ_ONLY : CN_GOODBYE_NOT_BEGUN);
	}
	if (cn_server_write(s, &(struct cn_service_op){.kind = CN_OP_ATTACH, .session = f->index},
		    a, sizeof *a) != CS_OK) {
		return STALLED;
	}
	c->phase = CN_CONNECTION_ATTACHING;
	c->client = a->client;
	c->attempt = a->attempt;
	c->n_sent = f->serial;
	cn_list_add_tail(&s->attaching, &c->attaching);
	return TAKEN;
}

/** Writes a REQUEST, ACK or END for the connection's session. */
static enum handling write_op(struct cn_service_connection *c, const struct cn_service_frame *f,
	enum cn_service_op_kind kind)
{
	cs_error_t err;

	if (c->phase != CN_CONNECTION_ATTACHED || f->serial > c->n_sent ||
		(kind == CN_OP_REQUEST && f->number != c->n_written + 1) ||
		(kind != CN_OP_ACK && c->is_closed)) {
		return refuse(c, c->read_only ? CN_GOODBYE_READ_ONLY : CN_GOODBYE_MALFORMED);
	}
	err = cn_server_write(c->server,
		&(struct cn_service_op){.kind = kind,
			.cause = kind == CN_OP_END ? CORONET_SESSION_CLOSED : 0,
			.session = c->session->state.id,
			.attachment = c->attachment,
			.number = f->number,
			.n_read = CN_MUTANT(service_sent_is_read) ? c->n_sent : f->serial},
		f + 1, f->len);
	if (err != CS_OK) {
		return err == CS_ERR_TOO_BIG ? refuse(c, CN_GOODBYE_MALFORMED) : STALLED;
	}
	c->n_read = CN_MAX(c->n_read, f->serial);
	c->n_written += kind == CN_OP_REQUEST;
	c->is_closed |= kind == CN_OP_END;
	return TAKEN;
}

static enum handling on_query(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	struct cn_server *s = c->server;

	if (c->queries.len >= s->host.limits.output) {
		return BACKLOGGED;
	}
	cn_buffer_add_record(&c->queries,
		&(struct cn_server_query){f->number, f->len, cn_server_ask_read(s), c->n_written},
		sizeof(struct cn_server_query), f + 1, f->len);
	cn_server_enlist(&s->querying, &c->querying);
	return TAKEN;
}

static enum handling on_follow(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	struct cn_server *s = c->server;

	if (c->feed.phase != CN_FEED_OFF || f->code > CN_START_WITH_SNAPSHOT) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	if (s->n_followers == s->host.limits.followers) {
		return refuse(c, CN_GOODBYE_FULL);
	}
	c->feed = (struct cn_service_feed){.phase = CN_FEED_CONFIRMING,
		.wants_snapshot = f->code == CN_START_WITH_SNAPSHOT,
		.read = cn_server_ask_read(s),
		.next = f->index};
	s->n_followers++;
	cn_list_add_tail(&s->following, &c->following);
	return TAKEN;
}

static enum handling on_frame(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	if (c->phase == CN_CONNECTION_NEW) {
		return on_hello(c, f);
	}
	switch (f->kind) {
	case CN_SERVICE_ATTACH:
		return on_attach(c, f);
	case CN_SERVICE_REQUEST:
		return write_op(c, f, CN_OP_REQUEST);
	case CN_SERVICE_QUERY:
		return on_query(c, f);
	case CN_SERVICE_FOLLOW:
		return on_follow(c, f);
	case CN_SERVICE_PING:
		if (f->serial > c->n_read && write_op(c, f, CN_OP_ACK) == STALLED) {
			return STALLED;
		}
		cn_server_pong(c);
		return TAKEN;
	case CN_SERVICE_CLOSE:
		return write_op(c, f, CN_OP_END);
	default:
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
}

bool cn_server_read_frames(struct cn_service_connection *c)
{
	const size_t len = c->input.len;
	enum handling handling = TAKEN;

	while (handling == TAKEN && c->phase != CN_CONNECTION_CLOSING) {
		const enum cn_service_scan scan = cn_service_scan(&c->input);

		if (scan == CN_SCAN_MALFORMED) {
			cn_server_goodbye(c, c->phase == CN_CONNECTION_NEW ? CN_GOODBYE_VERSION
									   : CN_GOODBYE_MALFORMED);
		}
		if (scan != CN_SCAN_WHOLE) {
			break;
		}
		handling = on_frame(c, cn_service_front(&c->input));
		if (handling == TAKEN) {
			cn_service_pop(&c->input);
			cn_list_del(&c->stalled);
		}
	}
	if (c->phase == CN_CONNECTION_CLOSING) {
		cn_buffer_clear(&c->input);
	} else if (handling == STALLED) {
		cn_server_enlist(&c->server->stalled, &c->stalled);
	}
	return c->input.len != len;
}
