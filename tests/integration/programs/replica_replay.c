/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints what coronet_replica_replay() does, on one line, for test_replica_directory.py.
 *
 * usage: replica_replay DIRECTORY STATE_INDEX LAST
 * restore|reject|writes|short|bad_sessions|no_sessions|versions
 */
#include <coronet/coronet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const names[CS_ERR_SECURITY + 1] = {[CS_OK] = "CS_OK",
	[CS_ERR_ACCESS] = "CS_ERR_ACCESS",
	[CS_ERR_VERSION] = "CS_ERR_VERSION",
	[CS_ERR_BUSY] = "CS_ERR_BUSY",
	[CS_ERR_INVALID_PARAM] = "CS_ERR_INVALID_PARAM",
	[CS_ERR_NOT_SUPPORTED] = "CS_ERR_NOT_SUPPORTED",
	[CS_ERR_MESSAGE_ERROR] = "CS_ERR_MESSAGE_ERROR",
	[CS_ERR_NOT_EXIST] = "CS_ERR_NOT_EXIST"};

static void apply(void *context, const struct coronet_write *write)
{
	char wanted[32];
	const size_t len = (size_t)snprintf(wanted, sizeof wanted, "write %" PRIu64, write->index);
	const bool has_data = write->kind <= CORONET_WRITE_REQUEST;
	const bool is_right =
		(!has_data || (write->len >= len && memcmp(write->data, wanted, len) == 0)) &&
		write->sender.pid == 4711 && write->number == 0 &&
		write->time_ns / 1000000000 % 100 == write->index;

	(void)context;
	printf("%" PRIu64 "%s ", write->index, is_right ? "" : "(wrong)");
	if (write->version != 0) {
		printf("(version %" PRIu32 ") ", write->version);
	}
	if (write->session != 0 && coronet_replica_reply(0, write->session, "", 0) != CS_OK) {
		printf("(ended) ");
	}
}

static void restore_begin(void *context)
{
	(void)context;
	printf("begin ");
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	printf("%.*s ", (int)len, (const char *)data);
	return strcmp(context, "reject") != 0;
}

static void restore_end(void *context)
{
	(void)context;
	printf("end ");
}

int main(int argc, char **argv)
{
	struct coronet_replica_config config = {.size = sizeof config, .apply = apply};
	char why[320];
	cs_error_t err;

	if (argc != 5 || coronet_replica_replay(NULL, 0, NULL, 0) != CS_ERR_INVALID_PARAM ||
		coronet_replica_replay(&config, 0, why, 1) != CS_ERR_INVALID_PARAM) {
		return 2;
	}
	config.directory = argv[1];
	config.state_index = strtoull(argv[2], NULL, 10);
	config.context = argv[4];
	if (strcmp(argv[4], "writes") != 0) {
		config.restore_begin = restore_begin;
		config.restore_chunk = restore_chunk;
		config.restore_end = restore_end;
	}
	if (strcmp(argv[4], "short") == 0) {
		config.size = offsetof(struct coronet_replica_config, no_reply_comparison);
	} else if (strcmp(argv[4], "bad_sessions") == 0) {
		config.sessions = names;
		config.sessions_len = sizeof names;
	} else if (strcmp(argv[4], "versions") == 0) {
		config.max_version = 3;
	} else if (strcmp(argv[4], "no_sessions") == 0) {
		config.sessions = names; /* an empty image, as before sessions begin */
	}
	err = coronet_replica_replay(&config, strtoull(argv[3], NULL, 10), why, sizeof why);
	printf("%s %s\n", names[err] != NULL ? names[err] : cs_strerror(err), why);
	return 0;
}
