/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Closed process groups: processes on several nodes join a named group, send messages to it, and
 * all see the same messages and the same changes of membership in the same order. Library libcpg.
 * Installed; names, values and layouts are those of Corosync 3.
 *
 * Every function returns CS_ERR_BAD_HANDLE for an invalid handle, CS_ERR_LIBRARY once the daemon is
 * gone, and CS_ERR_TRY_AGAIN if the same call may succeed later. A handle may be used by several
 * threads; while a call waits for the ring, their requests wait too. Callbacks run inside
 * cpg_dispatch() only and may call everything.
 *
 * A child of fork() shares its parent's handles, and may use them after it or at the same time.
 * Membership, iterations and events are shared; the member keeps the pid that joined. Finalizing a
 * handle disconnects it in every process. See coronet_libraries(7).
 */
#ifndef COROSYNC_CPG_H_DEFINED
#define COROSYNC_CPG_H_DEFINED

#include <corosync/corotypes.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/uio.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t cpg_handle_t;           /**< a connection to the daemon */
typedef uint64_t cpg_iteration_handle_t; /**< a snapshot of groups */

/** Order in which a message is delivered. All but SAFE are delivered in agreed order. */
typedef enum {
	CPG_TYPE_UNORDERED = 0,
	CPG_TYPE_FIFO = 1,
	CPG_TYPE_AGREED = 2,
	CPG_TYPE_SAFE = 3 /**< delivered only once every member of the configuration has it */
} cpg_guarantee_t;

/** See cpg_flow_control_state_get(). */
typedef enum {
	CPG_FLOW_CONTROL_DISABLED = 0,
	CPG_FLOW_CONTROL_ENABLED = 1
} cpg_flow_control_state_t;

/** Why a process is in a list of a configuration change. */
typedef enum {
	CPG_REASON_UNDEFINED = 0,
	CPG_REASON_JOIN = 1,
	CPG_REASON_LEAVE = 2,
	CPG_REASON_NODEDOWN = 3,
	CPG_REASON_NODEUP = 4,
	CPG_REASON_PROCDOWN = 5
} cpg_reason_t;

/** What an iteration yields. */
typedef enum {
	CPG_ITERATION_NAME_ONLY = 1, /**< each group once */
	CPG_ITERATION_ONE_GROUP = 2, /**< the processes of one group */
	CPG_ITERATION_ALL = 3,       /**< all processes of all groups */
} cpg_iteration_type_t;

/** Versions of what cpg_model_initialize() takes. */
typedef enum {
	CPG_MODEL_V1 = 1,
} cpg_model_t;

/** A process in a group. */
struct cpg_address {
	uint32_t nodeid;
	uint32_t pid;
	uint32_t reason; /**< cpg_reason_t; 0 in lists of members */
};

#define CPG_MAX_NAME_LENGTH 128 /**< of a group [bytes] */

/** A name is length bytes, whatever they are; a zero at the end counts if length counts it. */
struct cpg_name {
	uint32_t length;
	char value[CPG_MAX_NAME_LENGTH];
};

#define CPG_MEMBERS_MAX 128 /**< most that cpg_membership_get() gives */

/** An entry of a snapshot; with CPG_ITERATION_NAME_ONLY both numbers are 0. */
struct cpg_iteration_description_t {
	struct cpg_name group;
	uint32_t nodeid;
	uint32_t pid;
};

/** Identity of a ring. */
struct cpg_ring_id {
	uint32_t nodeid; /**< its representative */
	uint64_t seq;
};

/**
 * A message has been delivered.
 *
 * @param msg [msg_len bytes] lives for the call; may be written to
 */
typedef void (*cpg_deliver_fn_t)(cpg_handle_t handle, const struct cpg_name *group_name,
	uint32_t nodeid, uint32_t pid, void *msg, size_t msg_len);

/**
 * A group has changed. Members are those after the change, ascending by node and process; all lists
 * live for the call.
 */
typedef void (*cpg_confchg_fn_t)(cpg_handle_t handle, const struct cpg_name *group_name,
	const struct cpg_address *member_list, size_t member_list_entries,
	const struct cpg_address *left_list, size_t left_list_entries,
	const struct cpg_address *joined_list, size_t joined_list_entries);

/** The ring has changed. Nodes ascend; the list lives for the call. */
typedef void (*cpg_totem_confchg_fn_t)(cpg_handle_t handle, struct cpg_ring_id ring_id,
	uint32_t member_list_entries, const uint32_t *member_list);

/** What cpg_initialize() takes. */
typedef struct {
	cpg_deliver_fn_t cpg_deliver_fn;
	cpg_confchg_fn_t cpg_confchg_fn;
} cpg_callbacks_t;

/** The beginning of every model's struct. */
typedef struct {
	cpg_model_t model;
} cpg_model_data_t;

/** Flag: the totem callback is called once after the first configuration change of a join, too. */
#define CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF 0x01

/** Callbacks and flags of CPG_MODEL_V1. */
typedef struct {
	cpg_model_t model;
	cpg_deliver_fn_t cpg_deliver_fn;
	cpg_confchg_fn_t cpg_confchg_fn;
	cpg_totem_confchg_fn_t cpg_totem_confchg_fn;
	unsigned int flags;
} cpg_model_v1_data_t;

/** Connects. Callbacks are copied and may be NULL. @return CS_ERR_ACCESS: not for this user */
cs_error_t cpg_initialize(cpg_handle_t *handle, cpg_callbacks_t *callbacks);

/** The same with a cpg_model_v1_data_t. @return CS_ERR_INVALID_PARAM: no such model or flag */
cs_error_t cpg_model_initialize(
	cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *model_data, void *context);

/** Frees the handle, whatever the result. The daemon sends what it has accepted, then the leave. */
cs_error_t cpg_finalize(cpg_handle_t handle);

/**
 * A descriptor to wait on: readable exactly while events wait, hung up once the daemon is gone. The
 * library's own; not to be read or closed.
 */
cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd);

/** Longest message that travels in one piece [bytes]. */
cs_error_t cpg_max_atomic_msgsize_get(cpg_handle_t handle, uint32_t *size);

/** Gives back and keeps a pointer of the program's; the library does not follow it. */
cs_error_t cpg_context_get(cpg_handle_t handle, void **context);
cs_error_t cpg_context_set(cpg_handle_t handle, void *context);

/** Calls back for events. @return CS_ERR_TRY_AGAIN: none, with CS_DISPATCH_ONE_NONBLOCKING */
cs_error_t cpg_dispatch(cpg_handle_t handle, cs_dispatch_flags_t dispatch_types);

/**
 * Starts to join; done with the configuration change that has this process in its joined list.
 *
 * @return CS_ERR_EXIST: the handle has a group, or the process is in this one;
 *         CS_ERR_NAME_TOO_LONG; CS_ERR_NO_RESOURCES: this node has too many members of groups
 */
cs_error_t cpg_join(cpg_handle_t handle, const struct cpg_name *group);

/**
 * Starts to leave the handle's group; done with the configuration change that has this process in
 * its left list. Waits for the ring if the join is not done yet.
 *
 * @return CS_ERR_NOT_EXIST: it has no group, or is leaving already
 */
cs_error_t cpg_leave(cpg_handle_t handle, const struct cpg_name *group);

/**
 * Sends to the joined group, the sender included. A message longer than
 * cpg_max_atomic_msgsize_get() goes in parts, and the call waits for the ring to order the last.
 * A member that reads slowly sets the pace of the group's senders, who then get CS_ERR_TRY_AGAIN.
 *
 * @param iovec [iov_len] any number of pieces of any length, copied
 * @return CS_OK: accepted; it is delivered unless this node dies or cuts the handle off;
 *         CS_ERR_NOT_EXIST: no group; CS_ERR_INTERRUPT: the group changed between two parts, and no
 *         member on a Coronet node gets the message
 */
cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
	const struct iovec *iovec, unsigned int iov_len);

/**
 * Members of a group as this node knows them; none if there is no such group.
 *
 * @param member_list         [CPG_MEMBERS_MAX] filled
 * @param member_list_entries set to how many
 * @return CS_ERR_TOO_BIG: the list has only the first; cpg_iteration_initialize() gives all
 */
cs_error_t cpg_membership_get(cpg_handle_t handle, struct cpg_name *groupName,
	struct cpg_address *member_list, int *member_list_entries);

/**
 * Own node id. The daemon's poll thread answers in every state of the ring, so this shows that it
 * lives; on a handle that is full of messages which cannot be sent, at least 250 times.
 */
cs_error_t cpg_local_get(cpg_handle_t handle, unsigned int *local_nodeid);

/** Always CPG_FLOW_CONTROL_DISABLED, as with Corosync: a sender learns it by CS_ERR_TRY_AGAIN. */
cs_error_t cpg_flow_control_state_get(
	cpg_handle_t handle, cpg_flow_control_state_t *flow_control_enabled);

/** A buffer of size bytes for cpg_zcb_mcast_joined(); it ends with the handle at the latest. */
cs_error_t cpg_zcb_alloc(cpg_handle_t handle, size_t size, void **buffer);

/** Frees such a buffer. @return CS_ERR_INVALID_PARAM: it is none of this handle */
cs_error_t cpg_zcb_free(cpg_handle_t handle, void *buffer);

/**
 * As cpg_mcast_joined(), with the same one copy. The message follows all that this process has
 * sent, and precedes all that any client of this node sends after the call.
 *
 * @return CS_ERR_TOO_BIG: above 1 MiB
 */
cs_error_t cpg_zcb_mcast_joined(
	cpg_handle_t handle, cpg_guarantee_t guarantee, void *msg, size_t msg_len);

/** Takes a snapshot of groups and processes. group: for CPG_ITERATION_ONE_GROUP, else NULL. */
cs_error_t cpg_iteration_initialize(cpg_handle_t handle, cpg_iteration_type_t iteration_type,
	const struct cpg_name *group, cpg_iteration_handle_t *cpg_iteration_handle);

/** The next entry; CS_ERR_NO_SECTIONS after the last. */
cs_error_t cpg_iteration_next(
	cpg_iteration_handle_t handle, struct cpg_iteration_description_t *description);

/** Frees a snapshot; cpg_finalize() frees those that are left. */
cs_error_t cpg_iteration_finalize(cpg_iteration_handle_t handle);

#ifdef __cplusplus
}
#endif

#endif
