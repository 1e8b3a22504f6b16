/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files of the server call in each other. */
#ifndef CN_SERVER_PARTS_H
#define CN_SERVER_PARTS_H

#include "ipc-shm/replication/service/server.h"
#include "rings/base/assert.h"
#include "rings/base/mutant.h"

#include <string.h>

#define CN_CONNECTION_OF(node, list) CN_CONTAINER_OF(node, struct cn_service_connection, list)

/** An election is over within so many sweeps; after them the clients try another replica. */
#define CN_SERVER_OUTAGE_SWEEPS 3u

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

/** Handles frames until one has to wait. @return whether it has taken any. @role owner */
bool cn_server_read_frames(struct cn_service_connection *c);

/* server_output.c */

/** Answers the connection that an own ATTACH was for. @role owner */
void cn_server_on_attach(
	struct cn_server *s, const struct cn_service_op *op, enum cn_sessions_outcome outcome);
/** Shows the client that the replica lives. @role owner */
void cn_server_pong(struct cn_service_connection *c);
/** Adds replies and answers to the output. @return true if time has run out. @role owner */
bool cn_server_write_frames(struct cn_service_connection *c);

/* feed.c */

/** @return the lowest index that a follower can get. @role owner */
uint64_t cn_server_oldest(const struct cn_server *s);
/** Keeps an entry that was just applied, if there are followers. @role owner */
void cn_server_keep_entry(struct cn_server *s, const struct cn_entry *entry);
/** Gives the followers their turn, if it is due. @role owner */
void cn_server_feed(struct cn_server *s);

/* timeouts.c */

/** Writes the entries of timers that are due. @role owner */
void cn_server_fire_timers(struct cn_server *s);
/** Ends silent connections and sessions, if a sweep is due. @role owner */
void cn_server_sweep(struct cn_server *s);

#endif
