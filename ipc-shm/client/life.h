/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the handles of all client libraries have in common: a connection, the application's context,
 * a descriptor, a dispatch, an end. Each library's object begins with a struct cn_life, and its
 * public functions for these call the functions here.
 */
#ifndef CN_LIFE_H
#define CN_LIFE_H

#include "ipc-shm/client/conn.h"
#include "ipc-shm/client/dispatch.h"
#include "ipc-shm/client/handle.h"

#include <string.h>

/** Makes a function of a library visible; the version script has the last word. */
#define CN_PUBLIC __attribute__((visibility("default")))

/** The first member of what is behind a handle. */
struct cn_life {
	struct cn_conn *conn;
	struct cn_handle_table *table;
	uint64_t handle;
	const void *context; /**< the application's; atomic */
};

/** Marks a variable that holds the result of cn_handle_get(): the end of its scope puts it. */
#define CN_LIFE_HELD CN_CLEANUP(cn_life_put)

/** Puts the object, if any, that a CN_LIFE_HELD variable points at. @role any */
static inline void cn_life_put(const void *variable)
{
	const struct cn_life *life;

	memcpy(&life, variable, sizeof life); /* it points at some library's struct */
	if (life != NULL) {
		cn_handle_put(life->table, life->handle);
	}
}

/**
 * Gives a connected object its handle. Destroys the object on any failure.
 *
 * @param t    the library's handles
 * @param life of the object
 * @param err  the result of connecting it
 * @return CS_OK: the object is the table's, and *ret its handle; err; CS_ERR_NO_MEMORY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_begin(
	struct cn_handle_table *t, struct cn_life *life, cs_error_t err, uint64_t *ret);

/**
 * Makes a request with body[len], and waits for an answer of ret_len bytes; ret may be NULL.
 *
 * @return as cn_conn_call(); CS_ERR_LIBRARY: the answer has another length
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_call(const struct cn_life *life, uint16_t type, const void *body,
	uint32_t len, void *ret, uint32_t ret_len);

/**
 * Ends a handle: nobody finds it any longer, threads that wait in it return, and the last of them
 * frees the object.
 *
 * @param t      the library's handles
 * @param handle handle, or any number
 * @return CS_OK, CS_ERR_BAD_HANDLE
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_end(struct cn_handle_table *t, uint64_t handle);

/**
 * The descriptor that is readable exactly while events wait.
 *
 * @param t      the library's handles
 * @param handle handle, or any number
 * @param fd     set to the descriptor, still the connection's
 * @return CS_OK, CS_ERR_BAD_HANDLE; CS_ERR_INVALID_PARAM: fd is NULL
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_fd(struct cn_handle_table *t, uint64_t handle, int *fd);

/**
 * The pointer that the application has set last.
 *
 * @param t      the library's handles
 * @param handle handle, or any number
 * @param ret    a `void *` or `const void *`, which is set to the context
 * @return CS_OK, CS_ERR_BAD_HANDLE; CS_ERR_INVALID_PARAM: ret is NULL
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_context_get(struct cn_handle_table *t, uint64_t handle, void *ret);

/**
 * Remembers a pointer for the application.
 *
 * @param t       the library's handles
 * @param handle  handle, or any number
 * @param context any pointer
 * @return CS_OK, CS_ERR_BAD_HANDLE
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_context_set(
	struct cn_handle_table *t, uint64_t handle, const void *context);

/**
 * Dispatches.
 *
 * @param t      the library's handles
 * @param handle handle, or any number
 * @param flags  how long
 * @param fn     handles the events; called with the object
 * @return CS_ERR_BAD_HANDLE, or as cn_dispatch()
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_life_dispatch(
	struct cn_handle_table *t, uint64_t handle, cs_dispatch_flags_t flags, cn_dispatch_fn fn);

/** A table's destructor for objects that own nothing but their connection. @role any */
void cn_life_free(void *obj);

#endif
