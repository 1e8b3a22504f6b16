/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file of replicated keys in the state directory. A thread of its own writes and syncs. The
 * control thread hands it bytes with a number, and asks which numbers are done. What is handed
 * over while the disk is busy is written in one piece.
 */
#ifndef CN_KEYS_STORE_H
#define CN_KEYS_STORE_H

#include "rings/base/bits.h"

#include <stddef.h>
#include <stdint.h>

struct cn_keys_store;

/**
 * Reads the file and starts the thread.
 *
 * @param dir      state directory; must exist
 * @param node     own node id, part of the file's name
 * @param ret      the store
 * @param ret_data the file's content, to be freed; NULL: there is none
 * @param ret_len  its length [bytes]
 * @return 0; -errno; *ret untouched
 * @role control, at start
 */
CN_MUST_CHECK int cn_keys_store_open(const char *dir, uint32_t node, struct cn_keys_store **ret,
	uint8_t **ret_data, size_t *ret_len);

/** Waits up to 10 s for what is there, ends the thread. NULL is fine. @role control, at the end */
void cn_keys_store_close(struct cn_keys_store *s);

/**
 * Appends bytes to the file; copied. Never blocks.
 *
 * @param ticket a number higher than all before
 * @return 0; -ENOMEM: not taken, cn_keys_store_replace() must come before the next
 * @role control
 */
CN_MUST_CHECK int cn_keys_store_append(
	struct cn_keys_store *s, const void *data, size_t len, uint64_t ticket);

/**
 * Replaces the whole file, and drops all writes that wait. Never blocks.
 *
 * @param data   [len] from malloc(); the store's now
 * @param ticket as above
 * @return nothing
 * @role control
 */
void cn_keys_store_replace(struct cn_keys_store *s, uint8_t *data, size_t len, uint64_t ticket);

/**
 * @param ret_ticket the highest that has been written, or has failed
 * @return 0: all up to it is on disk; -errno of the last write: the file must be replaced
 * @role control
 */
CN_MUST_CHECK int cn_keys_store_done(struct cn_keys_store *s, uint64_t *ret_ticket);

/** @return an eventfd, still the store's, that is written after each write. @role control */
int cn_keys_store_fd(const struct cn_keys_store *s);

#endif
