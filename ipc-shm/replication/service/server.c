/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of the server and of its connections, and the order of a step. */
#include "ipc-shm/replication/service/server_parts.h"

/** So many bytes of replies fill a TLS record. */
#define REPLY_BATCH ((size_t)16 << 10)

bool cn_server_reached(struct cn_server *s, cn_ns at)
{
	if (s->now < at) {
		s->wake_at = cn_ns_min(s->wake_at, at);
	}
	return s->now >= at;
}

cs_error_t cn_server_write(
	struct cn_server *s, const struct cn_service_op *op, const void *data, size_t len)
{
	const cs_error_t err = cn_durable_write_op(s->replica, op, data, len);

	s->wake_at = err == CS_OK ? s->now : s->wake_at;
	return err;
}

uint64_t cn_server_ask_read(struct cn_server *s)
{
	s->wake_at = s->now;
	return cn_durable_service_read(s->replica);
}

/* Connections. */

void cn_server_accept(struct cn_server *s, struct cn_service_connection *c)
{
	cn_assert(c->server == NULL && c->phase == CN_CONNECTION_NEW);
	c->server = s;
	c->timeout = s->host.limits.greeting;
	cn_list_init(&c->active);
	cn_list_init(&c->replied);
	cn_list_init(&c->stalled);
	cn_list_init(&c->attaching);
	cn_list_init(&c->requesting);
	cn_list_init(&c->querying);
	cn_list_init(&c->answerable);
	cn_list_init(&c->following);
	cn_list_init(&c->subscribed);
	cn_list_add_tail(&s->all, &c->all);
	cn_list_add_tail(&s->unwelcome, &c->unwelcome);
	/* Connections that never speak must not keep a client with the key out. */
	if (++s->n_connections - s->n_clients > s->host.limits.unwelcome) {
		cn_server_drop(CN_CONNECTION_OF(s->unwelcome.next, unwelcome), true);
	}
}

void cn_server_notify(struct cn_service_connection *c, bool has_input)
{
	cn_server_enlist(&c->server->active, &c->active);
	if (has_input && cn_list_empty(&c->unwelcome)) {
		c->silence = 0;
		if (c->session != NULL) {
			c->session->local.silence = 0;
		}
	}
}

/** Takes a connection out of all work. Its session stays, since the client may be failing over. */
static void retire(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;

	cn_assert(s->n_clients != 0 || !cn_list_empty(&c->unwelcome));
	if (c->session != NULL) {
		cn_assert(c->session->local.connection == c);
		c->session->local.connection = NULL;
		c->session = NULL;
	}
	s->n_clients -= cn_list_empty(&c->unwelcome);
	s->n_readers -= cn_list_empty(&c->unwelcome) && c->read_only;
	s->n_followers -= c->feed.phase != CN_FEED_OFF;
	c->feed.phase = CN_FEED_OFF;
	c->phase = CN_CONNECTION_CLOSING;
	c->silence = 0;
	c->timeout = s->host.limits.greeting;
	cn_server_enlist(&s->unwelcome, &c->unwelcome);
	cn_list_del(&c->replied);
	cn_list_del(&c->stalled);
	cn_list_del(&c->attaching);
	cn_server_delist_counted(&s->n_requesting, &c->requesting);
	cn_server_delist_counted(&s->n_querying, &c->querying);
	cn_list_del(&c->answerable);
	cn_list_del(&c->following);
	cn_server_delist_counted(&s->n_subscribers, &c->subscribed);
	c->subscription.phase = CN_SUBSCRIPTION_OFF;
	cn_server_dequeue(s, &c->requests, c->requests.len);
	cn_server_dequeue(s, &c->queries, c->queries.len);
	cn_buffer_free(&c->requests);
	cn_buffer_free(&c->queries);
}

static void note_refusal(struct cn_service_connection *c, enum cn_service_goodbye why)
{
	c->server->n_refused++;
	if (c->server->host.refused != NULL) {
		c->server->host.refused(c, why);
	}
}

void cn_server_goodbye(struct cn_service_connection *c, enum cn_service_goodbye why)
{
	const struct cn_service_verdict *v = cn_service_verdict_of(why);

	if (c->phase == CN_CONNECTION_CLOSING) {
		return;
	}
	if (v->error == CS_ERR_ACCESS || why == CN_GOODBYE_MALFORMED || why == CN_GOODBYE_VERSION ||
		why == CN_GOODBYE_FULL || why == CN_GOODBYE_NOT_READING ||
		why == CN_GOODBYE_REVOKED || why == CN_GOODBYE_IDENTITIES_NOT_BEGUN) {
		note_refusal(c, why);
	}
	cn_service_put(&c->output,
		&(struct cn_service_frame){.len = (uint32_t)v->len,
			.kind = CN_SERVICE_GOODBYE,
			.code = (uint16_t)why,
			.index = cn_server_oldest(c->server)},
		v->text);
	retire(c);
	cn_server_notify(c, false);
}

void cn_server_drop(struct cn_service_connection *c, bool refused)
{
	if (refused && c->phase != CN_CONNECTION_CLOSING) {
		note_refusal(c, CN_GOODBYE_NONE);
	}
	retire(c);
	cn_assert(c->server->n_connections > c->server->n_clients);
	c->server->n_connections--;
	cn_list_del(&c->all);
	cn_list_del(&c->unwelcome);
	cn_list_del(&c->active);
	cn_buffer_free(&c->input);
	cn_buffer_free(&c->output);
	c->server->host.close(c);
}

void cn_server_transmit(struct cn_service_connection *c)
{
	const size_t len = c->output.len;

	if (CN_UNLIKELY(c->times_pong)) {
		cn_server_transmit_pong(c);
	} else {
		c->server->host.transmit(c);
	}
	c->blocked = c->output.len != len ? 0 : c->blocked;
}

/* What the replica tells, within its tick. */

/**
 * Whether a reply can wait for more, since the session's client has not asked for it. No answer
 * may pass it. A full batch leaves at once, or apply() could outrun the sending until the session
 * overflows.
 */
static bool may_gather(const struct cn_service_connection *c)
{
	const struct coronet_write *cause = c->server->sessions->applying;
	const struct cn_service_session *session = c->session;

	return cause != NULL && cause->session != session->state.id && c->queries.len == 0 &&
	       session->state.read_len + session->unread.len - c->sent_len < REPLY_BATCH;
}

static void session_changed(struct cn_service_session *session)
{
	struct cn_service_connection *c = session->local.connection;

	cn_assert(c->phase == CN_CONNECTION_ATTACHED && c->session == session);
	if (session->state.end == CORONET_SESSION_REVOKED) {
		cn_server_goodbye(c, CN_GOODBYE_REVOKED);
	} else if (session->state.end != 0) {
		cn_server_goodbye(c, (enum cn_service_goodbye)session->state.end);
	} else if (session->state.attachment != c->attachment) {
		cn_server_goodbye(c, CN_GOODBYE_TAKEN);
	} else if (may_gather(c)) {
		cn_server_enlist(&c->server->replied, &c->replied);
	} else {
		cn_server_notify(c, false);
	}
}

static void applied(
	void *env, const struct cn_entry *entry, enum cn_sessions_outcome outcome, bool is_own)
{
	const struct cn_service_op *op = cn_service_op_of(entry);
	struct cn_server *s = env;

	cn_server_keep_entry(s, entry);
	if (op != NULL && op->kind == CN_OP_ATTACH) {
		s->n_returned += op->session != 0 && outcome == CN_OUTCOME_APPLIED;
		if (is_own) {
			cn_server_on_attach(s, entry, outcome);
		}
	} else if (op != NULL && (op->kind == CN_OP_TIMER || op->kind == CN_OP_CLOCK)) {
		s->n_timers_open -= is_own && s->n_timers_open != 0;
		s->timers_due_at = op->kind == CN_OP_TIMER ? CN_NEVER : s->timers_due_at;
	}
}

static void discarded(void *env)
{
	struct cn_server *s = env;

	CN_LIST_FOREACH (struct cn_service_connection, c, &s->all, all) {
		cn_server_goodbye(c, CN_GOODBYE_NOT_READY);
	}
	cn_server_save_silences(s);
	s->n_timers_open = 0;
	cn_durable_queue_clear(&s->recent);
	cn_results_clear(&s->results);
}

/* The server. */

void cn_server_init(struct cn_server *s, struct cn_durable *replica,
	const struct cn_server_host *host, void *recent)
{
	memset(s, 0, offsetof(struct cn_server, log_buf));
	s->host = *host;
	s->replica = replica;
	s->sessions = cn_durable_sessions(replica);
	s->sessions->changed = session_changed;
	if (host->limits.results != 0) {
		s->sessions->publisher = (struct cn_sessions_publisher){s, cn_server_keep_result};
	}
	s->n_outage_sweeps = CN_SERVER_OUTAGE_SWEEPS;
	s->timers_due_at = s->log_read_at = s->swept_at = CN_NEVER;
	cn_list_init(&s->all);
	cn_list_init(&s->unwelcome);
	cn_list_init(&s->active);
	cn_list_init(&s->replied);
	cn_list_init(&s->stalled);
	cn_list_init(&s->attaching);
	cn_list_init(&s->requesting);
	cn_list_init(&s->querying);
	cn_list_init(&s->answerable);
	cn_list_init(&s->following);
	cn_list_init(&s->subscribed);
	cn_durable_ring_init(&s->recent.ring, recent, host->limits.recent);
	cn_durable_observe(replica, &(struct cn_durable_observer){s, applied, discarded});
}

void cn_server_fini(struct cn_server *s)
{
	while (!cn_list_empty(&s->all)) {
		cn_server_drop(CN_CONNECTION_OF(s->all.next, all), false);
	}
	cn_assert(s->n_connections == 0 && s->n_clients == 0 && s->n_followers == 0);
	cn_assert(s->n_requesting == 0 && s->n_querying == 0 && s->queued_len == 0);
	cn_buffer_free(&s->silences);
	cn_results_clear(&s->results);
	s->sessions->publisher = (struct cn_sessions_publisher){0};
	cn_durable_observe(s->replica, &(struct cn_durable_observer){0});
}

bool cn_server_probe(struct cn_server *s)
{
	/* Only a read tells a replica without clients that it is cut off; the next probe shows it.
	 */
	(void)cn_server_ask_read(s);
	return s->n_outage_sweeps < CN_SERVER_OUTAGE_SWEEPS &&
	       s->n_clients < s->host.limits.clients && cn_durable_attracts_clients(s->replica);
}

/* A step. */

void cn_server_expect_handshakes(struct cn_server *s, cn_ns now)
{
	s->handshakes_since = s->has_handshakes ? s->handshakes_since : now;
	s->has_handshakes = true;
}

/** Handshakes get as much time as all else has had since they began to wait. */
static void shake_hands(struct cn_server *s)
{
	const cn_ns sweep = s->host.limits.sweep;
	const cn_ns began = cn_server_clock(s);
	const cn_ns waited = began - s->handshakes_since;
	const cn_ns until = began + cn_ns_min(CN_MAX(waited, CN_SERVER_HANDSHAKE_SLICE_MIN(sweep)),
					    CN_SERVER_HANDSHAKE_SLICE_MAX(sweep));

	do {
		s->has_handshakes = s->host.shake_hands(s->host.env);
		s->handshakes_since = cn_server_clock(s);
	} while (s->has_handshakes && s->handshakes_since < until);
}

/** Those that have waited longest get the room in the window. */
static void resume_stalled(struct cn_server *s)
{
	while (!cn_list_empty(&s->stalled)) {
		struct cn_service_connection *c = CN_CONNECTION_OF(s->stalled.next, stalled);

		if (!cn_server_read_frames(c)) {
			return;
		}
		cn_server_notify(c, false);
	}
}

static void serve(struct cn_service_connection *c)
{
	bool was_full;

	cn_list_del(&c->replied);
	if (c->phase == CN_CONNECTION_ATTACHED) {
		cn_server_write_replies(c);
	}
	(void)cn_server_read_frames(c);
	if (c->phase == CN_CONNECTION_ATTACHED) {
		cn_server_consider_requests(c);
	}
	was_full = !cn_server_has_room(c);
	cn_list_del(&c->active);
	if (c->input.failed || c->output.failed || c->requests.failed || c->queries.failed) {
		cn_server_drop(c, true);
		return;
	}
	cn_server_transmit(c);
	cn_server_consider_queries(c);
	if (c->subscription.phase != CN_SUBSCRIPTION_OFF) {
		cn_server_consider_results(c);
	}
	if (was_full && cn_server_has_room(c)) {
		cn_server_notify(c, false);
	}
}

/** Serves each active connection once, so that none can keep the replica from its tick. */
static void serve_active(struct cn_server *s)
{
	struct cn_list end;

	cn_list_add_tail(&s->active, &end);
	while (s->active.next != &end) {
		serve(CN_CONNECTION_OF(s->active.next, active));
	}
	cn_list_del(&end);
}

/**
 * Sends the replies that others have caused, for one slice, or for as long as a slow apply() has
 * just taken. If all left behind each tick, a write that replies to thousands would hold up the
 * next one, and each reply would be sent alone.
 */
static void serve_replied(struct cn_server *s)
{
	const cn_ns began = cn_server_clock(s);
	const cn_ns until = began + CN_MAX(CN_SERVER_SEND_SLICE(s->host.limits.sweep),
					    began - cn_ns_min(began, s->now));

	do {
		serve(CN_CONNECTION_OF(s->replied.next, replied));
	} while (!cn_list_empty(&s->replied) && cn_server_clock(s) < until);
	s->wake_at = cn_list_empty(&s->replied) ? s->wake_at : s->now;
}

cn_ns cn_server_step(struct cn_server *s, cn_ns now)
{
	const uint64_t n_reads_done = s->standing.n_reads_done;

	if (cn_durable_error(s->replica) != CS_OK) {
		return CN_NEVER; /* its sessions may lack a reply */
	}
	s->now = now;
	s->wake_at = CN_NEVER;
	s->standing = cn_durable_standing(s->replica);
	s->n_outage_sweeps = s->standing.serves ? 0 : s->n_outage_sweeps;
	if (s->standing.n_reads_done != n_reads_done) {
		s->n_unvisited = s->n_subscribers;
		CN_LIST_FOREACH (struct cn_service_connection, c, &s->querying, querying) {
			cn_server_notify(c, false);
		}
	}
	cn_server_fire_timers(s);
	cn_server_sweep(s);
	if (s->has_handshakes) {
		shake_hands(s);
	}
	resume_stalled(s);
	serve_active(s);
	if (!cn_list_empty(&s->replied)) {
		serve_replied(s);
	}
	cn_server_admit(s);
	cn_server_feed(s);
	if (s->n_unvisited != 0) {
		cn_server_send_results(s);
	}
	if (s->n_list_requests != 0) {
		cn_server_list_sessions(s);
	}
	cn_server_answer(s); /* last: it may take long, and the replies have left */
	return cn_list_empty(&s->active) && !s->has_handshakes ? s->wake_at : now;
}

void cn_server_describe(const struct cn_server *s, struct cn_service_report *ret)
{
	const struct cn_sessions *all = s->sessions;

	*ret = (struct cn_service_report){
		.state = cn_sessions_begun(all) ? CN_SERVICE_BEGUN : CN_SERVICE_WAITING,
		.sessions = (uint32_t)cn_sessions_count(all),
		.timers = (uint32_t)(all->timers.len / sizeof(struct cn_service_timer)),
		.unread_bytes = (uint32_t)all->unread_len,
		.clients = s->n_clients,
		.followers = s->n_followers,
		.refused = s->n_refused};
}
