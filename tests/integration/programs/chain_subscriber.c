/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A subscriber of chain_service.c, with the arguments to, key, trace, and `after` (a position;
 * without it, it begins with the oldest result). It traces each result's position and hash. When it
 * is too far behind, it traces that, queries the state, and goes on behind the answer.
 */
#include "tests/integration/programs/chain.h"

static coronet_client_t connect_reader(void)
{
	const struct coronet_client_config config = {.size = sizeof config,
		.addresses = text("to"),
		.key_file = text("key"),
		.read_only = true,
		.connect_timeout_ms = 60000};
	coronet_client_t client;
	char why[512];

	require(coronet_connect(&config, &client, why, sizeof why) == CS_OK, why);
	return client;
}

static void take(coronet_client_t client, const struct coronet_client_event *e)
{
	char position[CORONET_RESULT_POSITION_MAX];
	const struct chain *state = e->data;

	if (e->type == CORONET_CLIENT_ANSWER) {
		require(e->result == CS_OK && coronet_subscribe(client, e->index + 1) == CS_OK,
			"no subscription behind the answer");
		TRACE("answer", e->index, state->index, state->hash);
		return;
	}
	require(coronet_result_position(e, position) == CS_OK, "an event that is no result");
	require(state->index == e->index, "the result of another write");
	TRACE(position, e->index, e->number, state->hash);
}

/** @return the client's final error */
static cs_error_t read_results(coronet_client_t client)
{
	struct coronet_client_event events[64];
	cs_error_t rc;
	size_t n;

	while ((rc = coronet_client_poll(client, -1, events, 64, &n)) == CS_OK) {
		for (size_t i = 0; i < n; i++) {
			take(client, &events[i]);
		}
	}
	return rc;
}

int main(int argc, char **argv)
{
	coronet_client_t client;
	cs_error_t rc;

	options = argv + (argc > 0);
	open_trace(text("trace"));
	client = connect_reader();
	rc = text("after") != NULL ? coronet_subscribe_after(client, text("after"))
				   : coronet_subscribe(client, CORONET_FOLLOW_OLDEST);
	while (rc == CS_OK && (rc = read_results(client)) == CS_ERR_NO_SECTIONS) {
		(void)fprintf(stderr, "%s\n", coronet_client_explain(client));
		trace("behind", NULL, 0);
		(void)coronet_disconnect(client, false);
		client = connect_reader();
		rc = coronet_query(client, NULL, 0, NULL);
	}
	(void)fprintf(stderr, "%s: %s\n", cs_strerror(rc), coronet_client_explain(client));
	(void)coronet_disconnect(client, false);
	return 1;
}
