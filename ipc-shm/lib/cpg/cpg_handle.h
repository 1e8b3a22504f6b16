/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is behind a cpg handle, and what the files of libcpg call in each other: cpg.c (the public
 * calls), cpg_events.c (events to callbacks), cpg_large.c (messages in parts), cpg_iteration.c,
 * cpg_barrier.c. Nobody else includes this.
 */
#ifndef CN_CPG_HANDLE_H
#define CN_CPG_HANDLE_H

#include "ipc-shm/client/life.h"
#include "ipc-shm/client/lock.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/list.h"

#include <corosync/cpg.h>

/** Whether a handle is in a group. */
enum cn_cpg_membership {
	CN_CPG_OUTSIDE,
	CN_CPG_MEMBER,  /**< a join was accepted, and no leave since */
	CN_CPG_CHANGING /**< a join or leave is under way, or its process has died */
};

/** What the processes that hold a handle have in common (ipc-shm/client/fork.h). */
struct cn_cpg_common {
	/** One join or leave at a time: `membership` follows the order of the daemon's answers. */
	struct cn_lock group_lock;
	enum cn_cpg_membership membership; /**< atomic */

	/** One large message at a time. */
	struct cn_lock large_lock;

	bool is_registered; /**< for markers; atomic */
};

/** What is behind a handle. */
struct cn_cpg {
	struct cn_life life;
	cpg_model_v1_data_t model;
	struct cn_cpg_common *common;

	/* Guarded by CN_FORK_LISTS. */
	struct cn_list iterations;
	struct cn_list buffers; /**< of cpg_zcb_alloc() */
};

/** All handles of the process. */
extern struct cn_handle_table cn_cpg_handles;

/**
 * Assembles what comes in several events, in order.
 *
 * @param t  the connection's assemblies
 * @param ev the event; whole is set if it is the last one of them
 * @return CS_OK; CS_ERR_LIBRARY: the event contradicts itself; CS_ERR_NO_MEMORY
 * @role any
 */
cs_error_t cn_cpg_collect(struct cn_assembly_table *t, struct cn_dispatch_event *ev);

/**
 * Handles one event that has been collected: calls the application back.
 *
 * @param env the struct cn_cpg
 * @param ev  the event
 * @return CS_OK; CS_ERR_LIBRARY: the event contradicts itself; CS_ERR_NO_MEMORY
 * @role any
 */
cs_error_t cn_cpg_on_event(void *env, const struct cn_dispatch_event *ev);

/**
 * Sends a message in parts.
 *
 * @param h   what is behind the handle
 * @param iov [n_iov] pieces
 * @param len bytes of all pieces, above CN_REQ_CPG_PAYLOAD_MAX
 * @return CS_OK; CS_ERR_INTERRUPT: the group changed meanwhile, nobody gets it; CS_ERR_TRY_AGAIN;
 *         CS_ERR_NOT_EXIST; CS_ERR_NO_MEMORY; CS_ERR_LIBRARY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_cpg_large_send(struct cn_cpg *h, cpg_guarantee_t guarantee,
	const struct iovec *iov, unsigned n_iov, size_t len);

/**
 * As cn_conn_ask(). The control thread answers, so the poll thread would not learn of the call. It
 * is told first if messages wait, or other clients' later ones could pass them.
 *
 * @return as cn_conn_ask()
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_cpg_ask(
	struct cn_cpg *h, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret);

/**
 * Registers the handle for markers. The first call waits for the daemon.
 *
 * @return false: the daemon takes none, or has not answered
 * @role any
 */
bool cn_cpg_barrier_prepare(struct cn_cpg *h);

/**
 * Orders the handle's next message behind those of the process's other handles. Without markers it
 * waits for the daemon.
 *
 * @return CS_OK; CS_ERR_TRY_AGAIN: too many of its barriers are unsent; otherwise as cn_conn_call()
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_cpg_barrier_begin(struct cn_cpg *h);

/** Orders the handle's messages before all later ones. Without markers it waits. @role any */
void cn_cpg_barrier_end(struct cn_cpg *h);

/**
 * Ends all iterations of a handle.
 *
 * @param h what is behind the handle; nobody else is there
 * @return nothing
 * @role any
 */
void cn_cpg_iterations_free(struct cn_cpg *h);

/** Converts a name, whose length has been checked, to the form for the daemon. */
static inline void cn_cpg_name_set(struct cn_ipc_cpg_name *dst, const struct cpg_name *src)
{
	*dst = (struct cn_ipc_cpg_name){.len = src->length};
	__builtin_memcpy(dst->value, src->value, src->length);
}

#endif
