/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's frames, which are untrusted. Requests and queries that cannot be handled yet are
 * queued, so that a PING behind them is heard.
 */
#include "ipc-shm/replication/service/server_parts.h"

enum handling {
	TAKEN,
	STALLED,   /**< it waits for the replica */
	BACKLOGGED /**< it waits for room among the connection's earlier calls */
};

static enum handling refuse(struct cn_service_connection *c, enum cn_service_goodbye why)
{
	cn_server_goodbye(c, why);
	return TAKEN;
}

static enum handling refuse_write(struct cn_service_connection *c, enum cn_service_goodbye why)
{
	if (c->read_only) {
		why = c->identity.name[0] != '\0' ? CN_GOODBYE_READER : CN_GOODBYE_READ_ONLY;
	}
	return refuse(c, why);
}

static enum handling on_hello(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const struct cn_service_hello *hello = (const void *)(f + 1);
	struct cn_server *s = c->server;
	const struct cn_store_state *identity = s->standing.identity;
	struct cn_service_welcome welcome = {.version = s->host.limits.results != 0
								? CN_SERVICE_VERSION_RESULTS
								: CN_SERVICE_VERSION,
		.replica = identity->replica,
		.group = {identity->group[0], identity->group[1]},
		.founders = identity->founders};
	const enum cn_service_goodbye objection = cn_server_authorize(c);

	if (f->kind != CN_SERVICE_HELLO || hello->version != CN_SERVICE_VERSION ||
		memcmp(hello->magic, CN_SERVICE_MAGIC, sizeof hello->magic) != 0) {
		return refuse(c, CN_GOODBYE_VERSION);
	}
	if (!cn_session_timeout_is_valid(hello->timeout_ms)) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	if (objection != CN_GOODBYE_NONE) {
		return refuse(c, objection);
	}
	if (s->n_clients == s->host.limits.clients ||
		(c->read_only && 2 * s->n_readers >= s->host.limits.clients)) {
		return refuse(c, CN_GOODBYE_FULL);
	}
	if (!s->standing.serves) {
		if (s->n_outage_sweeps < CN_SERVER_OUTAGE_SWEEPS) {
			return STALLED;
		}
		c->lingers = true;
		return refuse(c, CN_GOODBYE_NOT_READY);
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
	const bool has_identity = c->identity.name[0] != '\0';
	struct cn_server *s = c->server;

	if (c->phase != CN_CONNECTION_WELCOMED || !cn_session_timeout_is_valid(a->timeout_ms)) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	if (c->read_only || !cn_sessions_begun(s->sessions)) {
		return refuse_write(c, CN_GOODBYE_NOT_BEGUN);
	}
	if (has_identity && !cn_sessions_has_identities(s->sessions)) {
		return refuse(c, CN_GOODBYE_IDENTITIES_NOT_BEGUN);
	}
	if (cn_server_write(s, &(struct cn_service_op){.kind = CN_OP_ATTACH, .session = f->index},
		    &(struct cn_service_claim){*a, c->identity},
		    has_identity ? sizeof(struct cn_service_claim) : sizeof *a) != CS_OK) {
		return STALLED;
	}
	c->phase = CN_CONNECTION_ATTACHING;
	c->client = a->client;
	c->attempt = a->attempt;
	c->n_sent = f->serial;
	cn_list_add_tail(&s->attaching, &c->attaching);
	return TAKEN;
}

/** Beyond a small share of its own, a connection's calls wait in memory that all share. */
static bool may_queue(const struct cn_service_connection *c)
{
	const struct cn_server *s = c->server;
	const size_t len = c->requests.len + c->queries.len;

	return len < s->host.limits.output ||
	       (len < s->host.limits.queued && s->queued_len < s->host.limits.all_queued);
}

static void queue(struct cn_service_connection *c, struct cn_buffer *calls, const void *head,
	size_t head_len, const struct cn_service_frame *f)
{
	const size_t len = calls->len;

	cn_buffer_add_record(calls, head, head_len, f + 1, f->len);
	c->server->queued_len += calls->len - len;
}

/** Takes the count of replies that the client has read. @return false if that cannot be */
static bool take_serial(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	if (c->phase != CN_CONNECTION_ATTACHED || f->serial > c->n_sent) {
		return false;
	}
	if (f->serial > c->n_read) {
		c->n_read = f->serial;
		c->is_ack_due = true;
		c->blocked = 0; /* it reads, however slowly its socket's buffers drain */
	}
	return true;
}

/** Takes a REQUEST or a CLOSE. */
static enum handling on_call(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const bool closes = f->kind == CN_SERVICE_CLOSE;

	if (!take_serial(c, f) || c->is_closed || (!closes && f->number != c->n_received + 1)) {
		return refuse_write(c, CN_GOODBYE_MALFORMED);
	}
	if (!may_queue(c)) {
		return BACKLOGGED;
	}
	c->n_received += !closes;
	c->is_closed = closes;
	if (!cn_server_admit_now(c, f) && c->phase == CN_CONNECTION_ATTACHED) {
		queue(c, &c->requests, f, sizeof *f, f);
	}
	return TAKEN;
}

static enum handling on_ping(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	if (f->serial > c->n_read && !take_serial(c, f)) {
		return refuse_write(c, CN_GOODBYE_MALFORMED);
	}
	c->is_ack_due |= c->needs_renewal;
	cn_server_pong(c);
	cn_server_tell_progress(c);
	return TAKEN;
}

static enum handling on_query(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	struct cn_server *s = c->server;

	if (!may_queue(c)) {
		return BACKLOGGED;
	}
	queue(c, &c->queries,
		&(struct cn_server_query){f->number, f->len, cn_server_ask_read(s), c->n_received},
		sizeof(struct cn_server_query), f);
	cn_server_enlist_counted(&s->querying, &s->n_querying, &c->querying);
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
		.knows_versions = (f->number & CN_FOLLOW_KNOWS_VERSIONS) != 0,
		.may_skip = (f->number & CN_FOLLOW_MAY_SKIP) != 0,
		.keeps_state = (f->number & CN_FOLLOW_KEEPS_STATE) != 0,
		.chain = f->serial,
		.read = cn_server_ask_read(s),
		.next = f->index};
	s->n_followers++;
	cn_list_add_tail(&s->following, &c->following);
	return TAKEN;
}

static enum handling on_subscribe(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const uint64_t *next = (const void *)(f + 1);
	struct cn_server *s = c->server;

	if (s->host.limits.results == 0 || c->subscription.phase != CN_SUBSCRIPTION_OFF ||
		*next < f->index) {
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
	c->subscription = (struct cn_service_subscription){.phase = CN_SUBSCRIPTION_CONFIRMING,
		.last = cn_result_point_of(f),
		.next = *next,
		.read = cn_server_ask_read(s)};
	cn_server_enlist_counted(&s->subscribed, &s->n_subscribers, &c->subscribed);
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
	case CN_SERVICE_CLOSE:
		return on_call(c, f);
	case CN_SERVICE_QUERY:
		return on_query(c, f);
	case CN_SERVICE_FOLLOW:
		return on_follow(c, f);
	case CN_SERVICE_SUBSCRIBE:
		return on_subscribe(c, f);
	case CN_SERVICE_PING:
		return on_ping(c, f);
	default:
		return refuse(c, CN_GOODBYE_MALFORMED);
	}
}

bool cn_server_read_frames(struct cn_service_connection *c)
{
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
		}
	}
	c->is_backlogged = handling == BACKLOGGED;
	if (c->phase == CN_CONNECTION_CLOSING) {
		cn_buffer_clear(&c->input);
	} else if (handling == STALLED || !cn_server_acknowledge(c)) {
		cn_server_enlist(&c->server->stalled, &c->stalled);
		return false;
	}
	cn_list_del(&c->stalled);
	return true;
}
