/* SPDX-License-Identifier: BSD-3-Clause */
/* The held blocks and their file; see journal.h. */
#include "apps/disk/journal.h"

#include "apps/disk/recent.h"

#include <endian.h>
#include <string.h>
#include <unistd.h>

#ifndef CN_JOURNAL_BLOCKS
#define CN_JOURNAL_BLOCKS 2048u
#endif

/** As in the file. It needs no checksum, since the table has one. */
struct held_block {
	uint64_t number; /**< little-endian */
	uint8_t data[CN_BLOCK_LEN];
};

static int journal_fd;
static struct held_block held[CN_JOURNAL_BLOCKS], sealed[CN_JOURNAL_BLOCKS];
static uint64_t held_numbers[CN_JOURNAL_BLOCKS]; /**< again, for a fast search */
static _Atomic size_t n_held;
static size_t n_sealed;
static bool has_stored_blocks = true;
/** The blocks that the file may have: those of the last checkpoint, and of one that is open. */
static uint64_t filed_numbers[2 * CN_JOURNAL_BLOCKS];
static size_t n_filed;

void cn_journal_open(void)
{
	journal_fd = cn_volume_open_beside("journal");
}

void cn_journal_recover(void)
{
	const ssize_t len = pread(journal_fd, sealed, sizeof sealed, 0);

	for (ssize_t i = 0; i < len / (ssize_t)sizeof *sealed; i++) {
		const uint64_t block = le64toh(sealed[i].number);

		if (block < cn_volume_n_blocks() &&
			cn_table_get(block) == cn_table_hash(sealed[i].data, block)) {
			cn_volume_write(sealed[i].data, block, 1);
			filed_numbers[n_filed++] = block;
		}
	}
}

void cn_journal_note_replaced(uint64_t block, uint64_t end, const uint8_t *data)
{
	static const uint8_t zeros[CN_BLOCK_LEN];

	for (size_t i = 0; i < n_filed; i++) {
		const uint64_t filed = filed_numbers[i];

		if (filed >= block && filed < end) {
			const uint8_t *bytes =
				data != NULL ? data + (filed - block) * CN_BLOCK_LEN : zeros;

			cn_recent_note(filed, filed + 1, cn_table_hash(bytes, filed), bytes);
		}
	}
}

static size_t idx_of_held(uint64_t block)
{
	const size_t n = n_held;
	size_t idx = 0;

	while (idx < n && held_numbers[idx] != block) {
		idx++;
	}
	return idx;
}

void cn_journal_hold(uint64_t block, const void *data)
{
	const size_t idx = idx_of_held(block);
	const uint64_t hash = cn_table_hash(data, block);

	n_held += idx == n_held;
	held_numbers[idx] = block;
	held[idx].number = htole64(block);
	memcpy(held[idx].data, data, CN_BLOCK_LEN);
	cn_table_set(block, block + 1, hash);
	cn_recent_note(block, block + 1, hash, data);
}

void cn_journal_drop(uint64_t block, uint64_t end)
{
	for (size_t idx = n_held; idx-- > 0;) {
		if (held_numbers[idx] >= block && held_numbers[idx] < end && idx != --n_held) {
			held_numbers[idx] = held_numbers[n_held];
			held[idx] = held[n_held];
		}
	}
}

const void *cn_journal_find(uint64_t block)
{
	const size_t idx = idx_of_held(block);

	return idx < n_held ? held[idx].data : NULL;
}

bool cn_journal_read(void *buf, uint64_t block, enum cn_source source)
{
	const void *data = cn_journal_find(block);

	if (data != NULL) {
		memcpy(buf, data, CN_BLOCK_LEN);
	}
	return data != NULL || (source == CN_FROM_CACHE && cn_volume_read(buf, block, 1, source)) ||
	       cn_volume_read(buf, block, 1, CN_FROM_MEDIUM);
}

uint64_t cn_journal_block(size_t idx)
{
	return idx < n_held ? held_numbers[idx] : CN_NO_BLOCK;
}

unsigned cn_journal_load(void)
{
	return (unsigned)(n_held * 100 / (CN_JOURNAL_BLOCKS * 3 / 4));
}

void cn_journal_seal(void)
{
	n_sealed = n_held;
	memcpy(sealed, held, n_held * sizeof *held);
	memcpy(filed_numbers + n_filed, held_numbers, n_sealed * sizeof *held_numbers);
	n_filed += n_sealed;
}

void cn_journal_write(void)
{
	const size_t len = n_sealed * sizeof *sealed;

	if (n_sealed != 0 || has_stored_blocks) {
		cn_disk_write(journal_fd, sealed, len, 0, "write the journal");
		cn_disk_require(ftruncate(journal_fd, (off_t)len) == 0 &&
					(len == 0 || fdatasync(journal_fd) == 0),
			"sync the journal");
	}
	has_stored_blocks = n_sealed != 0;
}

/**
 * A block that has changed again is written as it was sealed: the next checkpoint overwrites the
 * file before it replaces this one. A dropped block is left out, since a later record replaces it.
 */
void cn_journal_release(void)
{
	pthread_mutex_lock(&cn_table_lock);
	memmove(filed_numbers, filed_numbers + n_filed - n_sealed,
		n_sealed * sizeof *filed_numbers);
	n_filed = n_sealed;
	pthread_mutex_unlock(&cn_table_lock);
	for (size_t i = n_sealed; i-- > 0;) {
		const uint64_t block = le64toh(sealed[i].number);
		const void *data;

		pthread_mutex_lock(&cn_table_lock);
		if ((data = cn_journal_find(block)) != NULL) {
			cn_volume_write(sealed[i].data, block, 1);
			if (memcmp(data, sealed[i].data, CN_BLOCK_LEN) == 0) {
				cn_journal_drop(block, block + 1);
			}
		}
		pthread_mutex_unlock(&cn_table_lock);
	}
}
