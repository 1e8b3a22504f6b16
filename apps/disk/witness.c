/* SPDX-License-Identifier: BSD-3-Clause */
/* Choosing and comparing the witnesses of a volume; see witness.h. */
#include "apps/disk/witness.h"

#include <endian.h>
#include <string.h>

/** Trims and zeros get only so many slots: most change nothing, and would displace the rest. */
#define ZEROS_SLOTS 4u
#define SECTOR_LEN  512u /**< what a power failure leaves whole [bytes] */

void cn_witness_load(struct cn_witnesses *all, const struct cn_stored_witnesses *stored,
	cn_witness_hash_fn *hash)
{
	*all = (struct cn_witnesses){0};
	for (size_t i = 0; i < CN_WITNESS_SLOTS; i++) {
		const uint64_t block = le64toh(stored->slot[i].block) - 1;
		const uint64_t found = block < INT64_MAX / CN_WITNESS_BLOCK_LEN
					       ? hash(block * CN_WITNESS_BLOCK_LEN)
					       : CN_WITNESS_UNREADABLE;
		struct cn_witness *w = &all->slot[i];

		if (found != CN_WITNESS_UNREADABLE) {
			w->block = block;
			w->hash = le64toh(stored->slot[i].hash);
			w->state = found == w->hash ? CN_WITNESS_HASHED : CN_WITNESS_SUSPECT;
		}
	}
}

bool cn_witness_has_suspect(const struct cn_witnesses *all)
{
	for (size_t i = 0; i < CN_WITNESS_SLOTS; i++) {
		if (all->slot[i].state == CN_WITNESS_SUSPECT) {
			return true;
		}
	}
	return false;
}

/** @return true if the record writes to this sector, and the volume has those bytes */
static bool has_sector_of(
	const struct cn_record *record, uint64_t sector, cn_witness_read_fn *read_volume)
{
	static const uint8_t zeros[SECTOR_LEN];
	const uint64_t end = record->offset + record->len;
	const uint64_t from = sector > record->offset ? sector : record->offset;
	const uint64_t to = sector + SECTOR_LEN < end ? sector + SECTOR_LEN : end;
	const uint8_t *data = record->data;
	uint8_t found[SECTOR_LEN];

	return from < to && read_volume(found, to - from, from) &&
	       memcmp(found, data != NULL ? data + (from - record->offset) : zeros, to - from) == 0;
}

void cn_witness_confirm(
	struct cn_witnesses *all, const struct cn_record *record, cn_witness_read_fn *read_volume)
{
	for (struct cn_witness *w = all->slot; w < all->slot + CN_WITNESS_SLOTS; w++) {
		for (uint64_t at = 0; w->state == CN_WITNESS_SUSPECT && at < CN_WITNESS_BLOCK_LEN;
			at += SECTOR_LEN) {
			if (has_sector_of(
				    record, w->block * CN_WITNESS_BLOCK_LEN + at, read_volume)) {
				w->state = CN_WITNESS_CHANGED;
			}
		}
	}
}

static void mark_changed(struct cn_witnesses *all, uint64_t first, uint64_t last)
{
	for (struct cn_witness *w = all->slot; w < all->slot + CN_WITNESS_SLOTS; w++) {
		if (w->state != CN_WITNESS_EMPTY && w->block >= first && w->block <= last) {
			w->state = CN_WITNESS_CHANGED;
		}
	}
}

/** By a hash, so that a block that is written again and again takes only one slot. */
static struct cn_witness *slot_of(struct cn_witnesses *all, uint64_t block, bool has_data)
{
	const uint32_t hash = (uint32_t)(block * 0x9E3779B97F4A7C15u >> 32);

	return &all->slot[has_data ? ZEROS_SLOTS + hash % (CN_WITNESS_SLOTS - ZEROS_SLOTS)
				   : hash % ZEROS_SLOTS];
}

/** A suspect keeps its slot, or else a write elsewhere would clear it. */
static void choose_block(struct cn_witnesses *all, uint64_t block, bool has_data)
{
	struct cn_witness *w = slot_of(all, block, has_data);

	if (w->state != CN_WITNESS_SUSPECT) {
		*w = (struct cn_witness){.state = CN_WITNESS_CHANGED, .block = block};
	}
}

void cn_witness_record_write(struct cn_witnesses *all, const struct cn_record *record)
{
	const uint64_t first = record->offset / CN_WITNESS_BLOCK_LEN;
	const uint64_t last = (record->offset + record->len - 1) / CN_WITNESS_BLOCK_LEN;

	if (record->len != 0) {
		mark_changed(all, first, last);
		choose_block(all, last, record->data != NULL);
		choose_block(all, first, record->data != NULL);
	}
}

void cn_witness_record_chunk(struct cn_witnesses *all, const struct cn_record *chunk)
{
	const uint64_t first = chunk->offset / CN_WITNESS_BLOCK_LEN;

	if (chunk->len == 0) {
		return;
	}
	mark_changed(all, first, (chunk->offset + chunk->len - 1) / CN_WITNESS_BLOCK_LEN);
	if (chunk->data != NULL && slot_of(all, first, true)->state == CN_WITNESS_EMPTY) {
		choose_block(all, first, true);
	}
}

void cn_witness_record_erase(struct cn_witnesses *all)
{
	mark_changed(all, 0, UINT64_MAX);
}

struct cn_stored_witnesses cn_witness_store(struct cn_witnesses *all, cn_witness_hash_fn *hash)
{
	struct cn_stored_witnesses stored = {0};

	for (size_t i = 0; i < CN_WITNESS_SLOTS; i++) {
		struct cn_witness *w = &all->slot[i];

		if (w->state == CN_WITNESS_CHANGED) {
			w->hash = hash(w->block * CN_WITNESS_BLOCK_LEN);
			w->state = w->hash != CN_WITNESS_UNREADABLE ? CN_WITNESS_HASHED
								    : CN_WITNESS_EMPTY;
		}
		if (w->state != CN_WITNESS_EMPTY) {
			stored.slot[i].block = htole64(w->block + 1);
			stored.slot[i].hash = htole64(w->hash);
		}
	}
	return stored;
}
