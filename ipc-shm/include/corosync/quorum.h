/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Does this partition of the cluster have a quorum, and who is in it? Library libquorum. Installed;
 * names, values and layouts are those of Corosync 3.
 *
 * Every function returns CS_ERR_BAD_HANDLE for an invalid handle and CS_ERR_LIBRARY once the daemon
 * is gone. A handle may be used by several threads. Callbacks run inside quorum_dispatch() only and
 * may call everything; what they are given lives for the call.
 *
 * A child of fork() shares its parent's handles, and may use them after it or at the same time.
 * Finalizing a handle disconnects it in every process. See coronet_libraries(7).
 */
#ifndef COROSYNC_QUORUM_H_DEFINED
#define COROSYNC_QUORUM_H_DEFINED

#include <corosync/corotypes.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t quorum_handle_t;

/** Forms of notifications. */
typedef enum {
	QUORUM_MODEL_V0 = 0, /**< quorum and members */
	QUORUM_MODEL_V1 = 1  /**< also who joined and who left; the whole ring id */
} quorum_model_t;

/** What quorum_initialize() reports. */
#define QUORUM_FREE 0 /* nobody counts votes: there is always a quorum */
#define QUORUM_SET  1 /* a provider of quorum is configured */

/** Names a configuration of the ring. */
struct quorum_ring_id {
	uint32_t nodeid; /**< representative */
	uint64_t seq;
};

/**
 * The quorum has changed, or the members have.
 *
 * @param quorate   1: there is a quorum
 * @param ring_seq  sequence number of the ring
 * @param view_list [view_list_entries] node ids of the members, ascending
 */
typedef void (*quorum_notification_fn_t)(quorum_handle_t handle, uint32_t quorate,
	uint64_t ring_seq, uint32_t view_list_entries, uint32_t *view_list);

/**
 * The same for model V1.
 *
 * @param member_list [member_list_entries] node ids, ascending
 */
typedef void (*quorum_v1_quorum_notification_fn_t)(quorum_handle_t handle, uint32_t quorate,
	struct quorum_ring_id ring_id, uint32_t member_list_entries, const uint32_t *member_list);

/**
 * Nodes have joined or left. It comes before the quorum notification of the same ring. A node that
 * went and came back in between is in both lists.
 */
typedef void (*quorum_v1_nodelist_notification_fn_t)(quorum_handle_t handle,
	struct quorum_ring_id ring_id, uint32_t member_list_entries, const uint32_t *member_list,
	uint32_t joined_list_entries, const uint32_t *joined_list, uint32_t left_list_entries,
	const uint32_t *left_list);

typedef struct {
	quorum_notification_fn_t quorum_notify_fn;
} quorum_callbacks_t;

/** What every model begins with. */
typedef struct {
	quorum_model_t model;
} quorum_model_data_t;

typedef struct {
	quorum_model_t model;
	quorum_notification_fn_t quorum_notify_fn;
} quorum_model_v0_data_t;

typedef struct {
	quorum_model_t model;
	quorum_v1_quorum_notification_fn_t quorum_notify_fn;
	quorum_v1_nodelist_notification_fn_t nodelist_notify_fn;
} quorum_model_v1_data_t;

/**
 * Connects to the daemon of this node, with notifications of model V0.
 *
 * @param callbacks   copied; may be NULL
 * @param quorum_type set to QUORUM_FREE or QUORUM_SET; may be NULL
 * @return CS_OK; CS_ERR_LIBRARY: no daemon; CS_ERR_TRY_AGAIN: it is not ready yet; CS_ERR_ACCESS
 */
cs_error_t quorum_initialize(
	quorum_handle_t *handle, quorum_callbacks_t *callbacks, uint32_t *quorum_type);

/**
 * Connects with notifications of any model.
 *
 * @param model_data quorum_model_v0_data_t or quorum_model_v1_data_t, copied; may be NULL
 * @param context    see quorum_context_get()
 * @return as quorum_initialize(); CS_ERR_INVALID_PARAM: there is no such model
 */
cs_error_t quorum_model_initialize(quorum_handle_t *handle, quorum_model_t model,
	quorum_model_data_t *model_data, uint32_t *quorum_type, void *context);

/** Disconnects. Events that have not been dispatched are lost. */
cs_error_t quorum_finalize(quorum_handle_t handle);

/** The descriptor that is readable exactly while there is something to dispatch. */
cs_error_t quorum_fd_get(quorum_handle_t handle, int *fd);

/**
 * Runs the callbacks of waiting events.
 *
 * @return CS_OK; CS_ERR_TRY_AGAIN: ONE_NONBLOCKING and nothing is there; CS_ERR_INVALID_PARAM: no
 *         such flags; CS_ERR_BAD_HANDLE: the handle was finalised meanwhile
 */
cs_error_t quorum_dispatch(quorum_handle_t handle, cs_dispatch_flags_t dispatch_types);

/** @param quorate set to 1: there is a quorum; 0 */
cs_error_t quorum_getquorate(quorum_handle_t handle, int *quorate);

/**
 * Asks for notifications.
 *
 * @param flags CS_TRACK_CURRENT: the current state once; CS_TRACK_CHANGES: that and each change;
 *              CS_TRACK_CHANGES_ONLY: each change
 * @return CS_OK; CS_ERR_EXIST: changes are tracked already
 */
cs_error_t quorum_trackstart(quorum_handle_t handle, unsigned int flags);

/** No more notifications. @return CS_OK, also if there were none */
cs_error_t quorum_trackstop(quorum_handle_t handle);

/** A pointer of the application's that goes with the handle. */
cs_error_t quorum_context_set(quorum_handle_t handle, const void *context);
cs_error_t quorum_context_get(quorum_handle_t handle, const void **context);

#ifdef __cplusplus
}
#endif

#endif
