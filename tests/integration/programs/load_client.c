/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Clients of chain_service.c that are many, eager or slow.
 *
 *     load_client NAME=VALUE...
 *
 * The names are to, key, timeout_ms and sessions. Each session makes `count` calls, of which `open`
 * are open at a time: requests, or with `query_ms` queries that take so long. With `event_ms` it
 * polls for one event, and works on it for so long; with `done_ms` only on a DONE. With `keep` no
 * reply counts as read until the last has come, and that one never.
 *
 * It prints "connected". Behind the last call it prints "complete", the failed answers, and the
 * most writes between two of a session's replies. At the end of its input each session must still
 * have a request done.
 */
#include "tests/integration/programs/chain.h"

struct session {
	coronet_client_t client;
	uint64_t n_made, n_done, last_index;
};

static struct session *sessions;
static uint64_t n_sessions, n_failed, longest_gap;

static void check(const struct session *s, cs_error_t rc)
{
	require(rc == CS_OK, coronet_client_explain(s->client));
}

static void take(struct session *s, const struct coronet_client_event *e)
{
	s->n_done += e->type == CORONET_CLIENT_DONE || e->type == CORONET_CLIENT_ANSWER;
	n_failed += e->result != CS_OK;
	if (e->type == CORONET_CLIENT_REPLY && e->number != 0) {
		if (s->last_index != 0 && e->index - s->last_index > longest_gap) {
			longest_gap = e->index - s->last_index;
		}
		s->last_index = e->index;
		if (text("keep") != NULL && e->number == number_of("count")) {
			check(s, coronet_client_keep(s->client, e->serial));
		}
	}
}

/** Makes calls up to so many in all, and polls once. @return whether they are done */
static bool work(struct session *s, uint64_t count, bool queries)
{
	const uint64_t query_ms = number_of("query_ms");
	const uint64_t open = text("open") != NULL ? number_of("open") : 1;
	const int event_ms = (int)(number_of("event_ms") + number_of("done_ms"));
	struct coronet_client_event events[256];
	size_t n = 0;

	for (; s->n_made < count && s->n_made - s->n_done < open; s->n_made++) {
		check(s, (queries ? coronet_query : coronet_submit)(
				 s->client, &query_ms, sizeof query_ms, NULL));
	}
	check(s, coronet_client_poll(s->client, n_sessions == 1 ? 500 : 0, events,
			 event_ms != 0 ? 1 : 256, &n));
	for (size_t i = 0; i < n; i++) {
		take(s, &events[i]);
	}
	if (n != 0 && event_ms != 0 &&
		(text("done_ms") == NULL || events[0].type == CORONET_CLIENT_DONE)) {
		(void)poll(NULL, 0, event_ms);
	}
	return s->n_done >= count;
}

/** Gives each session a turn. @return whether all have so many calls done */
static bool work_all(uint64_t count, bool queries)
{
	bool is_done = true;

	for (uint64_t i = 0; i < n_sessions; i++) {
		is_done &= work(&sessions[i], count, queries);
	}
	(void)poll(NULL, 0, n_sessions == 1 ? 0 : 5);
	return is_done;
}

static bool has_input(void)
{
	return poll(&(struct pollfd){0, POLLIN, 0}, 1, 0) != 0;
}

static void connect_all(void)
{
	const struct coronet_client_config config = {.size = sizeof config,
		.addresses = text("to"),
		.key_file = text("key"),
		.cleartext = text("key") == NULL,
		.session_timeout_ms = (uint32_t)number_of("timeout_ms"),
		.connect_timeout_ms = (uint32_t)number_of("connect_ms")};
	const uint64_t n = text("sessions") != NULL ? number_of("sessions") : 1;
	char why[320];

	sessions = calloc(n, sizeof *sessions);
	require(sessions != NULL, "there is no memory");
	while (n_sessions < n) {
		struct session *s = &sessions[n_sessions++];

		require(coronet_connect(&config, &s->client, why, sizeof why) == CS_OK, why);
		check(s, coronet_client_keep(s->client, text("keep") != NULL));
		if (n_sessions % 64 == 0) {
			(void)work_all(0, false);
		}
	}
}

int main(int argc, char **argv)
{
	uint64_t count;
	bool is_done = false;

	require(argc > 2, "usage: load_client NAME=VALUE...");
	options = argv + 1;
	count = number_of("count");
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	connect_all();
	printf("connected\n");
	while (!has_input()) {
		if (work_all(count, text("query_ms") != NULL) && !is_done) {
			is_done = true;
			printf("complete %" PRIu64 " %" PRIu64 "\n", n_failed, longest_gap);
		}
	}
	require(is_done, "the input has ended before the calls");
	while (!work_all(count + 1, false)) {
	}
	for (uint64_t i = 0; i < n_sessions; i++) {
		require(coronet_disconnect(sessions[i].client, true) == CS_OK, "the disconnect");
	}
	free(sessions);
	return 0;
}
