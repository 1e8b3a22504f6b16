/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles of the client libraries: a number that names an object, checked at every call. A handle
 * that was never given out, or whose object is gone, is detected. Any thread may call anything; an
 * object lives until the last one that uses it has put it back.
 *
 * The lower half of a handle is a place in the table, the upper half a random positive number.
 * A child of fork() gets a copy of the table. Only adding and freeing places takes a lock.
 */
#ifndef CN_HANDLE_H
#define CN_HANDLE_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** Pieces of a table; each is twice as large as the one before. */
#define CN_HANDLE_PIECES 20u
/** Places in the first piece. */
#define CN_HANDLE_FIRST 64u

struct cn_handle_slot;

/** A table. Treat the fields as private; make one with CN_HANDLE_TABLE(). It is never freed. */
struct cn_handle_table {
	void (*destroy)(void *obj);
	struct cn_handle_slot *pieces[CN_HANDLE_PIECES];
	struct cn_handle_slot *free;
	uint32_t n; /**< places used so far; atomic */
};

/** An empty table. fn frees an object, in the thread that puts it back last. */
#define CN_HANDLE_TABLE(fn)     \
	{                       \
		.destroy = (fn) \
	}

/**
 * Gives an object a handle.
 *
 * @param t   table
 * @param obj the table's on success
 * @param ret set to the handle, never 0
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_handle_add(struct cn_handle_table *t, void *obj, uint64_t *ret);

/**
 * Finds the object of a handle.
 *
 * @param t table
 * @param h handle, or any number
 * @return the object, valid until cn_handle_put(); NULL: there is no such handle
 * @role any
 */
void *cn_handle_get(struct cn_handle_table *t, uint64_t h);

/**
 * @param h a handle that is in use
 * @return its flag, which is atomic and the caller's to change; a new handle's may be set
 * @role any
 */
bool *cn_handle_flag(struct cn_handle_table *t, uint64_t h);

/**
 * Lists the handles whose flag is set. One that changes meanwhile may be listed or not.
 *
 * @param after the previous result; 0 at first
 * @return the next handle; 0: there is none
 * @role any
 */
uint64_t cn_handle_next_flagged(struct cn_handle_table *t, uint64_t after);

/**
 * Ends the use of an object.
 *
 * @param t table
 * @param h handle with which cn_handle_get() has found it; it may have been removed meanwhile
 * @return nothing
 * @role any
 */
void cn_handle_put(struct cn_handle_table *t, uint64_t h);

/**
 * Removes a handle: nobody finds it any longer. The last put frees the object.
 *
 * @param t table
 * @param h handle, or any number
 * @return 0; -EBADF: there is no such handle (any more)
 * @role any
 */
CN_MUST_CHECK int cn_handle_remove(struct cn_handle_table *t, uint64_t h);

#endif
