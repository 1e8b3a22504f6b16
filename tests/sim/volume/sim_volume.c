/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replicated disk's table, journal, backups, refills, migration and repair, on media that
 * damage bytes, lose writes, erase oddly and lose their power between any two steps.
 *
 * Z1: no read, backup or refill has a wrong byte. Z2: while a block has a sound copy, no read of it
 * fails or hangs. Z3: without damage, nothing needs a repair. Z4: the background pass repairs what
 * nobody reads. Z5: erased space comes back. Z6: the nodes' digests agree. Z7: after a crash of
 * its process, an adopted volume has every applied record. Z8: after worse, an adoption puts
 * nothing older in the place of the volume's data.
 */
#include "tests/sim/seeds.h"
#include "tests/sim/volume/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define N_STEPS    300u
#define ERASE_STEP 256u
#define ROUNDS_MAX 20000u
#define FOR_NODES(node) \
	for (struct cn_disk_node * (node) = w->nodes; (node) < w->nodes + w->n_nodes; (node)++)

static struct cn_world *const w = &cn_world;

static void fail(const char *id, const struct cn_disk_node *node, const char *what, uint64_t offset)
{
	cn_check_fail(w->check, id, 0, "node %td, block %" PRIu64 ", harm %d: %s", node - w->nodes,
		offset / CN_BLOCK_LEN, w->harm, what);
}

static void put_bytes(int fd, const void *data, size_t len, uint64_t offset)
{
	cn_assert(pwrite(fd, data, len, (off_t)offset) == (ssize_t)len);
}

/** An unknown block may be unhashed, below a page that is unreadable only until the next start. */
static bool has_unknown(struct cn_disk_node *node)
{
	bool found = false;

	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		for (uint64_t at = 0; at < CN_SPOT_LEN; at += CN_BLOCK_LEN) {
			found |= cn_node_enter(node)->cn_table_get(
					 (cn_world_spot(spot) + at) / CN_BLOCK_LEN) &
				 CN_BLOCK_UNKNOWN;
		}
	}
	return found;
}

static void take_checkpoint(struct cn_disk_node *node)
{
	const uint32_t n_yields = w->n_yields;
	bool is_migrating;

	w->n_yields = 0;
	is_migrating = node->is_migrating && has_unknown(node);
	w->n_yields = n_yields;
	(void)cn_node_enter(node)->cn_copy_seal();
	node->code->cn_blocks_commit();
	node->is_migrating &= is_migrating || node->medium.is_off;
}

/** All nodes run and catch up, and each takes a turn at its repair. */
static void run_all(void)
{
	w->now_ms += 300;
	FOR_NODES(node)
	{
		if (node->medium.is_off) {
			cn_node_restart(node);
		}
		cn_node_apply(node, CN_LOG_MAX);
		if (node->code->cn_blocks_load() >= 50) {
			take_checkpoint(node);
		}
		cn_node_repair(node);
	}
}

/** Waits for a block as a client's read does. The node's power stays on. @return false: EIO */
static bool await_repair(struct cn_disk_node *node, uint64_t offset, uint32_t *n_rounds)
{
	node->medium.n_steps = 0;
	node->code->cn_repair_demand(offset / CN_BLOCK_LEN);
	while (node->code->cn_repair_outcome() == CN_REPAIR_PENDING && ++*n_rounds < ROUNDS_MAX) {
		run_all();
	}
	if (*n_rounds >= ROUNDS_MAX) {
		fail("Z2", node, "a read hangs", offset);
		return false;
	}
	if (node->code->cn_repair_outcome() == CN_REPAIR_LOST && w->harm != CN_HARM_ANYWHERE) {
		fail("Z2", node, "a read fails, although a copy is sound", offset);
	}
	return node->code->cn_repair_outcome() != CN_REPAIR_LOST;
}

/** No run of the extents may call data a hole. */
static void check_extents(struct cn_disk_node *node, struct cn_frozen *view, const uint8_t *bytes,
	uint64_t at, size_t len)
{
	static const uint8_t zeros[CN_SPOT_LEN];

	for (const uint64_t begin = at, end = at + len; at < end;) {
		const uint64_t data = node->code->cn_blocks_next_data(view, at, end);

		if (memcmp(bytes + (at - begin), zeros, data - at) != 0) {
			fail("Z1", node, "data is shown as a hole", at);
		}
		at = data < end ? node->code->cn_blocks_next_hole(view, data, end) : end;
	}
}

/** Reads a part of a spot. A write that lands meanwhile may show or not. */
static void read_spot(struct cn_disk_node *node, struct cn_frozen *view, uint32_t spot, size_t at)
{
	static uint8_t before[CN_SPOT_LEN], found[CN_SPOT_LEN];
	const struct cn_content *content = view != NULL ? &node->backup_content : &w->content;
	const size_t len = cn_world_spot_len(content, spot);
	const uint64_t begin = cn_world_spot(spot);
	struct cn_reading how = {.view = view};
	uint32_t n_rounds = 0;

	while (at < len) {
		size_t end;

		cn_node_apply(node, view != NULL ? 0 : CN_LOG_MAX);
		memcpy(before, content->spots[spot], len);
		check_extents(node, view, before + at, begin + at, len - at);
		w->n_yields = n_rounds == 0;
		end = at + node->code->cn_blocks_read(&how, found + at, len - at, begin + at);
		w->n_yields = 0;
		if (node->medium.is_off) {
			return;
		}
		while (at < end &&
			(found[at] == before[at] || found[at] == content->spots[spot][at])) {
			at++;
		}
		if (at < end) {
			fail("Z1", node, view != NULL ? "a backup is wrong" : "a read is wrong",
				begin + at);
			return;
		}
		if (at < len && how.is_beyond_repair &&
			!cn_world_may_harm(node, CN_FILE_VOLUME, (begin + at) / CN_BLOCK_LEN)) {
			fail("Z2", node, "a backup has lost a sound block", begin + at);
		}
		if (at < len &&
			(how.is_beyond_repair || !await_repair(node, begin + at, &n_rounds))) {
			w->marks[CN_MARK_FAILED_READS]++;
			at += CN_BLOCK_LEN - at % CN_BLOCK_LEN;
		}
	}
	w->marks[view != NULL ? CN_MARK_BACKUP_READS : CN_MARK_READS]++;
}

static void use_backup(struct cn_disk_node *node, uint32_t spot)
{
	if (node->has_backup && cn_draw(3) != 0) {
		read_spot(node, &node->backup, spot, cn_draw(2) * cn_draw(CN_SPOT_LEN));
	} else if (node->has_backup) {
		cn_node_apply(node, CN_LOG_MAX);
		for (uint32_t i = 0; i < 100 && node->code->cn_reclaim_step(ERASE_STEP); i++) {
		}
		for (uint32_t i = 0; i < CN_N_SPOTS && node->has_backup; i++) {
			read_spot(node, &node->backup, i, 0);
		}
		cn_node_end_backup(node);
	} else {
		cn_node_apply(node, CN_LOG_MAX);
		node->has_backup = node->code->cn_freeze_begin(&node->backup, w->content.size) == 0;
		node->backup_content = w->content;
	}
}

/** Changes a byte, makes a block unreadable, or has a write lost. */
static void damage(struct cn_disk_node *node, uint32_t spot)
{
	const enum cn_file file = cn_draw(2) ? CN_FILE_VOLUME : (enum cn_file)cn_draw(3);
	const int fd = node->medium.fds[file];
	const uint64_t len = (uint64_t)lseek(fd, 0, SEEK_END);
	const uint64_t from = file == CN_FILE_VOLUME ? cn_world_spot(spot) + cn_draw(CN_SPOT_LEN)
						     : cn_draw(len + 1);
	const uint64_t at = cn_disk_min(len, (uint64_t)lseek(fd, (off_t)from & ~4095, SEEK_DATA)) +
			    cn_draw(CN_BLOCK_LEN);
	uint8_t byte;

	if (node->code->cn_copy->origin != CN_VOLUME_CHECKPOINTED) {
		return; /* a start refuses a new volume that is not blank, since it may be an image
			 */
	}
	if (cn_draw(3) == 0) {
		node->medium.losing = file;
	} else if (at < len && cn_world_may_harm(node, file, at / CN_BLOCK_LEN)) {
		if (w->is_verbose) {
			printf("node %td: file %d is damaged in block %" PRIu64 "\n",
				node - w->nodes, file, at / CN_BLOCK_LEN);
		}
		w->marks[file == CN_FILE_VOLUME ? CN_MARK_DAMAGED_VOLUMES
						: CN_MARK_DAMAGED_TABLES]++;
		if (cn_draw(6) == 0 || (file == CN_FILE_VOLUME && node->is_migrating)) {
			node->medium.unreadable[file] = at / CN_BLOCK_LEN;
			return;
		}
		cn_assert(pread(fd, &byte, 1, (off_t)at) == 1);
		byte ^= (uint8_t)(1 + cn_draw(255));
		put_bytes(fd, &byte, 1, at);
	}
}

/** One block is damaged on several nodes, and parts of it are written while it is repaired. */
static void damage_busy_block(struct cn_disk_node *reader, uint32_t spot)
{
	const uint64_t at = cn_world_spot(spot) + cn_draw(4) * CN_BLOCK_LEN;
	uint64_t word = cn_rng_u64(&w->rng);
	struct cn_record part = {
		.kind = CN_RECORD_WRITE, .offset = at, .len = sizeof word, .data = &word};

	cn_world_commit(part);
	FOR_NODES(node)
	{
		cn_node_apply(node, CN_LOG_MAX);
		take_checkpoint(node);
		if (!node->medium.is_off && !node->is_migrating &&
			cn_world_may_harm(node, CN_FILE_VOLUME, at / CN_BLOCK_LEN) &&
			cn_draw(4) != 0) {
			put_bytes(node->medium.fds[CN_FILE_VOLUME], "damage", 6, at + 4000);
			w->marks[CN_MARK_DAMAGED_VOLUMES]++;
		}
	}
	for (uint64_t n = cn_draw(3) * 8; n != 0; n--) {
		if (cn_draw(2) == 0) {
			word = cn_rng_u64(&w->rng);
			part.offset = at + cn_draw(3000);
			cn_world_commit(part);
		}
		cn_node_apply(reader, CN_LOG_MAX);
		cn_node_repair(&w->nodes[cn_draw(w->n_nodes)]);
	}
	read_spot(reader, NULL, spot, 0);
}

/** A part of a block is written again during its checkpoint, and the next one may be cut short. */
static void checkpoint_busy_block(struct cn_disk_node *node, uint32_t spot)
{
	for (uint32_t i = 0; i < 2; i++) {
		const uint64_t word = cn_rng_u64(&w->rng);

		cn_node_apply(node, CN_LOG_MAX);
		cn_world_commit((struct cn_record){.kind = CN_RECORD_WRITE,
			.offset = cn_world_spot(spot) + cn_draw(4000),
			.len = sizeof word,
			.data = &word});
	}
	w->n_yields = 1;
	take_checkpoint(node);
	node->medium.n_steps = 1 + (uint32_t)cn_draw(20);
	take_checkpoint(node);
}

/** The donor goes on applying while it is read. The receiver may lose its power halfway. */
static void refill(struct cn_disk_node *node, struct cn_disk_node *donor)
{
	static uint64_t chunk[CORONET_CHUNK_MAX / sizeof(uint64_t)];
	const uint64_t index = cn_node_enter(donor)->cn_copy->applied.index;
	struct cn_record record;

	if (donor == node || index == 0 || (w->harm == CN_HARM_TWO_NODES && node == w->nodes)) {
		return;
	}
	donor->medium.n_steps = 0;
	cn_node_end_backup(node);
	(void)cn_node_enter(donor);
	cn_assert(donor->config.snapshot_begin(NULL));
	(void)cn_node_enter(node);
	node->config.restore_begin(NULL);
	for (long len;;) {
		/* A write of a part would cost the donor its hash of the only sound copy. */
		if (w->harm != CN_HARM_TWO_COPIES && cn_draw(8) == 0) {
			cn_world_commit_any();
		}
		cn_node_apply(donor, cn_draw(2));
		if ((len = donor->config.snapshot_read(NULL, chunk)) == 0) {
			break;
		}
		cn_assert(len > 0 && cn_record_decode(chunk, (size_t)len, &record));
		w->marks[CN_MARK_UNKNOWN_CHUNKS] += record.kind == CN_RECORD_UNKNOWN;
		(void)cn_node_enter(node);
		cn_assert(node->config.restore_chunk(NULL, chunk, (size_t)len));
	}
	cn_node_enter(node)->cn_copy_restored(index);
	w->marks[CN_MARK_REFILLS]++;
}

/**
 * The receiver has the only sound copy of a block, perhaps in its journal. A refill that a power
 * failure ends is repeated, and a part of the block may be written before any repair.
 */
static void refill_only_copy(struct cn_disk_node *node, struct cn_disk_node *donor, uint32_t spot)
{
	const uint64_t first = cn_world_spot(spot) / CN_BLOCK_LEN;
	const uint64_t block = first + (3 + (uint64_t)(node - w->nodes) - first % 3) % 3;
	const uint64_t word = cn_rng_u64(&w->rng);
	struct cn_record part = {.kind = CN_RECORD_WRITE,
		.offset = block * CN_BLOCK_LEN,
		.len = sizeof word,
		.data = &word};

	cn_world_commit(part);
	FOR_NODES(each)
	{
		each->medium.n_steps = 0;
		cn_node_apply(each, CN_LOG_MAX);
		if (each != node && !each->is_migrating) {
			take_checkpoint(each);
			put_bytes(each->medium.fds[CN_FILE_VOLUME], "damage", 6, part.offset + 99);
		}
	}
	/* Without a hash, nothing shows that the receiver has missed no write. A file that cannot
	 * punch holes is emptied, since nothing else would free its space. */
	if (has_unknown(donor) || node->medium.erasing == CN_ERASES_NOT) {
		return;
	}
	node->medium.n_steps = (uint32_t)(cn_draw(2) * cn_draw(60));
	refill(node, donor);
	if (node->medium.is_off) {
		cn_node_restart(node);
		cn_node_apply(node, node->config.state_index != 0 ? CN_LOG_MAX : 0);
		refill(node, donor);
	}
	part.offset += cn_draw(3000);
	cn_world_commit(part);
}

static void take_step(struct cn_disk_node *node)
{
	const uint32_t spot = CN_N_SPOTS - 1 - (uint32_t)cn_draw(cn_draw(2) ? 2 : CN_N_SPOTS);
	const uint64_t what = cn_draw(100);

	w->now_ms += cn_draw(200);
	w->n_yields = what >= 70 ? (uint32_t)cn_draw(4) : 0;
	if (what < 1) {
		checkpoint_busy_block(node, spot);
	} else if (what < 25) {
		cn_world_commit_any();
	} else if (what < 40) {
		cn_node_apply(node, 1 + cn_draw(12));
	} else if (what < 48) {
		read_spot(node, NULL, spot, cn_draw(2) * cn_draw(CN_SPOT_LEN));
	} else if (what < 53) {
		use_backup(node, spot);
	} else if (what < 54) {
		damage_busy_block(node, spot);
	} else if (what < 63) {
		damage(node, spot);
	} else if (what < 67) {
		node->medium.n_steps = 1 + (uint32_t)cn_draw(30);
	} else if (what < 68) {
		FOR_NODES(each)
		{
			each->medium.is_off = true;
		}
	} else if (what < 70 && w->harm == CN_HARM_TWO_COPIES) {
		refill_only_copy(node, &w->nodes[cn_draw(w->n_nodes)], spot);
	} else if (what < 70) {
		refill(node, &w->nodes[cn_draw(w->n_nodes)]);
	} else if (what < 80) {
		take_checkpoint(node);
	} else if (what < 88) {
		for (uint64_t n = cn_draw(8);
			n != 0 && cn_node_enter(node)->cn_reclaim_step(ERASE_STEP); n--) {
		}
	} else {
		cn_node_repair(node);
	}
	w->n_yields = 0;
	FOR_NODES(each)
	{
		if (each->medium.is_off) {
			cn_node_restart(each);
		}
	}
}

/** @return the offset of a block that the node's medium lacks, or has wrong; or else 0 */
static uint64_t find_flaw(struct cn_disk_node *node)
{
	static uint8_t found[CN_SPOT_LEN];
	struct cn_reading how = {.source = CN_FROM_MEDIUM};

	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		const size_t len = cn_world_spot_len(&w->content, spot);

		if (cn_node_enter(node)->cn_blocks_read(&how, found, len, cn_world_spot(spot)) !=
				len ||
			memcmp(found, w->content.spots[spot], len) != 0) {
			return cn_world_spot(spot);
		}
	}
	return 0;
}

/** Nobody asks for a repair, and still each node must come to have every block. */
static void await_pass(void)
{
	FOR_NODES(node)
	{
		uint32_t n_rounds = 0;

		do {
			for (uint32_t i = 0; i < 8; i++) {
				run_all();
			}
		} while (find_flaw(node) != 0 && (n_rounds += 8) < ROUNDS_MAX);
		if (n_rounds >= ROUNDS_MAX) {
			fail("Z4", node, "the pass leaves damage", find_flaw(node));
		}
	}
}

/** As a release without a table has left them: the volumes are ahead of their checkpoints. */
static void store_old_volumes(bool has_odd_one)
{
	struct cn_checkpoint checkpoint = {0};

	for (uint64_t i = 0, n_stored = cn_draw(50); i < 60; i++) {
		if (i == n_stored) {
			checkpoint = (struct cn_checkpoint){
				w->head, {.size = w->content.size, w->first_size}};
		}
		cn_world_commit_any();
	}
	cn_record_copy_words(&checkpoint, &checkpoint, sizeof checkpoint);
	FOR_NODES(node)
	{
		const int *fds = node->medium.fds;
		const uint64_t bad =
			cn_world_spot((uint32_t)cn_draw(CN_N_SPOTS)) / CN_BLOCK_LEN + 3;

		cn_assert(ftruncate(fds[CN_FILE_VOLUME], (off_t)w->content.size) == 0);
		for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
			put_bytes(fds[CN_FILE_VOLUME], w->content.spots[spot],
				cn_world_spot_len(&w->content, spot), cn_world_spot(spot));
		}
		put_bytes(fds[CN_FILE_INDEX], &checkpoint, sizeof checkpoint, 0);
		node->is_migrating = true;
		if (!has_odd_one && cn_world_may_harm(node, CN_FILE_VOLUME, bad)) {
			node->medium.unreadable[CN_FILE_VOLUME] = bad;
		}
	}
	if (has_odd_one) {
		put_bytes(w->nodes[1].medium.fds[CN_FILE_VOLUME], "odd", 3,
			cn_world_spot((uint32_t)cn_draw(CN_N_SPOTS - 1)) +
				cn_draw(CN_SPOT_LEN - 3));
		w->marks[CN_MARK_OUTVOTED]++;
	}
	w->marks[CN_MARK_MIGRATIONS]++;
}

static void check_space(struct cn_disk_node *node)
{
	static uint8_t found[CN_SPOT_LEN];

	take_checkpoint(node);
	while (node->code->cn_reclaim_step(ERASE_STEP)) {
		if (node->code->cn_blocks_load() >= 50) {
			take_checkpoint(node);
		}
	}
	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		const size_t len = cn_world_spot_len(&w->content, spot);

		if (pread(node->medium.fds[CN_FILE_VOLUME], found, len,
			    (off_t)cn_world_spot(spot)) != (ssize_t)len ||
			memcmp(found, w->content.spots[spot], len) != 0) {
			fail("Z5", node, "the volume keeps erased data", cn_world_spot(spot));
		}
	}
	w->marks[CN_MARK_RECLAIMED]++;
}

static void check_end(void)
{
	const uint64_t part = cn_world_spot(CN_N_SPOTS - 1) >> 20;
	uint64_t digests[CN_N_NODES];
	uint64_t next;

	w->mail_loss_percent = 0;
	FOR_NODES(node)
	{
		node->medium.n_steps = 0;
		node->medium.losing = CN_N_FILES;
		cn_node_end_backup(node);
	}
	if (w->harm != CN_HARM_ANYWHERE) {
		await_pass();
	}
	FOR_NODES(node)
	{
		uint64_t *digest = &digests[node - w->nodes];

		if (w->harm == CN_HARM_NONE && node->medium.erasing == CN_ERASES_TO_ZEROS) {
			check_space(node);
		}
		(void)cn_node_enter(node);
		if (w->harm == CN_HARM_NONE && (!node->config.digest(NULL, part, digest, &next) ||
						       *digest != digests[0])) {
			fail("Z6", node, "its digest differs", part << 20);
		}
	}
	FOR_NODES(node)
	{
		for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
			read_spot(node, NULL, spot, 0);
		}
	}
}

enum mishap {
	ONLY_CRASH,
	POWER_FAILS,
	HEAD_IS_LOST,
	FILE_IS_TORN,
	FILE_HAS_GARBAGE,
	NO_SPACE,
	N_MISHAPS
};

/**
 * A block is trimmed and freed, or written in part, and then written whole. The mishap may hit the
 * note of that last write.
 */
static void replace_block(struct cn_disk_node *node, enum mishap mishap)
{
	static uint64_t words[CN_BLOCK_LEN / sizeof(uint64_t)];
	const bool trims = mishap == ONLY_CRASH && cn_draw(2) == 0;
	const int table_fd = node->medium.fds[CN_FILE_TABLE];
	struct cn_record record = {.kind = CN_RECORD_WRITE,
		.offset = cn_world_spot(0),
		.len = trims ? sizeof words : sizeof *words,
		.data = trims ? NULL : words};
	uint8_t head[512] = {0};

	words[0] = cn_rng_u64(&w->rng);
	cn_world_commit(record);
	cn_node_apply(node, CN_LOG_MAX);
	for (uint32_t i = 0; trims && i < 100 && node->code->cn_reclaim_step(ERASE_STEP); i++) {
	}
	cn_assert(pread(table_fd, head, sizeof head, 0) >= 0);
	node->medium.is_full = mishap == NO_SPACE;
	words[0] = cn_rng_u64(&w->rng);
	record.len = sizeof words;
	record.data = words;
	cn_world_commit(record);
	cn_node_apply(node, CN_LOG_MAX);
	if (mishap == HEAD_IS_LOST) {
		put_bytes(table_fd, head, sizeof head, 0); /* all else has reached the medium */
		node->medium.n_boots++;
	}
}

/** The node applies all records, and dies within a checkpoint or without one. */
static void work_and_crash(struct cn_disk_node *node, enum mishap mishap)
{
	for (uint64_t n = cn_draw(40); n != 0; n--) {
		const uint64_t what = cn_draw(16);

		node->medium.is_full |= mishap == NO_SPACE && cn_draw(8) == 0;
		cn_world_commit_any();
		cn_node_apply(node, CN_LOG_MAX);
		w->n_yields = (uint32_t)cn_draw(4);
		if (what == 0) {
			take_checkpoint(node);
		} else if (what < 4) {
			(void)node->code->cn_reclaim_step(ERASE_STEP);
		}
		w->n_yields = 0;
	}
	replace_block(node, mishap);
	if (cn_draw(3) == 0) {
		node->medium.n_steps = 1 + (uint32_t)cn_draw(30);
		take_checkpoint(node);
	}
	node->keeps_power = mishap != POWER_FAILS;
	if (cn_draw(3) == 0) {
		cn_node_restart(node); /* without its log */
		take_checkpoint(node);
	}
	cn_node_stop(node);
	node->keeps_power = true;
}

/** @return true if a block of that spot is as in the volume, as the last record left it, or trimmed
 */
static bool is_no_older(uint32_t spot, size_t at, const uint8_t *found, const uint8_t *in_volume)
{
	static const uint8_t zeros[CN_BLOCK_LEN];
	const size_t len = cn_disk_min(CN_BLOCK_LEN, cn_world_spot_len(&w->content, spot) - at);

	/* Where the recent changes are void, a trim of the stored table hides a later write. */
	return memcmp(found + at, in_volume + at, len) == 0 ||
	       memcmp(found + at, zeros, len) == 0 ||
	       memcmp(found + at, w->content.spots[spot] + at, len) == 0;
}

/** The medium must leave no garbage in freed blocks, which an adoption would take for data. */
static void check_adoption(struct cn_disk_node *node)
{
	static struct cn_content volume;
	static uint8_t found[CN_SPOT_LEN];
	const enum mishap mishap = cn_draw(2) ? ONLY_CRASH : (enum mishap)cn_draw(N_MISHAPS);
	const int fd = node->medium.fds[CN_FILE_RECENT_0 + cn_draw(2)];

	work_and_crash(node, mishap);
	if (mishap == FILE_IS_TORN) {
		cn_assert(ftruncate(fd, (off_t)cn_draw((uint64_t)lseek(fd, 0, SEEK_END) + 1)) == 0);
	} else if (mishap == FILE_HAS_GARBAGE) {
		put_bytes(fd, "garbage", 7, cn_draw((uint64_t)lseek(fd, 0, SEEK_END) + 1));
	}
	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		cn_assert(pread(node->medium.fds[CN_FILE_VOLUME], volume.spots[spot], CN_SPOT_LEN,
				  (off_t)cn_world_spot(spot)) > 0);
	}
	cn_medium_found_group(&node->medium);
	w->first_size = w->content.size;
	node->is_adopted = true;
	cn_node_restart(node);
	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		const size_t len = cn_world_spot_len(&w->content, spot);
		const uint64_t begin = cn_world_spot(spot);

		if (node->code->cn_blocks_read(&(struct cn_reading){0}, found, len, begin) != len ||
			(mishap == ONLY_CRASH && memcmp(found, w->content.spots[spot], len) != 0)) {
			fail("Z7", node, "an adoption lacks a record", begin);
		}
		for (size_t at = 0; at < len && mishap != ONLY_CRASH; at += CN_BLOCK_LEN) {
			if (!is_no_older(spot, at, found, volume.spots[spot])) {
				fail("Z8", node, "an adoption brings back old bytes", begin + at);
			}
		}
	}
	w->marks[CN_MARK_ADOPTIONS]++;
}

static void run(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	bool has_odd_one;

	memset(w, 0, sizeof *w);
	w->rng.s = seed;
	cn_media.rng.s = ~seed;
	*ret = (struct cn_check){0};
	w->check = ret;
	w->marks = marks;
	w->is_verbose = verbose;
	w->harm = (enum cn_harm)cn_draw(CN_N_HARMS);
	w->n_nodes = (w->harm == CN_HARM_NONE || w->harm == CN_HARM_ANYWHERE) && cn_draw(3) == 0
			     ? 1
			     : CN_N_NODES;
	/* The spots of a large disk lie below two pages of the table's second level. */
	w->stride = cn_draw(32) == 0 ? 100u << 20 : 4u << 20;
	w->first_size = cn_world_spot(CN_N_SPOTS - 1) + CN_SPOT_LEN - cn_draw(2) * cn_draw(12000);
	cn_world_commit((struct cn_record){.kind = CN_RECORD_SIZE, .len = w->first_size});
	FOR_NODES(node)
	{
		cn_medium_open(&node->medium);
		node->medium.erasing = (enum cn_erasing)cn_draw(CN_N_ERASINGS);
	}
	has_odd_one = w->harm == CN_HARM_TWO_NODES && cn_draw(8) == 0;
	if (has_odd_one || cn_draw(3) == 0) {
		store_old_volumes(has_odd_one);
	}
	FOR_NODES(node)
	{
		cn_node_restart(node);
	}
	if (has_odd_one) {
		await_pass();
		take_checkpoint(&w->nodes[1]);
	}
	w->mail_loss_percent = (uint32_t)cn_draw(2) * 15;
	for (uint32_t i = 0; i < N_STEPS && ret->n == 0; i++) {
		take_step(&w->nodes[cn_draw(w->n_nodes)]);
	}
	if (ret->n == 0) {
		check_end();
	}
	if (ret->n == 0 && (w->harm == CN_HARM_NONE || w->harm == CN_HARM_TWO_NODES) &&
		w->nodes->medium.erasing != CN_ERASES_TO_GARBAGE) {
		check_adoption(w->nodes);
	}
	FOR_NODES(node)
	{
		cn_node_stop(node);
		marks[CN_MARK_LOST_WRITES] += node->medium.n_lost_writes;
		cn_medium_close(&node->medium);
	}
	while (w->head != 0) {
		free(w->log[w->head--].data);
	}
}

int main(int argc, char **argv)
{
	static const char *const marks[CN_N_VOLUME_MARKS] = {"reads", "reads of backups",
		"power cuts", "starts that were cut short", "records within another thread's call",
		"damages in volumes", "damages in tables and journals", "lost writes", "repairs",
		"failed reads", "refills", "chunks that a donor lacked", "migrations",
		"volumes that were damaged before", "volumes whose space came back", "adoptions"};

	cn_world_load_module(CN_NODE_MODULE);
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_volume",
			.n_seeds = 300,
			.n_full = 2000,
			.n_marks = CN_N_VOLUME_MARKS,
			.marks = marks,
			.run = run});
}
