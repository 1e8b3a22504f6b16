/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files of the server call in each other. */
#ifndef CN_SERVER_PARTS_H
#define CN_SERVER_PARTS_H

#include "ipc-shm/replication/service/server.h"
#include "rings/base/assert.h"

#include <string.h>

#define CN_CONNECTION_OF(node, list) CN_CONTAINER_OF(node, struct cn_service_connection, list)

/** A query that waits; its data follows. */
struct cn_server_query {
	uint64_t number, len;
	uint64_t read;       /**< that must be done, */
	uint64_t n_requests; /**< and the session's that must be applied */
};

/** Adds a node at the end of a list, unless it is in it. */
static inline void cn_server_enlist(struct cn_list *list, struct cn_list *node)
{
	if (cn_list_empty(node)) {
		cn_list_add_tail(list, node);
	}
}

static inline bool cn_server_has_room(const struct cn_service_connection *c)
{
	return c->output.len < c->server->host.limits.output && !c->output.failed;
}

static inline cn_ns cn_server_clock(const struct cn_server *s)
{
	return s->host.clock(s->host.env);
}

/** Adds a node at the end of a list whose length is *n, unless it is in it. */
static inline void cn_server_enlist_counted(struct cn_list *list, uint32_t *n, struct cn_list *node)
{
	*n += cn_list_empty(node);
	cn_server_enlist(list, node);
}

/** Takes a node out of a list whose length is *n, if it is in it. */
static inline void cn_server_delist_counted(uint32_t *n, struct cn_list *node)
{
	cn_assert(cn_list_empty(node) || *n != 0);
	*n -= !cn_list_empty(node);
	cn_list_del(node);
}

/** Drops len bytes of `requests` or `queries`. */
static inline void cn_server_dequeue(struct cn_server *s, struct cn_buffer *calls, size_t len)
{
	cn_assert(len <= s->queued_len);
	cn_buffer_consume(calls, len);
	s->queued_len -= len;
}

static inline cn_ns cn_server_stand_in_delay(const struct cn_server *s)
{
	return s->standing.leads ? 0 : CN_SERVER_STAND_IN_SWEEPS * s->host.limits.sweep;
}

/* server.c */

/** @return whether the time has come; if not, the step is repeated then. @role owner */
bool cn_server_reached(struct cn_server *s, cn_ns at);
/** @return as cn_durable_write_op(). @role owner */
cs_error_t cn_server_write(
	struct cn_server *s, const struct cn_service_op *op, const void *data, size_t len);
/** @return as cn_durable_service_read(). @role owner */
uint64_t cn_server_ask_read(struct cn_server *s);
/** Tells the client why the connection ends, unless it was told. @role owner */
void cn_server_goodbye(struct cn_service_connection *c, enum cn_service_goodbye why);
/** Has the host send the output. @role owner */
void cn_server_transmit(struct cn_service_connection *c);

/* server_input.c */

/** Handles frames until one has to wait. @return false if the connection is `stalled`. @role owner
 */
bool cn_server_read_frames(struct cn_service_connection *c);

/* server_output.c */

/** Answers the connection that an own ATTACH was for. @role owner */
void cn_server_on_attach(
	struct cn_server *s, const struct cn_entry *entry, enum cn_sessions_outcome outcome);
/** Adds the session's replies to the output, and the count of applied requests. @role owner */
void cn_server_write_replies(struct cn_service_connection *c);

/* pongs.c */

/** Shows the client that the replica lives. @role owner */
void cn_server_pong(struct cn_service_connection *c);
/** Has the host send the output of a connection with `times_pong`. @role owner */
void cn_server_transmit_pong(struct cn_service_connection *c);

/* admission.c */

/** Starts with a session of whose replies nothing is known. @role owner */
void cn_server_begin_admission(struct cn_service_connection *c);
/** Writes a REQUEST or CLOSE that may go at once. @return whether it has. @role owner */
bool cn_server_admit_now(struct cn_service_connection *c, const struct cn_service_frame *f);
/** Has the connection wait for its turn, if its next request may go. @role owner */
void cn_server_consider_requests(struct cn_service_connection *c);
/** Writes the waiting requests that the replica has room for, in turns. @role owner */
void cn_server_admit(struct cn_server *s);
/** Writes the ACK that is due, if any. @return false if that has to wait. @role owner */
bool cn_server_acknowledge(struct cn_service_connection *c);
/** A session that was idle for a sweep may ask for other replies next. @role owner */
void cn_server_sweep_admission(struct cn_service_connection *c);

/* queries.c */

/** Has the connection wait for its turn, if its first query can be answered. @role owner */
void cn_server_consider_queries(struct cn_service_connection *c);
/** Answers queries for a slice of time, in turns. @role owner */
void cn_server_answer(struct cn_server *s);

/* revocation.c */

/** Sets `read_only` and `is_unlisted`. @return why it is refused, if it is. @role owner */
enum cn_service_goodbye cn_server_authorize(struct cn_service_connection *c);
/** Once in a sweep. @return whether this replica is to end the session for its name. @role owner */
bool cn_server_must_revoke(struct cn_server *s, struct cn_service_session *session);

/* session_list.c */

/** Answers the administrators' requests whose reads are done. @role owner */
void cn_server_list_sessions(struct cn_server *s);

/* expiry.c */

/** Writes a session's end, unless that is written. @return whether it has. @role owner */
bool cn_server_end_session(struct cn_server *s, struct cn_service_session *session, uint32_t cause);
/** Counts the sessions' silence, and ends those that have expired or lost their right. @role owner
 */
void cn_server_sweep_sessions(struct cn_server *s, cn_ns elapsed);
/** The sessions are about to be discarded; their counts go on after the restore. @role owner */
void cn_server_save_silences(struct cn_server *s);

/* feed.c */

/** @return the lowest index that a follower can get. @role owner */
uint64_t cn_server_oldest(const struct cn_server *s);
/** Keeps an entry that was just applied, if there are followers. @role owner */
void cn_server_keep_entry(struct cn_server *s, const struct cn_entry *entry);
/** @return when the next turn is due, behind one that ends now. @role owner */
cn_ns cn_server_next_turn(struct cn_server *s, cn_ns began);
/** Gives the followers their turn, if it is due. @role owner */
void cn_server_feed(struct cn_server *s);

/* subscribers.c */

/** For struct cn_sessions_publisher; `env` is the server. @return as its `keep`. @role owner */
bool cn_server_keep_result(void *env, const void *data, size_t len);
/** Has a subscriber wait for its turn, if it can take a result. @role owner */
void cn_server_consider_results(struct cn_service_connection *c);
/** Tells a subscriber that has all results how far that reaches, if that is news. @role owner */
void cn_server_tell_progress(struct cn_service_connection *c);
/** Gives the subscribers their turn, if it is due. @role owner */
void cn_server_send_results(struct cn_server *s);

/* timers.c */

/** Writes the entries of timers that are due. @role owner */
void cn_server_fire_timers(struct cn_server *s);

/* sweep.c */

/** Ends silent connections and sessions, if a sweep is due. @role owner */
void cn_server_sweep(struct cn_server *s);

#endif
