/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A number on stable storage: a file of the state directory that holds nothing else, in the host's
 * byte order, as Corosync keeps the ring number and the highest expected votes. A thread of its own
 * writes, syncs and renames, so that neither packets nor votes ever wait for a disk.
 */
#ifndef CN_NUMBER_STORE_H
#define CN_NUMBER_STORE_H

#include "rings/base/bits.h"

#include <stdint.h>

struct cn_number_store;

/**
 * Reads the number and starts the thread. A missing or short file counts as 0 and is created,
 * unless the disk is full, read-only or failing.
 *
 * @param dir       state directory; must exist
 * @param name      of the file in it
 * @param size      of the number in it [bytes]: 4 or 8
 * @param ret       the store
 * @param ret_value the number; 0: none yet
 * @return 0; -errno of making or reading the file
 * @role control
 */
CN_MUST_CHECK int cn_number_store_open(const char *dir, const char *name, uint32_t size,
	struct cn_number_store **ret, uint64_t *ret_value);

/**
 * Has the store's thread call fn after each successful write, before its result is known. Only
 * before the first cn_number_store_write().
 *
 * @param arg from malloc(); the store's now
 * @role control, at start
 */
void cn_number_store_after_write(struct cn_number_store *s, void (*fn)(void *arg), void *arg);

/** Waits up to 5 s for the write under way, ends the thread. NULL is fine. @role control */
void cn_number_store_close(struct cn_number_store *s);

/**
 * Writes a number, in place of one that is still waiting. Never blocks.
 *
 * @role control
 */
void cn_number_store_write(struct cn_number_store *s, uint64_t v);

/**
 * Writes a number and waits for the disk. Only before the first cn_number_store_write().
 *
 * @return 0; -errno
 * @role control, at start
 */
CN_MUST_CHECK int cn_number_store_write_now(struct cn_number_store *s, uint64_t v);

/** @return 0; -ENOSPC, -EDQUOT: the last write had to overwrite the file in place. @role control */
int cn_number_store_full(struct cn_number_store *s);

/** Readable when a write has ended. @return a descriptor, still the store's. @role control */
int cn_number_store_fd(const struct cn_number_store *s);

/**
 * Takes the result of the last write.
 *
 * @param ret_value the number of that write
 * @return 0; -EAGAIN: nothing new; other -errno: writing failed, it is not on disk
 * @role control
 */
CN_MUST_CHECK int cn_number_store_result(struct cn_number_store *s, uint64_t *ret_value);

#endif
