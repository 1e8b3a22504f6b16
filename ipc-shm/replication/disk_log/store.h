/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directory of a durable replica: its identity, promise and mark, its log and its snapshot.
 * This is blocking code above fs.h. The simulator calls it directly, and libcoronet through
 * disk_thread.h. docs/reference/replica-directory.md has the format and the rules of recovery.
 */
#ifndef CN_STORE_H
#define CN_STORE_H

#include "ipc-shm/replication/disk_log/fs.h"
#include "ipc-shm/replication/disk_log/request.h"

#define CN_STORE_NAME_MAX    128u        /**< of a group [bytes] */
#define CN_STORE_SEGMENT_LEN (16u << 20) /**< the default [bytes] */

/** The file of an external snapshot: a header, and the end of its chunks [bytes]. */
#define CN_STORE_NOTE_LEN 528u

struct cn_store;

struct cn_store_options {
	const char *name;     /**< the group's; NULL: any, for a directory that has one */
	uint32_t replica;     /**< its id; 0: any */
	uint64_t random;      /**< tells a new directory's files from those of all others */
	uint32_t segment_len; /**< [bytes] a multiple of CN_FS_BLOCK, at least two; 0: default */
	bool no_sync;         /**< an append completes once it is written */
	bool read_only;       /**< only loads and reads; a mark is reported, but not stored */
	/**
	 * For a recovery: a damaged snapshot whose file has at most this length [bytes] is taken
	 * for an external one at the start of the log. 0: none is.
	 */
	uint64_t salvage_len;
	uint64_t first_number; /**< new files get no lower one */
	/** Optional. Called now and then by CN_STORE_LOAD, with the bytes checked and in all. */
	void (*progress)(void *context, uint64_t done, uint64_t total);
	void *context;
};

/**
 * Locks the directory and checks whose it is. It is quick, and writes nothing.
 *
 * @param fs   must outlive the store
 * @param text after a failure: the directory, the cause and the remedy
 * @return 0; -EWOULDBLOCK: in use; -ENOTEMPTY: it holds other files and no replica; -EEXIST:
 *   another group's or replica's; -EPROTONOSUPPORT: a later format; another -errno
 * @role any
 */
CN_MUST_CHECK int cn_store_open(struct cn_fs *fs, const struct cn_store_options *options,
	char text[CN_STORE_TEXT_MAX], struct cn_store **ret);

/** Executes a request, and fills in its completion. @role owner */
void cn_store_execute(struct cn_store *store, struct cn_store_request *request);

/** @return true if this request only copies a little to the page cache @role owner */
bool cn_store_is_quick(const struct cn_store *store, const struct cn_store_request *request);

/**
 * Does one step of the work that no request waits for: it prepares a trimmed segment for reuse,
 * deletes a file that was given up, or fills a part of the next segment with zeros. One other
 * thread may call this while requests are executed. Without it, the disk fills up.
 *
 * @return false if there was nothing to do
 * @role any
 */
bool cn_store_maintain(struct cn_store *store);

enum cn_store_urgency {
	CN_DUE_NEVER,     /**< cn_store_maintain() has no work */
	CN_DUE_WHEN_IDLE, /**< its next step can wait, and would delay appends */
	CN_DUE_NOW
};

/** @return when cn_store_maintain() is to be called; only a request brings it forward @role any */
enum cn_store_urgency cn_store_maintenance_due(const struct cn_store *store);

/** Syncs watermark and log, so that a reboot sets no mark. No request follows. @role owner */
void cn_store_finish(struct cn_store *store);

/** Unlocks and frees, and writes nothing: on its own, it equals a kill. Takes NULL. @role owner */
void cn_store_close(struct cn_store *store);

/** @return the name of the group; empty while it is unknown @role owner */
const char *cn_store_name(const struct cn_store *store);

/** @return what mends a failure with this errno; NULL if the disk is full or bad @role any */
const char *cn_store_remedy(int error);

/**
 * Does most of the computing for the next append, whose entries these are likely to be. The
 * submitter of requests may call it once during each append, also while another thread executes it.
 *
 * @param entries [len, 1 to CN_STORE_BATCH_MAX] whole and sealed; not kept
 * @return for `formatted` of the next append; NULL: no memory
 * @role any
 */
struct cn_formatted *cn_store_format_ahead(struct cn_store *store, const void *entries, size_t len);

#endif
