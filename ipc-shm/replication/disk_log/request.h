/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a durable replica asks of its directory. Requests are executed and completed one at a time,
 * in the order of their submission. A request and its buffers belong to the store until then.
 * Whatever a request has changed is on the disk when it completes with CN_STORE_OK, except for
 * the chunks of an unfinished snapshot, and for appends if the store does not wait for the disk.
 * An append that names new voters is always synced, with the log before it.
 */
#ifndef CN_STORE_REQUEST_H
#define CN_STORE_REQUEST_H

#include "ipc-shm/replication/disk_log/entry.h"

#include <errno.h>

#define CN_STORE_BATCH_MAX  (1u << 20) /**< of one append [bytes] */
#define CN_STORE_CHUNK_MAX  65536u     /**< of a snapshot [bytes] */
#define CN_STORE_EPOCHS_MAX 64u        /**< epochs that loading reports */
#define CN_STORE_PAST_LEN   112u       /**< [bytes] */
#define CN_STORE_TEXT_MAX   320u       /**< of an explanation, with its NUL [bytes] */

/** Why a replica may have forgotten something. The numbers are stored. */
enum cn_store_mark {
	CN_MARK_NONE = 0,
	CN_MARK_EMPTY = 1,    /**< an empty directory in a known group; set by the protocol */
	CN_MARK_DAMAGE = 2,   /**< a bad checksum, or a missing, short or outdated file */
	CN_MARK_IO_ERROR = 3, /**< a read, write or sync has failed */
	CN_MARK_REBOOT = 4,   /**< appends were not synced, and the page cache was lost */
};

/** Bits: what is known to differ from the majority. The numbers are stored. */
enum cn_store_difference {
	CN_DIFFERS_STATE = 1,  /**< the stored state */
	CN_DIFFERS_REPLIES = 2 /**< the program's replies, which have not agreed since */
};

/** What a replica remembers besides its log. */
struct cn_store_state {
	uint64_t group[2];         /**< the group's random id; zero while there is none */
	uint64_t promise;          /**< the highest epoch promised */
	uint32_t replica;          /**< its id */
	uint32_t mark;             /**< enum cn_store_mark */
	struct cn_voters founders; /**< the voters until a snapshot or an entry names others */
	uint64_t committed;        /**< the log is committed at least up to this index */
	uint64_t differs;          /**< enum cn_store_difference */
	uint8_t past[CN_STORE_PAST_LEN]; /**< kept for consensus/past.c; the store ignores it */
};

/** The program keeps this state on disk itself; the snapshot has no chunks of it. */
#define CN_SNAPSHOT_EXTERNAL 1u
/** Sessions have begun. Unless it is external, the first chunks are their image. */
#define CN_SNAPSHOT_SERVICE 2u
/** The field of cn_snapshot_info.protocol with the length of that image [bytes]. */
#define CN_SNAPSHOT_IMAGE_LEN 1
/** The group has versions or identities. */
#define CN_SNAPSHOT_UPGRADED 4u
/** The field of cn_snapshot_info.protocol with the version of the service's logic. */
#define CN_SNAPSHOT_VERSION 2
/** In that field: a recovery has done without the snapshot that named the version. */
#define CN_SNAPSHOT_VERSION_LOST UINT64_MAX
/** The field with the chain of the last write that a service's apply() has got; 0: not known. */
#define CN_SNAPSHOT_LAST_CHAIN 3

/** What a snapshot is of. */
struct cn_snapshot_info {
	struct cn_log_point point; /**< the last entry in it */
	struct cn_voters voters;   /**< in force at that entry */
	uint64_t flags;            /**< CN_SNAPSHOT_* */
	uint64_t protocol[4];      /**< kept for the protocol; the store ignores it */
};

/** Where an epoch begins in the log. */
struct cn_epoch_start {
	uint64_t epoch;
	uint64_t index;
};

/** What loading has found. After damage it describes the part of the log before the damage. */
struct cn_store_found {
	bool empty; /**< nothing was ever stored here; all else is zero, except `first` */
	struct cn_store_state state; /**< with the mark, if loading has set one */
	bool damaged;                /**< the files have damage now, and `text` says where */
	bool flawed;      /**< read-only: the same, but no entry after the snapshot is affected */
	uint32_t version; /**< of the directory's format */
	bool has_snapshot;
	bool salvaged; /**< by the option `salvage_len`; `snapshot` has yet to be stored */
	struct cn_snapshot_info snapshot; /**< zero without one */
	uint64_t snapshot_len;            /**< of its file [bytes] */
	/** The capacity that was stored with the snapshot; or 0. */
	uint64_t snapshot_capacity;
	uint64_t first;                 /**< lowest index in the log; last.index + 1 if none */
	struct cn_log_point last;       /**< the last entry, or else the snapshot's point */
	uint64_t log_len;               /**< of the entries after the snapshot [bytes] */
	uint64_t padding;               /**< what their batches take beyond that [bytes] */
	struct cn_voters voters;        /**< the latest: an entry's, the snapshot's or founders */
	struct cn_voters voters_before; /**< if an entry named `voters`: the previous; else equal */
	/** The latest epochs that begin after the snapshot, oldest first. */
	struct cn_epoch_start epochs[CN_STORE_EPOCHS_MAX];
	uint32_t n_epochs;
	bool more_epochs; /**< earlier ones did not fit; CN_STORE_READ shows them */
};

enum cn_store_op {
	/**
	 * Checks snapshot and log, fills *found, and syncs a mark if something may be forgotten;
	 * `text` then says what. It comes first, and again after CN_STORE_FAILED. Damaged files
	 * stay until the log is next changed.
	 */
	CN_STORE_LOAD,
	/** Stores `state`. An empty directory needs this before any other change. */
	CN_STORE_STATE,
	/**
	 * Appends the sealed entries in data[len], behind the last. Sets `last` and `padding`.
	 * `is_chained` and `formatted` only save work.
	 */
	CN_STORE_APPEND,
	/** Removes the entries after `index`, which is not below the snapshot's. Sets `last`. */
	CN_STORE_TRUNCATE,
	/**
	 * Copies whole entries from `index` on to buf[cap], and sets `len`, and `last` to the last
	 * of them. It may stop early, but gives one if it fits; none behind the end of the log.
	 */
	CN_STORE_READ,
	/**
	 * Starts a snapshot of `snapshot`, own or received, and gives up an unfinished one. Deletes
	 * the spare segments if fewer than `keep` bytes are free. Stores `capacity` with it.
	 */
	CN_STORE_SNAPSHOT_BEGIN,
	/** Adds the chunk data[len], of 1 to CN_STORE_CHUNK_MAX bytes. */
	CN_STORE_SNAPSHOT_WRITE,
	/**
	 * Puts the snapshot in the place of the previous one, which is not later. The log stays if
	 * it has the snapshot's last entry, and is otherwise emptied to go on from there; so submit
	 * the append of that entry first. Sets `last`, and `len` to the file's length.
	 */
	CN_STORE_SNAPSHOT_COMMIT,
	/** Gives up an unfinished snapshot, if there is one. */
	CN_STORE_SNAPSHOT_ABORT,
	/**
	 * Copies the chunk at `cursor` (0: the first) of the snapshot of `index` to buf[cap], sets
	 * `len` (0: the end) and moves `cursor` on. cap is at least the longest chunk.
	 */
	CN_STORE_SNAPSHOT_READ,
	/**
	 * Frees segments that have only entries up to `index` and up to the snapshot's, but keeps
	 * at least `keep` bytes of such segments.
	 */
	CN_STORE_TRIM,
	/**
	 * Fails if a file or the directory was deleted, replaced or changed by somebody else;
	 * loading then tells whether anything is lost. Also syncs the watermark if the log has
	 * paused since the last check. Submit it about once a second.
	 */
	CN_STORE_CHECK,
};

enum cn_store_result {
	CN_STORE_OK,
	/**
	 * A shortage, which `error` names. Nothing has changed, but an unfinished snapshot is given
	 * up. As after a crash, loading may find the entries of such an append, until the next
	 * succeeds.
	 */
	CN_STORE_FULL,
	/** A read asked for entries that are trimmed, or for a snapshot that is replaced. */
	CN_STORE_GONE,
	/** It does not fit what is stored, such as an append behind one that met a full disk. */
	CN_STORE_REFUSED,
	/**
	 * An I/O error, or damage. The store has tried to sync a mark, and fails every request
	 * until CN_STORE_LOAD succeeds, which reports the mark. A shortage in a step that cannot be
	 * undone ends so too, but sets no mark.
	 */
	CN_STORE_FAILED,
};

struct cn_formatted; /* ahead.h */

/** A request, and then its completion. Each operation names the fields that it uses. */
struct cn_store_request {
	enum cn_store_op op;
	uint64_t tag; /**< the caller's */
	uint64_t index;
	uint64_t cursor;
	uint64_t committed; /**< APPEND, CHECK: replaces the state's, without a sync of its own */
	uint64_t keep;      /**< [bytes] */
	const void *data;   /**< aligned to 8 */
	void *buf;          /**< aligned to 8 */
	size_t cap;
	size_t len;
	union {
		struct cn_store_state state;
		struct cn_snapshot_info snapshot;
		struct cn_store_found *found;
	};
	/** The caller has made or checked each entry's chain, from `previous_chain` on. */
	bool is_chained;
	uint64_t previous_chain;
	struct cn_formatted *formatted; /**< the last result of cn_store_format_ahead(), or NULL */

	enum cn_store_result result;
	int error; /**< always set: the errno behind `text`, or 0 */
	struct cn_log_point last;
	uint64_t padding; /**< what the batch takes on disk beyond `len` [bytes] */
	/** Set by LOAD, CHECK: what the directory could take, its own files included [bytes]. */
	uint64_t capacity;
	uint64_t first;               /**< always set: the lowest index that the log has now */
	uint64_t disk_len;            /**< always set: of segments and snapshot [bytes] */
	char text[CN_STORE_TEXT_MAX]; /**< always set: empty, or file, offset and cause */
};

/** True if this errno harms no file and passes: space, descriptors or memory are short. */
static inline bool cn_store_is_shortage(int error)
{
	return error == ENOSPC || error == EDQUOT || error == EFBIG || error == EMFILE ||
	       error == ENFILE || error == ENOMEM;
}

#endif
