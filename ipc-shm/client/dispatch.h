/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The dispatch loop that all client libraries share: takes events out of the deliver ring and hands
 * each to the library, which calls the application back. It also keeps the promise of the
 * descriptor: once the application has it, it is readable exactly while events wait, whenever the
 * application runs.
 *
 * While a callback runs, no lock is held and no room in the ring is blocked; it may call
 * everything, dispatch included, and need not return: an exception may pass, the thread may be
 * cancelled. Several threads or processes may dispatch one connection: each event goes to one of
 * them. What consists of several events is collected in their order (cn_dispatch_collect()).
 */
#ifndef CN_DISPATCH_H
#define CN_DISPATCH_H

#include "ipc-shm/client/assembly.h"
#include "ipc-shm/client/conn.h"

/** One event. */
struct cn_dispatch_event {
	uint16_t type; /**< of the service */
	uint32_t len;  /**< body [bytes] */
	void *body;    /**< [len] aligned to 8; may be written to */
	void *whole;   /**< what the library has assembled from it and earlier ones, or NULL */
};

/**
 * Collects from an event what belongs to something larger. Called for each event in order, before
 * any other thread can take the next one, so it must neither wait nor call the connection.
 *
 * If there is no memory for a body above 2 KiB, the same event comes again later. So of such a body
 * keep nothing, or take it over and lower `len` to what is still to be handled.
 *
 * @param table where to keep what is collected: another process may get the next event
 * @param ev    the event; whole may be set, and len lowered
 * @return CS_OK; an error ends the dispatch with it: nobody handles the event
 */
typedef cs_error_t (*cn_dispatch_collect_fn)(
	struct cn_assembly_table *table, struct cn_dispatch_event *ev);

/**
 * Handles one event.
 *
 * @return CS_OK; an error ends the dispatch with it
 */
typedef cs_error_t (*cn_dispatch_fn)(void *env, const struct cn_dispatch_event *ev);

/** @return true: flags are a way to dispatch. @role any */
bool cn_dispatch_is_way(cs_dispatch_flags_t flags);

/**
 * Dispatches.
 *
 * @param c     connection, which lives until this returns
 * @param flags how long
 * @param fn    handles the events
 * @param env   handed to fn
 * @return CS_OK; CS_ERR_TRY_AGAIN: ONE_NONBLOCKING and nothing is there; CS_ERR_INVALID_PARAM: no
 *         such flags; CS_ERR_BAD_HANDLE: the connection was shut meanwhile; CS_ERR_LIBRARY; what fn
 *         returned
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_dispatch(
	struct cn_conn *c, cs_dispatch_flags_t flags, cn_dispatch_fn fn, void *env);

/**
 * Sets a function that sees all events in order, before they are handled.
 *
 * @param c  connection, which nobody dispatches yet
 * @param fn sees them
 * @return nothing
 * @role any
 */
void cn_dispatch_collect(struct cn_conn *c, cn_dispatch_collect_fn fn);

/**
 * The descriptor that is readable exactly while events wait, from now on.
 *
 * @param c connection
 * @return descriptor, still the connection's
 * @role any
 */
int cn_dispatch_fd(struct cn_conn *c);

#endif
