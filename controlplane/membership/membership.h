/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Membership of the Totem single-ring protocol: gather, commit, recovery. Without any I/O: one
 * event goes in, a bounded list of effects comes out, to be executed in order. The state table
 * (state_table.c) says what each event does in each state.
 *
 * In OPERATIONAL the ring belongs to the data plane; membership sees nothing but the event that
 * takes the ring back. Recovery runs dataplane/totem on the new ring.
 */
#ifndef CN_MEMBERSHIP_H
#define CN_MEMBERSHIP_H

#include "dataplane/totem/ring.h"
#include "dataplane/totem/totem.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_memb;
struct cn_proposal;

/** States, with Corosync's numbers. START: no interface has been reported yet. */
enum cn_memb_state {
	CN_STATE_START,
	CN_STATE_OPERATIONAL,
	CN_STATE_GATHER,
	CN_STATE_COMMIT,
	CN_STATE_RECOVERY,
	CN_STATE_LEFT, /**< after leave: everything is ignored */
	CN_STATE_N
};

/** What happened. */
enum cn_memb_event_kind {
	CN_EV_IFACE,     /**< the transport reports its interface (first time, or a change) */
	CN_EV_RING_DOWN, /**< the data plane gives the ring up: ring, why, frame */
	CN_EV_FRAME,     /**< a frame arrived while we own the ring: frame */
	CN_EV_TIME,      /**< cn_memb_deadline() has come */
	CN_EV_PERSISTED, /**< a CN_EF_PERSIST is on disk: ring_seq; or has failed: start_number */
	CN_EV_INSTALLED, /**< the data plane gave an install object back: install */
	CN_EV_SUSPECT,   /**< the transport is sure that node is gone: node */
	CN_EV_PROPOSAL,  /**< the failure detector has chosen again: proposal */
	CN_EV_LEAVE,     /**< this node leaves; the ring has been taken back before */
	CN_EV_KIND_N
};

struct cn_memb_event {
	enum cn_memb_event_kind kind;
	struct cn_frame *frame;             /**< taken, or NULL */
	struct cn_ring *ring;               /**< CN_EV_RING_DOWN: taken */
	enum cn_down why;                   /**< CN_EV_RING_DOWN */
	struct cn_install *install;         /**< CN_EV_INSTALLED */
	uint64_t ring_seq;                  /**< CN_EV_PERSISTED */
	uint64_t start_number;              /**< CN_EV_PERSISTED: 0 unless the write has failed */
	uint32_t node;                      /**< CN_EV_SUSPECT */
	cn_ns waited;                       /**< CN_EV_FRAME: since it was received */
	const struct cn_proposal *proposal; /**< CN_EV_PROPOSAL: lent */
};

/** What is to be done. */
enum cn_effect_kind {
	CN_EF_SEND,    /**< send frame to node `to` (0: all); `last` says whose it is then */
	CN_EF_PUT,     /**< frame is no longer needed */
	CN_EF_PERSIST, /**< write ring_seq to stable storage, then CN_EV_PERSISTED */
	CN_EF_INSTALL, /**< hand install to the data plane */
	CN_EF_CHECK,   /**< have the transport look at its interface */
	CN_EF_TRACE    /**< a line for the flight recorder: state change or cause */
};

/** A line of the trace. */
struct cn_memb_trace {
	uint8_t state;  /**< enum cn_memb_state, new one */
	uint8_t from;   /**< enum cn_memb_state, old one */
	uint16_t cause; /**< enum cn_memb_cause */
	uint32_t a;     /**< cause's detail (a node id) */
};

/** Causes, for the trace and the log; the numbers of Corosync's where it has one. */
enum cn_memb_cause {
	CN_CAUSE_CONSENSUS_TIMEOUT = 0,
	CN_CAUSE_TOKEN_LOST = 2,
	CN_CAUSE_TOKEN_LOST_GATHER = 3,
	CN_CAUSE_TOKEN_LOST_COMMIT = 4,
	CN_CAUSE_TOKEN_LOST_RECOVERY = 5,
	CN_CAUSE_FAIL_RECV = 6,
	CN_CAUSE_FOREIGN = 7,
	CN_CAUSE_FOREIGN_GATHER = 8,
	CN_CAUSE_MERGE = 9,
	CN_CAUSE_MERGE_GATHER = 10,
	CN_CAUSE_JOIN = 11,
	CN_CAUSE_JOIN_OPERATIONAL = 12,
	CN_CAUSE_JOIN_COMMIT = 13,
	CN_CAUSE_JOIN_RECOVERY = 14,
	CN_CAUSE_IFACE = 15,
	CN_CAUSE_HOLE = 16,
	CN_CAUSE_SUSPECT = 17,
	CN_CAUSE_ORDER = 18,
	CN_CAUSE_CONSENSUS = 19, /**< to COMMIT as representative */
	CN_CAUSE_COMMIT_TOKEN = 20,
	CN_CAUSE_RECOVERED = 21,
	CN_CAUSE_LEAVE = 22,
	CN_CAUSE_DISK_LATE = 23,   /**< a ring failed because our disk had not written its number */
	CN_CAUSE_DISK_DONE = 24,   /**< now it has */
	CN_CAUSE_DISK_FAILED = 25, /**< it cannot: the next ring does not wait for it */
	CN_CAUSE_DETECTOR = 26,
	/** The same, as a member has failed; only the host tells them apart. */
	CN_CAUSE_FAILURE = 27,
	CN_CAUSE_OWED_OFFER = 28 /**< see open_offer.h */
};

struct cn_effect {
	enum cn_effect_kind kind;
	struct cn_frame *frame; /**< SEND: lent until a later PUT of it, or given if `last`; PUT */
	uint32_t to;            /**< SEND */
	bool last;              /**< SEND: the frame is no longer needed afterwards */
	uint64_t ring_seq;      /**< PERSIST */
	struct cn_install *install;
	struct cn_memb_trace trace;
};

/**
 * Most effects of one step: the frames of one token visit (the window limits them), their requests,
 * and one install. The frames of an old ring are given back over several steps.
 */
#define CN_EFFECTS_MAX 1024u

struct cn_effects {
	uint32_t n;
	struct cn_effect e[CN_EFFECTS_MAX];
};

/** Where membership gets its memory. @role control; may allocate */
struct cn_memb_ops {
	/** A frame of the control plane's pool, a chain if it is long, len set; NULL: none free. */
	struct cn_frame *(*frame_alloc)(void *env, uint32_t len);
	/** An empty ring with its window; NULL: out of memory (the change is tried again later). */
	struct cn_ring *(*ring_alloc)(void *env);
	/** Gives an empty ring back. */
	void (*ring_free)(void *env, struct cn_ring *r);
	/** An install object, with assembly buffers for n_members set up; NULL: out of memory. */
	struct cn_install *(*install_alloc)(void *env, uint32_t n_members);
	void (*install_free)(void *env, struct cn_install *in);
};

/** Settings. Plain values; const but for cn_memb_reconf(). */
struct cn_memb_conf {
	uint32_t size;              /**< sizeof this struct */
	struct cn_totem_conf totem; /**< also of the core that runs RECOVERY */
	uint64_t ring_seq;          /**< from stable storage; 0: none */
	cn_ns join_ns;              /**< between two JOINs */
	cn_ns send_join_ns;         /**< JOINs are delayed by a random time up to this */
	cn_ns consensus_ns;
	uint32_t window_frames; /**< most frames that a window holds */
	uint64_t seed;          /**< for send_join */
	bool detector;          /**< this node sends heartbeats, and CN_EV_PROPOSAL comes */
};

/** Counters; written by role control only. */
#define CN_MEMB_STATS(X)                                                                     \
	X(memb_join_tx, "joins sent")                                                        \
	X(memb_join_rx, "joins received")                                                    \
	X(memb_commit_token_tx, "commit tokens sent")                                        \
	X(memb_commit_token_rx, "commit tokens received")                                    \
	X(operational_entered, "rings installed")                                            \
	X(operational_token_lost, "rings lost by token loss or a failed member")             \
	X(failures_detected, "rings ended by the failure detector before the token timeout") \
	X(gather_entered, "times GATHER was entered")                                        \
	X(gather_token_lost, "token losses in GATHER")                                       \
	X(commit_entered, "times COMMIT was entered")                                        \
	X(commit_token_lost, "token losses in COMMIT")                                       \
	X(recovery_entered, "times RECOVERY was entered")                                    \
	X(recovery_token_lost, "token losses in RECOVERY")                                   \
	X(consensus_timeouts, "consensus timeouts")                                          \
	X(continuous_gather, "GATHERs in a row without a ring")                              \
	X(reoriginated, "frames of an old ring sent again")                                  \
	X(recovered, "frames of an old ring received in recovery")

struct cn_memb_stats {
#define CN_MEMB_STAT(name, help) uint64_t name; /**< help */
	CN_MEMB_STATS(CN_MEMB_STAT)
#undef CN_MEMB_STAT
	uint64_t verdict[CN_VERDICT_N];
};

/** @return bytes of memory that cn_memb_init() wants. @role any */
size_t cn_memb_size(const struct cn_memb_conf *conf);

/**
 * Makes an instance in CN_STATE_START.
 *
 * @param mem [cn_memb_size(conf)], aligned to a cache line; outlives the instance
 * @return the instance, at mem; NULL if ops could not give a first ring
 * @role control
 */
struct cn_memb *cn_memb_init(
	void *mem, const struct cn_memb_conf *conf, const struct cn_memb_ops *ops, void *env);

/**
 * Gives back rings and frames through effects.
 *
 * @param ret effects, to be executed
 * @return true: done, mem is the caller's; false: more than one step's effects, call again
 * @role control
 */
CN_MUST_CHECK bool cn_memb_fini(struct cn_memb *m, struct cn_effects *ret);

/** Replaces timers and limits (a reload). @role control */
void cn_memb_reconf(struct cn_memb *m, const struct cn_memb_conf *conf);

/**
 * One event.
 *
 * @param ev  its frame and ring are taken
 * @param ret effects, to be executed in order before the next step
 * @return what became of the event's frame; CN_OK without one
 * @role control; bounded work, never blocks, allocates only through ops
 */
enum cn_verdict cn_memb_step(
	struct cn_memb *m, const struct cn_memb_event *ev, cn_ns now, struct cn_effects *ret);

/** @return when CN_EV_TIME is due; CN_NEVER: other events come first. @role control */
cn_ns cn_memb_deadline(const struct cn_memb *m);

/** @return the state it is in. @role control */
enum cn_memb_state cn_memb_state(const struct cn_memb *m);

/** @return name of a state, of a cause. Never NULL. @role any */
const char *cn_memb_state_name(enum cn_memb_state s);
const char *cn_memb_cause_name(enum cn_memb_cause c);

/** @return the counters, still the object's. @role control */
const struct cn_memb_stats *cn_memb_stats(const struct cn_memb *m);

/** @return highest ring sequence number known; the next ring's is higher. @role control */
uint64_t cn_memb_ring_seq(const struct cn_memb *m);

/** @return whether a ring, or this node's return, waits for the disk. @role control */
bool cn_memb_waits_for_disk(const struct cn_memb *m);

/** Asserts every invariant. @role control */
void cn_memb_check(const struct cn_memb *m);

#endif
