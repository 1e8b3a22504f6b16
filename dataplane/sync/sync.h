/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordered half of synchronisation. It takes the ordered stream, removes group prefix and
 * executive header, and hands each message to its service. After a configuration change it
 * synchronises the services: members exchange lists of them, then for each service in any list its
 * state, a barrier from every member, activation. After the last barrier normal traffic resumes,
 * under the limits that all members announced.
 *
 * Everything happens at a message's place in the order, so it runs on the data plane (role data).
 * No I/O.
 *
 * @source Corosync 3 exec/sync.c (behaviour); facts on the wire in docs/internals/protocol.md
 */
#ifndef CN_SYNC_H
#define CN_SYNC_H

#include "controlplane/engines/engine.h"
#include "dataplane/sync/sync_wait.h"
#include "dataplane/totem/ring.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/msg.h"

struct cn_sync;

/** One loaded engine. */
struct cn_sync_service {
	const struct cn_engine *engine;
	void *e; /**< its own pointer */
};

/** Events for the engines of the control plane. */
enum cn_sync_event_kind {
	CN_SYNC_EV_TRANSITIONAL, /**< view: who comes along */
	CN_SYNC_EV_REGULAR,      /**< view: what is being synchronised from here on */
	CN_SYNC_EV_MESSAGE,      /**< msg for service */
	CN_SYNC_EV_PROCESS,      /**< it is the turn of service; `turn` names it */
	CN_SYNC_EV_ACTIVATE,     /**< every member has sent its state of service */
	CN_SYNC_EV_DONE,         /**< the synchronisation has ended */
	CN_SYNC_EV_QUORUM        /**< asks for cn_sync_quorum(), with `turn` as its ticket */
};

/** One of these. Pointers live for the call. */
struct cn_sync_event {
	enum cn_sync_event_kind kind;
	uint16_t service;
	uint16_t turn; /**< PROCESS: names the turn, for state() */
	const struct cn_view *view;
	const struct cn_svc_msg *msg;
};

/** What sync asks of the core. @role data */
struct cn_sync_ops {
	/** All members have installed this ring, and none has activated a service. May be NULL. */
	void (*installed)(void *env, uint64_t ring_seq);
	/** The last barrier: normal traffic again, under these limits. */
	void (*done)(void *env, const struct cn_limits *limits);
	/** From TRANSITIONAL (true) to the last barrier (false): clients' messages wait. */
	void (*gate)(void *env, bool closed);
	/**
	 * An event for the engines of the control plane, in order; it is copied. There is room:
	 * whoever implements ready() makes sure of that. NULL: there are no such engines.
	 */
	void (*forward)(void *env, const struct cn_sync_event *ev);
	/**
	 * Own state of the control-plane service that is being synchronised.
	 *
	 * @param turn     from CN_SYNC_EV_PROCESS; what was made for another turn is discarded
	 * @param ret_done set if NULL is returned: that was all
	 * @return first waiting message; stays first, its memory untouched, until state_sent(),
	 *   which is called for it in any case
	 */
	const struct cn_out *(*state)(void *env, uint16_t turn, bool *ret_done);
	void (*state_sent)(void *env);
};

/** Limits that the configuration sets. */
#define CN_SYNC_FIXED_WINDOW   1u
#define CN_SYNC_FIXED_MESSAGES 2u

/** What a daemon announces whatever its settings and engines. One that does not is too old. */
#define CN_SYNC_FEATURES_ALWAYS                                                             \
	(CN_FEATURE_SAFE | CN_FEATURE_RESTART | CN_FEATURE_AGREE | CN_FEATURE_ACCELERATED | \
		CN_FEATURE_OWED | CN_FEATURE_PARK | CN_FEATURE_FRAME_HANDOVER)

struct cn_sync_conf {
	uint32_t size; /**< sizeof this struct */
	uint32_t me;
	struct cn_limits corosync; /**< limits with members that announce nothing */
	uint32_t fixed;    /**< CN_SYNC_FIXED_*: which of them are configured, and never raised */
	uint64_t features; /**< CN_FEATURE_* of this node; those of cpg need that engine */
	uint32_t window;   /**< frames a rotation that this node would allow if not configured */
	uint32_t rx_capacity;     /**< frames that this node buffers before it loses one */
	uint32_t release, oldest; /**< as in struct cn_announce */
};

#define CN_SYNC_STATS(X)                                               \
	X(started, "synchronisations started")                         \
	X(completed, "synchronisations completed")                     \
	X(aborted, "synchronisations interrupted by a further change") \
	X(barriers_rx, "barriers received")                            \
	X(lists_rx, "service lists received")                          \
	X(stale, "messages of an earlier synchronisation")             \
	X(unknown_group, "messages of an unknown group")               \
	X(unknown_service, "messages of a service that is not loaded") \
	X(unknown_function, "messages of an unknown function")         \
	X(malformed, "messages that contradict themselves")            \
	X(refused, "messages that their service did not take")

struct cn_sync_stats {
#define CN_SYNC_STAT(name, help) uint64_t name; /**< help */
	CN_SYNC_STATS(CN_SYNC_STAT)
#undef CN_SYNC_STAT
};

/** @return bytes that cn_sync_init() wants. @role any */
size_t cn_sync_size(void);

/**
 * @param mem      [cn_sync_size()] the caller's
 * @param services [n] ascending by service number; copied
 * @return the instance, at mem
 * @role control, before the loop runs
 */
struct cn_sync *cn_sync_init(void *mem, const struct cn_sync_conf *conf,
	const struct cn_sync_service *services, uint32_t n, const struct cn_sync_ops *ops,
	void *env);

/**
 * These are the delivery operations of the core (struct cn_delivery_ops), with the same meaning.
 *
 * @return as those operations
 * @role data
 */
bool cn_sync_ready(struct cn_sync *s);
void cn_sync_message(struct cn_sync *s, const struct cn_msg *m);
bool cn_sync_batch(struct cn_sync *s, struct cn_batch *b);
void cn_sync_conf_change(struct cn_sync *s, const struct cn_conf_change *c);
const struct cn_out *cn_sync_next(struct cn_sync *s);
void cn_sync_sent(struct cn_sync *s);
uint32_t cn_sync_backlog(struct cn_sync *s);

/**
 * Sets other limits for rings with members that announce nothing, from the next synchronisation on.
 *
 * @param limits its features are 0
 * @param fixed  CN_SYNC_FIXED_*
 * @return nothing
 * @role data
 */
void cn_sync_limits(struct cn_sync *s, const struct cn_limits *limits, uint32_t fixed);

/**
 * Answers CN_SYNC_EV_QUORUM. Delivery may wait for it; see dataplane/sync/order.h.
 *
 * @param quorate what the provider says once it has handled all events before that one
 * @return nothing
 * @role data, between two frames
 */
void cn_sync_quorum(struct cn_sync *s, uint16_t ticket, bool quorate, bool contested);

/** Says whether the ring is about to merge with another, for the cpg engine. @role data */
void cn_sync_awaits_merge(struct cn_sync *s, bool awaits, bool is_late);

/** @return true from TRANSITIONAL to the last barrier. @role data */
bool cn_sync_running(const struct cn_sync *s);
/** @return whom the running synchronisation waits for; see sync_wait.h. @role any */
struct cn_sync_wait cn_sync_waits_for(const struct cn_sync *s);

/** Functions of a service whose messages are counted. */
#define CN_SYNC_FUNCTIONS 8u

/** Messages of one function of one service. */
struct cn_sync_count {
	uint64_t tx; /**< own ones, counted when delivered here */
	uint64_t rx; /**< all */
};

/**
 * @param service  below CN_SERVICES_MAX (asserted)
 * @param function below CN_SYNC_FUNCTIONS (asserted)
 * @return the counters; a moment old for anyone but role data
 * @role any
 */
struct cn_sync_count cn_sync_count(const struct cn_sync *s, uint32_t service, uint32_t function);

/** @return the counters, still the object's. @role data */
const struct cn_sync_stats *cn_sync_stats(const struct cn_sync *s);
void cn_sync_check(const struct cn_sync *s);

/** @return as cn_sharing_review(), for the delivered messages. @role data */
enum cn_traffic cn_sync_traffic(struct cn_sync *s, bool has_datagrams, cn_ns now);

#endif
