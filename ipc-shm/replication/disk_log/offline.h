/* SPDX-License-Identifier: BSD-3-Clause */
/* A stopped replica's directory, loaded in the caller's thread: for tools, and for replays. */
#ifndef CN_STORE_OFFLINE_H
#define CN_STORE_OFFLINE_H

#include "ipc-shm/replication/disk_log/store.h"

struct cn_offline {
	struct cn_fs *fs;
	struct cn_store *store;
	struct cn_store_found found;
	char text[CN_STORE_TEXT_MAX]; /**< of the last failure, or of the damage that was found */
	void *buf;                    /**< [CN_ENTRY_SIZE_MAX] */
	struct cn_store_request read; /**< the last one, into buf */
	size_t next;                  /**< offset of the entry after the one given out last */
};

/**
 * Opens and loads a directory. Damage is no failure: see ret->found.
 *
 * @param ret also after a failure, for its text and for cn_offline_close()
 * @return as cn_store_open(); -ENODATA: the directory is empty
 * @role any
 */
CN_MUST_CHECK int cn_offline_open(
	const char *path, const struct cn_store_options *options, struct cn_offline *ret);

/** Closes the directory; the text stays. @role owner */
void cn_offline_close(struct cn_offline *offline);

/** Executes a request. @return false, with the text, if it has failed @role owner */
CN_MUST_CHECK bool cn_offline_execute(struct cn_offline *offline, struct cn_store_request *request);

/**
 * Reads an entry; it is fastest if that is the one after the previous.
 *
 * @param index at most found.last.index
 * @return valid until the next call; NULL, with the text, if it is trimmed or damaged
 * @role owner
 */
const struct cn_entry *cn_offline_entry(struct cn_offline *offline, uint64_t index);

#endif
