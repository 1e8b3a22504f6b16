/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the files of the store share. The state file names the segments and the snapshot that
 * count, so writing it is the one step that commits each change of the set of files.
 */
#ifndef CN_STORE_PARTS_H
#define CN_STORE_PARTS_H

#include "ipc-shm/replication/disk_log/ahead.h"
#include "ipc-shm/replication/disk_log/format.h"
#include "ipc-shm/replication/disk_log/reuse.h"

#include <stdatomic.h>

/** An append may wait for one write of zeros [bytes]. */
#define CN_ZEROS_PER_STEP (64u << 10)

/** How a step has ended. All but CN_IO_OK leave an explanation in the store's text. */
enum cn_io {
	CN_IO_OK,
	CN_IO_FULL,
	CN_IO_GONE,
	CN_IO_REFUSED,
	CN_IO_DAMAGE,      /**< a file is not as it was written */
	CN_IO_ERROR,       /**< a write or sync has failed, so nobody knows what is on the disk */
	CN_IO_UNAVAILABLE, /**< the store must be loaded again, but no harm to a file is known */
};

/** A segment has the entries from `first` up to the next segment's; later ones are void. */
struct cn_segment {
	uint64_t number;
	uint64_t first;
	uint64_t len;             /**< of the file [bytes] */
	struct cn_fs_stamp stamp; /**< as the store has left the file */
	uint64_t old_key;         /**< as in its header */
	/** Offset after its last batch, if it was made and ended since the last loading; else 0. */
	uint64_t clean_end;
};

/** A file that is open; `file` is negative if there is none. */
struct cn_open_file {
	int file;
	uint64_t key; /**< cn_format_file_key() */
	uint64_t number;
	char name[CN_FILE_NAME_MAX];
};

/** The batch that was read last. */
struct cn_log_batch {
	uint64_t segment; /**< by number; 0: there is no batch */
	uint64_t offset;
	uint64_t end;     /**< offset of the next one */
	uint64_t first;   /**< index */
	uint64_t last;    /**< index */
	size_t len;       /**< of its entries [bytes] */
	uint8_t *entries; /**< [CN_BATCH_SPAN_MAX] */
};

struct cn_log_reader {
	struct cn_open_file segment;
	uint64_t file_len;
	uint8_t *window; /**< [CN_BATCH_SPAN_MAX] a copy of a part of that segment */
	uint64_t window_offset;
	size_t window_len;
	struct cn_log_batch batch;
};

enum cn_spare { CN_SPARE_NONE, CN_SPARE_WANTED, CN_SPARE_READY };

/** What requests and maintenance share, and then what belongs to maintenance alone. */
struct cn_maintenance {
	/** Requests leave NONE and READY; maintenance leaves WANTED. */
	_Atomic enum cn_spare spare;
	atomic_bool has_trash;
	/* These three only time the work, so relaxed accesses suffice. */
	atomic_bool skips_zeros;       /**< by requests: the spare is only allocated */
	_Atomic uint32_t zeros_due;    /**< by requests: of the spare, by now [bytes] */
	_Atomic uint32_t spare_zeroed; /**< by maintenance [bytes] */
	struct cn_spares spares;
	int spare_file;
};

/** watermark.c */
struct cn_watermark {
	struct cn_watermark_record record; /**< the highest that is known; it outlasts a reload */
	bool is_written;                   /**< the file has that record */
	int file;                          /**< negative until it is written */
	_Atomic uint64_t *word; /**< with no_sync: `log_end` in shared memory; may be NULL */
};

/** check.c: what the last check has seen. */
struct cn_store_checked {
	uint64_t tail; /**< by number */
	uint64_t tail_end;
	size_t turn; /**< counts the segments that were checked */
};

struct cn_store {
	struct cn_fs *fs;
	struct cn_store_options options;
	char name[CN_STORE_NAME_MAX + 1];
	char text[CN_STORE_TEXT_MAX];
	int error; /**< the errno behind the text, or 0 */
	bool locked;
	bool loaded;              /**< and no request has failed since */
	bool damaged;             /**< the state file still names what loading has rejected */
	enum cn_store_mark owed;  /**< a mark that may not have reached the disk */
	uint64_t next_number;     /**< for a new file */
	struct cn_sector *output; /**< [CN_BATCH_SPAN_MAX] */

	struct cn_file_header state;        /**< as the state file has it */
	int state_file;                     /**< negative until it is written */
	struct cn_file_header last_written; /**< by this process; its number is 0 if none was */
	struct cn_fs_stamp state_stamp;
	bool has_state;
	bool has_bad_copy;
	unsigned weaker_copy; /**< of the two in that file; it is overwritten first */

	struct cn_segment *segments; /**< [n_segments] with ascending numbers and first indexes */
	size_t n_segments;
	size_t cap_segments;
	uint64_t segments_len;      /**< [bytes] */
	uint64_t unreadable_before; /**< index: a retained segment below it is damaged */
	struct cn_log_point last;
	struct cn_open_file tail; /**< the last segment, if batches may be added to it */
	uint64_t tail_end;        /**< offset of the next batch */
	bool tail_is_new;         /**< it was made since the last loading */
	size_t mean_span;         /**< of the latest batches [bytes] */
	struct cn_log_reader reader;

	struct cn_snapshot_info snapshot;
	struct cn_open_file snapshot_file; /**< open exactly if there is a valid snapshot */
	uint64_t snapshot_len;
	struct cn_fs_stamp snapshot_stamp;
	struct cn_snapshot_info next_snapshot;
	struct cn_open_file next_snapshot_file;
	uint64_t next_snapshot_len;

	struct cn_watermark watermark;
	struct cn_store_checked checked;
	struct cn_ahead ahead;
	struct cn_maintenance maintenance;
};

/** True if an append is only a copy to the page cache, which zeros cannot make faster. */
static inline bool cn_store_syncs_nothing(const struct cn_store *store)
{
	return store->options.no_sync || store->fs->is_memory;
}

/* files.c */

/** Sets the text to "DIRECTORY/FILE: ...", or "DIRECTORY: ...". @return io @role owner */
__attribute__((format(printf, 4, 5))) enum cn_io cn_store_say(
	struct cn_store *store, enum cn_io io, const char *file, const char *format, ...);
/** Sets the text to "...: cannot VERB: CAUSE", and the error to -rc. @return io @role owner */
enum cn_io cn_store_cannot(
	struct cn_store *store, enum cn_io io, const char *file, const char *verb, int rc);
/** Explains a failure to overwrite a file that counts. @return full or error @role owner */
enum cn_io cn_store_write_failed(struct cn_store *store, const char *file, uint64_t offset, int rc);
/** @return of an open file; zero after a failure, which no check accepts @role any */
struct cn_fs_stamp cn_store_stamp(const struct cn_store *store, int file);
/** @return true if a file has this name and this stamp @role any */
bool cn_store_has_stamp(
	const struct cn_store *store, const char *name, struct cn_fs_stamp expected);
/** Explains a failure to open or read a file. @return damage or unavailable @role owner */
enum cn_io cn_store_read_failed(struct cn_store *store, const char *file, uint64_t offset, int rc);
/** Explains a failure to write a file that does not count yet. @return its class @role owner */
enum cn_io cn_store_create_failed(struct cn_store *store, const char *file, int rc);
/** Opens a segment or snapshot in the place of *ret. @return 0 or -errno @role owner */
int cn_store_open_file(struct cn_store *store, enum cn_file_kind kind, uint64_t number,
	unsigned flags, struct cn_open_file *ret);
/** @role owner */
void cn_store_close_file(struct cn_store *store, struct cn_open_file *file);
/** Closes the files that requests use, and forgets log and snapshot. @role owner */
void cn_store_reset(struct cn_store *store);
/** @return the flags for opening a segment, besides those for writing @role owner */
unsigned cn_store_segment_flags(const struct cn_store *store);
/** Reads a header and checks that it is this file's. @return how it ended @role owner */
enum cn_io cn_store_read_header(struct cn_store *store, const struct cn_open_file *file,
	enum cn_file_kind kind, struct cn_file_header *ret);
/** @return a header for a new file, with the directory's identity @role owner */
struct cn_file_header cn_store_new_header(const struct cn_store *store, uint64_t number);

/* state_file.c */

/**
 * Reads the state and the watermark. If the state is missing or older than the other files,
 * salvages it from those and sets `damaged`. Writes nothing.
 *
 * @return as cn_store_open()
 * @role owner
 */
CN_MUST_CHECK int cn_store_read_state(struct cn_store *store);
/** Writes and syncs store->state. @return how it ended @role owner */
enum cn_io cn_store_write_state(struct cn_store *store);

/* load.c */

/** CN_STORE_LOAD. @return how it ended @role owner */
enum cn_io cn_store_load(struct cn_store *store, struct cn_store_found *found);

/* check.c */

/** CN_STORE_CHECK. @return how it ended @role owner */
enum cn_io cn_store_check(struct cn_store *store);

/* maintenance.c */

/** @return CN_ZEROS_PER_STEP zeros, aligned to a block @role any */
const void *cn_store_zeros(void);
/** Renames a file to trash, which maintenance deletes. @role any */
void cn_store_discard(struct cn_store *store, const char *name, uint64_t number);
/** Renames to trash the segments and snapshots that do not count. @role owner */
void cn_store_discard_unused(struct cn_store *store);
/** @return as `capacity` of a request @role owner */
uint64_t cn_store_capacity(struct cn_store *store);
/** Has a segment of zeros prepared, unless there is one. @role owner */
void cn_store_want_spare(struct cn_store *store);
/** Paces that work by the append of `span` bytes that was just made. @role owner */
void cn_store_pace_spare(struct cn_store *store, size_t span);
/** Gives that segment this name. @return false if it is not ready @role owner */
bool cn_store_take_spare(struct cn_store *store, const char *name);

#endif
