/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's connection to the daemon: attach, requests and their answers, the submit ring. All
 * client libraries share it; they hold it in an object behind a handle (handle.h). Events are taken
 * out by dispatch.h.
 *
 * Any thread may call anything at any time until cn_conn_free(). Requests are serialised. Once the
 * daemon is gone, or has cut the client off, every call returns CS_ERR_LIBRARY.
 *
 * The children of fork() use a connection as further threads would (fork.h). A process may die in
 * any call: the next caller repairs the rings, and discards an answer that is still due.
 */
#ifndef CN_CONN_H
#define CN_CONN_H

#include "ipc-shm/proto/reply.h"
#include "ipc-shm/proto/service.h"
#include "rings/base/bits.h"

#include <corosync/corotypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct cn_conn;
struct coronet_node;

/** A request: its type, its flags, and its body in pieces. */
struct cn_conn_req {
	uint16_t type;
	uint16_t flags;
	const struct iovec *iov; /**< [n_iov] */
	unsigned n_iov;
	uint32_t len; /**< bytes of all pieces together */
};

/** @return a piece of a request. It is only read, although an iovec has no const. @role any */
static inline struct iovec cn_conn_piece(const void *data, size_t len)
{
	return (struct iovec){.iov_base = (void *)(uintptr_t)data, .iov_len = len};
}

/**
 * Attaches to the daemon of the runtime directory that the environment names.
 *
 * @param service service number
 * @param ret     the connection, the caller's; untouched on failure
 * @return CS_OK; CS_ERR_LIBRARY: no daemon; CS_ERR_TRY_AGAIN: not ready yet; what the daemon said
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_conn_open(uint16_t service, struct cn_conn **ret);

/**
 * As cn_conn_open(), to an embedded node, which is run during the handshake.
 *
 * @param node    the node; NULL: the daemon
 * @param service service number
 * @param ret     the connection, the caller's; untouched on failure
 * @return as cn_conn_open(), and as the node's operations
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_conn_open_at(
	const struct coronet_node *node, uint16_t service, struct cn_conn **ret);

/**
 * Hangs up, for every process that holds the connection. Threads that wait in a call return.
 *
 * @param c connection; may be shut already
 * @return nothing
 * @role any
 */
void cn_conn_shut(struct cn_conn *c);

/**
 * Frees it in this process, where nobody uses it any longer.
 *
 * @param c connection; NULL and half-built are fine
 * @return nothing
 * @role any
 */
void cn_conn_free(struct cn_conn *c);

/**
 * Whether this process has shut it.
 *
 * @param c connection
 * @return true after cn_conn_shut()
 * @role any
 */
bool cn_conn_is_shut(const struct cn_conn *c);

/**
 * Whether the daemon is gone or has hung up, or this process has closed the socket. Asks the kernel
 * only now and then, and not while a polling daemon's heartbeat is fresh.
 *
 * @param c   connection
 * @param now ask in any case
 * @return true: every call returns CS_ERR_LIBRARY from now on
 * @role any
 */
CN_MUST_CHECK bool cn_conn_is_dead(struct cn_conn *c, bool now);

/**
 * What the daemon allows clients to do.
 *
 * @param c connection
 * @return the gate
 * @role any
 */
enum cn_gate cn_conn_gate(const struct cn_conn *c);

/**
 * Makes a request and waits for its answer. For requests without a body some room is kept in a ring
 * that is full for all others.
 *
 * @param c   connection
 * @param r   request
 * @param ret room for the answer's body, or NULL
 * @return the answer; CS_ERR_TRY_AGAIN: the ring is full; CS_ERR_TOO_BIG; CS_ERR_LIBRARY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_conn_call(
	struct cn_conn *c, const struct cn_conn_req *r, struct cn_reply_buf *ret);

/**
 * Makes a request that is not answered.
 *
 * @param c connection
 * @param r request
 * @return CS_OK: accepted; otherwise as cn_conn_call()
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_conn_post(struct cn_conn *c, const struct cn_conn_req *r);

/**
 * @param flag NULL, or an atomic flag that senders set after a request. Without a backlog it is
 *             cleared under the queue's lock, so that no later request loses it.
 * @return true if requests wait in the queue, and the last is no call
 * @role any
 */
bool cn_conn_has_backlog(struct cn_conn *c, bool *flag);

/**
 * Sends a CN_REQ_CPG_BARRIER, unless it would repeat the last request. One without flags always has
 * space behind a message. A failure of the connection is left to the next request.
 *
 * @role any
 */
void cn_conn_mark(struct cn_conn *c, uint16_t flags);

/** @return false if a further marker would begin a third unsent batch. @role any */
bool cn_conn_may_mark(struct cn_conn *c);

/**
 * Asks the control thread and waits for its answer.
 *
 * @param c    connection
 * @param type type of the ask
 * @param body [len bytes]
 * @param len  at most CN_ASK_MAX (asserted)
 * @param ret  room for the answer's body, or NULL
 * @return the answer; CS_ERR_LIBRARY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_conn_ask(
	struct cn_conn *c, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret);

#endif
