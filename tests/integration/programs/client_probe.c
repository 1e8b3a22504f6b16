/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client of a service that does what each line of its input says, and answers with a line.
 *
 *     client_probe NAME=VALUE...
 *
 * The names are to (addresses), key, cert, private_key, ca, group, name, resume, read_only,
 * timeout_ms (of the session), failover_ms, connect_ms and shorter_by (of the settings' size). The
 * commands are call, "query COUNT", "follow [POSITION]", which prints each write's position, why
 * and threads. An error is printed with its sentence. It disconnects in an exit handler that is
 * older than the client.
 */
#include "tests/integration/programs/ledger_options.h"

#include <stddef.h>
#include <sys/single_threaded.h>
#include <unistd.h>

static coronet_client_t client;
static unsigned long n_queries; /**< that are still to be answered, one after the other */

static void disconnect(void)
{
	if (client != NULL) {
		printf("disconnected: %s\n", cs_strerror(coronet_disconnect(client, false)));
	}
}

static cs_error_t obey(const char *line)
{
	if (strcmp(line, "call\n") == 0) {
		return coronet_submit(client, &(uint64_t){0}, 8, NULL);
	}
	if (strncmp(line, "query ", 6) == 0) {
		n_queries = strtoul(line + 6, NULL, 10);
		return coronet_query(client, "", 0, NULL);
	}
	if (strncmp(line, "follow", 6) == 0) {
		return line[6] == '\n' ? coronet_follow(client, CORONET_FOLLOW_OLDEST)
				       : coronet_follow_after(client, line + 7);
	}
	printf("%s\n", strcmp(line, "why\n") == 0 ? coronet_client_explain(client)
		       : __libc_single_threaded   ? "none"
						  : "some");
	return CS_OK;
}

static cs_error_t take(const struct coronet_client_event *e)
{
	char position[CORONET_POSITION_MAX];

	if (e->type == CORONET_CLIENT_DONE) {
		printf("applied\n");
	} else if (e->type == CORONET_CLIENT_ANSWER && --n_queries != 0) {
		return coronet_query(client, "", 0, NULL);
	} else if (e->type == CORONET_CLIENT_ANSWER) {
		printf("answered\n");
	} else if (coronet_client_position(e, position) == CS_OK) {
		printf("%s\n", position);
	}
	return CS_OK;
}

static cs_error_t serve(void)
{
	struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {-1, POLLIN, 0}};
	cs_error_t rc = coronet_client_fd(client, &fds[1].fd);
	struct coronet_client_event event;
	char line[256];
	size_t n = 0;

	while (rc == CS_OK) {
		if (poll(fds, 2, n != 0 ? 0 : -1) > 0 && fds[0].revents != 0) {
			if (fgets(line, sizeof line, stdin) == NULL) {
				break;
			}
			rc = obey(line);
		}
		rc = rc == CS_OK ? coronet_client_poll(client, 0, &event, 1, &n) : rc;
		rc = rc == CS_OK && n != 0 ? take(&event) : rc;
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct coronet_client_config config;
	char why[1024];
	cs_error_t rc;

	options = argv + (argc != 0);
	config = (struct coronet_client_config){.size = sizeof config - number_of("shorter_by"),
		.addresses = text("to"),
		.key_file = text("key"),
		.cert_file = text("cert"),
		.private_key_file = text("private_key"),
		.ca_file = text("ca"),
		.name = text("name"),
		.resume = text("resume") != NULL,
		.read_only = text("read_only") != NULL,
		.session_timeout_ms = (uint32_t)number_of("timeout_ms"),
		.failover_ms = (uint32_t)number_of("failover_ms"),
		.connect_timeout_ms = (uint32_t)number_of("connect_ms"),
		.group = text("group")};
	if (setvbuf(stdin, NULL, _IONBF, 0) != 0 || setvbuf(stdout, NULL, _IOLBF, 0) != 0 ||
		atexit(disconnect) != 0) {
		return 1;
	}
	rc = coronet_connect(&config, &client, why, sizeof why);
	printf("%s: %s\n", cs_strerror(rc), why);
	/* As a daemon does. */
	if (rc == CS_OK && chdir("/") == 0 && (rc = serve()) != CS_OK) {
		printf("%s: %s\n", cs_strerror(rc), coronet_client_explain(client));
	}
	return 0;
}
