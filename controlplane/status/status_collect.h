/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fills a struct cn_status from the daemon's state. Called by the control loop once a second and
 * at each change of membership's state, so it neither allocates nor makes system calls.
 */
#ifndef CN_STATUS_COLLECT_H
#define CN_STATUS_COLLECT_H

#include "controlplane/config/conf.h"
#include "controlplane/engines/loader.h"
#include "controlplane/engines/map.h"
#include "controlplane/membership/hearing.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/matrix_collect.h"
#include "controlplane/status/recent_errors.h"
#include "controlplane/status/status.h"
#include "dataplane/totem/ring.h"
#include "dataplane/transport/links.h"

/**
 * A fallback from RDMA's multicast is reported once it has lasted this long. Each new connection
 * begins in fallback, and after an outage the fallback lasts until the group's next probe.
 */
#define CN_STATUS_FALLBACK_LASTING CN_SEC(5)

/** How long an RDMA link has been in fallback. */
struct cn_fallback_history {
	cn_ns since;          /**< when the fallback began; 0: no fallback */
	uint64_t n_connected; /**< connected nodes when it began */
};

/** What the status is made from. The control loop keeps it current; only `links` may be NULL. */
struct cn_status_source {
	const struct cn_conf *conf;
	const struct cn_loader *engines;
	struct cn_map *keys;
	const struct cn_stats_page *counters; /**< the data plane's */
	const struct cn_ipc_stats *ipc;
	const struct cn_hearing *hearing;
	const struct cn_recent *recent;
	const struct cn_snapshot *snapshot; /**< the failure detector's latest */
	const struct cn_links_report
		*links; /**< the transport's latest; NULL: it probes no links */
	struct cn_matrix_history *history;
	const char *version; /**< of the daemon */
	const char *memory;  /**< description of what was allocated */

	uint64_t file_digest;  /**< of the configuration file in effect */
	uint32_t me;           /**< own node id */
	uint32_t rx_capacity;  /**< of the receive buffer [frames] */
	uint32_t window_offer; /**< largest window that this node would allow [frames] */
	bool counts_votes;     /**< a quorum provider was configured at the start */

	enum cn_memb_state state;
	bool link_up; /**< at least one link is */
	struct cn_ring_id ring;
	uint32_t n_members;
	uint32_t members[CN_NODES_MAX]; /**< [n_members] */
	struct cn_limits limits;        /**< in effect; window_size 0: being agreed on */
	enum cn_memb_cause cause;       /**< why the next ring is being formed */
	uint32_t cause_node;
	struct cn_status_change change;
	struct cn_status_ids failed; /**< of change.left */
	cn_ns forming_ns;            /**< when the last ring was given up, or the daemon started */
	struct cn_status_history past;
	struct cn_status_ids sync_waits_for;
	const char *sync_service; /**< set while sync_waits_for has nodes */

	uint32_t n_clients;
	uint32_t delivery_fill; /**< of the fullest queue to a client [%] */
	uint32_t submit_fill;   /**< of the fullest queue from a client [%] */

	uint64_t hugepage_bytes;  /**< in clients' queues */
	uint64_t hugepage_budget; /**< the limit of that [bytes] */

	struct cn_fallback_history fallback[2]; /**< of RDMA's links; kept by cn_status_collect() */
};

/** Writes the whole status as of now. @role control */
void cn_status_collect(struct cn_status_source *src, cn_ns now, struct cn_status *ret);

/**
 * @return true if the detector has given the present ring up for a failure: a member has died or
 *         is not reached, or this node was paused. Not for a member that leaves, nor for a new one
 * @role control
 */
bool cn_status_collect_is_failure(const struct cn_status_source *src);

/** Records why a ring is being formed; of several causes the first one counts. @role control */
void cn_status_collect_cause(struct cn_status_source *src, const struct cn_memb_trace *t);

/** Records a ring that is about to be installed, and the change it makes. @role control */
void cn_status_collect_ring(struct cn_status_source *src, const struct cn_install *in, cn_ns now);

/** @return whether this node can send and receive on a link. @role control */
bool cn_status_collect_link_up(const struct cn_status_source *src, unsigned link);

#endif
