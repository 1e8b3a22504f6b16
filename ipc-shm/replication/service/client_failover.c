/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a client connected: when it leaves a replica, how long it backs off, and when it gives up.
 *
 * Signs of life never wait behind data. Only bytes that have just arrived show that the replica
 * lives, not the frames that the caller is still working off. So a client with a session reads
 * ahead while an answer is due, and fails over with its backlog unread; the next replica sends that
 * again.
 */
#include "ipc-shm/replication/service/client_parts.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/hash.h"

/** The backoff and the patience double at most so often. */
#define DOUBLINGS_MAX 10u
/** Refusals in a row before a client believes them: one address may lead to several replicas. */
#define REFUSALS_MIN 3u
/** More than all unread replies of a session can be [bytes]. */
#define READ_AHEAD_MAX ((size_t)24 << 20)

static cn_ns timeout_of(const struct cn_service_client *c)
{
	return CN_MS(c->attach.timeout_ms);
}

static uint32_t doublings(const struct cn_service_client *c)
{
	return CN_MIN(c->n_failures / c->n_addresses, DOUBLINGS_MAX);
}

/**
 * Clients that have failed together must not return together. Nor may they give up together: a
 * replica with a long queue would always shake hands with one that is just leaving.
 *
 * @return up to half of a time, which differs between clients and attempts
 */
static cn_ns jitter(const struct cn_service_client *c, cn_ns time)
{
	uint8_t seed[2 * sizeof(uint64_t)];

	memcpy(seed, &c->attach.client, sizeof(uint64_t));
	memcpy(seed + sizeof(uint64_t), &c->attach.attempt, sizeof(uint64_t));
	return time / 2048 * (cn_hash32(seed, sizeof seed) % 1024);
}

/* Hearing the replica. */

static bool awaits_snapshot(const struct cn_service_client *c)
{
	return c->phase == CN_PHASE_READY &&
	       (c->follower.mode == CN_FOLLOWER_SNAPSHOT || c->follower.mode == CN_FOLLOWER_CHUNKS);
}

/** A slow path gets more time, but a dead address must not use up the session's. */
static cn_ns patience(const struct cn_service_client *c)
{
	const cn_ns timeout = timeout_of(c);

	/* A replica in a slow snapshot_begin() looks like one that hangs, and so would the next. */
	if (awaits_snapshot(c)) {
		return CN_MAX(c->failover, CN_CLIENT_LONG_WAIT(timeout))
		       << CN_MIN(c->follower.n_timeouts, DOUBLINGS_MAX);
	}
	return CN_MAX(c->failover,
		c->phase == CN_PHASE_READY && c->suspicion != CN_QUERIES_TRUSTED
			? CN_CLIENT_LONG_WAIT(timeout)
			: cn_ns_min(c->failover << doublings(c), CN_CLIENT_PING_INTERVAL(timeout)));
}

static bool has_backlog(const struct cn_service_client *c)
{
	return cn_service_scan(&c->input) != CN_SCAN_INCOMPLETE;
}

enum cn_service_reading cn_service_client_reading(const struct cn_service_client *c, cn_ns now)
{
	const bool is_due = c->deadline != CN_NEVER ||
			    now - cn_ns_min(now, c->heard_at) >= CN_CLIENT_PROBE_AFTER(c->failover);

	if (!cn_service_client_is_up(c)) {
		return CN_READ_NOTHING;
	}
	if (!has_backlog(c)) {
		return CN_READ_SOME;
	}
	return cn_service_client_reads_ahead(c) && is_due && c->input.len < READ_AHEAD_MAX
		       ? CN_READ_ALL
		       : CN_READ_NOTHING;
}

void cn_service_client_hear(struct cn_service_client *c, cn_ns now)
{
	/* The socket has more, so these bytes may be old. A new connection is the only proof. */
	if (c->input.len >= READ_AHEAD_MAX) {
		c->deadline = cn_ns_min(c->heard_at, now) +
			      CN_MAX(patience(c), CN_CLIENT_LONG_WAIT(timeout_of(c)));
		return;
	}
	/* Input that needs no probe shows that the queue is short again, and no PONG would say so.
	 */
	if (now - cn_ns_min(now, c->heard_at) < CN_CLIENT_PROBE_AFTER(c->failover)) {
		c->pause = 0;
	}
	c->heard_at = now;
	c->deadline = c->phase == CN_PHASE_READY ? CN_NEVER : now + patience(c);
}

void cn_service_client_take_pause(struct cn_service_client *c, uint64_t pause_ms)
{
	c->pause = CN_MS(CN_MIN(pause_ms, CN_CLIENT_PING_INTERVAL(c->attach.timeout_ms)));
}

/* Losing it. */

/** Whether the error is one replica's judgement, which others or new settings may not share. */
static bool is_refusal(cs_error_t error)
{
	return error == CS_ERR_SECURITY || error == CS_ERR_ACCESS || error == CS_ERR_VERSION;
}

/** @return whether all addresses have refused the client, one behind the other */
static bool note_refusal(struct cn_service_client *c, cn_ns now, cs_error_t error)
{
	c->refusal = error;
	c->refused_at = c->n_refusals++ != 0 ? c->refused_at : now;
	return c->n_refusals >= CN_MAX(c->n_addresses, REFUSALS_MIN);
}

static bool half_refuse(const struct cn_service_client *c)
{
	return 2 * (uint32_t)__builtin_popcountll(c->refusers) >= c->n_addresses;
}

/**
 * A name is removed, or a certificate expires, on purpose. So that client ends even without a
 * session, and does not wait for a replica that is down.
 */
static bool is_shut_out(struct cn_service_client *c, cn_ns now)
{
	c->half_refused_at = half_refuse(c) ? c->half_refused_at : now;
	c->refusers |= (uint64_t)1 << c->address;
	return now - c->half_refused_at >= CN_CLIENT_REFUSED_FOR_GOOD(timeout_of(c));
}

/** A replica that is away gets the session's timeout to come back with its log. */
static bool is_trimmed_everywhere(struct cn_service_client *c, cn_ns now)
{
	c->trimmed_at = c->trimmed != 0 ? c->trimmed_at : now;
	c->trimmed |= (uint64_t)1 << c->address;
	return (c->trimmed == UINT64_MAX >> (64 - c->n_addresses) &&
		       c->n_failures + 1 >= REFUSALS_MIN) ||
	       now - c->trimmed_at >= timeout_of(c);
}

static bool is_final(struct cn_service_client *c, cn_ns now, cs_error_t error)
{
	if (!is_refusal(error)) {
		c->n_refusals = 0;
		c->refusers &= ~((uint64_t)1 << c->address);
		return error == CS_ERR_NO_SECTIONS ? is_trimmed_everywhere(c, now)
						   : error != CS_ERR_TRY_AGAIN;
	}
	if (c->has_certificate && is_shut_out(c, now)) {
		return true;
	}
	/* Settings can be mended while a client runs, but not once its session has expired. */
	return note_refusal(c, now, error) &&
	       (c->n_connections == 0 ||
		       (c->session != 0 &&
			       now - c->refused_at >= CN_CLIENT_REFUSED_FOR_GOOD(timeout_of(c))));
}

static cn_ns backoff(const struct cn_service_client *c)
{
	const cn_ns longest = cn_ns_min(
		CN_CLIENT_FIRST_BACKOFF << doublings(c), CN_CLIENT_LONGEST_BACKOFF(timeout_of(c)));

	return longest - jitter(c, longest);
}

static void end_connection(
	struct cn_service_client *c, cn_ns now, bool for_good, cs_error_t error, const char *why)
{
	cn_assert(cn_service_client_is_up(c));
	cn_buffer_clear(&c->input);
	cn_buffer_clear(&c->output);
	c->is_told_the_end = false;
	c->pause = 0;
	c->why = why;
	c->lost_address = c->address;
	if (for_good) {
		c->phase = CN_PHASE_ENDED;
		c->error = error;
		return;
	}
	c->phase = CN_PHASE_WAITING;
	c->address = (c->address + 1) % c->n_addresses;
	c->deadline = ++c->n_failures % c->n_addresses != 0 ? now : now + backoff(c);
}

static void lose(struct cn_service_client *c, cn_ns now, cs_error_t error, const char *why)
{
	end_connection(c, now, is_final(c, now, error), error, why);
}

/** @return whether the backlog ends with a GOODBYE behind which no replica has its frames */
static bool backlog_is_last(const struct cn_service_client *c)
{
	struct cn_buffer rest = c->input;

	for (; cn_service_scan(&rest) == CN_SCAN_WHOLE; cn_service_pop(&rest)) {
		if (cn_service_front(&rest)->kind == CN_SERVICE_GOODBYE) {
			return c->phase != CN_PHASE_READY ||
			       cn_service_verdict_of(cn_service_front(&rest)->code)->error !=
				       CS_ERR_TRY_AGAIN;
		}
	}
	return false;
}

void cn_service_client_lose(
	struct cn_service_client *c, cn_ns now, cs_error_t error, const char *why)
{
	if (has_backlog(c)) {
		c->is_told_the_end |= cn_service_client_reads_ahead(c) && backlog_is_last(c);
		if (!cn_service_client_reads_ahead(c)) {
			return;
		}
	}
	lose(c, now, error, why);
}

void cn_service_client_hang_up(struct cn_service_client *c, cn_ns now, enum cn_service_goodbye why)
{
	const struct cn_service_verdict *v = cn_service_verdict_of(why);
	/* The GOODBYE to a CLOSE may have been lost with its connection. */
	const bool closed = c->closing == CN_CLOSE_SENT &&
			    (why == CN_GOODBYE_CLOSED || why == CN_GOODBYE_ENDED);

	if (why == CN_GOODBYE_OTHER_GROUP) {
		/* A name may get a new address, and a balancer another backend. */
		const bool for_good =
			note_refusal(c, now, v->error) &&
			(c->n_connections == 0 || now - c->refused_at >= timeout_of(c));

		end_connection(c, now, for_good, v->error, v->text);
		return;
	}
	/* The handshake has worked, but a replica that is not ready has not judged the client. */
	c->refusal = c->refusal == CS_ERR_ACCESS ? c->refusal : CS_OK;
	lose(c, now, closed ? CS_OK : v->error, v->text);
}

/** A replica in a slow query() looks like one that hangs, and the next would run it again. */
static void time_out(struct cn_service_client *c, cn_ns now)
{
	const bool suspects = c->phase == CN_PHASE_READY && c->queries.n_done < c->queries.n_made &&
			      !has_backlog(c);

	c->follower.n_timeouts += awaits_snapshot(c);
	cn_service_client_lose(c, now, CS_ERR_TRY_AGAIN, CN_CLIENT_NO_ANSWER);
	if (suspects) {
		cn_assert(c->suspicion != CN_QUERIES_FAILED);
		c->suspicion++;
		c->last_suspect_query = c->queries.n_made;
	}
}

/* Connecting. */

void cn_service_client_set_addresses(struct cn_service_client *c, uint32_t n, uint32_t next)
{
	cn_assert(next < n && n <= CN_CLIENT_ADDRESSES_MAX);
	c->n_addresses = n;
	c->address = next;
	c->lost_address = c->lost_address < n ? c->lost_address : next;
	c->trimmed = c->refusers = 0;
	c->n_refusals = 0;
}

static void greet(struct cn_service_client *c, cn_ns now)
{
	const struct cn_service_hello hello = {
		CN_SERVICE_MAGIC, CN_SERVICE_VERSION, c->attach.timeout_ms};

	c->phase = CN_PHASE_GREETING;
	c->attach.attempt++;
	c->deadline = now + patience(c) + (doublings(c) != 0 ? jitter(c, patience(c)) : 0);
	c->pinged_at = now;
	cn_service_put(&c->output,
		&(struct cn_service_frame){.len = sizeof hello, .kind = CN_SERVICE_HELLO}, &hello);
}

/** A PING keeps the session alive, and tells a replica that is busy from one that hangs. */
static cn_ns ping_due(const struct cn_service_client *c)
{
	const bool probes = cn_service_client_expects_input(c) && c->deadline == CN_NEVER;

	return cn_ns_min(c->pinged_at + CN_CLIENT_PING_INTERVAL(timeout_of(c)),
		probes ? c->heard_at + CN_MAX(CN_CLIENT_PROBE_AFTER(c->failover), c->pause)
		       : CN_NEVER);
}

cn_ns cn_service_client_tick(struct cn_service_client *c, cn_ns now)
{
	cn_ns due;

	if (cn_service_client_is_up(c) && (c->input.failed || c->output.failed)) {
		lose(c, now, CS_ERR_NO_MEMORY, "there is no memory for the frames");
	} else if (cn_service_client_is_up(c) && now >= c->deadline) {
		time_out(c, now);
	}
	if (c->phase == CN_PHASE_WAITING && now >= c->deadline) {
		greet(c, now);
	}
	due = cn_service_client_has_own_event(c) || has_backlog(c) ? now : CN_NEVER;
	if (c->phase != CN_PHASE_READY) {
		return c->phase == CN_PHASE_ENDED ? CN_NEVER : cn_ns_min(due, c->deadline);
	}
	/* Behind the session's end, no replica could tell the outcome of an open request. */
	if (c->closing == CN_CLOSE_DUE && c->requests.n_done == c->requests.n_made) {
		c->closing = CN_CLOSE_SENT;
		cn_service_put(
			&c->output, &(struct cn_service_frame){.kind = CN_SERVICE_CLOSE}, NULL);
	}
	c->heard_at = cn_ns_min(c->heard_at, now);
	if (now >= ping_due(c)) {
		cn_service_client_ping(c);
		c->pinged_at = now;
		c->deadline = cn_ns_min(c->deadline, now + patience(c));
	}
	return cn_ns_min(due, cn_ns_min(c->deadline, ping_due(c)));
}
