/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives clients' queries to the program. A call cannot be interrupted, so time is shared out
 * afterwards: behind a long one, the replica's other work comes first for as long as it took, and
 * so do the other connections' queries.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** Connections among which the next turn is sought. */
#define SEARCH_MAX 64u
/** A replica whose apply() lags pauses its queries so many times as long, to catch up. */
#define LAG_FACTOR 4u

static bool is_answerable(const struct cn_service_connection *c)
{
	const struct cn_server_query *q = (const void *)c->queries.data;
	const struct cn_server *s = c->server;

	return c->queries.len != 0 && cn_server_has_room(c) && !c->is_unlisted &&
	       q->read <= s->standing.n_reads_done && q->n_requests <= c->n_reported;
}

void cn_server_consider_queries(struct cn_service_connection *c)
{
	if (is_answerable(c)) {
		cn_server_enlist(&c->server->answerable, &c->answerable);
	}
}

static void answer_first(struct cn_service_connection *c)
{
	const struct cn_server_query *q = (const void *)c->queries.data;
	struct cn_server *s = c->server;
	struct cn_service_frame f = {
		.kind = CN_SERVICE_ANSWER, .number = q->number, .index = s->standing.applied};

	cn_assert(c->phase != CN_CONNECTION_NEW && c->phase != CN_CONNECTION_CLOSING);
	f.code = (uint16_t)cn_durable_query(s->replica, q + 1, (size_t)q->len, s->scratch, &f.len);
	cn_service_put(&c->output, &f, s->scratch);
	cn_server_dequeue(s, &c->queries, sizeof *q + cn_buffer_padded((size_t)q->len));
}

/** @return when the turn has ended */
static cn_ns take_turn(struct cn_service_connection *c, cn_ns began, cn_ns until)
{
	struct cn_server *s = c->server;
	cn_ns now = began;

	cn_list_del(&c->answerable);
	while (now < until && is_answerable(c) && cn_durable_error(s->replica) == CS_OK) {
		answer_first(c);
		now = cn_server_clock(s);
	}
	c->query_at = now + cn_ns_min((now - began) * (s->n_querying - 1),
				    CN_SERVER_QUERY_DEBT_MAX(s->host.limits.sweep));
	if (c->queries.len == 0) {
		cn_server_delist_counted(&s->n_querying, &c->querying);
	}
	cn_server_transmit(c);
	if (c->queries.len != 0 || c->is_backlogged || c->output.failed) {
		cn_server_notify(c, false);
	}
	return now;
}

/** @return the first connection that has no debt; or else the one with the least */
static struct cn_service_connection *next_in_turn(struct cn_server *s, cn_ns now)
{
	struct cn_service_connection *best = CN_CONNECTION_OF(s->answerable.next, answerable);
	uint32_t n = 0;

	CN_LIST_FOREACH (struct cn_service_connection, c, &s->answerable, answerable) {
		if (best->query_at <= now || n++ == SEARCH_MAX) {
			break;
		}
		best = c->query_at < best->query_at ? c : best;
	}
	return best;
}

/** A step that has written or asked for a read is due again at once. */
static bool has_other_work(const struct cn_server *s)
{
	return s->has_handshakes || s->standing.is_busy || s->wake_at == s->now ||
	       s->n_connections != s->n_clients;
}

void cn_server_answer(struct cn_server *s)
{
	const cn_ns sweep = s->host.limits.sweep;
	cn_ns began;
	cn_ns now;

	if (cn_list_empty(&s->answerable) || !s->standing.is_fit ||
		(has_other_work(s) && !cn_server_reached(s, s->queries_at))) {
		return;
	}
	now = began = cn_server_clock(s);
	while (!cn_list_empty(&s->answerable) && now < began + CN_SERVER_QUERY_SLICE(sweep)) {
		now = take_turn(next_in_turn(s, now), now, began + CN_SERVER_QUERY_SLICE(sweep));
	}
	/* Each step begins with other work, which makes up for a short slice. */
	if (now - began > 2 * CN_SERVER_QUERY_SLICE(sweep) || s->standing.lags) {
		s->queries_at = now + cn_ns_min(now - began, CN_SERVER_QUERY_PAUSE_MAX(sweep)) *
					      (s->standing.lags ? LAG_FACTOR : 1);
	}
	if (!cn_list_empty(&s->answerable)) {
		s->wake_at = s->now;
	}
}
