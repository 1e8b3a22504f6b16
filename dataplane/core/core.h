/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core: drives one transport and one ordering core. A step executes the control plane's
 * commands, takes the clients' messages, receives a burst, runs the protocol and sends. The daemon
 * runs steps in a thread (cn_core_run()); the simulator calls cn_core_step() itself, in virtual
 * time.
 *
 * The modules above it (synchronisation, engines, clients) are two tables of operations; core knows
 * nothing of groups, services or shared memory.
 */
#ifndef CN_CORE_H
#define CN_CORE_H

#include "dataplane/core/channel.h"
#include "dataplane/core/direct.h"
#include "dataplane/core/progress.h"
#include "dataplane/detector/detector.h"
#include "dataplane/totem/totem.h"
#include "dataplane/transport/transport.h"
#include "rings/base/msg.h"
#include "rings/base/time.h"

struct cn_core;
struct cn_demotion;
struct cn_latency;
struct cn_recorder;
struct cn_snapshots;
struct cn_pool;
struct cn_stats_page;

/** Takes the ordered stream. @role data */
struct cn_delivery_ops {
	/** False: delivery waits. NULL: always ready. See struct cn_totem_ops. */
	bool (*ready)(void *env);
	/** A message, in total order; group prefix included. */
	void (*message)(void *env, const struct cn_msg *m);
	/** Offers messages in place of message(). False: it takes none. Or NULL. */
	bool (*batch)(void *env, struct cn_batch *b);
	/** A configuration change, at its place in the order. */
	void (*conf)(void *env, const struct cn_conf_change *c);
	/** First waiting message of the synchronisation, or NULL; stays first until sync_sent(). */
	const struct cn_out *(*sync_next)(void *env);
	void (*sync_sent)(void *env);
	uint32_t (*sync_backlog)(void *env); /**< bytes */
	/** A command of kind CN_CMD_OTHER or above. */
	void (*command)(void *env, const struct cn_channel_item *it);
	/** The counters are being published: publish those of the modules. NULL: there are none. */
	void (*publish)(void *env);
	/** cn_detector_merge_prospect() has changed; none is awaited at first. May be NULL. */
	void (*awaits_merge)(void *env, bool awaits, bool is_late);
	/** As cn_sharing_review(), for the messages since the last call. May be NULL. */
	enum cn_traffic (*traffic)(void *env, bool has_datagrams, cn_ns now);
};

/** Gives the messages of clients and of the control plane. @role data */
struct cn_source_ops {
	/**
	 * Looks for new requests, answers what can be answered at once, moves buffered events on.
	 *
	 * @return units of work done; 0: nothing was to be done
	 */
	uint32_t (*poll)(void *env, cn_ns now);
	/** Lets at most `max` clients see what has been delivered to them, and wakes those that
	 * sleep. The others have their turn at the next call of this or of poll(). */
	void (*show)(void *env, uint32_t max);
	/** First waiting message, or NULL; stays first until sent(). Clients in turn, by bytes. */
	const struct cn_out *(*next)(void *env);
	void (*sent)(void *env);
	/** As sent(), and may put the next messages into space: they are sent too. Or NULL. */
	void (*sent_batch)(void *env, struct cn_batch_space *space);
	/** As in struct cn_totem_ops. Needed only with CN_FEATURE_INTERLEAVE. */
	bool (*interleave)(void *env, struct cn_batch_space *space);
	/** Marks the messages that wait, at least next()'s. Needed only with CN_FEATURE_PARK. */
	void (*mark)(void *env);
	/** As next(), but only a marked message; NULL also if next() has named another. */
	const struct cn_out *(*next_marked)(void *env);
	uint32_t (*backlog)(void *env); /**< bytes that wait, roughly */
	/** As in struct cn_totem_ops. Needed only with CN_FEATURE_HOT_SAFE. */
	bool (*is_last)(void *env);
	/** Part of the window that local receivers ask to leave unused; see cn_totem_slow(). */
	uint32_t (*slow)(void *env);
	/** When poll() should be called although nothing wakes us; CN_NEVER: only on a wake-up. */
	cn_ns (*deadline)(void *env);
	/** Before sleeping: false if work is there. */
	bool (*arm)(void *env);
	/** After sleeping. rung: the descriptor was readable; the next poll() finds out why. */
	void (*disarm)(void *env, bool rung);
	/** One epoll descriptor that becomes readable when a client rings, or -1. */
	int (*fd)(void *env);
};

/** How an idle poll core waits. */
enum cn_idle { CN_IDLE_BLOCK, CN_IDLE_YIELD, CN_IDLE_SPIN };

/** Settings. Pointers outlive the core. */
struct cn_core_conf {
	uint32_t size; /**< sizeof this struct */
	struct cn_totem_conf totem;
	struct cn_detector_conf detector; /**< all zero: none */
	struct cn_peer_list nodes;        /**< for the detector; read only by cn_core_open() */
	const struct cn_transport_ops *transport_ops;
	struct cn_transport *transport; /**< open */
	struct cn_pool *pool;           /**< data plane's frames */
	struct cn_channel *channel;
	const struct cn_delivery_ops *delivery;
	void *delivery_env;
	const struct cn_source_ops *source;
	void *source_env;
	struct cn_core_progress progress;
	struct cn_core_direct direct;
	struct cn_recorder *recorder;   /**< or NULL */
	struct cn_snapshots *snapshots; /**< where the detector's matrix is published; or NULL */
	struct cn_stats_page *page;     /**< where the counters are published; or NULL */
	struct cn_latency *latency;     /**< where latencies are counted; or NULL */
	enum cn_idle idle;
	cn_ns linger_ns;              /**< CN_IDLE_BLOCK: busy-poll for so long before sleeping */
	struct cn_demotion *demotion; /**< for a real-time thread that busy-polls; else NULL */
	/** Wake a few clients before passing a token on. For a thread that they seldom preempt,
	 * with a transport that takes longer to send than it takes to wake a client. */
	bool show_first;
	/** Send before delivering. For a client in the poll thread, which waits for both. */
	bool send_first;
	bool multicast; /**< the transport sends a frame for all as one multicast */
	cn_ns check_ns; /**< totem.downcheck: how often a lone node looks at its interface */
};

/** Counters of the loop; written by role data. */
#define CN_CORE_STATS(X)                                                                      \
	X(steps, "steps of the loop")                                                         \
	X(busy_steps, "steps that found work")                                                \
	X(sleeps, "times the poll thread slept")                                              \
	X(rx_frames, "frames received")                                                       \
	X(rx_copies, "received frames that were copies from another link")                    \
	X(tx_frames, "frames sent")                                                           \
	X(tx_again, "times the transport took less than offered")                             \
	X(tx_dropped, "frames dropped because of that")                                       \
	X(tx_paced, "times frames waited for totem.pacing_rate")                              \
	X(tx_withheld, "ordered frames that a ring of one node did not multicast")            \
	X(to_control, "frames handed to the control plane")                                   \
	X(to_control_dropped, "frames dropped because its ring was full")                     \
	X(flushed, "frames thrown away because they had waited too long")                     \
	X(progress_tx, "progress records sent, one for each node")                            \
	X(progress_rx, "new progress records received")                                       \
	X(progress_known, "progress records received again")                                  \
	X(progress_stale, "progress records of another ring or membership")                   \
	X(progress_malformed, "malformed progress records")                                   \
	X(direct_tx, "direct datagrams to send, one for each node")                           \
	X(direct_tx_dropped, "direct datagrams and progress records that could not be sent")  \
	X(direct_tx_waits, "times that direct datagrams waited for the device or for a node") \
	X(direct_rx, "direct datagrams given to members")                                     \
	X(direct_unread, "direct datagrams dropped at a slow reader")                         \
	X(direct_stale, "direct datagrams of another ring or membership")                     \
	X(direct_stalls, "times that a member's retransmitted datagrams did not arrive")      \
	X(direct_malformed, "malformed direct datagrams")                                     \
	X(handovers, "times the ring was given up")                                           \
	X(installs, "rings installed")                                                        \
	X(stalled_percent, "share of the last seconds spent waiting for a CPU")               \
	X(pauses, "times the loop was not scheduled for a token timeout")

struct cn_core_stats {
#define CN_CORE_STAT(name, help) uint64_t name; /**< help */
	CN_CORE_STATS(CN_CORE_STAT)
#undef CN_CORE_STAT
};

/** @return 0; -ENOMEM. @role control, before the loop runs */
CN_MUST_CHECK int cn_core_open(const struct cn_core_conf *conf, struct cn_core **ret);

/**
 * Frees the core, and returns its frames to the pools that it can reach. NULL is fine.
 *
 * @role control, after the loop has ended
 */
void cn_core_close(struct cn_core *c);

/**
 * One turn of the loop. Never blocks.
 *
 * @return units of work done; 0: the loop may sleep until cn_core_deadline()
 * @role data
 */
uint32_t cn_core_step(struct cn_core *c, cn_ns now);

/** @return when a step is due although nothing arrives. @role data */
cn_ns cn_core_deadline(const struct cn_core *c);

/** The loop: steps, and sleep as `idle` says, until CN_CMD_QUIT. @role data; returns at the end */
void cn_core_run(struct cn_core *c);

/** What cn_core_run() does before its first step and after its last; see stepper.h. @role data */
void cn_core_begin(struct cn_core *c);
void cn_core_end(struct cn_core *c);

/** Called by delivery once all members have installed this ring. @role data */
void cn_core_all_installed(struct cn_core *c, uint64_t ring_seq);

/** Called by delivery at the end of synchronisation; see cn_totem_sync_done(). If it was the ring's
 * own, the control plane learns it by CN_EVT_SYNCED. @role data */
void cn_core_sync_done(struct cn_core *c, const struct cn_limits *limits);

/** Sends an event of a module to the control plane. @return false: ring full. @role data */
CN_MUST_CHECK bool cn_core_event(struct cn_core *c, const struct cn_channel_item *it);

/**
 * @return the counters, still the core's
 * @role any; values may be a moment old
 */
const struct cn_core_stats *cn_core_stats(const struct cn_core *c);
const struct cn_totem_stats *cn_core_totem_stats(const struct cn_core *c);

/** @return time of the running step. @role data */
cn_ns cn_core_now(const struct cn_core *c);

#endif
