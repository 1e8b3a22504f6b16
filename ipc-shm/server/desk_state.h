/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The desk's own state, and what its three files call in each other: desk.c (life, commands, what
 * services ask for), desk_poll.c (polling, sleeping), desk_turn.c (whose message is sent). Only
 * they and their parts, such as idle_clients.c, include this.
 */
#ifndef CN_DESK_STATE_H
#define CN_DESK_STATE_H

#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/desk_client.h"
#include "ipc-shm/server/idle_clients.h"
#include "ipc-shm/server/intake.h"
#include "rings/base/limits.h"

/** Chunks kept for clients that become slow. */
#define CN_DESK_POOL_BASE 16u
/** Id of the port among the doorbells; no client has it. */
#define CN_DESK_PORT_ID UINT64_MAX
/** Parked clients that a poll looks at without having been rung. */
#define CN_DESK_PARKED_LOOKS 2u

struct cn_desk {
	struct cn_desk_conf conf;
	struct cn_ipc_stats *stats;
	const struct cn_spsc_var_cons *port_queue; /**< of conf.port; or NULL */
	int epfd;
	bool rung; /**< the doorbells are to be looked at */
	cn_ns now; /**< of the running poll */
	uint32_t slow;
	bool backpressure; /**< conf.backpressure is in effect */
	uint64_t to_send;  /**< bytes of clients' messages that wait and are not held */

	struct cn_list all;
	struct cn_list hot;
	struct cn_list ready;
	struct cn_list dirty;
	struct cn_list tight;
	struct cn_list owing;
	struct cn_list leaving;
	struct cn_list reports;
	struct cn_list ordered;
	struct cn_markers markers;
	uint64_t tickets;       /**< the last one that barrier.c has given out */
	uint64_t lowest_ticket; /**< no barrier that is pending has a lower one */
	uint32_t n_tight;
	struct cn_idle_clients idle;
	cn_ns heartbeat_due;      /**< of conf.page; CN_NEVER: it has none */
	struct cn_client **slots; /**< [conf.n_clients] */

	struct cn_flow_pool pool;
	uint8_t *copy;  /**< [conf.copy_max] the request that is looked at */
	uint32_t asked; /**< chunks on their way */

	/* The message that was offered and is not sent yet. */
	const struct cn_out *out;
	struct cn_client *cur; /**< whose; NULL: the port's */
	struct cn_spsc_var_rec cur_rec;
	bool cur_marked; /**< it waited at the last cn_desk_mark() */
	bool cur_last;   /**< it is the farewell of `cur` */
	bool cur_report; /**< it is a report of a client's lag; `cur` is NULL */

	struct {
		const struct cn_client_ops *ops;
		void *svc;
	} services[CN_SERVICES_MAX];
};

/** @return true if the control plane has a message that is not sent. @role owner */
static inline bool cn_desk_port_waits(const struct cn_desk *d)
{
	return CN_UNLIKELY(d->port_queue != NULL && !cn_spsc_var_is_released(d->port_queue));
}

/** @return a client's part of `to_send` [bytes]. @role owner */
static inline uint64_t cn_desk_sendable(const struct cn_client *c)
{
	return c->held ? 0 : cn_intake_backlog(c);
}

/** @return true if senders are slowed down for this client when it is behind. @role owner */
static inline bool cn_desk_is_waited_for(const struct cn_desk *d, const struct cn_client *c)
{
	return d->conf.patience != 0 && !c->no_backpressure;
}

/**
 * Updates a client's lag from its backlog, and schedules a report if that has changed.
 *
 * @return true if it has changed
 * @role owner
 */
bool cn_desk_update_lag(struct cn_desk *d, struct cn_client *c);
/**
 * Handles a client that is gone and has sent everything: offers its farewell as the next message,
 * or releases it. Not before an offered message has been sent, because a service has one at a time.
 * @role owner
 */
void cn_desk_finish(struct cn_desk *d, struct cn_client *c);
/** Stops events for a client, and tells the control half why, once. @role owner */
void cn_desk_cut(struct cn_desk *d, struct cn_client *c, enum cn_desk_cut why);
/** Forgets a client's requests, but for a message that is half in frames. @role owner */
void cn_desk_drop(struct cn_desk *d, struct cn_client *c);
/** Publishes a client's events, and rings if it rests. @role owner */
void cn_desk_show_client(struct cn_desk *d, struct cn_client *c);
/** Wakes every idle client whose doorbell has been rung until now. @role owner */
void cn_desk_take_all_rung(struct cn_desk *d);
/** Sends the events to the control half that could not be sent before. @role owner */
void cn_desk_settle(struct cn_desk *d);

#endif
