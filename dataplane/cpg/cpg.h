/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cpg engine's data half: its state and the parts it is made of. cpg.c is the module and the
 * ordered messages; cpg_clients.c what local clients ask for and are told; cpg_sync.c the exchange
 * of lists after a configuration change; cpg_groups.c the tables; cpg_backpressure.c slow
 * readers; cpg_short.c short headers; cpg_native.c libcoronet's members; cpg_progress.c their
 * progress records; cpg_direct.c their datagrams; cpg_reports.c the replicas' reports. cpg_copy.c
 * is the control half, which knows nothing of this.
 *
 * Everything here is role data.
 *
 * @source Corosync 3 exec/cpg.c (behaviour)
 */
#ifndef CN_CPG_H
#define CN_CPG_H

#include "controlplane/engines/engine.h"
#include "dataplane/cpg/cpg_copy.h"
#include "dataplane/cpg/cpg_direct.h"
#include "dataplane/cpg/cpg_groups.h"
#include "dataplane/cpg/cpg_native.h"
#include "dataplane/cpg/cpg_progress.h"
#include "dataplane/cpg/cpg_reports.h"
#include "dataplane/cpg/cpg_short.h"
#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/limits.h"

/** Most local processes in groups: a joinlist fits in one message. */
#define CN_CPG_LOCAL_MAX 7270u

/** cpg_guarantee_t of a SAFE message. */
#define CN_CPG_GUARANTEE_SAFE 3u
/** Bytes in front of a service message. */
#define CN_CPG_PREFIX CN_PACK_WIRE_PREFIX_A_LEN

/** Longest payload that fits in an event; clients send less. */
#define CN_CPG_DELIVER_MAX (CN_EVENT_MAX - (uint32_t)sizeof(struct cn_event_cpg_partial))

/** Where a client stands. */
enum cn_cpg_join_state {
	CN_CPG_UNJOINED,
	CN_CPG_JOIN_STARTED,
	CN_CPG_JOINED,
	CN_CPG_LEAVE_STARTED
};

/** A local client. */
struct cn_cpg_client {
	struct cn_list all;       /**< in the engine's clients, or in its free list */
	struct cn_list in_group;  /**< in the group's locals while JOINED or LEAVE_STARTED */
	struct cn_list in_held;   /**< in a group's held clients while it waits for credit */
	struct cn_client *client; /**< NULL: it is gone, but its join is still under way */
	enum cn_cpg_join_state state;
	struct cn_cpg_group *group; /**< while in its locals */
	struct cn_cpg_wire_name name;
	uint32_t pid;         /**< as the client told it when it joined */
	uint16_t number;      /**< for its short headers; 0: it sends long ones */
	uint16_t check;       /**< likewise */
	bool join_deferred;   /**< its request to join waits for a merge */
	bool join_sent;       /**< its last join has been sent */
	bool leave_sent;      /**< its leave has been sent since then */
	bool initial_totem;   /**< wants the ring's view right after its first change */
	bool compact;         /**< gets its messages as CN_EVENT_CPG_COMPACT */
	bool finalizing;      /**< has asked for its end */
	bool farewell_sent;   /**< it is gone, and its last leave has been sent */
	bool chain;           /**< a message in parts is under way */
	uint64_t confchgs;    /**< changes it has been told */
	bool chain_waits;     /**< its last part is on its way; answered when that comes back */
	uint64_t chain_start; /**< confchgs when its first part was accepted */
	uint64_t chain_seen;  /**< confchgs when its first part came back */
	uint32_t n_unsent;    /**< messages and parts that are accepted and not yet offered */
	enum cn_lag lag;      /**< as last reported by the IPC server */
	bool lag_in_flight;   /**< a LAG message about it is sent and not yet delivered */
	struct cn_cpg_native native;
	struct cn_cpg_progress_client progress;
	struct cn_out out;
	uint8_t head[CN_CPG_PREFIX +
		     CN_CPG_WIRE_PARTIAL_LEN]; /**< of the message that is being sent */
};

/** The engine. */
struct cn_cpg {
	const struct cn_host *host;
	struct cn_cpg_groups groups;
	struct cn_list clients;
	struct cn_list free_clients;
	uint32_t n_joined;            /**< local clients that are or want to be in a group */
	bool syncing;                 /**< from TRANSITIONAL to the last barrier */
	bool wanting;                 /**< memory has been asked for */
	bool activating;              /**< the changes that a new ring brings are being told */
	uint32_t n_native;            /**< those of n_joined that are native */
	const struct cn_order *order; /**< NULL until it is attached */

	/* The view that is or was synchronised last; sync_init() sets it. */
	uint32_t rep;
	uint64_t ring_seq;
	uint32_t n_members;
	uint32_t members[CN_NODES_MAX];
	uint32_t n_left; /**< gone since the last view in effect */
	uint32_t left[CN_NODES_MAX];
	/* The last view in effect; activation sets it. */
	uint32_t n_active;
	uint32_t n_stayed;
	uint32_t active_rep;
	uint64_t active_seq;
	uint32_t active[CN_NODES_MAX];
	uint32_t stayed[CN_NODES_MAX]; /**< [n_stayed] of active: with us ever since */

	struct cn_list pending; /**< processes known from joinlists, in order of arrival */
	bool downlist_sent;
	bool joinlist_sent;
	uint32_t sending; /**< function of the list that is being sent */
	struct cn_out out;
	uint8_t *list;     /**< room for the longest own list, prefix included */
	void *first_chunk; /**< memory that the tables begin with */

	bool backpressure; /**< all members of the ring take part in it */
	uint32_t n_slow;   /**< slow readers of all groups and nodes */
	struct cn_out lag_out;
	uint8_t lag_head[CN_CPG_PREFIX + CN_CPG_WIRE_LAG_LEN]; /**< the LAG message being sent */

	struct cn_cpg_copy *copy; /**< control half; told of missed notes here */
	bool copy_behind;  /**< it missed a note, and is told everything before the next delivery */
	bool copy_cleared; /**< it has been told to start again */
	uint32_t copy_bucket; /**< next bucket of processes to tell it */

	struct cn_cpg_progress progress;
	struct cn_cpg_direct direct;
	struct cn_cpg_short numbers;
	struct cn_cpg_reports reports;
};

/* In cpg_clients.c. */

/** The table of what the service does with clients. */
extern const struct cn_client_ops cn_cpg_client_ops;

/** @return the client of this process whose join is out and not back, or NULL. @role data */
struct cn_cpg_client *cn_cpg_clients_joining(
	struct cn_cpg *e, const struct cn_cpg_wire_name *name, uint32_t pid);

/** Makes it a member. @role data */
void cn_cpg_clients_enter(struct cn_cpg *e, struct cn_cpg_client *c, struct cn_cpg_group *g);

/** The client of this process that is leaving has left. @role data */
void cn_cpg_clients_left(struct cn_cpg *e, struct cn_cpg_group *g, uint32_t pid);

/**
 * Tells the group's local clients of a change.
 *
 * @param changed list of struct cn_cpg_proc by `change`, each with its reason
 * @param joined  they came (and are live); otherwise they go, and are not listed as members
 * @role data
 */
void cn_cpg_clients_confchg(
	struct cn_cpg *e, struct cn_cpg_group *g, struct cn_list *changed, bool joined);

/**
 * Hands a message of that process, or a part of one, to the group's local clients.
 *
 * @param m at most CN_CPG_DELIVER_MAX bytes long; its number and check are not used
 * @role data
 */
void cn_cpg_clients_deliver(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid);

/**
 * Gives the payload in c->out the header of Corosync's MCAST or PARTIAL_MCAST.
 *
 * @param part    0: a whole message; else enum cn_cpg_part
 * @param msg_len whole message [bytes]
 * @role data
 */
void cn_cpg_clients_long_header(
	const struct cn_cpg *e, struct cn_cpg_client *c, uint32_t part, uint32_t msg_len);

/** Tells every client of the view in effect. @role data */
void cn_cpg_clients_totem(struct cn_cpg *e);

/* In cpg_sync.c: operations of struct cn_engine_ordered by the same names. */

/**
 * The hooks of synchronisation; see struct cn_sync_ops in engine.h.
 *
 * @return as there
 * @role data
 */
void cn_cpg_sync_init(void *env, const struct cn_view *v);
const struct cn_out *cn_cpg_sync_next(void *env);
void cn_cpg_sync_sent(void *env);
void cn_cpg_sync_activate(void *env);
void cn_cpg_sync_abort(void *env);
/**
 * A joinlist of another node.
 *
 * @return CN_OK; CN_DROP_SOURCE, CN_DROP_BODY and what the codec says
 * @role data
 */
enum cn_verdict cn_cpg_sync_joinlist(struct cn_cpg *e, const struct cn_svc_msg *m);
/** @return true if node is in the view that is synchronised or in effect. @role data */
bool cn_cpg_sync_is_member(const struct cn_cpg *e, uint32_t node);

/* In cpg.c. */

/**
 * Notes a change of the tables for the control half. To be called before any client is told of it,
 * so that the membership that clients ask for is never older than what they have seen. Without room
 * for the note, delivery stops after the current frame until the control half has been told
 * everything again.
 *
 * @role data
 */
void cn_cpg_note(struct cn_cpg *e, enum cn_cpg_copy_op op, const struct cn_cpg_wire_name *group,
	uint32_t node, uint32_t pid);

#endif
