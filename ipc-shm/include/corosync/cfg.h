/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Managing the daemon of a node and the nodes of its cluster: state of links and nodes, shutdown
 * with the consent of others, reload. Library libcfg. Installed; names, values and layouts are
 * those of Corosync 3.
 *
 * Every function returns CS_ERR_BAD_HANDLE for an invalid handle and CS_ERR_LIBRARY once the daemon
 * is gone. A handle may be used by several threads; callbacks run inside corosync_cfg_dispatch()
 * only and may call everything.
 *
 * A child of fork() shares its parent's handles, and may use them after it or at the same time.
 * Finalizing a handle disconnects it in every process. See coronet_libraries(7).
 */
#ifndef COROSYNC_CFG_H_DEFINED
#define COROSYNC_CFG_H_DEFINED

#include <corosync/corotypes.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t corosync_cfg_handle_t;

/** How a shutdown is asked for. */
typedef enum {
	COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST = 0,    /**< those who track are asked */
	COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS = 1, /**< they are asked, but cannot prevent it */
	COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE = 2   /**< nobody is asked */
} corosync_cfg_shutdown_flags_t;

/** An answer to that. */
typedef enum {
	COROSYNC_CFG_SHUTDOWN_FLAG_NO = 0,
	COROSYNC_CFG_SHUTDOWN_FLAG_YES = 1
} corosync_cfg_shutdown_reply_flags_t;

/** Somebody wants the daemon of this node to end: answer with corosync_cfg_replyto_shutdown(). */
typedef void (*corosync_cfg_shutdown_callback_t)(
	corosync_cfg_handle_t cfg_handle, corosync_cfg_shutdown_flags_t flags);

typedef struct {
	corosync_cfg_shutdown_callback_t corosync_cfg_shutdown_callback;
} corosync_cfg_callbacks_t;

/** An address: a struct sockaddr_in or sockaddr_in6, without a port. */
typedef struct {
	int address_length; /**< bytes of address that count */
	char address[sizeof(struct sockaddr_in6)];
} corosync_cfg_node_address_t;

/**
 * Connects to the daemon of this node.
 *
 * @param cfg_callbacks copied; may be NULL
 * @return CS_OK; CS_ERR_LIBRARY: no daemon; CS_ERR_TRY_AGAIN: it is not ready yet; CS_ERR_ACCESS
 */
extern cs_error_t corosync_cfg_initialize(
	corosync_cfg_handle_t *cfg_handle, const corosync_cfg_callbacks_t *cfg_callbacks);

/** The descriptor that is readable while callbacks wait. It stays the library's. */
extern cs_error_t corosync_cfg_fd_get(corosync_cfg_handle_t cfg_handle, int32_t *selection_fd);

/** Calls back for events. @return CS_OK; CS_ERR_TRY_AGAIN: none, with ONE_NONBLOCKING */
extern cs_error_t corosync_cfg_dispatch(
	corosync_cfg_handle_t cfg_handle, cs_dispatch_flags_t dispatch_flags);

/** Ends a handle. A shutdown under way counts that as a yes. */
extern cs_error_t corosync_cfg_finalize(corosync_cfg_handle_t cfg_handle);

/**
 * State of the links of this node.
 *
 * @param interface_names set to [*interface_count] texts "LINK ADDRESS", to be freed as the list is
 * @param status          set to as many texts, one character a node with knet, "OK" with the others
 */
extern cs_error_t corosync_cfg_ring_status_get(corosync_cfg_handle_t cfg_handle,
	char ***interface_names, char ***status, unsigned int *interface_count);

/** Longest address as text, and links at most. */
#define CFG_MAX_HOST_LEN 256
#define CFG_MAX_LINKS    8

/** Versions of what corosync_cfg_node_status_get() gives. */
typedef enum { CFG_NODE_STATUS_V1 = 1 } corosync_cfg_node_status_version_t;

/** One link to a node. */
struct corosync_knet_link_status_v1 {
	uint8_t enabled;
	uint8_t connected;
	uint8_t dynconnected;
	unsigned int mtu; /**< [bytes] */
	char src_ipaddr[CFG_MAX_HOST_LEN];
	char dst_ipaddr[CFG_MAX_HOST_LEN];
};

/** A node. */
struct corosync_cfg_node_status_v1 {
	corosync_cfg_node_status_version_t version; /**< 1 */
	unsigned int nodeid;
	uint8_t reachable;
	uint8_t remote;
	uint8_t external;
	uint8_t onwire_min;
	uint8_t onwire_max;
	uint8_t onwire_ver;
	struct corosync_knet_link_status_v1 link_status[CFG_MAX_LINKS];
};

/**
 * State of a node as this one sees it.
 *
 * @param node_status struct of that version
 * @return CS_OK; CS_ERR_INVALID_PARAM: no such version, no room
 */
extern cs_error_t corosync_cfg_node_status_get(corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid, corosync_cfg_node_status_version_t version, void *node_status);

/**
 * Ends the daemon of a node of the ring; for the others that is a failure.
 *
 * @param reason for the log, at most 255 bytes
 * @return CS_OK; CS_ERR_NOT_EXIST: it is not in the ring; CS_ERR_NAME_TOO_LONG; CS_ERR_TRY_AGAIN
 */
extern cs_error_t corosync_cfg_kill_node(
	corosync_cfg_handle_t cfg_handle, unsigned int nodeid, const char *reason);

/** Start and stop being asked about shutdowns. flags have no meaning. */
extern cs_error_t corosync_cfg_trackstart(corosync_cfg_handle_t cfg_handle, uint8_t track_flags);
extern cs_error_t corosync_cfg_trackstop(corosync_cfg_handle_t cfg_handle);

/**
 * Ends the daemon of this node. Waits until that is decided.
 *
 * @return CS_OK: it ends; CS_ERR_BUSY: somebody does not agree, or did not answer within the time
 *         of the key cfg.shutdown_timeout; CS_ERR_EXIST: another shutdown is being decided
 */
extern cs_error_t corosync_cfg_try_shutdown(
	corosync_cfg_handle_t cfg_handle, corosync_cfg_shutdown_flags_t flags);

/** Answers the question about a shutdown, if there is one. */
extern cs_error_t corosync_cfg_replyto_shutdown(
	corosync_cfg_handle_t cfg_handle, corosync_cfg_shutdown_reply_flags_t flags);

/**
 * Addresses of a node, in the order of its links.
 *
 * @param nodeid        node; 0: this one
 * @param max_addrs     room for addresses
 * @param num_addrs     set to how many there are
 * @param addrs         [max_addrs]
 * @return CS_OK; CS_ERR_NOT_EXIST: no such node
 */
extern cs_error_t corosync_cfg_get_node_addrs(corosync_cfg_handle_t cfg_handle, unsigned int nodeid,
	size_t max_addrs, int *num_addrs, corosync_cfg_node_address_t *addrs);

/** Number of this node. */
extern cs_error_t corosync_cfg_local_get(corosync_cfg_handle_t handle, unsigned int *local_nodeid);

/**
 * Every node reads its configuration file again.
 *
 * @return CS_OK; CS_ERR_INVALID_PARAM: a file is wrong, the log says which and where
 */
extern cs_error_t corosync_cfg_reload_config(corosync_cfg_handle_t handle);

/** The daemon of this node opens its log files again. */
extern cs_error_t corosync_cfg_reopen_log_files(corosync_cfg_handle_t handle);

#ifdef __cplusplus
}
#endif

#endif
