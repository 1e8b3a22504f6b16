/* SPDX-License-Identifier: BSD-3-Clause */
/* A client's calls, its connections and its timeouts. client_input.c reads the replica's frames. */
#include "ipc-shm/replication/service/client.h"

#include "rings/base/assert.h"
#include "rings/base/mutant.h"

#include <string.h>

/** Of the open requests, and of the open queries [bytes]. */
#define OPEN_LEN_MAX ((size_t)4 << 20)
/** Replies that are read before the replica is told without delay [bytes]. */
#define UNACKNOWLEDGED_MAX ((size_t)16 << 10)
/** The pause after all addresses have failed. It and the patience double with each such round. */
#define FIRST_PAUSE   CN_MS(5)
#define DOUBLINGS_MAX 5u

#define NO_ANSWER "the replica does not answer"

void cn_service_client_init(struct cn_service_client *c, const struct coronet_client_config *config,
	uint32_t n_addresses, uint64_t random)
{
	*c = (struct cn_service_client){.error = CS_OK,
		.why = NO_ANSWER,
		.n_addresses = n_addresses,
		.failover = CN_MS(config->failover_ms),
		.attach = {.client = random,
			.timeout_ms = config->session_timeout_ms,
			.resume = config->resume},
		.read_only = config->read_only};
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

static bool expects_input(const struct cn_service_client *c)
{
	return cn_service_client_n_open(c) != 0 || c->follower.mode != CN_FOLLOWER_OFF ||
	       c->closing != CN_CLOSE_NONE;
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
	c->heard_at = expects_input(c) ? c->heard_at : CN_NEVER;
	calls->n_made++;
	send_frame(c, &f, data);
	if (ret_number != NULL) {
		*ret_number = f.number;
	}
	return CS_OK;
}

static void send_follow(struct cn_service_client *c)
{
	const bool with_snapshot = c->follower.mode == CN_FOLLOWER_SNAPSHOT;

	send_frame(c,
		&(struct cn_service_frame){.kind = CN_SERVICE_FOLLOW,
			.code = with_snapshot ? CN_START_WITH_SNAPSHOT : CN_START_AT_INDEX,
			.index = c->follower.next},
		NULL);
}

cs_error_t cn_service_client_follow(struct cn_service_client *c, uint64_t from)
{
	if (c->error != CS_OK || c->follower.mode != CN_FOLLOWER_OFF) {
		return c->error != CS_OK ? c->error : CS_ERR_EXIST;
	}
	/* Only an index that is fixed now misses nothing that is committed before the replica
	 * starts. */
	c->follower = (struct cn_service_follower){.mode = CN_FOLLOWER_WRITES,
		.next = from == CORONET_FOLLOW_NEW ? c->seen + 1 : from};
	send_follow(c);
	return CS_OK;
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

static void ping(struct cn_service_client *c)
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
		ping(c);
	}
}

/* Connections. */

void cn_service_client_resend(struct cn_service_client *c, uint64_t n_applied)
{
	struct cn_buffer open = c->requests.frames;

	c->phase = CN_PHASE_READY;
	c->deadline = CN_NEVER;
	c->n_connections++;
	/* The applied ones stay open until their replies have come. */
	while (open.len != 0 && cn_service_front(&open)->number <= n_applied) {
		cn_service_pop(&open);
	}
	cn_buffer_add(&c->output, open.data, open.len);
	cn_buffer_add(&c->output, c->queries.frames.data, c->queries.frames.len);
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

static uint32_t doublings(const struct cn_service_client *c)
{
	return CN_MIN(c->n_failures / c->n_addresses, DOUBLINGS_MAX);
}

static cn_ns ping_interval(const struct cn_service_client *c)
{
	return CN_MS(c->attach.timeout_ms) / 4;
}

/** A slow path gets more time, but a dead address must not use up the session's. */
static cn_ns patience(const struct cn_service_client *c)
{
	return CN_MAX(c->failover, cn_ns_min(c->failover << doublings(c), ping_interval(c)));
}

void cn_service_client_hear(struct cn_service_client *c, cn_ns now)
{
	c->heard_at = now;
	c->deadline = c->phase == CN_PHASE_READY ? CN_NEVER : now + patience(c);
}

/** Another replica may have a longer log, or other settings; and settings can be mended. */
static bool is_final(struct cn_service_client *c, cn_ns now, cs_error_t error)
{
	const bool by_settings =
		error == CS_ERR_SECURITY || error == CS_ERR_ACCESS || error == CS_ERR_VERSION;

	/* A replica that is away gets the session's timeout to come back with its log. */
	if (error == CS_ERR_NO_SECTIONS) {
		c->trimmed_at = c->trimmed != 0 ? c->trimmed_at : now;
		c->trimmed |= (uint64_t)1 << c->address;
		return c->trimmed == UINT64_MAX >> (64 - c->n_addresses) ||
		       now - c->trimmed_at >= CN_MS(c->attach.timeout_ms);
	}
	if (by_settings && c->n_connections == 0) {
		return ++c->n_refusals >= c->n_addresses;
	}
	return error != CS_ERR_TRY_AGAIN && !by_settings;
}

void cn_service_client_lose(
	struct cn_service_client *c, cn_ns now, cs_error_t error, const char *why)
{
	cn_assert(cn_service_client_is_up(c));
	cn_buffer_clear(&c->input);
	cn_buffer_clear(&c->output);
	c->why = why;
	c->lost_address = c->address;
	if (is_final(c, now, error)) {
		c->phase = CN_PHASE_ENDED;
		c->error = error;
		return;
	}
	c->phase = CN_PHASE_WAITING;
	c->address = (c->address + 1) % c->n_addresses;
	c->deadline =
		++c->n_failures % c->n_addresses != 0 ? now : now + (FIRST_PAUSE << doublings(c));
}

static void greet(struct cn_service_client *c, cn_ns now)
{
	const struct cn_service_hello hello = {
		CN_SERVICE_MAGIC, CN_SERVICE_VERSION, c->attach.timeout_ms};

	c->phase = CN_PHASE_GREETING;
	c->attach.attempt++;
	c->deadline = now + patience(c);
	c->pinged_at = now;
	cn_service_put(&c->output,
		&(struct cn_service_frame){.len = sizeof hello, .kind = CN_SERVICE_HELLO}, &hello);
}

/** A PING keeps the session alive, and tells a replica that is busy from one that hangs. */
static cn_ns ping_due(const struct cn_service_client *c)
{
	const bool probes = expects_input(c) && c->deadline == CN_NEVER;

	return cn_ns_min(
		c->pinged_at + ping_interval(c), probes ? c->heard_at + c->failover / 4 : CN_NEVER);
}

cn_ns cn_service_client_tick(struct cn_service_client *c, cn_ns now)
{
	const bool has_events = c->requests.n_done < c->n_applied ||
				cn_service_scan(&c->input) != CN_SCAN_INCOMPLETE;

	if (cn_service_client_is_up(c) && (c->input.failed || c->output.failed)) {
		cn_service_client_lose(
			c, now, CS_ERR_NO_MEMORY, "there is no memory for the frames");
	} else if (cn_service_client_is_up(c) && now >= c->deadline && !has_events &&
		   !CN_MUTANT(service_client_waits)) {
		cn_service_client_lose(c, now, CS_ERR_TRY_AGAIN, NO_ANSWER);
	}
	if (c->phase == CN_PHASE_WAITING && now >= c->deadline) {
		greet(c, now);
	}
	if (c->phase != CN_PHASE_READY) {
		return c->phase == CN_PHASE_ENDED ? CN_NEVER : c->deadline;
	}
	/* Behind the session's end, no replica could tell the outcome of an open request. */
	if (c->closing == CN_CLOSE_DUE && c->requests.n_done == c->requests.n_made) {
		c->closing = CN_CLOSE_SENT;
		send_frame(c, &(struct cn_service_frame){.kind = CN_SERVICE_CLOSE}, NULL);
	}
	c->heard_at = cn_ns_min(c->heard_at, now);
	if (now >= ping_due(c)) {
		ping(c);
		c->pinged_at = now;
		c->deadline = cn_ns_min(c->deadline, now + patience(c));
	}
	return has_events ? now : cn_ns_min(c->deadline, ping_due(c));
}
