/* SPDX-License-Identifier: BSD-3-Clause */
/* Reading the own log at a start; see own_log.h. */
#include "apps/disk/own_log.h"

#include <coronet/coronet.h>
#include <stdlib.h>
#include <string.h>

#define N_SUSPECTS (1 + CN_N_WITNESSES)

/** @return false if the log's entry changes no bytes */
static bool decode_change(const struct coronet_write *write, struct cn_record *ret)
{
	return cn_record_decode(write->data, write->len, ret) && ret->kind <= CN_RECORD_ALLOCATE &&
	       cn_record_fits(ret, INT64_MAX);
}

/** @return false if the log cannot be read, which proves nothing. The replica reports why. */
static bool read_own_log(
	uint64_t after, void (*apply)(void *, const struct coronet_write *), void *context)
{
	const struct coronet_replica_config config = {.size = sizeof config,
		.context = context,
		.directory = cn_settings.replica_dir,
		.state_index = after,
		.apply = apply};

	return coronet_replica_replay(&config, 0, NULL, 0) == CS_OK;
}

static void explain_suspects(void *context, const struct coronet_write *write)
{
	uint64_t *suspects = context;
	struct cn_record record;

	for (size_t i = 0; i < N_SUSPECTS && decode_change(write, &record); i++) {
		if (suspects[i] >= record.offset / CN_BLOCK_LEN &&
			suspects[i] < cn_blocks_up_to(record.offset + record.len)) {
			suspects[i] = CN_NO_BLOCK;
		}
	}
}

static bool has_suspect(const uint64_t *suspects)
{
	size_t i = 0;

	while (i < N_SUSPECTS && suspects[i] == CN_NO_BLOCK) {
		i++;
	}
	return i < N_SUSPECTS;
}

static bool has_unexplained_suspect(uint64_t *suspects, const struct cn_index *found)
{
	return has_suspect(suspects) &&
	       read_own_log(found->checkpoint.index, explain_suspects, suspects) &&
	       has_suspect(suspects);
}

bool cn_own_log_proves_outdated(const struct cn_index *found)
{
	uint64_t suspects[N_SUSPECTS] = {[CN_N_WITNESSES] = CN_NO_BLOCK};
	uint64_t words[CN_BLOCK_LEN / sizeof(uint64_t)];

	for (size_t i = 0; i < CN_N_WITNESSES; i++) {
		const uint64_t block = found->witnesses[i].number - 1;
		const bool differs = block < cn_volume_n_blocks() &&
				     cn_volume_read(words, block, 1, CN_FROM_CACHE) &&
				     cn_disk_hash_words(1, words, sizeof words / sizeof *words) !=
					     found->witnesses[i].hash;

		suspects[i] = differs ? block : CN_NO_BLOCK;
	}
	return has_unexplained_suspect(suspects, found);
}

/** @return false if the volume has other bytes than the table expects. It has read them then. */
static bool has_its_hash(uint64_t block, uint8_t *bytes)
{
	return !(cn_table_get(block) & CN_BLOCK_DATA) ||
	       !cn_volume_read(bytes, block, 1, CN_FROM_CACHE) ||
	       cn_table_hash(bytes, block) == cn_table_get(block);
}

/** A record may have been fenced, or never committed. Its block then stays damaged, as it was. */
static void write_again(void *context, const struct coronet_write *write)
{
	uint8_t bytes[CN_BLOCK_LEN];
	struct cn_record record;
	uint64_t end;

	(void)context;
	if (!decode_change(write, &record)) {
		return;
	}
	end = cn_disk_min(cn_blocks_up_to(record.offset + record.len), cn_volume_n_blocks());
	for (uint64_t block = record.offset / CN_BLOCK_LEN;
		(block = cn_table_find(block, end, CN_BLOCK_DATA)) < end; block++) {
		const uint64_t at = cn_disk_max(block * CN_BLOCK_LEN, record.offset);
		const size_t len = cn_disk_part_len(at, record.offset + record.len, CN_BLOCK_LEN);

		if (has_its_hash(block, bytes)) {
			continue;
		}
		memset(bytes + at % CN_BLOCK_LEN, 0, len);
		if (record.data != NULL) {
			memcpy(bytes + at % CN_BLOCK_LEN,
				(const uint8_t *)record.data + (at - record.offset), len);
		}
		cn_volume_write(bytes, block, 1);
	}
}

bool cn_own_log_proves_write_lost(const struct cn_index *found)
{
	uint64_t suspects[N_SUSPECTS];
	uint8_t bytes[CN_BLOCK_LEN];

	for (size_t i = 0; i < N_SUSPECTS; i++) {
		const uint64_t block = found->evidence.blocks[i] - 1;

		suspects[i] = block >= cn_volume_n_blocks() || has_its_hash(block, bytes)
				      ? CN_NO_BLOCK
				      : block;
	}
	return has_unexplained_suspect(suspects, found);
}

/** @param context a bit for each block, which is set if the volume may be ahead of the table */
static void note_change(void *context, const struct coronet_write *write)
{
	uint8_t *is_ahead = context;
	struct cn_record record;
	uint64_t end;

	if (!decode_change(write, &record)) {
		return;
	}
	end = cn_disk_min(cn_blocks_up_to(record.offset + record.len), cn_volume_n_blocks());
	for (uint64_t block = record.offset / CN_BLOCK_LEN;
		(block = cn_table_find(block, end, CN_BLOCK_DATA)) < end; block++) {
		is_ahead[block / 8] |= (uint8_t)(1u << block % 8);
	}
}

bool cn_own_log_repair(const struct cn_index *found)
{
	const uint64_t end = cn_volume_n_blocks();
	uint8_t *is_ahead = calloc(end / 8 + 1, 1);
	uint8_t bytes[CN_BLOCK_LEN];
	const bool is_known = read_own_log(0, write_again, NULL) && is_ahead != NULL &&
			      cn_table_find(0, end, CN_BLOCK_UNKNOWN) == end &&
			      read_own_log(found->checkpoint.index, note_change, is_ahead);
	unsigned n_wrong = 0;

	for (uint64_t block = 0;
		is_known && n_wrong < 2 && (block = cn_table_find(block, end, CN_BLOCK_DATA)) < end;
		block++) {
		n_wrong += !(is_ahead[block / 8] >> block % 8 & 1) && !has_its_hash(block, bytes);
	}
	free(is_ahead);
	return is_known && n_wrong < 2;
}
