/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client outside the ring as a contender of writes.h. Options: addresses, key, queries=1 to query
 * instead of writing, and sessions: so many stay idle, and this process cannot write.
 */
#include "apps/bench/writes/writes.h"

#include "rings/base/bits.h"
#include "rings/base/clock.h"

#include <coronet/coronet.h>
#include <stdlib.h>
#include <unistd.h>

#define SESSIONS_MAX 16384u
/** An idle client is polled about as often as its descriptor would ask: for each PING and PONG. */
#define IDLE_INTERVAL CN_MS(1250)

static coronet_client_t clients[SESSIONS_MAX];
static size_t n_clients;
static size_t unserved[SESSIONS_MAX], n_unserved;
static bool is_unserved[SESSIONS_MAX];
static bool queries;

static void check(coronet_client_t client, cs_error_t rc)
{
	if (rc != CS_OK) {
		writes_fail(cs_strerror(rc), coronet_client_explain(client));
	}
}

static void poll_client(coronet_client_t client, int timeout_ms)
{
	static struct coronet_client_event events[2048];
	size_t n;

	check(client, coronet_client_poll(client, timeout_ms, events, CN_ARRAY_LEN(events), &n));
	for (size_t i = 0; i < n; i++) {
		if (events[i].type != CORONET_CLIENT_REPLY) {
			writes_ended(events[i].result == CS_OK);
			writes_committed();
		}
	}
}

static bool is_served(coronet_client_t client)
{
	struct coronet_client_info info;

	check(client, coronet_client_status(client, &info));
	return info.replica != 0;
}

/** A client that fails over is polled each time, as its descriptor would ask for each step. */
static void poll_unserved(void)
{
	size_t n_left = 0;

	for (size_t i = 0; i < n_unserved; i++) {
		poll_client(clients[unserved[i]], 0);
		is_unserved[unserved[i]] = !is_served(clients[unserved[i]]);
		unserved[n_left] = unserved[i];
		n_left += is_unserved[unserved[i]];
	}
	n_unserved = n_left;
}

/** Polls the idle clients in turn, evenly spread. */
static void poll_idle(void)
{
	static size_t next;
	static cn_ns due;
	const cn_ns now = cn_clock_now();

	for (due = CN_MAX(due, now - IDLE_INTERVAL); due < now; due += IDLE_INTERVAL / n_clients) {
		next = (next + 1) % n_clients;
		poll_client(clients[next], 0);
		if (!is_unserved[next] && !is_served(clients[next])) {
			is_unserved[next] = true;
			unserved[n_unserved++] = next;
		}
	}
	poll_unserved();
}

void contender_open(void)
{
	const struct coronet_client_config config = {.size = sizeof config,
		.addresses = writes_option("addresses", NULL),
		.key_file = writes_option("key", NULL)};
	const size_t n = strtoul(writes_option("sessions", "1"), NULL, 10);
	char why[256];

	queries = writes_option("queries", NULL) != NULL;
	while (n_clients < CN_MIN(n, SESSIONS_MAX)) {
		if (coronet_connect(&config, &clients[n_clients++], why, sizeof why) != CS_OK) {
			writes_fail("connect", why);
		}
		poll_idle();
	}
}

bool contender_leads(void)
{
	return n_clients == 1;
}

bool contender_write(const void *data, size_t len)
{
	const cs_error_t rc =
		(queries ? coronet_query : coronet_submit)(clients[0], data, len, NULL);

	check(clients[0], rc == CS_ERR_TRY_AGAIN ? CS_OK : rc);
	return rc == CS_OK;
}

void contender_poll(int timeout_ms)
{
	if (contender_leads()) {
		poll_client(clients[0], timeout_ms);
	} else {
		poll_idle();
		(void)usleep(n_unserved != 0 ? 0 : (useconds_t)timeout_ms * 1000);
	}
}
