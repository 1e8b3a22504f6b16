/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votes of the nodes, and the quorum device. Library libvotequorum; it needs
 * quorum.provider = corosync_votequorum. Installed; names, values and layouts are those of
 * Corosync 3.
 *
 * Every function returns CS_ERR_BAD_HANDLE for an invalid handle and CS_ERR_LIBRARY once the daemon
 * is gone. A handle may be used by several threads. Callbacks run inside votequorum_dispatch() only
 * and may call everything; what they are given lives for the call.
 *
 * A child of fork() shares its parent's handles, and may use them after it or at the same time.
 * Finalizing a handle disconnects it in every process. See coronet_libraries(7).
 */
#ifndef COROSYNC_VOTEQUORUM_H_DEFINED
#define COROSYNC_VOTEQUORUM_H_DEFINED

#include <corosync/corotypes.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t votequorum_handle_t;

/** Flags of struct votequorum_info: what is configured, and the state of the node's device. */
#define VOTEQUORUM_INFO_TWONODE                1
#define VOTEQUORUM_INFO_QUORATE                2
#define VOTEQUORUM_INFO_WAIT_FOR_ALL           4
#define VOTEQUORUM_INFO_LAST_MAN_STANDING      8
#define VOTEQUORUM_INFO_AUTO_TIE_BREAKER       16
#define VOTEQUORUM_INFO_ALLOW_DOWNSCALE        32
#define VOTEQUORUM_INFO_QDEVICE_REGISTERED     64
#define VOTEQUORUM_INFO_QDEVICE_ALIVE          128
#define VOTEQUORUM_INFO_QDEVICE_CAST_VOTE      256
#define VOTEQUORUM_INFO_QDEVICE_MASTER_WINS    512
#define VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO 1024

/** Node id of the quorum device in lists. */
#define VOTEQUORUM_QDEVICE_NODEID 0
/** Room for a device's name, its NUL included [bytes]. */
#define VOTEQUORUM_QDEVICE_MAX_NAME_LEN 255
/** Longest extra information of a node [bytes]. */
#define VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE 4096
/** Silence after which a device's vote is lost, and the same while nodes come and go [ms]. */
#define VOTEQUORUM_QDEVICE_DEFAULT_TIMEOUT      10000
#define VOTEQUORUM_QDEVICE_DEFAULT_SYNC_TIMEOUT 30000

/** State of a node. */
#define VOTEQUORUM_NODESTATE_MEMBER  1
#define VOTEQUORUM_NODESTATE_DEAD    2
#define VOTEQUORUM_NODESTATE_LEAVING 3

/** What is known of a node. */
struct votequorum_info {
	unsigned int node_id;
	unsigned int node_state; /**< VOTEQUORUM_NODESTATE_* */
	unsigned int node_votes;
	unsigned int node_expected_votes;
	unsigned int highest_expected; /**< of all members */
	unsigned int total_votes;      /**< of all members */
	unsigned int quorum;           /**< votes that are needed */
	unsigned int flags;            /**< VOTEQUORUM_INFO_* */
	unsigned int qdevice_votes;
	char qdevice_name[VOTEQUORUM_QDEVICE_MAX_NAME_LEN]; /**< empty: none is known */
};

/** A node in a notification. */
typedef struct {
	uint32_t nodeid; /**< VOTEQUORUM_QDEVICE_NODEID: the device */
	uint32_t state;  /**< VOTEQUORUM_NODESTATE_* */
} votequorum_node_t;

/** Names a configuration of the ring. */
typedef struct {
	uint32_t nodeid; /**< representative */
	uint64_t seq;
} votequorum_ring_id_t;

/**
 * The quorum has changed, or the nodes have.
 *
 * @param context   as given to votequorum_trackstart()
 * @param node_list [node_list_entries] all nodes that were ever seen
 */
typedef void (*votequorum_quorum_notification_fn_t)(votequorum_handle_t handle, uint64_t context,
	uint32_t quorate, uint32_t node_list_entries, votequorum_node_t node_list[]);

/**
 * A new ring is being formed; a device's program has to poll with this ring id now.
 *
 * @param node_list [node_list_entries] node ids of the members, ascending
 */
typedef void (*votequorum_nodelist_notification_fn_t)(votequorum_handle_t handle, uint64_t context,
	votequorum_ring_id_t ring_id, uint32_t node_list_entries, uint32_t node_list[]);

/** The expected votes have changed. */
typedef void (*votequorum_expectedvotes_notification_fn_t)(
	votequorum_handle_t handle, uint64_t context, uint32_t expected_votes);

/**
 * A node's extra information was set or removed. All that exists is also reported when tracking
 * starts with the current state, and after each membership change.
 *
 * @param ei_size    [bytes]; 0: it was removed
 * @param extra_info [ei_size]
 */
typedef void (*votequorum_qdevice_extra_info_fn_t)(votequorum_handle_t handle, uint64_t context,
	uint32_t nodeid, uint32_t ei_size, void *extra_info);

/** Any of them may be NULL. */
typedef struct {
	votequorum_quorum_notification_fn_t votequorum_quorum_notify_fn;
	votequorum_expectedvotes_notification_fn_t votequorum_expectedvotes_notify_fn;
	votequorum_nodelist_notification_fn_t votequorum_nodelist_notify_fn;
} votequorum_callbacks_t;

/** Versions of the callbacks for votequorum_model_initialize(). */
typedef enum { VOTEQUORUM_MODEL_V1 = 1 } votequorum_model_t;

/** The callbacks of VOTEQUORUM_MODEL_V1. Any of them may be NULL. */
typedef struct {
	votequorum_model_t model;
	votequorum_quorum_notification_fn_t votequorum_quorum_notify_fn;
	votequorum_expectedvotes_notification_fn_t votequorum_expectedvotes_notify_fn;
	votequorum_nodelist_notification_fn_t votequorum_nodelist_notify_fn;
	votequorum_qdevice_extra_info_fn_t votequorum_qdevice_extra_info_fn;
} votequorum_model_v1_data_t;

/**
 * Connects to the daemon of this node.
 *
 * @param callbacks copied; may be NULL
 * @return CS_OK; CS_ERR_LIBRARY: no daemon, or no votes are counted; CS_ERR_TRY_AGAIN: it is not
 *         ready yet; CS_ERR_ACCESS
 */
cs_error_t votequorum_initialize(votequorum_handle_t *handle, votequorum_callbacks_t *callbacks);

/**
 * Connects to the daemon of this node, with a callback for extra information too.
 *
 * @param model_data copied; may be NULL
 * @return as votequorum_initialize(); CS_ERR_INVALID_PARAM: no such model
 */
cs_error_t votequorum_model_initialize(
	votequorum_handle_t *handle, const votequorum_model_v1_data_t *model_data);

/** Disconnects. Events that have not been dispatched are lost. */
cs_error_t votequorum_finalize(votequorum_handle_t handle);

/**
 * Runs the callbacks of waiting events.
 *
 * @return CS_OK; CS_ERR_TRY_AGAIN: ONE_NONBLOCKING and nothing is there; CS_ERR_INVALID_PARAM: no
 *         such flags; CS_ERR_BAD_HANDLE: the handle was finalised meanwhile
 */
cs_error_t votequorum_dispatch(votequorum_handle_t handle, cs_dispatch_flags_t dispatch_types);

/** The descriptor that is readable exactly while there is something to dispatch. */
cs_error_t votequorum_fd_get(votequorum_handle_t handle, int *fd);

/**
 * What is known of a node.
 *
 * @param nodeid 0: this one
 * @return CS_OK; CS_ERR_NOT_EXIST: it was never seen
 */
cs_error_t votequorum_getinfo(
	votequorum_handle_t handle, unsigned int nodeid, struct votequorum_info *info);

/**
 * Sets the expected votes of the whole cluster.
 *
 * @return CS_OK: the nodes are told; CS_ERR_INVALID_PARAM: more votes are present, or fewer than
 *         the quorum would be; CS_ERR_NO_RESOURCES: try again
 */
cs_error_t votequorum_setexpected(votequorum_handle_t handle, unsigned int expected_votes);

/**
 * Sets the votes of a node.
 *
 * @param nodeid 0: this one
 * @return as votequorum_setexpected(); CS_ERR_NAME_NOT_FOUND: the node was never seen
 */
cs_error_t votequorum_setvotes(votequorum_handle_t handle, unsigned int nodeid, unsigned int votes);

/**
 * Asks for notifications.
 *
 * @param context handed to the callbacks
 * @param flags   CS_TRACK_CURRENT: the current state once; CS_TRACK_CHANGES: that and each change;
 *                CS_TRACK_CHANGES_ONLY: each change
 * @return CS_OK; CS_ERR_EXIST: changes are tracked already
 */
cs_error_t votequorum_trackstart(votequorum_handle_t handle, uint64_t context, unsigned int flags);

/** No more notifications. @return CS_OK; CS_ERR_NOT_EXIST: there were none */
cs_error_t votequorum_trackstop(votequorum_handle_t handle);

/** A pointer of the application's that goes with the handle. */
cs_error_t votequorum_context_get(votequorum_handle_t handle, void **context);
cs_error_t votequorum_context_set(votequorum_handle_t handle, void *context);

/**
 * Registers the quorum device of this node. All nodes' devices have one name.
 *
 * @param name shorter than VOTEQUORUM_QDEVICE_MAX_NAME_LEN, not empty
 * @return CS_OK; CS_ERR_INVALID_PARAM: a bad name; CS_ERR_EXIST: another name is registered;
 *         CS_ERR_ACCESS: the configuration rules out a device; CS_ERR_TRY_AGAIN
 */
cs_error_t votequorum_qdevice_register(votequorum_handle_t handle, const char *name);

/**
 * Takes the registration back.
 *
 * @return CS_OK; CS_ERR_INVALID_PARAM: another name is registered; CS_ERR_NOT_EXIST: none is
 */
cs_error_t votequorum_qdevice_unregister(votequorum_handle_t handle, const char *name);

/** Renames the device everywhere. @return as votequorum_qdevice_unregister() */
cs_error_t votequorum_qdevice_update(
	votequorum_handle_t handle, const char *oldname, const char *newname);

/**
 * Says that the device lives, and whether it casts its vote. To be repeated within the device's
 * timeout.
 *
 * @param cast_vote 1: it votes for this node's partition; 0
 * @param ring_id   of the last nodelist notification
 * @return CS_OK; CS_ERR_MESSAGE_ERROR: the ring has changed; CS_ERR_NOT_EXIST: not registered;
 *         CS_ERR_INVALID_PARAM: registered by another name; CS_ERR_ACCESS: as when registering
 */
cs_error_t votequorum_qdevice_poll(votequorum_handle_t handle, const char *name,
	unsigned int cast_vote, votequorum_ring_id_t ring_id);

/**
 * Lets the partition win that the device votes for, however small.
 *
 * @param allow 1: from now on; 0: no longer
 * @return as votequorum_qdevice_poll()
 */
cs_error_t votequorum_qdevice_master_wins(
	votequorum_handle_t handle, const char *name, unsigned int allow);

/**
 * Publishes extra information about this node's quorum device to all members. It does not affect
 * votes, needs no registered device, and lasts until it is replaced or the daemon ends. Nodes with
 * Corosync 3.1 ignore it.
 *
 * @param ei_size    [bytes]; 0 removes it
 * @param extra_info [ei_size]
 * @return CS_OK; CS_ERR_TOO_BIG: above VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE;
 *         CS_ERR_INVALID_PARAM; CS_ERR_TRY_AGAIN; CS_ERR_NO_MEMORY
 */
cs_error_t votequorum_set_qdevice_extra_info(
	votequorum_handle_t handle, uint32_t ei_size, const void *extra_info);

/**
 * The extra information that a node has published last.
 *
 * @param nodeid     0: this one
 * @param ei_size    set to its length [bytes]; not read
 * @param extra_info [VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE] gets it
 * @return CS_OK; CS_ERR_NOT_EXIST: the node is unknown or has none; CS_ERR_INVALID_PARAM
 */
cs_error_t votequorum_get_qdevice_extra_info(
	votequorum_handle_t handle, unsigned int nodeid, uint32_t *ei_size, void *extra_info);

#ifdef __cplusplus
}
#endif

#endif
