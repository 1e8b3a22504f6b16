/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service that chain.py puts through faults. Its state is a hash of all writes. A request gets
 * that state as its reply, padded to its own length; every write also sends it to the session of
 * the request before. Each eighth request sets a timer. chain_check.py has the same rules.
 *
 * Its arguments are those of ledger.c, with the names dir, retention, no_sync, own, conf, engines,
 * trace, listen, key, read_key, cert, private_key, ca, access, who (a file for the identities of
 * writes), apply_us (for each request) and reply_len (of its reply, at least).
 * Each version from min_version to max_version hashes in its own way; `rules` changes that without
 * a version, and `timer_ms` the delay of all timers. `ballast` adds so many MiB to a snapshot, and
 * snapshot_begin() takes `snapshot_ms`. A query with data takes so many milliseconds. With `replay`
 * it only replays the directory, and prints the state. With `stray` each request gets a further
 * reply, to no session, which holds the process's id; `uncompared` sets no_reply_comparison. With
 * `result_len` a write publishes the state, padded to that length, as often as its index modulo 3.
 *
 * With `renew_ms` each request also sets a timer for the next multiple of that time, and cancels
 * the one of the request before, whose result enters the state. With `flood` one request sets so
 * many timers, and the next cancels them. `cancels` only sets cancels_timers.
 */
#include "apps/examples/console.h"
#include "tests/integration/programs/chain.h"

#include <limits.h>
#include <unistd.h>

/** With `own`, the state is stored after so many entries. */
#define STORE_EVERY 200u
/** Chunks of a snapshot, each with the whole state, so that a transfer can be interrupted. */
#define CHUNKS 32u

static coronet_group_t group;
static struct chain state, frozen;
static unsigned n_read, n_restored;
static uint64_t stored, apply_us, reply_len, rules, timer_ms, n_chunks, stray, result_len;
static uint64_t renew_ms, flood;

static void reply(uint64_t session, size_t len)
{
	static struct chain padded[CORONET_REQUEST_MAX / sizeof state];
	cs_error_t rc;

	padded[0] = state;
	rc = coronet_replica_reply(group, session, padded, len > sizeof state ? len : sizeof state);
	require(rc == CS_OK || rc == CS_ERR_NOT_EXIST, "a reply is refused");
}

static void publish(void)
{
	static struct chain padded[CORONET_REQUEST_MAX / sizeof state + 1];

	padded[0] = state;
	require(coronet_replica_publish(group, padded, CORONET_REQUEST_MAX + 1) == CS_ERR_TOO_BIG,
		"a result beyond the limit is taken");
	for (uint64_t n = state.index % 3; n != 0; n--) {
		require(coronet_replica_publish(group, padded, result_len) == CS_OK,
			"a result is refused");
	}
}

static void note_identity(const struct coronet_write *write)
{
	char who[CORONET_IDENTITY_MAX];
	FILE *f = console_must(fopen(text("who"), "ae"));

	require(coronet_replica_identity(group, write->index + 1, who) == CS_ERR_NOT_EXIST &&
			coronet_replica_identity(group, write->session, who) == CS_OK,
		"an identity is wrong");
	(void)fprintf(f, "%" PRIu64 " %u %s\n", write->session, write->cause, who);
	require(fclose(f) == 0, "the file of identities");
}

static void renew_timer(const struct coronet_write *write)
{
	const uint64_t due = (write->time_ns / CN_MS(renew_ms) + 1) * CN_MS(renew_ms);
	const uint64_t tag = write->session << 32 | write->request;
	const cs_error_t rc = coronet_replica_cancel_timer(group, due, tag - 1);

	require(coronet_replica_wake_at(group, due, tag) == CS_OK, "a timer is refused");
	TRACE("renew", tag, rc);
	state.hash += rc;
	state.n_timers += rc != CS_OK;
}

static void flood_timers(void)
{
	const bool sets = state.n_timers < flood;

	state.n_timers += sets ? flood : -flood;
	for (uint64_t i = 0; i < flood; i++) {
		require((sets ? coronet_replica_wake_at : coronet_replica_cancel_timer)(
				group, UINT64_MAX / 2 + i * 7919 % flood, i) == CS_OK,
			"a timer of the flood is refused");
	}
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	require(write->index > state.index, "the index does not grow");
	state.index = write->index;
	state.hash = (state.hash + write->index) * (1000003 + 2 * (write->version + rules)) +
		     trace_write(write);
	if (result_len != 0) {
		publish();
	}
	if (write->session != 0 && text("who") != NULL) {
		note_identity(write);
	}
	state.n_timers -= write->kind == CORONET_WRITE_TIMER;
	if (state.previous != 0 && state.previous != write->session) {
		reply(state.previous, 0);
	}
	if (write->kind != CORONET_WRITE_REQUEST) {
		return;
	}
	reply(write->session, write->len > reply_len ? write->len : reply_len);
	if (stray != 0) {
		require(coronet_replica_reply(group, 0, &stray, sizeof stray) == CS_ERR_NOT_EXIST,
			"a session has the id 0");
	}
	if (apply_us != 0) {
		(void)usleep((useconds_t)apply_us);
	}
	state.previous = write->session;
	if (write->request % 8 == 0) {
		const cn_ns delay = CN_MS(timer_ms != 0 ? timer_ms : write->index % 200);

		require(coronet_replica_wake_at(group, write->time_ns + delay, write->index) ==
				CS_OK,
			"a timer is refused");
		state.n_timers++;
	}
	if (renew_ms != 0) {
		renew_timer(write);
	}
	flood_timers();
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	(void)console_done(number, result);
}

static long query(void *context, const void *data, size_t len, void *answer)
{
	(void)context;
	if (len != 0) {
		TRACE("query", *(const uint64_t *)data);
		(void)poll(NULL, 0, (int)*(const uint64_t *)data);
	}
	memcpy(answer, &state, sizeof state);
	return sizeof state;
}

static bool snapshot_begin(void *context)
{
	(void)context;
	TRACE("snapshot", state.index);
	(void)poll(NULL, 0, (int)number_of("snapshot_ms"));
	frozen = state;
	n_read = 0;
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	(void)context;
	memcpy(memset(buf, 0, CORONET_CHUNK_MAX), &frozen, sizeof frozen);
	return n_read++ < n_chunks ? CORONET_CHUNK_MAX : 0;
}

static void snapshot_end(void *context)
{
	(void)context;
}

static void restore_begin(void *context)
{
	(void)context;
	state = (struct chain){0};
	n_restored = 0;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	require(len == CORONET_CHUNK_MAX, "a chunk that the program has not made");
	if (++n_restored == CHUNKS) {
		memcpy(&state, data, sizeof state);
		TRACE("restored", state.index, state.hash);
	}
	return true;
}

/* The program's own file holds the state, and then the sessions. */

static void store_own(const char *path)
{
	char temporary[PATH_MAX];
	const void *sessions;
	size_t len;
	FILE *f;

	if (state.index < stored + STORE_EVERY ||
		coronet_replica_sessions(group, &sessions, &len) != CS_OK) {
		return;
	}
	(void)snprintf(temporary, sizeof temporary, "%s.new", path);
	f = console_must(fopen(temporary, "we"));
	require(fwrite(&state, sizeof state, 1, f) == 1 &&
			(len == 0 || fwrite(sessions, len, 1, f) == 1),
		path);
	require(fclose(f) == 0 && rename(temporary, path) == 0, path);
	stored = state.index;
	require(coronet_replica_stored(group, stored) == CS_OK, "the stored index is refused");
}

static void load_own(const char *path, struct coronet_replica_config *config)
{
	static uint64_t sessions[4u << 20];
	FILE *f = fopen(path, "re");

	config->own_state = true;
	if (f != NULL) {
		require(fread(&state, sizeof state, 1, f) == 1, path);
		config->state_index = state.index;
		config->sessions = sessions;
		config->sessions_len = fread(sessions, 1, sizeof sessions, f);
		(void)fclose(f);
	}
}

/** Any command but the console's prints the state. */
static cs_error_t print_state(const char *line, uint64_t *number)
{
	(void)line;
	*number = 0;
	printf("%" PRIu64 " %" PRIu64 "\n", state.index, state.hash);
	return CS_OK;
}

static cs_error_t make_up(uint64_t *number)
{
	return coronet_replica_write(group, &(uint64_t){cn_clock_now()}, 8, number);
}

static int replay(const struct coronet_replica_config *config)
{
	char why[320];

	require(coronet_replica_replay(config, 0, why, sizeof why) == CS_OK, why);
	return print_state("", &(uint64_t){0}) != CS_OK;
}

int main(int argc, char **argv)
{
	static const struct console_service console = {.command = print_state, .make_up = make_up};
	struct coronet_replica_config config = {.size = sizeof config,
		.apply = apply,
		.done = done,
		.query = query,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk};
	cs_error_t rc;

	require(argc >= 4, "usage: chain_service - - REPLICAS NAME=VALUE...");
	options = argv + 4;
	open_trace(text("trace"));
	config.replicas = (uint32_t)strtoul(argv[3], NULL, 10);
	apply_us = number_of("apply_us");
	reply_len = number_of("reply_len");
	result_len = number_of("result_len");
	config.publishes = result_len != 0;
	rules = number_of("rules");
	timer_ms = number_of("timer_ms");
	renew_ms = number_of("renew_ms");
	flood = number_of("flood");
	config.cancels_timers = renew_ms != 0 || flood != 0 || number_of("cancels") != 0;
	stray = number_of("stray") != 0 ? (uint64_t)getpid() : 0;
	config.no_reply_comparison = number_of("uncompared") != 0;
	n_chunks = CHUNKS + (number_of("ballast") << 20) / CORONET_CHUNK_MAX;
	config.min_version = (uint32_t)number_of("min_version");
	config.max_version = (uint32_t)number_of("max_version");
	config.directory = text("dir");
	config.retention = number_of("retention");
	config.no_sync = number_of("no_sync") != 0;
	config.listen = text("listen");
	config.key_file = text("key");
	config.read_key_file = text("read_key");
	config.cert_file = text("cert");
	config.private_key_file = text("private_key");
	config.ca_file = text("ca");
	config.access_file = text("access");
	config.cleartext =
		config.listen != NULL && config.key_file == NULL && config.cert_file == NULL;
	if (text("own") != NULL) {
		load_own(text("own"), &config);
	}
	if (text("replay") != NULL) {
		return replay(&config);
	}
	rc = join(&group);
	rc = rc == CS_OK ? coronet_replicate(group, &config) : rc;
	while (rc == CS_OK && console_serve(group, &console)) {
		rc = coronet_replica_poll(group, 10, NULL);
		if (rc == CS_OK && config.own_state) {
			store_own(text("own"));
		}
	}
	return console_end("chain_service", group, rc);
}
