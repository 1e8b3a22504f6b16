/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replicated block store, served from memory. A write is acknowledged once no crash can undo it.
 * Snapshots copy on write, so writes go on while one is stored or sent to another replica.
 *
 *     cc block_store.c console.c -o block_store $(pkg-config --cflags --libs libcoronet)
 *     block_store REPLICAS MEBIBYTES --dir DIR      on each of REPLICAS nodes
 *
 * Commands, besides those of console.h:
 *
 *     write BLOCK VALUE    fills a block with a 64-bit number
 *     read BLOCK           prints its first number
 *     checksum             of all blocks
 *
 * Blocks travel in host byte order, so all nodes must have the same.
 */
#include "console.h"

#include <coronet/coronet.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS 512u /* a block has 4 KiB */
/** Made-up writes leave the first 4 MiB to commands. */
#define RESERVED 1024u
/** Blocks in one digest. Hashing the whole store at once would hold up the writes. */
#define PART 1024u

/** A write, and an entry of a snapshot. */
struct block {
	uint64_t address;
	uint64_t words[WORDS];
};

static coronet_group_t group;
static size_t n_blocks;
/** The replicated state, by address. NULL: never written. */
static struct block **blocks;
/** The snapshot's blocks that are still to be read. It shares those that have not changed. */
static struct block **frozen;
static size_t n_read;

static bool store(const struct block *b)
{
	if (b->address >= n_blocks) {
		return false;
	}
	if (blocks[b->address] == NULL || blocks[b->address] == frozen[b->address]) {
		blocks[b->address] = console_must(malloc(sizeof *b));
	}
	*blocks[b->address] = *b;
	return true;
}

/* Replication. */

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	if (write->len == sizeof(struct block)) {
		(void)store(write->data); /* every replica skips a bad one alike */
	}
}

static bool snapshot_begin(void *context)
{
	(void)context;
	for (size_t i = 0; i < n_blocks; i++) {
		frozen[i] = blocks[i];
	}
	n_read = 0;
	return true;
}

static void thaw_next(void)
{
	if (frozen[n_read] != blocks[n_read]) {
		free(frozen[n_read]);
	}
	frozen[n_read++] = NULL;
}

static long snapshot_read(void *context, void *buf)
{
	struct block *out = buf;
	size_t n = 0;

	(void)context;
	while (n_read < n_blocks && n < CORONET_CHUNK_MAX / sizeof *out) {
		if (frozen[n_read] != NULL) {
			out[n++] = *frozen[n_read];
		}
		thaw_next();
	}
	return (long)(n * sizeof *out);
}

static void snapshot_end(void *context)
{
	(void)context;
	while (n_read < n_blocks) {
		thaw_next();
	}
}

static void restore_begin(void *context)
{
	(void)context;
	for (size_t i = 0; i < n_blocks; i++) {
		free(blocks[i]);
		blocks[i] = NULL;
	}
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	const struct block *in = data;
	bool valid = len % sizeof *in == 0;

	(void)context;
	for (size_t i = 0; valid && i < len / sizeof *in; i++) {
		valid = store(&in[i]);
	}
	return valid;
}

static uint64_t checksum(size_t from, size_t to)
{
	uint64_t sum = 0;

	for (size_t i = from; i < to && i < n_blocks; i++) {
		for (size_t w = 0; blocks[i] != NULL && w < WORDS; w++) {
			sum = (sum + i + blocks[i]->words[w]) * 0x9E3779B97F4A7C15u;
			sum ^= sum >> 32;
		}
	}
	return sum;
}

static bool digest(void *context, uint64_t part, uint64_t *sum, uint64_t *next)
{
	(void)context;
	*sum = checksum(part * PART, (part + 1) * PART);
	*next = (part + 1) * PART < n_blocks ? part + 1 : 0;
	return true;
}

/* The front end. */

static cs_error_t write_block(uint64_t address, uint64_t value, uint64_t *number)
{
	struct block b = {.address = address};

	for (size_t i = 0; i < WORDS; i++) {
		b.words[i] = value;
	}
	return coronet_replica_write(group, &b, sizeof b, number);
}

static cs_error_t command(const char *line, uint64_t *number)
{
	uint64_t arg[2];

	if (console_parse(line, "write", arg, 2, INT64_MAX) && arg[0] < n_blocks) {
		return write_block(arg[0], arg[1], number);
	}
	if (console_parse(line, "read", arg, 1, n_blocks - 1)) {
		printf("%" PRIu64 "\n", blocks[arg[0]] != NULL ? blocks[arg[0]]->words[0] : 0);
	} else if (strcmp(line, "checksum") == 0) {
		printf("%016" PRIx64 "\n", checksum(0, n_blocks));
	} else {
		return CS_ERR_NOT_SUPPORTED;
	}
	return CS_OK;
}

/** Writes the blocks in turn. */
static cs_error_t make_up(uint64_t *number)
{
	static uint64_t n;
	cs_error_t rc =
		write_block(RESERVED + n % (n_blocks - RESERVED), (uint64_t)random(), number);

	n += rc == CS_OK;
	return rc;
}

int main(int argc, char **argv)
{
	static const struct console_service service = {.command = command, .make_up = make_up};
	struct coronet_replica_config config = {.size = sizeof config,
		.apply = apply,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk,
		.digest = digest};
	uint64_t mebibytes;

	if (argc < 3 || !console_options(argv[1], argv + 3, &config) ||
		!console_parse(argv[2], "", &mebibytes, 1, 1u << 20) || mebibytes < 5) {
		(void)fputs(
			"usage: block_store REPLICAS MEBIBYTES [OPTION...]\n"
			"MEBIBYTES is at least 5, and the same for all replicas.\n" CONSOLE_OPTIONS,
			stderr);
		return 2;
	}
	n_blocks = mebibytes * 256;
	blocks = console_must(calloc(n_blocks, sizeof(struct block *)));
	frozen = console_must(calloc(n_blocks, sizeof(struct block *)));
	return console_run("block_store", &group, &config, &service);
}
