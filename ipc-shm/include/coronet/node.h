/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcoronet-node: a node of the ring inside the application, in place of a daemon. Include
 * <coronet/coronet.h> and link with -lcoronet-node -lcoronet.
 *
 * Open the node with coronet_node_open() and join groups with coronet_node_join(); from there on
 * the calls of coronet/group.h apply. The node receives, orders and sends in the caller's thread,
 * whenever coronet_poll() of one of its groups or coronet_node_poll() is called, so a commit goes
 * out at the next such call. A caller that does not poll for totem.token is a paused node: the
 * others form a ring without it, and it merges when it polls again.
 *
 * A process has one node at a time. Only one thread at a time may use the node and all its groups.
 * A child of fork() gets CS_ERR_BAD_HANDLE for its parent's node, and cannot open one before exec.
 *
 * The node installs no signal handler, prints nothing, and leaves the scheduling, limits, umask,
 * memory locking and allocator of the process alone. It starts a few threads of its own for
 * membership, the log and the disk. They block signals, and inherit the scheduling policy of the
 * thread that opens the node. They run on system.helper_cpus, or else on the control CPUs of the
 * application's DPDK, or else on that thread's CPUs; if it has only one, on the process's.
 * A failed assertion, which is a bug in Coronet, is reported and aborts the process.
 */
#ifndef CORONET_NODE_H_DEFINED
#define CORONET_NODE_H_DEFINED

#include <coronet/group.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coronet_node;

/**
 * Takes one log line. It is called on a thread of the node, until coronet_node_close() returns,
 * and must not call this library. While it blocks, 1,024 lines wait and further ones are counted.
 *
 * @param priority  as in <syslog.h>: LOG_CRIT to LOG_DEBUG
 * @param subsystem such as "TOTEM"
 * @param text      without a newline
 */
typedef void (*coronet_log_fn)(
	void *context, int priority, const char *subsystem, const char *text);

/** Zero what you do not set. The strings are copied. */
struct coronet_node_options {
	size_t size; /**< sizeof(struct coronet_node_options) */
	/** As the daemon's. The logging section, and what concerns scheduling, has no effect. */
	const char *config_file;
	/** The local node, as with `coronetd -n`; 0: CORONET_NODEID, or found by name or address.
	 */
	uint32_t node_id;
	/**
	 * Where `coronet status` and other clients reach the node (their CORONET_RUNTIME_DIR). It
	 * also names the node's state directory, unless system.state_dir is set. NULL: it has no
	 * socket.
	 */
	const char *runtime_dir;
	const char *engine_dir; /**< as with `coronetd -E`; NULL: the installed engines */
	coronet_log_fn log;     /**< NULL: log lines are dropped */
	void *log_context;
	/**
	 * Start coronet-watch as a child process, which tells the other nodes at once if this
	 * process dies; otherwise they wait for totem.token. The child ends with the node, and
	 * raises SIGCHLD.
	 */
	bool watcher;
	const char *watcher_program; /**< its path; NULL: the installed one */
};

/**
 * Reads the configuration and opens the node. It joins the cluster as the caller polls.
 *
 * @param node set on success; to be given to coronet_node_close()
 * @param why  [why_size] on failure, what is wrong and where; may be NULL if why_size is 0
 * @return CS_OK; CS_ERR_INVALID_PARAM: the options or the configuration; CS_ERR_EXIST: the process
 *   has a node; CS_ERR_INIT: a device, address, directory or engine cannot be used, or the system
 *   has run out of something
 */
cs_error_t coronet_node_open(const struct coronet_node_options *options, struct coronet_node **node,
	char *why, size_t why_size);

/**
 * As coronet_join(), on this node. It runs the node while it waits.
 *
 * @return as coronet_join(); CS_ERR_TRY_AGAIN also if no first ring has formed within 5 seconds;
 *   CS_ERR_VERSION: libcoronet and libcoronet-node do not match; as coronet_node_poll()
 */
cs_error_t coronet_node_join(struct coronet_node *node, const char *name, coronet_group_t *group);

/**
 * Runs the node for a moment; for a caller that has no group to poll, or cannot take events now.
 * Never waits.
 *
 * @return CS_OK; CS_ERR_BAD_HANDLE: it is closed; CS_ERR_BUSY: another thread is in the node;
 *   CS_ERR_LIBRARY: it has stopped, as the daemon would have exited. The log tells why; close it
 */
cs_error_t coronet_node_poll(struct coronet_node *node);

/**
 * Gives a descriptor for poll(2) or epoll. After coronet_node_poll() it becomes readable when the
 * node has to be polled again, for a packet or for a timer, so the sleep needs no timeout. The
 * coronet_fd() of a group includes it; of many groups, that of the 50 with the latest empty polls.
 * With several groups, the last poll before a sleep must be coronet_node_poll(), or an empty one of
 * a group whose descriptor you have asked for.
 *
 * @param fd set; it stays the node's: do not read or close it
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_BAD_HANDLE
 */
cs_error_t coronet_node_fd(struct coronet_node *node, int *fd);

/**
 * Sends what is committed, leaves the cluster so that the others need no timeout, and frees the
 * node. That takes milliseconds, or up to 4 seconds if the ring is broken. Groups that are still
 * joined return CS_ERR_LIBRARY until coronet_leave().
 *
 * @return CS_OK; CS_ERR_BAD_HANDLE; CS_ERR_BUSY: as for coronet_node_poll()
 */
cs_error_t coronet_node_close(struct coronet_node *node);

#ifdef __cplusplus
}
#endif

#endif
