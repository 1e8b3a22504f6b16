/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One ring: its identity, its members in token order, the frames received on it and every counter
 * of the token protocol. A ring has exactly one owner: the data plane while it is operational, the
 * control plane while a membership change is under way. It is handed over as one pointer, so that
 * nothing of it is ever shared.
 *
 * An install object is what the control plane hands back: the new ring, and in one ordered list
 * what is still to be delivered around the configuration change.
 */
#ifndef CN_RING_H
#define CN_RING_H

#include "dataplane/totem/ring_id.h"
#include "dataplane/totem/window.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** Bytes of the longest token that is ever sent: 57 + 16 * 30. */
#define CN_TOKEN_MAX 537u

/** What the members of a ring may send; Corosync's 50 and 17 unless all members announced more. */
struct cn_limits {
	uint32_t window_size;  /**< frames a rotation, all members together */
	uint32_t max_messages; /**< frames a token visit */
	uint64_t features;     /**< CN_FEATURE_* that every member announced; 0: Corosync's rules */
};

/** Largest window_size of a ring: a receiver's range, less a rotation for what is missing. */
#define CN_TOTEM_WINDOW_MAX 4096u

/** All members deliver SAFE messages only when they are stable. */
#define CN_FEATURE_SAFE 0x1u
/** All members restart a message that a configuration change interrupted. */
#define CN_FEATURE_RESTART 0x2u
/** All members keep replicated keys, and settle them ahead of their first barrier. */
#define CN_FEATURE_KEYS 0x4u
/** Uses several links, and drops copies of what came by another. */
#define CN_FEATURE_LINKS 0x8u
/** All members answer the question whether their configuration can be put into effect. */
#define CN_FEATURE_AGREE 0x10u
/** All members expect that frames follow the token which counts them. */
#define CN_FEATURE_ACCELERATED 0x20u
/** All members tell each other in recovery whose frames they owe. */
#define CN_FEATURE_OWED 0x40u
/** All members hold back their senders to a group that has a slow reader. */
#define CN_FEATURE_BACKPRESSURE 0x80u
/** All members acknowledge to a member that keeps the token, and ask it for the token. */
#define CN_FEATURE_PARK 0x100u
/** All members read cpg messages that name their group by a number. */
#define CN_FEATURE_SHORT_HEADERS 0x200u
/** All members take the progress records of groups, which travel outside the order. */
#define CN_FEATURE_PROGRESS 0x400u
/** All members take the parked token from the trailer of a frame. */
#define CN_FEATURE_FRAME_HANDOVER 0x800u
/** All members take direct datagrams between the members of a group. */
#define CN_FEATURE_DIRECT 0x1000u
/** All members poll and take offers: the ring is *hot*. */
#define CN_FEATURE_HOT 0x2000u
/** All members keep a congestion window. One that did not would crowd out the others. */
#define CN_FEATURE_CONGESTION 0x4000u
/** All members take a frame of whole messages between two fragments of the same sender. */
#define CN_FEATURE_INTERLEAVE 0x8000u
/** All members acknowledge a SAFE frame to each other if it asks for that, and take offers of SAFE
 * messages. Only announced together with CN_FEATURE_HOT. */
#define CN_FEATURE_HOT_SAFE 0x10000u

/** What the clients of a ring have been sending (dataplane/sync/sharing.h). */
enum cn_traffic {
	CN_TRAFFIC_LIGHT, /**< no client sends in bulk */
	CN_TRAFFIC_BULK,  /**< all that send do */
	CN_TRAFFIC_MIXED  /**< one does, and another sends short messages: the ring is *shared* */
};

/** Longest message that is offered, its headers included [bytes]. */
#define CN_OFFER_MAX 1280u

/** What the newest frame means for this node's offers (offer.h). */
enum cn_offer_state {
	CN_OFFER_NONE,
	CN_OFFER_INVITED, /**< this node may offer the next frame */
	CN_OFFER_OPEN     /**< it has done so */
};

/** This node's offer. The message is a copy, so that recovery can send it. */
struct cn_offer {
	enum cn_offer_state state;
	uint32_t seq; /**< while open: the number that it is offered for */
	bool safe;
	uint32_t len;
	uint8_t message[CN_OFFER_MAX]; /**< [len] */
};

/** Why the data plane gave its ring up. */
enum cn_down {
	CN_DOWN_TOKEN_LOSS,    /**< no token within the token timeout */
	CN_DOWN_FAIL_RECV,     /**< we miss frames that nobody sends us */
	CN_DOWN_HOLE,          /**< a frame is missing that no member supplies */
	CN_DOWN_FOREIGN_MCAST, /**< a frame of another ring */
	CN_DOWN_MERGE_DETECT,  /**< a merge detect of another ring */
	CN_DOWN_JOIN,          /**< a JOIN that asks for a change */
	CN_DOWN_ORDER,         /**< the control plane asked for it (leave, interface change) */
	CN_DOWN_DETECTOR       /**< the failure detector proposes other members */
};

/** One ring. The owning plane reads and writes all of it. */
struct cn_ring {
	struct cn_ring_id id;
	uint32_t me;                    /**< own node id */
	uint32_t n_members;             /**< 1..CN_NODES_MAX */
	uint32_t members[CN_NODES_MAX]; /**< [n_members] node ids, ascending: the token's order */
	uint32_t next;                  /**< node id that our token goes to */
	bool rep;                       /**< we are the representative (lowest id) */

	struct cn_window win;    /**< frames by sequence number */
	uint32_t aru;            /**< all received up to [seq] */
	uint32_t high_seq;       /**< highest seq received or sent */
	uint32_t high_delivered; /**< everything up to here has been delivered */
	uint32_t last_released;  /**< everything up to here has been freed */
	uint32_t stable;         /**< all members have everything up to here */

	uint32_t token_seq;     /**< of the last accepted token; 0xFFFFFFFF before the first */
	uint32_t last_aru;      /**< aru of the last accepted token */
	uint32_t aru_count;     /**< visits in a row at which the aru stood still */
	uint32_t aru_addr;      /**< the member that held it down at the last of those visits */
	uint32_t last_seq;      /**< seq of the last token seen */
	uint32_t seq_unchanged; /**< tokens in a row with that seq */
	/** The same, but another member's HOLD CANCEL does not reset it. That packet may come here
	 * long after the representative had it, who may be holding the token again. */
	uint32_t idle_visits;
	uint32_t sent_seq; /**< seq of the last token that we sent */
	uint32_t sent_aru; /**< aru of that one */
	bool held;         /**< we hold the token (representative) or may send HOLD CANCEL */
	uint32_t trc;      /**< frames we sent at our last visit */
	uint32_t pbl;      /**< our backlog at the visit before */
	uint32_t cbl;      /**< our backlog now */
	struct cn_limits limits;

	uint8_t token[CN_TOKEN_MAX]; /**< last token we sent or kept, as sent */
	uint32_t token_len;          /**< bytes of it; 0: none yet */
	cn_ns retransmit_wait;       /**< from its last copy to the next, at most */

	cn_ns token_loss_at; /**< CN_NEVER: not running; so for all of them */
	cn_ns retransmit_at;
	cn_ns hold_at;
	cn_ns merge_at;

	uint64_t seen_ring_seq; /**< highest ring seq in any JOIN or own */
	struct cn_offer offer;
};

/** Which kind of configuration. */
enum cn_conf_kind { CN_CONF_REGULAR, CN_CONF_TRANSITIONAL };

/** One configuration change, as every layer above sees it. Lists are ascending. */
struct cn_conf_change {
	enum cn_conf_kind kind;
	struct cn_ring_id ring; /**< id of the new ring, for both kinds */
	uint32_t n_members;
	uint32_t n_left;   /**< transitional only */
	uint32_t n_joined; /**< regular only */
	uint32_t members[CN_NODES_MAX];
	uint32_t left[CN_NODES_MAX];
	uint32_t joined[CN_NODES_MAX];
};

/**
 * What the control plane hands back. The data plane works through it in this order: old frames up
 * to the first hole or the first SAFE message that is not known to be stable everywhere, `trans`,
 * the other old frames whose sender is in `obliged`, `regular`, then the new ring is operational.
 *
 * @source Moser et al., ICDCS 1994, section 5, step 6; Corosync "enter OPERATIONAL"
 */
struct cn_install {
	/**
	 * The new ring. Its recovery frames, up to the highest, are skipped and freed; those that
	 * have been moved to the old ring's window are gaps below its aru.
	 */
	struct cn_ring *ring;
	struct cn_ring *old; /**< ring before; given back afterwards. NULL: there was none */
	uint32_t old_high;   /**< deliver the old ring up to this seq */
	uint32_t old_safe;   /**< SAFE frames up to this seq are stable at every old member */
	uint32_t n_obliged;  /**< senders whose frames are delivered past a hole */
	uint32_t obliged[CN_NODES_MAX];
	struct cn_conf_change trans;
	struct cn_conf_change regular;
	uint8_t **slots; /**< [n_slots] more assembly buffers, CN_SLOT_BYTES each; or NULL */
	uint32_t n_slots;
};

/** Bytes of one assembly buffer: the longest message a peer may send, and one packet. */
#define CN_SLOT_BYTES 1114112u

/**
 * Makes an empty ring in memory of the caller.
 *
 * @param r          ring; its window keeps the slot array that cn_window_init() gave it
 * @param id         ring id
 * @param me         own node id, one of members
 * @param members    [n] node ids, ascending
 * @return nothing. Never fails. @role owner of r
 */
void cn_ring_init(
	struct cn_ring *r, struct cn_ring_id id, uint32_t me, const uint32_t *members, uint32_t n);

/** @return as cn_ring_index(), by binary search. @role owner of r */
__attribute__((pure)) uint32_t cn_ring_search(const struct cn_ring *r, uint32_t node);

/** @return the node's index in members; n_members if it is none. O(log n). @role owner of r */
static inline uint32_t cn_ring_index(const struct cn_ring *r, uint32_t node)
{
	uint32_t at = node - r->members[0]; /* most rings have consecutive ids */

	return CN_LIKELY(at < r->n_members && r->members[at] == node) ? at
								      : cn_ring_search(r, node);
}

/** @return true if node is a member. O(log n). @role owner of r */
static inline bool cn_ring_has(const struct cn_ring *r, uint32_t node)
{
	return cn_ring_index(r, node) < r->n_members;
}

/** Asserts every invariant of the ring; for tests and the simulator. @role owner of r */
void cn_ring_check(const struct cn_ring *r);

#endif
