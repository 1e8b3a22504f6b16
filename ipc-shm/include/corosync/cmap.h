/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration and statistics database of a node: typed values by dotted key, with iteration
 * and tracking. Library libcmap. Installed; names, values and layouts are those of Corosync 3.
 *
 * Every function returns CS_ERR_BAD_HANDLE for an invalid handle and CS_ERR_LIBRARY once the daemon
 * is gone. A handle may be used by several threads. Callbacks run inside cmap_dispatch() only and
 * may call everything.
 *
 * A child of fork() shares its parent's handles, and may use them after it or at the same time.
 * Iterators and events are shared; a tracker is known only where it was added or inherited.
 * Finalizing a handle disconnects it in every process. See coronet_libraries(7).
 */
#ifndef COROSYNC_CMAP_H_DEFINED
#define COROSYNC_CMAP_H_DEFINED

#include <corosync/corotypes.h>
#include <stddef.h>
#include <stdint.h>

/* Programs for Corosync expect it with this header. It needs libqb's, which others may lack. */
#if __has_include(<qb/qbhdb.h>)
#include <corosync/hdb.h>
#endif

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t cmap_handle_t;
typedef uint64_t cmap_iter_handle_t;
typedef uint64_t cmap_track_handle_t;

/** Length of a key [bytes]; allowed are letters, digits and . _ - / : */
#define CMAP_KEYNAME_MINLEN 3
#define CMAP_KEYNAME_MAXLEN 255

/** What is tracked: a mask of the first three; PREFIX: all keys that begin so. */
#define CMAP_TRACK_DELETE 1
#define CMAP_TRACK_MODIFY 2
#define CMAP_TRACK_ADD    4
#define CMAP_TRACK_PREFIX 8

/** Types of values. */
typedef enum {
	CMAP_VALUETYPE_INT8 = 1,
	CMAP_VALUETYPE_UINT8 = 2,
	CMAP_VALUETYPE_INT16 = 3,
	CMAP_VALUETYPE_UINT16 = 4,
	CMAP_VALUETYPE_INT32 = 5,
	CMAP_VALUETYPE_UINT32 = 6,
	CMAP_VALUETYPE_INT64 = 7,
	CMAP_VALUETYPE_UINT64 = 8,
	CMAP_VALUETYPE_FLOAT = 9,
	CMAP_VALUETYPE_DOUBLE = 10,
	CMAP_VALUETYPE_STRING = 11,
	CMAP_VALUETYPE_BINARY = 12
} cmap_value_types_t;

/** Maps. */
typedef enum {
	CMAP_MAP_DEFAULT = 0,
	CMAP_MAP_ICMAP = 0, /**< configuration and what the daemon publishes */
	CMAP_MAP_STATS = 1  /**< statistics, computed when they are read */
} cmap_map_t;

/** A value in a notification; len counts a string's NUL. type 0: there is none. */
struct cmap_notify_value {
	cmap_value_types_t type;
	size_t len;
	const void *data;
};

/**
 * A tracked key has changed.
 *
 * @param event     CMAP_TRACK_ADD, _DELETE or _MODIFY
 * @param key_name  valid during the call, as the values are
 * @param user_data as given to cmap_track_add()
 */
typedef void (*cmap_notify_fn_t)(cmap_handle_t cmap_handle, cmap_track_handle_t cmap_track_handle,
	int32_t event, const char *key_name, struct cmap_notify_value new_value,
	struct cmap_notify_value old_value, void *user_data);

/**
 * Connects to the daemon of this node.
 *
 * @return CS_OK; CS_ERR_LIBRARY: no daemon; CS_ERR_TRY_AGAIN: it is not ready yet; CS_ERR_ACCESS;
 *         CS_ERR_NOT_EXIST: there is no such map
 */
extern cs_error_t cmap_initialize(cmap_handle_t *handle);
extern cs_error_t cmap_initialize_map(cmap_handle_t *handle, cmap_map_t map);

/** Ends a handle, with its iterators and trackers. */
extern cs_error_t cmap_finalize(cmap_handle_t handle);

/** The descriptor that is readable while events wait. It stays the library's. */
extern cs_error_t cmap_fd_get(cmap_handle_t handle, int *fd);

/** Calls back for events. @return CS_OK; CS_ERR_TRY_AGAIN: none, with ONE_NONBLOCKING */
extern cs_error_t cmap_dispatch(cmap_handle_t handle, cs_dispatch_flags_t dispatch_types);

extern cs_error_t cmap_context_get(cmap_handle_t handle, const void **context);
extern cs_error_t cmap_context_set(cmap_handle_t handle, const void *context);

/**
 * Creates a key or changes its value and type.
 *
 * @return CS_OK; CS_ERR_INVALID_PARAM: a value that its type cannot have, or longer than 16384
 *         bytes; CS_ERR_ACCESS: a key that only the daemon sets; CS_ERR_NAME_TOO_LONG: a key whose
 *         name is too long, too short or has other characters; CS_ERR_NO_SPACE: all keys together
 *         take 128 MiB
 */
extern cs_error_t cmap_set(cmap_handle_t handle, const char *key_name, const void *value,
	size_t value_len, cmap_value_types_t type);

extern cs_error_t cmap_set_int8(cmap_handle_t handle, const char *key_name, int8_t value);
extern cs_error_t cmap_set_uint8(cmap_handle_t handle, const char *key_name, uint8_t value);
extern cs_error_t cmap_set_int16(cmap_handle_t handle, const char *key_name, int16_t value);
extern cs_error_t cmap_set_uint16(cmap_handle_t handle, const char *key_name, uint16_t value);
extern cs_error_t cmap_set_int32(cmap_handle_t handle, const char *key_name, int32_t value);
extern cs_error_t cmap_set_uint32(cmap_handle_t handle, const char *key_name, uint32_t value);
extern cs_error_t cmap_set_int64(cmap_handle_t handle, const char *key_name, int64_t value);
extern cs_error_t cmap_set_uint64(cmap_handle_t handle, const char *key_name, uint64_t value);
extern cs_error_t cmap_set_float(cmap_handle_t handle, const char *key_name, float value);
extern cs_error_t cmap_set_double(cmap_handle_t handle, const char *key_name, double value);
extern cs_error_t cmap_set_string(cmap_handle_t handle, const char *key_name, const char *value);

/** @return CS_OK; CS_ERR_NOT_EXIST; CS_ERR_ACCESS */
extern cs_error_t cmap_delete(cmap_handle_t handle, const char *key_name);

/**
 * Reads a value.
 *
 * @param value     room, or NULL
 * @param value_len bytes of room; set to the true length on success; may be NULL if value is
 * @param type      set to the type; may be NULL
 * @return CS_OK; CS_ERR_NOT_EXIST; CS_ERR_INVALID_PARAM: there is not enough room
 */
extern cs_error_t cmap_get(cmap_handle_t handle, const char *key_name, void *value,
	size_t *value_len, cmap_value_types_t *type);

/** @return as cmap_get(); CS_ERR_INVALID_PARAM: the key has another type */
extern cs_error_t cmap_get_int8(cmap_handle_t handle, const char *key_name, int8_t *i8);
extern cs_error_t cmap_get_uint8(cmap_handle_t handle, const char *key_name, uint8_t *u8);
extern cs_error_t cmap_get_int16(cmap_handle_t handle, const char *key_name, int16_t *i16);
extern cs_error_t cmap_get_uint16(cmap_handle_t handle, const char *key_name, uint16_t *u16);
extern cs_error_t cmap_get_int32(cmap_handle_t handle, const char *key_name, int32_t *i32);
extern cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key_name, uint32_t *u32);
extern cs_error_t cmap_get_int64(cmap_handle_t handle, const char *key_name, int64_t *i64);
extern cs_error_t cmap_get_uint64(cmap_handle_t handle, const char *key_name, uint64_t *u64);
extern cs_error_t cmap_get_float(cmap_handle_t handle, const char *key_name, float *flt);
extern cs_error_t cmap_get_double(cmap_handle_t handle, const char *key_name, double *dbl);
/** @param str set to a copy, to be freed by the caller */
extern cs_error_t cmap_get_string(cmap_handle_t handle, const char *key_name, char **str);

/** Add 1 to an integer, or subtract it. @return CS_OK; CS_ERR_NOT_EXIST; CS_ERR_INVALID_PARAM */
extern cs_error_t cmap_inc(cmap_handle_t handle, const char *key_name);
extern cs_error_t cmap_dec(cmap_handle_t handle, const char *key_name);

/** Begins an iteration over all keys with a prefix, in ascending order; NULL or "": all keys. */
extern cs_error_t cmap_iter_init(
	cmap_handle_t handle, const char *prefix, cmap_iter_handle_t *cmap_iter_handle);

/**
 * The next key. Keys that come and go meanwhile may be found or not.
 *
 * @param key_name  [CMAP_KEYNAME_MAXLEN + 1]
 * @param value_len set to the value's length; may be NULL, as type may
 * @return CS_OK; CS_ERR_NO_SECTIONS: that was all
 */
extern cs_error_t cmap_iter_next(cmap_handle_t handle, cmap_iter_handle_t cmap_iter_handle,
	char key_name[], size_t *value_len, cmap_value_types_t *type);

extern cs_error_t cmap_iter_finalize(cmap_handle_t handle, cmap_iter_handle_t cmap_iter_handle);

/**
 * Calls a function for changes of a key.
 *
 * @param key_name   need not exist; NULL with CMAP_TRACK_PREFIX: every key
 * @param track_type mask of CMAP_TRACK_*
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_NAME_TOO_LONG; CS_ERR_NOT_SUPPORTED: a statistic
 *         cannot be tracked so; CS_ERR_NO_RESOURCES: a handle has too many
 */
extern cs_error_t cmap_track_add(cmap_handle_t handle, const char *key_name, int32_t track_type,
	cmap_notify_fn_t notify_fn, void *user_data, cmap_track_handle_t *cmap_track_handle);

/** Ends it; waiting events are dropped. @return CS_OK; CS_ERR_BAD_HANDLE */
extern cs_error_t cmap_track_delete(cmap_handle_t handle, cmap_track_handle_t cmap_track_handle);

#ifdef __cplusplus
}
#endif

#endif
