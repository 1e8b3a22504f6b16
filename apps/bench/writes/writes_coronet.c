/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A durable replica as a contender of writes.h. Options: dir, group, replicas, no_sync=1, state
 * (what a snapshot has [bytes]; the state itself takes no memory), conf and engines for an
 * embedded node, listen and key for clients, and reads=1 for a read in the place of each write.
 * With fan_out=results a write publishes a result for each of its bytes; with fan_out=replies it
 * replies to each session that has sent an empty request.
 */
#include "apps/bench/writes/writes.h"

#include <coronet/coronet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static coronet_group_t group;
static struct coronet_node *node; /**< NULL beside a daemon */
static uint64_t state_len, unread;
static bool reads;
/** The option of that name: apply() sleeps for so long over a client's request, and the
 * report has the epoch. */
static useconds_t apply_us;

static enum { TO_NOBODY, AS_RESULTS, AS_REPLIES } fan_out;

static void send_to_many(const struct coronet_write *write)
{
	static uint64_t sessions[16384];
	static size_t n_sessions;
	const uint64_t trade[4] = {write->index};

	if (write->kind == CORONET_WRITE_REQUEST && write->len == 0 &&
		n_sessions < sizeof sessions / sizeof *sessions) {
		sessions[n_sessions++] = write->session;
	}
	for (size_t i = 0; fan_out == AS_RESULTS && i < write->len; i++) {
		(void)coronet_replica_publish(group, trade, sizeof trade);
	}
	for (size_t i = 0; fan_out == AS_REPLIES && write->len != 0 && i < n_sessions; i++) {
		(void)coronet_replica_reply(group, sessions[i], trade, sizeof trade);
	}
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	if (write->kind == CORONET_WRITE_REQUEST) {
		(void)coronet_replica_reply(
			group, write->session, &write->index, sizeof write->index);
		if (apply_us != 0) {
			(void)usleep(apply_us);
		}
	}
	if (fan_out != TO_NOBODY) {
		send_to_many(write);
	}
	writes_committed();
}

static long query(void *context, const void *data, size_t len, void *answer)
{
	(void)context;
	memcpy(answer, data, len);
	return (long)len;
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	(void)number;
	writes_ended(result == CS_OK);
}

static bool snapshot_begin(void *context)
{
	(void)context;
	unread = state_len;
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	size_t len = unread < CORONET_CHUNK_MAX ? unread : CORONET_CHUNK_MAX;

	(void)context;
	memset(buf, 0x5a, len);
	unread -= len;
	return (long)len;
}

static void snapshot_end(void *context)
{
	(void)context;
	if (unread == 0) {
		writes_snapshot_done();
	}
}

static void restore_begin(void *context)
{
	(void)context;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	return len == 0 || *(const uint8_t *)data == 0x5a;
}

static void check(cs_error_t rc)
{
	if (rc != CS_OK) {
		writes_fail(cs_strerror(rc), coronet_replica_explain(group));
	}
}

static void join(void)
{
	struct coronet_node_options options = {.size = sizeof options,
		.config_file = writes_option("conf", NULL),
		.engine_dir = writes_option("engines", NULL)};
	const char *name = writes_option("group", "writes");
	char why[256];

	if (options.config_file == NULL) {
		check(coronet_join(name, &group));
	} else if (coronet_node_open(&options, &node, why, sizeof why) == CS_OK) {
		check(coronet_node_join(node, name, &group));
	} else {
		writes_fail("the node", why);
	}
}

/** The end of the input is a planned stop. */
static void leave(void)
{
	(void)coronet_leave(group);
	if (node != NULL) {
		(void)coronet_node_close(node);
	}
}

void contender_open(void)
{
	struct coronet_replica_config config = {.size = sizeof config,
		.replicas = (uint32_t)strtoul(writes_option("replicas", "3"), NULL, 10),
		.directory = writes_option("dir", "."),
		.no_sync = writes_option("no_sync", NULL) != NULL,
		.listen = writes_option("listen", NULL),
		.key_file = writes_option("key", NULL),
		.query = query,
		.apply = apply,
		.done = done,
		.readable = done,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk};
	struct coronet_replica_status status = {0};

	reads = writes_option("reads", NULL) != NULL;
	if (writes_option("fan_out", NULL) != NULL) {
		fan_out = strcmp(writes_option("fan_out", ""), "results") == 0 ? AS_RESULTS
									       : AS_REPLIES;
	}
	config.publishes = fan_out == AS_RESULTS;
	state_len = strtoull(writes_option("state", "8"), NULL, 10);
	apply_us = (useconds_t)strtoul(writes_option("apply_us", "0"), NULL, 10);
	if (config.replicas == 1) {
		check(coronet_replica_create(writes_option("group", "writes"), config.directory));
	}
	join();
	check(coronet_replicate(group, &config));
	(void)atexit(leave); /* or else the end of the process leaves */
	while (status.state != CORONET_REPLICA_READY) {
		contender_poll(10);
		check(coronet_replica_status(group, &status));
	}
}

bool contender_leads(void)
{
	return true;
}

bool contender_write(const void *data, size_t len)
{
	cs_error_t rc = reads ? coronet_replica_read(group, NULL)
			      : coronet_replica_write(group, data, len, NULL);

	check(rc == CS_ERR_TRY_AGAIN ? CS_OK : rc);
	return rc == CS_OK;
}

void contender_poll(int timeout_ms)
{
	struct coronet_replica_status status;

	check(coronet_replica_poll(group, timeout_ms, NULL));
	if (apply_us != 0) {
		check(coronet_replica_status(group, &status));
		writes_epoch(status.epoch);
	}
}
