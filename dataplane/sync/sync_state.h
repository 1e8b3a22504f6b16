/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What sync.c (the phases of a synchronisation) and sync_dispatch.c (ordered messages to their
 * services) share. Nobody else includes this.
 */
#ifndef CN_SYNC_STATE_H
#define CN_SYNC_STATE_H

#include "dataplane/sync/batches.h"
#include "dataplane/sync/direct.h"
#include "dataplane/sync/progress.h"
#include "dataplane/sync/sharing.h"
#include "dataplane/sync/short_headers.h"
#include "dataplane/sync/sync.h"
#include "dataplane/sync/sync_order.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"

enum phase {
	PHASE_IDLE,  /**< normal traffic */
	PHASE_TRANS, /**< a transitional configuration, or none yet: nothing to send */
	PHASE_LISTS, /**< service lists */
	PHASE_STATE  /**< services, one after the other */
};

/** The message that cn_sync_next() last returned. */
enum sending { SENDING_LIST, SENDING_ANNOUNCE, SENDING_STATE, SENDING_BARRIER };

/** What a member has sent in this synchronisation. */
struct member {
	bool listed;    /**< its service list */
	bool announced; /**< its features beyond Corosync's */
	bool stated;    /**< state of Coronet's own service */
	bool barrier;   /**< its barrier for the current service */
};

struct cn_sync {
	struct cn_sync_conf conf;
	const struct cn_sync_ops *ops;
	void *env;
	struct cn_sync_stats stats;

	uint32_t n_services;
	struct cn_sync_service services[CN_SERVICES_MAX];
	/** Those of this plane that have ready(), and then NULL. */
	const struct cn_sync_service *with_ready[CN_SERVICES_MAX + 1];
	uint8_t index[CN_SERVICES_MAX]; /**< by service number: place in services[] + 1, 0: not
					   loaded */
	const struct cn_engine_short_headers *short_headers; /**< the cpg engine's; or NULL */
	const struct cn_engine_batches *batches;             /**< likewise */
	const struct cn_engine_direct *direct;               /**< likewise */
	const struct cn_engine_progress *progress;           /**< likewise */
	void *cpg;                                           /**< that engine's own pointer */
	struct cn_sync_order order;

	enum phase phase;
	enum sending sending;     /**< what cur is */
	const struct cn_out *cur; /**< returned by cn_sync_next() and not sent yet; NULL: nothing */
	uint32_t cur_service;     /**< SENDING_STATE: whose state it is */
	bool cur_stale;   /**< of an interrupted synchronisation: only the rest of it is sent */
	bool cur_control; /**< cur is the control plane's */
	bool list_sent;
	bool announce_sent;
	bool barrier_sent;
	bool processed;    /**< all state of the current service has been sent */
	uint16_t round;    /**< synchronisations begun */
	bool early;        /**< it is the turn of Coronet's own service: our first barrier waits */
	bool early_alike;  /**< every member has that service, and it has not been activated yet */
	uint32_t current;  /**< service number that is being synchronised */
	uint64_t own_mask; /**< services that we synchronise, a bit each */
	uint64_t union_mask; /**< services that any member synchronises */

	struct cn_ring_id ring;
	uint32_t n_members;
	uint32_t n_trans;
	uint32_t members[CN_NODES_MAX]; /**< [n_members] ascending */
	uint32_t trans[CN_NODES_MAX];   /**< [n_trans] ascending */
	struct member state[CN_NODES_MAX];
	struct cn_announce offer; /**< what all members that announced share: AND, minimum */
	uint32_t n_listed;
	uint32_t n_barriers;
	uint32_t n_announced;

	struct cn_sync_wait wait; /**< for the other plane */
	struct cn_sharing sharing;
	struct cn_sync_count counts[CN_SERVICES_MAX][CN_SYNC_FUNCTIONS];

	struct cn_out out; /**< our own message that is being sent */
	uint8_t buf[CN_PACK_WIRE_PREFIX_SYNC_LEN + CN_SYNC_WIRE_BUILD_LEN];
};

/** @return the engine of a service number; NULL: not loaded. @role data */
static inline const struct cn_sync_service *service_of(const struct cn_sync *s, uint32_t number)
{
	return s->index[number] != 0 ? &s->services[s->index[number] - 1] : NULL;
}

/** @return true if the engine runs on the data plane. @role data */
static inline bool on_this_plane(const struct cn_sync_service *svc)
{
	return svc->engine->plane == CN_PLANE_DATA;
}

/** Passes an event to the engines of the control plane, if there are any. @role data */
static inline void forward(struct cn_sync *s, const struct cn_sync_event *ev)
{
	if (s->ops->forward != NULL) {
		s->ops->forward(s->env, ev);
	}
}

/** The quorum may have changed with the last message: asks what it is. @role data */
void cn_sync_ask_quorum(struct cn_sync *s);

/** Handles a message of group "sync": a service list or a barrier. @role data */
void cn_sync_take_sync(struct cn_sync *s, const struct cn_pack_body *body, const struct cn_msg *m);

/** Handles a member's announcement of its features. @return true if it counts. @role data */
bool cn_sync_take_announce(
	struct cn_sync *s, const struct cn_pack_body *body, const struct cn_msg *m);

/**
 * A member has sent state of Coronet's own service. Much more may follow while we wait for that
 * member's first barrier, even if our own turn is over.
 *
 * @role data
 */
void cn_sync_hear_early(struct cn_sync *s, uint32_t node);

#endif
