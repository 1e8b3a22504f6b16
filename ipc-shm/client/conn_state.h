/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A connection's own state, shared by conn.c (requests), dispatch.c and aside.c (events).
 * libcoronet's groups, which use the queues directly, include it too.
 */
#ifndef CN_CONN_STATE_H
#define CN_CONN_STATE_H

#include "ipc-shm/client/assembly.h"
#include "ipc-shm/client/conn.h"
#include "ipc-shm/client/dispatch.h"
#include "ipc-shm/client/fork.h"
#include "ipc-shm/client/lock.h"
#include "ipc-shm/proto/attach.h"
#include "rings/arena/shm.h"
#include "rings/base/list.h"
#include "rings/ring/spsc_var.h"
#include "rings/wake/linger.h"
#include "rings/wake/wake.h"

#include <sys/socket.h>

/**
 * What all processes that hold a connection have in common. The daemon does not see it. A process
 * may be killed between any two stores; the next holder of its lock carries on from there.
 */
struct cn_conn_common {
	bool dead; /**< the daemon is gone, or some process has hung up; atomic */

	/** Held from a request until its answer. */
	struct cn_lock call_lock;
	uint32_t answers[CN_SHARED_PLANES]; /**< the number of the last answer that is due */
	bool calling;                       /**< that answer has not been read yet */
	struct mmsghdr ask;                 /**< the kernel sets msg_len as it sends the ask */

	/** Guards the submit ring. Nests inside call_lock; never held while waiting. */
	struct cn_lock submit_lock;
	struct cn_spsc_var_prod submit;
	uint64_t call_pos;   /**< where the last request with an answer begins in the ring */
	uint64_t marker_end; /**< where the last marker ends */
	uint64_t batch_pos;  /**< where the present batch of markers begins */
	uint32_t n_markers;  /**< in that batch */

	/** Guards the deliver ring and all below. Not held while a callback runs. */
	struct cn_lock dispatch_lock;
	struct cn_spsc_var_cons deliver;
	uint64_t cursor;    /**< next event */
	uint64_t aside_end; /**< events before it have been moved out of the ring */
	bool watched;       /**< the application has the descriptor */
	bool stray_bytes;   /**< a process died with the lock: the socket may hold extra bytes */
	struct cn_assembly_table assemblies;
};

/** A connection as one process sees it. */
struct cn_conn {
	/* Constant once attached. */
	int fd;
	struct cn_conn_common *common;
	struct cn_shared *shared;
	const struct cn_ipc_page *page; /**< the daemon's; NULL: it has none */
	struct cn_wake doorbell;
	struct cn_shm_map map[CN_ATTACH_DOORBELL];
	struct cn_shm_map page_map;
	struct cn_shm_map direct_map;   /**< base NULL: the daemon has offered no direct queue */
	cn_dispatch_collect_fn collect; /**< or NULL */
	struct cn_fork_hook first_fork;

	/* Used by requests and dispatch; atomic. */
	bool shut;
	uint64_t checked_ns; /**< when the kernel was last asked whether the daemon lives */

	/* Guarded by call_lock. */
	struct cn_linger linger; /**< of the thread that waits for an answer */

	/* Guarded by dispatch_lock; the list is changed under CN_FORK_LISTS as well. */
	struct cn_list aside; /**< this process's chunks of the events put aside, oldest first */
	struct cn_spill spill;
	struct cn_linger waiter; /**< of the thread that waits for an event */
};

/**
 * Allocates a connection that is not attached yet.
 *
 * @return the connection, for cn_conn_free(); NULL: there is no memory
 * @role any
 */
struct cn_conn *cn_conn_alloc(void);

/**
 * Makes the receiving side whole after a process has died with the dispatch lock.
 *
 * @param c connection; the dispatch lock is held
 * @return nothing
 * @role any
 */
void cn_dispatch_repair(struct cn_conn *c);

#endif
