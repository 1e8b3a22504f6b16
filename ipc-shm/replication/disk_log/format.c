/* SPDX-License-Identifier: BSD-3-Clause */
/* Names, headers and sectors of a replica's files. */
#include "ipc-shm/replication/disk_log/format.h"

#include "ipc-shm/replication/disk_log/xxh3.h"
#include "rings/base/assert.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const prefixes[] = {
	[CN_FILE_SEGMENT] = "segment-",
	[CN_FILE_SNAPSHOT] = "snapshot-",
	[CN_FILE_SPARE] = "spare-",
	[CN_FILE_TRASH] = "trash-",
};

static const char magics[][9] = {
	[CN_FILE_STATE] = "CORONETR",
	[CN_FILE_SEGMENT] = "CORONETL",
	[CN_FILE_SNAPSHOT] = "CORONETS",
};

void cn_format_name(enum cn_file_kind kind, uint64_t number, char ret[CN_FILE_NAME_MAX])
{
	cn_assert(kind >= CN_FILE_SEGMENT && kind <= CN_FILE_TRASH);
	(void)snprintf(ret, CN_FILE_NAME_MAX, "%s%012" PRIu64, prefixes[kind], number);
}

enum cn_file_kind cn_format_parse_name(const char *name, uint64_t *ret_number)
{
	*ret_number = 0;
	for (enum cn_file_kind kind = CN_FILE_SEGMENT; kind <= CN_FILE_TRASH; kind++) {
		const size_t len = strlen(prefixes[kind]);
		char canonical[CN_FILE_NAME_MAX];
		uint64_t number;

		if (strncmp(name, prefixes[kind], len) != 0) {
			continue;
		}
		number = strtoull(name + len, NULL, 10);
		cn_format_name(kind, number, canonical);
		if (number != 0 && number <= INT64_MAX && strcmp(name, canonical) == 0) {
			*ret_number = number;
			return kind;
		}
	}
	if (strcmp(name, CN_STATE_FILE) == 0) {
		return CN_FILE_STATE;
	}
	if (strcmp(name, CN_NEW_STATE_FILE) == 0 || strcmp(name, CN_SPARE_FILE) == 0 ||
		strcmp(name, CN_WATERMARK_FILE) == 0 || strcmp(name, "lost+found") == 0) {
		return CN_FILE_IGNORED;
	}
	if (strcmp(name, "coronet") == 0) {
		return CN_FILE_IGNORED; /* an embedded node's state, if this is $STATE_DIRECTORY */
	}
	return CN_FILE_FOREIGN;
}

static uint64_t header_checksum(const struct cn_file_header *header)
{
	return XXH3_64bits(
		&header->version, sizeof *header - offsetof(struct cn_file_header, version));
}

void cn_format_seal_header(struct cn_file_header *header, enum cn_file_kind kind)
{
	memcpy(header->magic, magics[kind], sizeof header->magic);
	cn_assert(header->version != 0);
	header->checksum = header_checksum(header);
}

static bool fields_are_valid(const struct cn_file_header *header, enum cn_file_kind kind)
{
	if (kind == CN_FILE_STATE) {
		return header->mark <= CN_MARK_REBOOT && header->state.founders.n <= CN_VOTERS_MAX;
	}
	if (kind == CN_FILE_SEGMENT) {
		return header->segment.founders.n <= CN_VOTERS_MAX &&
		       header->segment.previous.index < INT64_MAX &&
		       header->segment.len % CN_FS_BLOCK == 0 &&
		       header->segment.len > CN_FS_BLOCK && header->segment.len <= UINT32_MAX;
	}
	return header->snapshot.voters.n <= CN_VOTERS_MAX &&
	       header->snapshot.point.index < INT64_MAX;
}

enum cn_header_check cn_format_check_header(
	const struct cn_file_header *header, enum cn_file_kind kind)
{
	const uint64_t checksum = header_checksum(header);

	if (memcmp(header->magic, magics[kind], sizeof header->magic) != 0) {
		return CN_HEADER_BAD;
	}
	if (header->checksum != checksum) {
		return header->checksum == __builtin_bswap64(checksum) ? CN_HEADER_UNSUPPORTED
								       : CN_HEADER_BAD;
	}
	if (header->version == 0 || header->version > CN_FORMAT_VERSION) {
		return CN_HEADER_UNSUPPORTED;
	}
	return fields_are_valid(header, kind) ? CN_HEADER_VALID : CN_HEADER_BAD;
}

uint64_t cn_format_file_key(uint64_t salt, uint64_t number)
{
	return XXH3_64bits_withSeed(&number, sizeof number, salt);
}

/* The key is added, since XXH3 with a seed derives a new secret for every long input. */
static uint64_t sector_checksum(const struct cn_sector *sector, uint64_t key)
{
	return cn_xxh3(&sector->position, sizeof *sector - sizeof sector->checksum, 0) + key;
}

void cn_format_batch(
	const void *entries, size_t len, uint32_t first, uint64_t key, struct cn_sector *ret)
{
	const uint16_t n_sectors = (uint16_t)(CN_BATCH_SPAN(len) / CN_SECTOR);
	const uint8_t *next = entries;

	cn_assert(len <= CN_STORE_BATCH_MAX);
	for (uint16_t i = 0; i < n_sectors; i++) {
		size_t part = len < CN_SECTOR_PAYLOAD ? len : CN_SECTOR_PAYLOAD;
		struct cn_sector *sector = &ret[i];

		/* For a length that it knows to be short gcc emits `rep movs`, which is slower. */
		__asm__("" : "+r"(part));
		sector->position = i;
		sector->n_sectors = n_sectors;
		sector->first = first;
		memcpy(sector->payload, next, part);
		if (part < CN_SECTOR_PAYLOAD) {
			memset(sector->payload + part, 0, CN_SECTOR_PAYLOAD - part);
		}
		sector->checksum = sector_checksum(sector, key + (uint64_t)i * CN_SECTOR);
		next += part;
		len -= part;
	}
}

void cn_format_add_key(struct cn_sector *batch, uint64_t key)
{
	for (struct cn_sector *sector = batch; sector < batch + batch->n_sectors; sector++) {
		sector->checksum += key;
	}
}

enum cn_sector_check cn_format_check_sector(
	const struct cn_sector *sector, uint64_t offset, uint64_t key, uint64_t old_key)
{
	static const struct cn_sector zero;
	const size_t span = (size_t)sector->n_sectors * CN_SECTOR;
	uint64_t written_under;

	if (span == 0) {
		return memcmp(sector, &zero, sizeof zero) == 0 ? CN_SECTOR_UNWRITTEN
							       : CN_SECTOR_BAD;
	}
	if (span % CN_FS_BLOCK != 0 || span > CN_BATCH_SPAN_MAX ||
		sector->position >= sector->n_sectors) {
		return CN_SECTOR_BAD;
	}
	written_under = sector->checksum - sector_checksum(sector, offset);
	if (written_under == key) {
		return CN_SECTOR_VALID;
	}
	return written_under == old_key ? CN_SECTOR_UNWRITTEN : CN_SECTOR_BAD;
}

uint64_t cn_format_chunk_checksum(const void *data, size_t len, uint64_t key)
{
	return cn_xxh3(data, len, 0) + key;
}
