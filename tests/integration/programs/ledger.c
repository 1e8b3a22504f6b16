/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replica that ledger.py puts through faults. Its state is the list of all writes' ids, by
 * index. It notes each write that it applies or acknowledges in a witness file, which all replicas
 * map and which no fault touches, so a kill loses no evidence. It ends with status 3 at what must
 * never happen.
 *
 *     ledger WITNESS WRITER REPLICAS [NAME=VALUE...]
 *
 * WRITER is unique to the process. The names are dir, id, no_sync, retention, bootstrap, backlog
 * and timeout_ms, as in the settings; size (of the longest write); own (a file for its own
 * state); load_ms (what a restore takes); rejects (a file: while it exists, restores fail); digest
 * (`fails`, or `none`); and conf and engines, for an
 * embedded node. The commands are those of console.h, `dump FILE`, and `restores` (how many
 * snapshots it has loaded). With listen and key it serves clients, and ignores their requests.
 */
#include "apps/examples/console.h"
#include "rings/base/hash.h"
#include "tests/integration/programs/ledger_options.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define WRITES_MAX  (1u << 24)
#define NUMBER_BITS 40
#define READS_MAX   16u
/** With `own`, the state is synced after so many writes. */
#define STORE_EVERY 500u

/** As ledger.py reads it. */
struct witness {
	uint64_t last_acknowledged; /**< index */
	uint64_t n_reads;
	struct {
		uint64_t applied, acknowledged; /**< ids */
	} at[WRITES_MAX];
};

static coronet_group_t group;
static struct witness *witness;
static bool durable;
static uint64_t writer;
static size_t longest;

static uint64_t ids[WRITES_MAX];
static uint64_t n_ids, last_time_ns;
static uint64_t n_frozen, n_read, n_restores;
static bool restoring;

static uint64_t n_written, n_done;
static uint64_t own_index[64]; /**< by number, between apply() and done() */
static uint64_t n_asked, n_answered;
static uint64_t read_needs[READS_MAX]; /**< by number: the last index acknowledged before it */
static int own_fd = -1;
static uint64_t n_stored;

static void require(bool holds, const char *what)
{
	if (!holds) {
		(void)fprintf(stderr, "VIOLATION after index %" PRIu64 ": %s\n", n_ids, what);
		_exit(3);
	}
}

/** Most writes are short; one in 16 has any length up to `size`. */
static size_t words_of(uint64_t id)
{
	uint64_t dice = id * 0x9E3779B97F4A7C15u >> 32;

	return 1 + dice / 16 % (dice % 16 == 0 ? longest / 8 : 16);
}

static void note(uint64_t *place, uint64_t id, const char *otherwise)
{
	uint64_t was = 0;

	require(__atomic_compare_exchange_n(
			place, &was, id, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST) ||
			was == id,
		otherwise);
}

static void apply(void *context, const struct coronet_write *write)
{
	const uint64_t *words = write->data;

	(void)context;
	if (write->kind != CORONET_WRITE_PLAIN) {
		return;
	}
	require(!restoring, "apply() during a restore");
	require(write->index > n_ids && write->index <= WRITES_MAX, "the index does not grow");
	while (n_ids + 1 < write->index) {
		ids[n_ids++] = 0;
	}
	require(write->len >= 8 && write->len == 8 * words_of(words[0]), "a write's length");
	for (size_t i = 0; i < write->len / 8; i++) {
		require(words[i] == words[0] * (i + 1), "a write's content");
	}
	if (durable) {
		require(write->time_ns >= last_time_ns && write->time_ns != 0, "time goes back");
		note(&witness->at[n_ids].applied, words[0], "another write was applied here");
	}
	last_time_ns = write->time_ns;
	ids[n_ids++] = words[0];
	if (write->number != 0) {
		require(words[0] == (writer << NUMBER_BITS | write->number), "a write's number");
		own_index[write->number % 64] = write->index;
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	uint64_t index = own_index[number % 64];
	uint64_t last = 0;

	(void)context;
	require(number == ++n_done, "done() is out of order");
	if (result == CS_OK) {
		require(index != 0 && ids[index - 1] == (writer << NUMBER_BITS | number),
			"done() without apply()");
		note(&witness->at[index - 1].acknowledged, ids[index - 1],
			"another write was acknowledged here");
		while (last < index &&
			!__atomic_compare_exchange_n(&witness->last_acknowledged, &last, index,
				false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) {
		}
	}
	(void)console_done(number, result); /* every write is a made-up one */
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	require(number == ++n_answered, "readable() is out of order");
	if (result == CS_OK) {
		require(!restoring && n_ids >= read_needs[number % READS_MAX], "a read is stale");
		__atomic_add_fetch(&witness->n_reads, 1, __ATOMIC_RELAXED);
	}
}

static cs_error_t make_up(uint64_t *number)
{
	static uint64_t words[CORONET_WRITE_MAX / 8];
	uint64_t id = writer << NUMBER_BITS | (n_written + 1);
	cs_error_t rc;

	for (size_t i = 0; i < words_of(id); i++) {
		words[i] = id * (i + 1);
	}
	rc = coronet_replica_write(group, words, 8 * words_of(id), number);
	n_written += rc == CS_OK;
	if (rc == CS_OK && durable && n_written % 8 == 0 && n_asked - n_answered < READS_MAX) {
		read_needs[(n_asked + 1) % READS_MAX] =
			__atomic_load_n(&witness->last_acknowledged, __ATOMIC_SEQ_CST);
		n_asked += coronet_replica_read(group, NULL) == CS_OK;
	}
	return rc;
}

/* The program's own file holds the number of ids, and then the ids. */

static void store_own(uint64_t n)
{
	size_t len = n > n_stored ? 8 * (n - n_stored) : 0;

	require(pwrite(own_fd, ids + n_stored, len, (off_t)(8 + 8 * n_stored)) == (ssize_t)len &&
			fdatasync(own_fd) == 0 && pwrite(own_fd, &n, 8, 0) == 8 &&
			fdatasync(own_fd) == 0,
		"the own state cannot be stored");
	n_stored = n;
}

static void load_own(const char *path)
{
	own_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	require(own_fd >= 0 && pread(own_fd, &n_ids, 8, 0) >= 0 && n_ids < WRITES_MAX &&
			pread(own_fd, ids, 8 * n_ids, 8) == (ssize_t)(8 * n_ids),
		"the own state cannot be read");
	n_stored = n_ids;
}

/* Snapshots. The list only grows, so its length fixes one. */

static bool snapshot_begin(void *context)
{
	(void)context;
	require(!restoring, "a snapshot during a restore");
	n_frozen = n_ids;
	n_read = 0;
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	/* Short chunks, so that even a small state takes several. */
	size_t n = n_frozen - n_read < 1024 ? n_frozen - n_read : 1024;

	(void)context;
	require(!restoring, "a snapshot is read during a restore");
	memcpy(buf, ids + n_read, 8 * n);
	n_read += n;
	return (long)(8 * n);
}

static void snapshot_end(void *context)
{
	(void)context;
}

static void restore_begin(void *context)
{
	(void)context;
	restoring = true;
	n_ids = 0;
	if (own_fd >= 0) {
		store_own(0);
	}
	(void)poll(NULL, 0, (int)number_of("load_ms"));
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	require(restoring && len % 8 == 0 && len / 8 <= WRITES_MAX - n_ids, "a chunk");
	memcpy(ids + n_ids, data, len);
	n_ids += len / 8;
	return text("rejects") == NULL || access(text("rejects"), F_OK) != 0;
}

static void restore_end(void *context)
{
	struct coronet_replica_status status;

	(void)context;
	restoring = false;
	n_restores++;
	require(coronet_replica_status(group, &status) == CS_OK &&
			(!durable || status.index >= n_ids),
		"the index of a snapshot");
}

static bool digest(void *context, uint64_t part, uint64_t *sum, uint64_t *next)
{
	(void)context;
	require(!restoring && part == 0, "a digest during a restore, or of another part");
	*sum = cn_hash(CN_HASH_INIT, ids, 8 * n_ids);
	*next = 0;
	return text("digest") == NULL;
}

static cs_error_t command(const char *line, uint64_t *number)
{
	FILE *f = strncmp(line, "dump ", 5) == 0 ? fopen(line + 5, "we") : NULL;

	*number = 0;
	if (strcmp(line, "restores") == 0) {
		printf("%" PRIu64 "\n", n_restores);
		return CS_OK;
	}
	if (f == NULL) {
		return CS_ERR_NOT_SUPPORTED;
	}
	require(fwrite(ids, 8, n_ids, f) == n_ids && fclose(f) == 0, "the dump");
	puts("ok");
	return CS_OK;
}

/** An event loop, as a server has one. */
static cs_error_t serve(void)
{
	static const struct console_service service = {.command = command, .make_up = make_up};
	struct pollfd p = {.events = POLLIN};
	cs_error_t rc = coronet_fd(group, &p.fd);

	while (rc == CS_OK && console_serve(group, &service)) {
		size_t n = 0;

		rc = coronet_replica_poll(group, 0, &n);
		if (rc == CS_OK && own_fd >= 0 && !restoring && n_ids >= n_stored + STORE_EVERY) {
			store_own(n_ids);
			rc = coronet_replica_stored(group, n_ids);
		}
		if (rc == CS_OK && n == 0) {
			require(poll(&p, 1, 5) <= 0 || p.revents == POLLIN, "the descriptor");
		}
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct coronet_replica_config config = {.size = sizeof config,
		.rejoin = true,
		.apply = apply,
		.done = done,
		.readable = readable,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk,
		.restore_end = restore_end,
		.digest = digest};
	cs_error_t rc;

	require(argc >= 4, "usage: ledger WITNESS WRITER REPLICAS [NAME=VALUE...]");
	options = argv + 4;
	witness = mmap(NULL, sizeof *witness, PROT_READ | PROT_WRITE, MAP_SHARED,
		open(argv[1], O_RDWR | O_CLOEXEC), 0);
	require(witness != MAP_FAILED, "the witness file");
	writer = strtoull(argv[2], NULL, 10);
	longest = number_of("size") != 0 ? number_of("size") : 4096;
	config.replicas = (uint32_t)strtoul(argv[3], NULL, 10);
	config.directory = text("dir");
	config.id = (uint32_t)number_of("id");
	config.no_sync = number_of("no_sync") != 0;
	config.bootstrap = number_of("bootstrap") != 0;
	config.backlog = number_of("backlog");
	config.timeout_ms = (uint32_t)number_of("timeout_ms");
	config.retention = number_of("retention");
	config.listen = text("listen");
	config.key_file = text("key");
	config.own_state = text("own") != NULL;
	if (text("digest") != NULL && strcmp(text("digest"), "none") == 0) {
		config.digest = NULL;
	}
	durable = config.directory != NULL;
	if (config.own_state) {
		load_own(text("own"));
		config.state_index = n_ids;
	}
	rc = join(&group);
	rc = rc == CS_OK ? coronet_replicate(group, &config) : rc;
	return console_end("ledger", group, rc == CS_OK ? serve() : rc);
}
