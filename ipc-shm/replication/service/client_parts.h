/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files of the client call in each other. */
#ifndef CN_CLIENT_PARTS_H
#define CN_CLIENT_PARTS_H

#include "ipc-shm/replication/service/client.h"
#include "rings/base/assert.h"

#include <string.h>

#define CN_CLIENT_NO_ANSWER "the replica does not answer"

static inline bool cn_service_client_expects_input(const struct cn_service_client *c)
{
	return cn_service_client_n_open(c) != 0 || c->follower.mode != CN_FOLLOWER_OFF ||
	       c->closing != CN_CLOSE_NONE || c->input.len != 0;
}

/** A client without a session loses nothing by noticing a failure only behind its backlog. */
static inline bool cn_service_client_reads_ahead(const struct cn_service_client *c)
{
	return c->session != 0 && !c->is_told_the_end;
}

/** @return whether an event is due that no frame stands for: a DONE, or a query's failure. */
static inline bool cn_service_client_has_own_event(const struct cn_service_client *c)
{
	return (c->requests.n_done < c->n_applied &&
		       !(c->defers_events && cn_service_client_is_up(c) &&
			       c->phase != CN_PHASE_READY)) ||
	       c->suspicion == CN_QUERIES_FAILED;
}

/** A replica that speaks only the first version would take a SUBSCRIBE for a malformed frame. */
static inline bool cn_service_client_lacks_results(
	const struct cn_service_client *c, const struct cn_service_welcome *w)
{
	return c->follower.mode == CN_FOLLOWER_RESULTS && w->version < CN_SERVICE_VERSION_RESULTS;
}

/* client.c */

/** Tells the replica that the client lives, and which replies it has read. @role owner */
void cn_service_client_ping(struct cn_service_client *c);
/** Sends the open queries, which this connection lacks; with CN_QUERIES_ALONE one. @role owner */
void cn_service_client_send_queries(struct cn_service_client *c);
/** Sends what is open on a connection that has become ready. @role owner */
void cn_service_client_resend(struct cn_service_client *c, uint64_t n_applied);

/* client_failover.c */

/** Takes the pause that a PONG asks for [ms]. @role owner */
void cn_service_client_take_pause(struct cn_service_client *c, uint64_t pause_ms);
/** Ends the connection, because of a GOODBYE or a frame that the client refuses. @role owner */
void cn_service_client_hang_up(struct cn_service_client *c, cn_ns now, enum cn_service_goodbye why);

#endif
