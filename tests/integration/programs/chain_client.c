/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client of chain_service.c, which traces each call and event with the time.
 *
 *     chain_client NAME=VALUE...
 *
 * The names are trace, to (addresses), key, cert, private_key, ca, name, timeout_ms (of the
 * session), connect_ms, pause_ms (between bursts of calls), size (of a request), count (of
 * requests, after which it ends) and follow (an index). It resumes its session, or begins one. At
 * SIGUSR1 it stops submitting. At SIGTERM it waits until no timer is pending and it has followed
 * all, and disconnects.
 */
#include "tests/integration/programs/chain.h"

#include <signal.h>

#define OPEN_MAX 16u

static volatile sig_atomic_t is_quiet, is_ending;
static uint64_t followed, n_asked, n_answered;
static uint64_t rests_at; /**< index of a state without timers, once it is ending */

static void on_signal(int number)
{
	is_quiet = 1;
	is_ending |= number == SIGTERM;
}

static void take(const struct coronet_client_event *e)
{
	const struct chain *state = e->data;

	require(e->result == CS_OK, "an event has an error");
	if (e->type == CORONET_CLIENT_DONE) {
		TRACE("done", e->number, cn_clock_now());
	} else if (e->type == CORONET_CLIENT_WRITE) {
		(void)trace_write(e->write);
		followed = e->index;
	} else if (e->type == CORONET_CLIENT_REPLY) {
		TRACE("reply", e->serial, e->index, e->number, state->hash, cn_clock_now());
	} else {
		TRACE("answer", e->number, state->index, state->hash, cn_clock_now());
		n_answered++;
		rests_at = state->n_timers == 0 ? state->index : 0;
	}
}

static void ask(coronet_client_t client)
{
	n_asked++;
	TRACE("query", n_asked, cn_clock_now());
	require(coronet_query(client, "", 0, NULL) != CS_ERR_TRY_AGAIN, "a query is refused");
}

/** One to four calls. A request's value is the time of its call. */
static void burst(coronet_client_t client, struct coronet_client_info info)
{
	static uint64_t words[CORONET_REQUEST_MAX / 8];
	const size_t n_words = text("size") != NULL ? number_of("size") / 8 : 1;
	const uint64_t count = text("count") != NULL ? number_of("count") : UINT64_MAX;
	uint64_t dice = cn_clock_now() * 0x9E3779B97F4A7C15u >> 32;

	for (uint64_t n = 1 + dice % 4; n != 0; n--) {
		dice /= 4;
		if (dice % 4 == 0 && n_asked - n_answered < OPEN_MAX && count == UINT64_MAX) {
			ask(client);
		} else if (info.submitted - info.done < OPEN_MAX && info.submitted < count) {
			words[n_words - 1] = cn_clock_now();
			info.submitted++;
			TRACE("submit", info.submitted, words[n_words - 1]);
			require(coronet_submit(client, words, 8 * n_words, NULL) !=
					CS_ERR_TRY_AGAIN,
				"a request is refused");
		}
	}
}

static cs_error_t poll_once(coronet_client_t client, int timeout_ms)
{
	struct coronet_client_event events[64];
	size_t n = 0;
	const cs_error_t rc = coronet_client_poll(client, timeout_ms, events, 64, &n);

	for (size_t i = 0; rc == CS_OK && i < n; i++) {
		take(&events[i]);
	}
	return rc;
}

static cs_error_t finish(coronet_client_t client)
{
	cs_error_t rc = CS_OK;

	do {
		ask(client);
		while (rc == CS_OK &&
			(n_answered < n_asked || (text("follow") != NULL && followed < rests_at))) {
			rc = poll_once(client, 100);
		}
		(void)poll(NULL, 0, 20);
	} while (rc == CS_OK && rests_at == 0);
	return rc;
}

static cs_error_t work(coronet_client_t client)
{
	struct coronet_client_info info;
	cs_error_t rc = coronet_client_status(client, &info);
	cn_ns due = 0;

	TRACE("open", info.session, info.submitted);
	n_asked = n_answered = 0;
	if (text("follow") != NULL) {
		rc = coronet_follow(client, followed + 1);
	}
	while (rc == CS_OK && !is_ending) {
		(void)coronet_client_status(client, &info);
		if (text("count") != NULL && info.done == number_of("count")) {
			return CS_OK;
		}
		if (is_quiet && info.done == info.submitted) {
			TRACE("idle", info.connections);
		} else if (!is_quiet && cn_clock_now() >= due) {
			due = cn_clock_now() + CN_MS(number_of("pause_ms"));
			burst(client, info);
		}
		rc = poll_once(client, 1 + (int)number_of("pause_ms"));
	}
	return rc == CS_OK ? finish(client) : rc;
}

static coronet_client_t connect_or_exit(void)
{
	struct coronet_client_config config = {.size = sizeof config,
		.addresses = text("to"),
		.key_file = text("key"),
		.cert_file = text("cert"),
		.private_key_file = text("private_key"),
		.ca_file = text("ca"),
		.cleartext = text("key") == NULL && text("cert") == NULL,
		.name = text("name"),
		.session_timeout_ms = (uint32_t)number_of("timeout_ms"),
		.connect_timeout_ms = (uint32_t)number_of("connect_ms")};
	coronet_client_t client = NULL;
	char why[320];
	cs_error_t rc;

	do {
		config.resume = !config.resume && config.name != NULL;
		rc = coronet_connect(&config, &client, why, sizeof why);
	} while (rc == CS_ERR_EXIST || rc == CS_ERR_NOT_EXIST);
	if (rc != CS_OK) {
		(void)fprintf(stderr, "%s: %s\n", cs_strerror(rc), why);
		exit(1);
	}
	return client;
}

int main(int argc, char **argv)
{
	require(argc > 2, "usage: chain_client NAME=VALUE...");
	options = argv + 1;
	(void)signal(SIGUSR1, on_signal);
	(void)signal(SIGTERM, on_signal);
	open_trace(text("trace"));
	followed = number_of("follow") - 1;
	for (;;) {
		coronet_client_t client = connect_or_exit();
		cs_error_t rc = work(client);

		require(rc == CS_OK || rc == CS_ERR_NOT_EXIST, coronet_client_explain(client));
		rc = coronet_disconnect(client, false);
		require(rc == CS_OK || rc == CS_ERR_NOT_EXIST, cs_strerror(rc));
		TRACE(rc == CS_OK ? "closed" : "expired", cn_clock_now());
		if (rc == CS_OK) {
			return 0;
		}
	}
}
