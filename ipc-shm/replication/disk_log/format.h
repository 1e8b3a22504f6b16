/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bytes and names of a replica's files, without any I/O. Whoever changes a layout raises
 * CN_FORMAT_VERSION, keeps reading the old ones, and updates docs/reference/replica-directory.md.
 */
#ifndef CN_STORE_FORMAT_H
#define CN_STORE_FORMAT_H

#include "ipc-shm/replication/disk_log/store.h"

#define CN_FORMAT_UPGRADES 3u /**< the first version that may hold a CN_ENTRY_UPGRADE */
#define CN_FORMAT_VERSION  3u /**< of every directory that is opened for writing */

#define CN_SECTOR        512u /**< [bytes] what a disk writes whole or not at all */
#define CN_FILE_NAME_MAX 32u

#define CN_STATE_FILE     "replica.state"
#define CN_NEW_STATE_FILE "replica.state.new"
#define CN_WATERMARK_FILE "replica.watermark"
#define CN_SPARE_FILE     "segment.spare"

enum cn_file_kind {
	CN_FILE_STATE,
	CN_FILE_SEGMENT,
	CN_FILE_SNAPSHOT,
	CN_FILE_SPARE,   /**< a trimmed segment that waits to be overwritten */
	CN_FILE_TRASH,   /**< given up, and waiting to be deleted */
	CN_FILE_IGNORED, /**< holds nothing of a replica by itself */
	CN_FILE_FOREIGN,
};

/** The first sector of every file. Its first three fields stay in all later versions. */
struct cn_file_header {
	char magic[8];
	uint64_t checksum; /**< of the rest of the sector */
	uint64_t version;
	uint64_t salt;   /**< the directory's random number */
	uint64_t number; /**< in the file's name; in the state file: how often it was written */
	char name[CN_STORE_NAME_MAX]; /**< of the group, padded with NULs */
	uint64_t group[2];
	uint32_t replica;
	uint32_t mark; /**< state file only */
	uint64_t promise;
	union {
		struct {
			struct cn_voters founders;
			uint64_t first_segment; /**< by number; 0: there is none */
			uint64_t last_segment;
			uint64_t snapshot;
			uint64_t boot[2]; /**< during which appends may be unsynced; else zero */
			uint64_t committed;
			uint64_t differs;
			uint8_t past[CN_STORE_PAST_LEN];
		} state;
		struct {
			struct cn_voters founders;
			struct cn_log_point previous; /**< the entry before its first */
			uint64_t previous_segment;    /**< which has that entry; 0: none */
			uint64_t len;                 /**< of the file [bytes] */
			uint64_t old_key;             /**< of what the file held before; 0: zeros */
		} segment;
		struct {
			struct cn_snapshot_info snapshot;
			/** The directory's capacity when the snapshot began; 0: not known. */
			uint64_t capacity;
		};
		uint8_t room[312];
	};
};
_Static_assert(sizeof(struct cn_file_header) == CN_SECTOR, "layout on disk");

/** A sector of a segment. A batch is a whole number of blocks of them. */
struct cn_sector {
	uint64_t checksum;  /**< of the rest, the salt, the segment's number and the offset */
	uint16_t position;  /**< in its batch */
	uint16_t n_sectors; /**< of its batch; never 0 */
	uint32_t first;     /**< its batch's first index, less the segment's */
	uint8_t payload[CN_SECTOR - 16];
};
_Static_assert(sizeof(struct cn_sector) == CN_SECTOR, "layout on disk");

#define CN_SECTOR_PAYLOAD (CN_SECTOR - 16)
/** Room that a batch of len bytes of entries takes in a segment [bytes]. */
#define CN_BATCH_SPAN(len) \
	(((len) + 8 * CN_SECTOR_PAYLOAD - 1) / (8 * CN_SECTOR_PAYLOAD) * CN_FS_BLOCK)
#define CN_BATCH_SPAN_MAX CN_BATCH_SPAN((size_t)CN_STORE_BATCH_MAX)

/** Precedes each chunk of a snapshot. One of length 0 ends the file. */
struct cn_chunk_header {
	uint64_t checksum; /**< of the chunk, the salt, the snapshot's number and the offset */
	uint64_t len;
};

/** The watermark file: how far the other files had got at least. */
struct cn_watermark_record {
	uint64_t checksum;     /**< of the rest and the salt */
	uint64_t state_number; /**< how often the state file was written */
	uint64_t log_end;      /**< the last segment's number << 32 | the number of entries in it */
	uint64_t committed;    /**< as in the state of that number, but later */
};
_Static_assert(sizeof(struct cn_watermark_record) == 32, "layout on disk");

enum cn_header_check { CN_HEADER_VALID, CN_HEADER_BAD, CN_HEADER_UNSUPPORTED };
enum cn_sector_check { CN_SECTOR_VALID, CN_SECTOR_UNWRITTEN, CN_SECTOR_BAD };

/** The name of a segment, a snapshot, a spare or trash. @role any */
void cn_format_name(enum cn_file_kind kind, uint64_t number, char ret[CN_FILE_NAME_MAX]);

/** @return what a name stands for; *ret_number is 0 if it has none @role any */
enum cn_file_kind cn_format_parse_name(const char *name, uint64_t *ret_number);

/** Sets magic and checksum. @role any */
void cn_format_seal_header(struct cn_file_header *header, enum cn_file_kind kind);

/** @return unsupported for a later version or the other byte order @role any */
enum cn_header_check cn_format_check_header(
	const struct cn_file_header *header, enum cn_file_kind kind);

/**
 * Binds checksums to one file.
 *
 * @return with an offset added, the `key` of the calls below
 * @role any
 */
uint64_t cn_format_file_key(uint64_t salt, uint64_t number);

/** Spreads entries[len] over CN_BATCH_SPAN(len) bytes of sectors. @role any */
void cn_format_batch(
	const void *entries, size_t len, uint32_t first, uint64_t key, struct cn_sector *ret);

/** Gives its key to a batch that was formatted with the key 0. @role any */
void cn_format_add_key(struct cn_sector *batch, uint64_t key);

/**
 * @param key     the file's, without the offset
 * @param old_key as in the file's header
 * @return whether it was written to this place; zeros and old contents count as unwritten
 * @role any
 */
enum cn_sector_check cn_format_check_sector(
	const struct cn_sector *sector, uint64_t offset, uint64_t key, uint64_t old_key);

/** @return the checksum for a chunk's header @role any */
uint64_t cn_format_chunk_checksum(const void *data, size_t len, uint64_t key);

#endif
