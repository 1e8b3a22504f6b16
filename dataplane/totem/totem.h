/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordering core of the Totem single-ring protocol, without any I/O: frames and times go in by
 * calls, frames, messages and configuration changes come out through a small table of operations.
 * The same object code runs in the daemon's poll core, on the control plane during recovery, and in
 * the simulator.
 *
 * An operation must not call back into the core, except where its comment allows it.
 * All calls belong to the plane that owns the instance.
 */
#ifndef CN_TOTEM_H
#define CN_TOTEM_H

#include "dataplane/totem/ring.h"
#include "dataplane/totem/totem_stats.h"
#include "rings/base/batch.h"
#include "rings/base/frame.h"
#include "rings/base/limits.h"
#include "rings/base/msg.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_totem;
struct cn_token;

/** Settings; plain values, units in the names. Const after init. */
struct cn_totem_conf {
	uint32_t size;         /**< sizeof this struct */
	uint32_t me;           /**< own node id */
	cn_ns token_ns;        /**< token loss timeout */
	cn_ns warn_ns;         /**< a token that comes later than this counts as late */
	cn_ns retransmit_ns;   /**< token retransmit timeout */
	cn_ns hold_ns;         /**< how long an idle token is held */
	cn_ns merge_ns;        /**< merge detect timeout */
	cn_ns lease_ns;        /**< of a parked token; 0: this node keeps the token rotating */
	cn_ns hot_ns;          /**< shortest retransmit timeout of a hot ring */
	bool merge_busy;       /**< also under load: others may not get our ordered frames */
	bool multicast;        /**< a packet for all members is one datagram */
	uint32_t window_size;  /**< totem.window_size, or 50 */
	uint32_t max_messages; /**< totem.max_messages, or 17 */
	uint32_t accelerated_window; /**< frames of a visit that may follow the token; 0: none */
	uint32_t burst; /**< frames that a parked token's holder sends at a time; 0: max_messages */
	uint32_t pacing_mbit;     /**< rate that the caller paces frames to; 0: none */
	uint32_t miss_count;      /**< visits at which a frame is missing before it is requested */
	bool miss_count_adapts;   /**< it is not configured, so congestion control may lower it */
	uint32_t seqno_unchanged; /**< idle rotations before the token is held */
	uint32_t fail_recv;       /**< rotations with our aru unmoved before we give up */
	uint32_t hole_rotations;  /**< rotations with a request unanswered before we give up */
	uint32_t mcast_max;       /**< longest first-sent MCAST [bytes of datagram payload] */
	bool recovery; /**< runs the recovery of a new ring; nothing is delivered or freed */
};

/** The daemon's conf.hot_ns. An answer that is less late may be waiting for an interrupt to end. */
#define CN_TOTEM_HOT_NS CN_US(100)

/** Where outgoing messages come from. */
enum cn_out_set {
	CN_OUT_SYNC,   /**< synchronisation after a configuration change; alone while it runs */
	CN_OUT_NORMAL, /**< everything else */
	CN_OUT_MARKED  /**< those of CN_OUT_NORMAL that waited at the last mark() */
};

/** What the core asks of the world around it. */
struct cn_totem_ops {
	/** A frame of len bytes, one piece, len set; reserve: a token. NULL: pool empty, try again
	 * later. */
	struct cn_frame *(*alloc)(void *env, uint32_t len, bool reserve);
	/** The core is done with f. */
	void (*put)(void *env, struct cn_frame *f);
	/** Sends f, which is lent: whoever queues it holds it. to: node id or CN_TO_ALL. */
	void (*tx)(void *env, struct cn_frame *f, uint32_t to);
	/** Sends what tx() was given. NULL: tx() sends at once. */
	void (*flush)(void *env);

	/**
	 * First message that waits in this set, or NULL. Not longer than CN_PACK_MSG_MAX. Stays the
	 * first, and its memory unchanged in place, until done(). Not called in recovery. Its head
	 * may be replaced at the transitional configuration that ends a ring with short headers.
	 */
	const struct cn_out *(*next)(void *env, enum cn_out_set set);
	/** The message that next() named is completely in frames now. */
	void (*done)(void *env, enum cn_out_set set);
	/** done(), except in CN_OUT_SYNC; may also put the next messages into space. Or NULL. */
	void (*done_batch)(void *env, struct cn_batch_space *space);
	/**
	 * While next()'s message is half sent: puts short messages that may pass it into space, and
	 * they are sent. Only called with CN_FEATURE_INTERLEAVE. @return true if they are SAFE
	 */
	bool (*interleave)(void *env, struct cn_batch_space *space);
	/** Bytes that wait in this set, roughly, but 0 only if no message does. */
	uint32_t (*backlog)(void *env, enum cn_out_set set);
	/** True if nothing waits behind next()'s normal message. Only called with
	 * CN_FEATURE_HOT_SAFE. */
	bool (*is_last)(void *env);
	/** Marks the waiting messages, at least the first. Only called with CN_FEATURE_PARK. */
	void (*mark)(void *env);

	/**
	 * False: delivery waits (a table is being enlarged); frames are still received, and the
	 * core asks again at its next call. Asked before each frame and each configuration: true
	 * promises room for all messages that end in one frame. NULL: always ready.
	 */
	bool (*ready)(void *env);
	/** A message, in total order. May call cn_totem_sync_done() and cn_totem_order_down(). */
	void (*deliver)(void *env, const struct cn_msg *m);
	/** Offers messages in place of deliver(). False: it takes none. Or NULL. */
	bool (*deliver_batch)(void *env, struct cn_batch *b);
	/** A configuration change, at its place in the order. */
	void (*conf)(void *env, const struct cn_conf_change *c);
	/** The install object is done with; it and its old ring, now empty, are env's. */
	void (*installed)(void *env, struct cn_install *in);

	/** May this node's packet of another ring end ours? ordered: an MCAST. NULL: always. */
	bool (*admits)(void *env, uint32_t node, bool ordered);
	/** The ring is given up: env owns it, and trigger (NULL for timeouts). The core is quiet
	 * until the next install. */
	void (*down)(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger);

	/** Recovery only: next frame to originate, but for seq and this_seqno; or NULL. */
	struct cn_frame *(*recovery_next)(void *env);
	/** Recovery only: frames that recovery_next() still has. */
	uint32_t (*recovery_backlog)(void *env);
	/**
	 * Recovery only: a token was accepted and is about to be sent on; token_seq is already
	 * ours. May change retrans_flg, and may call cn_totem_order_down().
	 */
	void (*recovery_visit)(void *env, struct cn_token *tok);
};

/** @return bytes of memory that cn_totem_init() wants, aligned to a cache line. @role any */
size_t cn_totem_size(const struct cn_totem_conf *conf);

/**
 * Makes an instance without a ring.
 *
 * @param mem  [cn_totem_size(conf)] the caller's; outlives the instance
 * @param conf copied
 * @param ops  outlives the instance
 * @param env  first argument of every operation
 * @return the instance, at mem. Never fails.
 * @role control
 */
struct cn_totem *cn_totem_init(
	void *mem, const struct cn_totem_conf *conf, const struct cn_totem_ops *ops, void *env);

/** Replaces the settings (a reload) from the next token on; me must not change. @role owner of t */
void cn_totem_reconf(struct cn_totem *t, const struct cn_totem_conf *conf);

/**
 * Works through an install object and runs the new ring. There is no ring now.
 *
 * @param in taken; comes back through installed()
 * @role owner of t
 */
void cn_totem_install(struct cn_totem *t, struct cn_install *in, cn_ns now);

/**
 * Recovery only: runs the given ring, in which nothing has been sent yet. Takes the ring.
 *
 * @role the owner of t
 */
void cn_totem_recover(struct cn_totem *t, struct cn_ring *r, cn_ns now);

/** Recovery only: the representative sends the first token of the ring. @role owner of t */
void cn_totem_first_token(struct cn_totem *t, bool retrans_flg, cn_ns now);

/**
 * Takes the ring away from the instance without calling down(); NULL if it has none.
 *
 * @return the ring, now the caller's
 * @role owner of t
 */
struct cn_ring *cn_totem_release(struct cn_totem *t);

/** @return the ring it runs, or NULL. Still the instance's. @role owner of t */
struct cn_ring *cn_totem_ring(struct cn_totem *t);

/**
 * One received frame. Without a ring every frame is CN_DROP_STATE and stays the caller's.
 *
 * @param f taken, whatever the verdict, except without a ring
 * @return what became of it; CN_HANDOVER: down() has been called with it
 * @role owner of t
 */
enum cn_verdict cn_totem_on_frame(struct cn_totem *t, struct cn_frame *f, cn_ns now);

/** To be called when cn_totem_deadline() has come; earlier calls only deliver what was blocked.
 * @role owner of t */
void cn_totem_on_time(struct cn_totem *t, cn_ns now);

/** @return true if something waits to be delivered because ready() said no. @role owner of t */
bool cn_totem_blocked(const struct cn_totem *t);

/** @return when on_time() is due; CN_NEVER without a ring. @role owner of t */
cn_ns cn_totem_deadline(const struct cn_totem *t);

/**
 * Messages wait to be sent. A parked holder sends and delivers them; any other node asks for the
 * token, if that is parked or held. What is sent is not flushed.
 *
 * @param now no earlier than the time at which the last of them was first seen
 * @role owner of t
 */
void cn_totem_kick(struct cn_totem *t, cn_ns now);

/**
 * Synchronisation is over, at this place of the order (called from deliver()): the normal set is
 * sent and assembled again, under these limits until the next transitional configuration.
 *
 * @return true if it was this ring's, not that of the one before. @role the owner of t
 */
bool cn_totem_sync_done(struct cn_totem *t, const struct cn_limits *limits);

/** Gives the ring up as soon as the running call ends; down() is called. @role owner of t */
void cn_totem_order_down(struct cn_totem *t, enum cn_down why);

/**
 * Raises our share of the flow control count while local receivers lag.
 *
 * @param part of the window that counts as sent [1/CN_SLOW_ALL]; with all of it the ring stops
 * @role owner of t
 */
void cn_totem_slow(struct cn_totem *t, uint32_t part);

/** A node that receives no frames stays for this time [ns] after conf.fail_recv rotations, and
 * for some more rotations, which no pause uses up. It is 0 at first. @role owner of t */
void cn_totem_stay(struct cn_totem *t, cn_ns time);

/** The members hear of an idle token, held or parked, at least so often [ns], whatever conf.hold_ns
 * says. It is CN_NEVER at first. @role owner of t */
void cn_totem_limit_hold(struct cn_totem *t, cn_ns time);

/** Whether an unanswered hand-over also goes around the ring, as it must where a ring
 * outlives a broken path. It is false at first. @role owner of t */
void cn_totem_relay(struct cn_totem *t, bool relays);

/** Tells congestion control what the clients send; light traffic at first. @role owner of t */
void cn_totem_traffic(struct cn_totem *t, enum cn_traffic traffic);

/** @return the retransmit timeout of a hot ring; 0: no such ring runs. @role owner of t */
cn_ns cn_totem_hot_timeout(const struct cn_totem *t);

/** Lends an assembly buffer that is idle. @return see cn_pack_rx_lend(). @role owner of t */
uint8_t *cn_totem_slot_lend(struct cn_totem *t);
/** Takes it back. @role owner of t */
void cn_totem_slot_return(struct cn_totem *t, uint8_t *slot);

/** @return the counters, still the instance's. @role any; values may be a moment old */
const struct cn_totem_stats *cn_totem_stats(const struct cn_totem *t);

/** Asserts every invariant; for tests and the simulator. @role owner of t */
void cn_totem_check(const struct cn_totem *t);

#endif
