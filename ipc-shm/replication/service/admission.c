/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when a client's request enters the log. Once there, it delays every later one, and its
 * replies count against the session's limit. So requests wait here, where connections take turns:
 * while the replica has as many open as apply() works off in a few milliseconds, and while the
 * replies that a session's open requests may yet get would not fit.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** A request reserves so many times what recent ones were answered with. */
#define RESERVE_FACTOR 4u
/** The reserve sinks by this part with each request that has needed less. */
#define RESERVE_DECAY 16u
/** A replica's open requests reserve at most this part of the group's room, since others do too. */
#define GROUP_SHARES 3u

/** Before anything is known: the longest reply. */
static size_t first_reserve(const struct cn_server *s)
{
	return s->sessions->limits.unread / 128 + sizeof(struct cn_service_reply);
}

/** So that replies of up to 8 KiB always fit, however short the earlier ones were. */
static size_t least_reserve(const struct cn_server *s)
{
	return s->sessions->limits.unread / 2048 + sizeof(struct cn_service_reply);
}

void cn_server_begin_admission(struct cn_service_connection *c)
{
	c->n_received = c->n_written = c->n_measured = c->session->state.n_applied;
	c->reserve = first_reserve(c->server);
}

/** Like TCP's congestion window, the room for open requests grows only while it is in use. */
static void measure_replies(struct cn_service_connection *c)
{
	struct cn_service_session *session = c->session;
	const size_t least =
		CN_MAX(least_reserve(c->server), RESERVE_FACTOR * session->local.most_reply_len);

	cn_assert(c->n_measured <= session->state.n_applied);
	if (c->n_measured == session->state.n_applied) {
		return;
	}
	for (; c->was_held && c->reserve > least && c->n_measured < session->state.n_applied;
		c->n_measured++) {
		c->reserve -= c->reserve / RESERVE_DECAY;
	}
	c->reserve = CN_MAX(c->reserve, least);
	c->n_measured = session->state.n_applied;
	c->was_held = c->requests.len != 0;
	session->local.most_reply_len = 0;
}

void cn_server_sweep_admission(struct cn_service_connection *c)
{
	if (c->phase == CN_CONNECTION_ATTACHED && c->n_received == c->n_swept) {
		c->reserve = CN_MAX(c->reserve, first_reserve(c->server));
	}
	c->n_swept = c->n_received;
}

static size_t left_of(size_t limit, size_t used)
{
	return limit - CN_MIN(limit, used);
}

/** Sessions with a long backlog leave a quarter of the group's room to the others. */
static size_t group_room(const struct cn_service_connection *c)
{
	const struct cn_sessions *all = c->server->sessions;
	const size_t quarter = all->limits.all_unread / 4;
	const bool is_behind = c->session->unread.len * cn_sessions_count(all) > quarter;

	return left_of(all->limits.all_unread, all->unread_len + (is_behind ? quarter : 0));
}

enum admission {
	ADMITTED,
	WAITS_FOR_REPLICA, /**< until its open requests are applied */
	WAITS_FOR_CLIENT   /**< until that has read replies, or its open requests are applied */
};

static enum admission judge(const struct cn_service_connection *c)
{
	const struct cn_server *s = c->server;
	const struct cn_service_session *session = c->session;
	const uint64_t n_all = cn_durable_n_open_calls(s->replica);
	const uint64_t n_own = c->n_written - session->state.n_applied;
	const size_t own_room = left_of(s->sessions->limits.unread, session->unread.len);
	const size_t expected = CN_MAX(c->reserve / RESERVE_FACTOR, first_reserve(s));
	/* Nothing else could make room: no reply is unread, or the PING lies behind unread input.
	 */
	const bool is_last_resort = session->unread.len == 0 || c->is_backlogged;

	cn_assert(session->state.n_applied <= c->n_written && c->n_written <= c->n_received);
	/* The client's name has lost the right to write, so the session is about to end. */
	if (c->read_only) {
		return WAITS_FOR_CLIENT;
	}
	/* While the replica yields, only lone calls come here, and one may go beyond the allowance.
	 */
	if (n_all >= s->standing.allowance + s->standing.yields) {
		return WAITS_FOR_REPLICA;
	}
	if (n_own != 0 ? (n_own + 1) * c->reserve > own_room
		       : expected > CN_MIN(own_room, group_room(c)) && !is_last_resort) {
		return WAITS_FOR_CLIENT;
	}
	if (n_all == 0 || GROUP_SHARES * (n_all + 1) * c->reserve <= group_room(c)) {
		return ADMITTED;
	}
	return n_own != 0 ? WAITS_FOR_CLIENT : WAITS_FOR_REPLICA;
}

/** Each operation of a session also tells what its client has read, and that it lives. */
static cs_error_t write_op(
	struct cn_service_connection *c, struct cn_service_op op, const void *data, size_t len)
{
	cs_error_t err;

	cn_assert(c->phase == CN_CONNECTION_ATTACHED && c->n_read <= c->n_sent);
	op.session = c->session->state.id;
	op.attachment = c->attachment;
	op.n_read = c->n_read;
	err = cn_server_write(c->server, &op, data, len);
	if (err == CS_OK) {
		c->is_ack_due = c->needs_renewal = false;
	}
	return err;
}

bool cn_server_acknowledge(struct cn_service_connection *c)
{
	return !c->is_ack_due ||
	       write_op(c, (struct cn_service_op){.kind = CN_OP_ACK}, NULL, 0) == CS_OK;
}

/** @return false if the window is full; or the connection has ended */
static bool write_call(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const bool closes = f->kind == CN_SERVICE_CLOSE;
	cs_error_t err;

	cn_assert(closes || f->number == c->n_written + 1);
	err = write_op(c,
		(struct cn_service_op){.kind = closes ? CN_OP_END : CN_OP_REQUEST,
			.cause = closes ? CORONET_SESSION_CLOSED : 0,
			.number = f->number},
		f + 1, f->len);
	if (err == CS_ERR_TOO_BIG) {
		cn_server_goodbye(c, CN_GOODBYE_MALFORMED);
	}
	c->n_written += err == CS_OK && !closes;
	return err == CS_OK;
}

/** A CLOSE gets no reply. */
static enum admission judge_call(
	const struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const enum admission admission = judge(c);

	return f->kind == CN_SERVICE_CLOSE && admission == WAITS_FOR_CLIENT ? ADMITTED : admission;
}

bool cn_server_admit_now(struct cn_service_connection *c, const struct cn_service_frame *f)
{
	const struct cn_server *s = c->server;
	/* While the replica yields to a peer, the queue stands, and only a lone call passes it. */
	const bool may_pass = s->standing.yields ? c->n_written == c->session->state.n_applied
						 : s->n_requesting == 0;

	if (c->requests.len == 0 && may_pass && judge_call(c, f) == ADMITTED && write_call(c, f)) {
		return true;
	}
	c->was_held = true;
	return false;
}

void cn_server_consider_requests(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;

	measure_replies(c);
	if (c->requests.len != 0 &&
		judge_call(c, cn_service_front(&c->requests)) != WAITS_FOR_CLIENT) {
		cn_server_enlist_counted(&s->requesting, &s->n_requesting, &c->requesting);
	}
}

void cn_server_admit(struct cn_server *s)
{
	while (s->n_requesting != 0 && !s->standing.yields) {
		struct cn_service_connection *c = CN_CONNECTION_OF(s->requesting.next, requesting);
		const struct cn_service_frame *f = cn_service_front(&c->requests);
		const enum admission admission = judge_call(c, f);

		cn_assert(cn_service_scan(&c->requests) == CN_SCAN_WHOLE);
		if (admission == WAITS_FOR_REPLICA ||
			(admission == ADMITTED && !write_call(c, f))) {
			return;
		}
		if (admission == ADMITTED) {
			cn_server_dequeue(s, &c->requests, cn_service_frame_size(f));
		}
		if (admission != ADMITTED || c->requests.len == 0) {
			cn_server_delist_counted(&s->n_requesting, &c->requesting);
		} else {
			cn_list_del(&c->requesting);
			cn_list_add_tail(&s->requesting, &c->requesting);
		}
		if (c->is_backlogged) {
			cn_server_notify(c, false);
		}
	}
}
