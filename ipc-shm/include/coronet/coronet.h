/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcoronet: what Coronet offers beyond Corosync's libraries. Link with -lcoronet. Errors are
 * those of corosync/corotypes.h.
 *
 * Groups are in coronet/group.h, which this header includes. The calls below change keys. Any
 * thread may make them at any time, and a child of fork() shares its parent's connections: see
 * coronet_libraries(7).
 */
#ifndef CORONET_H_DEFINED
#define CORONET_H_DEFINED

#include <coronet/client.h>
#include <coronet/group.h>
#include <coronet/node.h>
#include <coronet/replica.h>
#include <coronet/replica_replay.h>
#include <corosync/corotypes.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A connection to the daemon. */
typedef uint64_t coronet_handle_t;

/** A value of a key. */
struct coronet_value {
	uint32_t type;    /**< a cmap_value_types_t of corosync/cmap.h */
	size_t len;       /**< [bytes]; of a string with its NUL */
	const void *data; /**< [len] */
};

/**
 * Connects to the daemon.
 *
 * @param handle set on success; to be given to coronet_finalize()
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_LIBRARY: no daemon answers; CS_ERR_TRY_AGAIN: it is
 * not ready yet; CS_ERR_NO_MEMORY
 */
cs_error_t coronet_initialize(coronet_handle_t *handle);

/**
 * Hangs up. Calls in other threads return.
 *
 * @param handle connection
 * @return CS_OK; CS_ERR_BAD_HANDLE
 */
cs_error_t coronet_finalize(coronet_handle_t handle);

/**
 * Sets a key of the default map if it has the expected value, in one atomic step. For a key below
 * `shared.` it is atomic in the whole cluster: of two nodes that expect the same value one wins,
 * and the call returns when every later quorum includes a node that has it on disk. Other keys
 * belong to this node only.
 *
 * @param handle   connection
 * @param key      its name
 * @param expected the value that it must have now; NULL: it must not be there
 * @param desired  the value that it gets; NULL: it is deleted
 * @return CS_OK: done; CS_ERR_EXIST: it has another value; CS_ERR_NOT_EXIST: it is not there;
 *   CS_ERR_INVALID_PARAM: no such type, or a wrong length for it (at most 16,384 bytes);
 *   CS_ERR_NAME_TOO_LONG: not a valid name; CS_ERR_NO_SPACE: keys below `shared.` may hold 64 MiB,
 *   each of them 72 bytes besides its name and value; CS_ERR_ACCESS: a read-only key, a ring that
 *   does not confirm, or a member of the ring is not a Coronet node; CS_ERR_TRY_AGAIN: no ring now;
 *   CS_ERR_FAILED_OPERATION: it may be done or not (the ring broke meanwhile, or disks failed);
 *   CS_ERR_BAD_HANDLE; CS_ERR_LIBRARY: the daemon is gone
 */
cs_error_t coronet_compare_and_set(coronet_handle_t handle, const char *key,
	const struct coronet_value *expected, const struct coronet_value *desired);

#ifdef __cplusplus
}
#endif

#endif
