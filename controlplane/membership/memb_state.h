/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The internals of a membership instance: what the files of this folder share. Nobody else includes
 * it, except tests that look at the state.
 */
#ifndef CN_MEMB_STATE_H
#define CN_MEMB_STATE_H

#include "controlplane/membership/hearing.h"
#include "controlplane/membership/membership.h"
#include "controlplane/membership/proc_set.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

/**
 * Ring sequence numbers up to this one are believed at once, whatever we have seen ourselves, so
 * that nodes with different knowledge can still form a ring. No cluster lives long enough to get
 * here, so a higher number is a lie or damage. Above this a frame raises our number by the jump at
 * most, so that numbers never run out and a node that is behind can still follow.
 */
#define CN_MEMB_SEQ_FREE ((uint64_t)1 << 62)
#define CN_MEMB_SEQ_JUMP ((uint64_t)1 << 32)
/**
 * How far above what we believe the number of a commit token may be, if its members are those that
 * we agreed on. Its author may have heard many lies that did not reach us, and sends few other
 * frames from which we could learn its number.
 */
#define CN_MEMB_SEQ_LEAD (64 * CN_MEMB_SEQ_JUMP)
/** New ring's number = highest one known + this. @source Corosync, commit token creation */
#define CN_MEMB_SEQ_STEP 4u
/**
 * The number on disk is this far ahead of the ring's, and is written again when half of that is
 * used up, so that rings do not wait for a slow disk. After a restart numbers begin above it.
 */
#define CN_MEMB_SEQ_AHEAD 1024u
/** Empty rings that are kept for the next change. */
#define CN_MEMB_SPARES 2u
/** Rings whose frames are still being given back. */
#define CN_MEMB_DYING 4u
/** Most frames that one visit sends in recovery, whatever the settings: bounds a step's effects. */
#define CN_MEMB_VISIT_MAX 256u
/** Slots of a dying ring that one step looks at. */
#define CN_MEMB_DRAIN_SLOTS 8192u

/** A ring that only waits until its frames have been given back. */
struct cn_memb_dying {
	struct cn_ring *ring;
	uint32_t at; /**< last seq looked at */
};

/** What recovery counts; all zero when a recovery begins. */
struct cn_memb_recovery {
	struct cn_proc_set trans; /**< members that come from our old ring */
	struct cn_install
		*install; /**< allocated before the recovery starts, so that its end cannot fail */
	struct cn_ring *lost; /**< the core gave the ring up: handled when its call ends */
	enum cn_down lost_why;
	cn_ns entered_at;
	struct cn_proc_set owed; /**< senders whose frames a transitional member says it owes */
	uint32_t safe;           /**< highest seq that a transitional member delivered */
	uint32_t next;           /**< next old seq that may have to be sent again */
	uint32_t end;            /**< behind the last one */
	uint32_t backlog;        /**< frames of [next, end) that we hold */
	uint32_t flag_count;     /**< tokens in a row with retrans_flg 0 */
	uint32_t install_seq;    /**< token's seq at the second of these */
	uint32_t rotations;      /**< tokens in a row whose aru covers install_seq */
	bool offer_unsent;       /**< the open offer is still to be sent; `backlog` counts it */
	bool offer_owed;         /**< an earlier attempt may have delivered it; open_offer.h */
	bool has_all;       /**< we have told the others that we have all that was sent again */
	bool originated;    /**< as representative: the first token has been sent */
	bool flag_set;      /**< we have set the token's retrans_flg */
	uint32_t flag_seq;  /**< token's seq when it last came with a flag set by others */
	uint32_t flag_idle; /**< tokens in a row with such a flag and that seq */
	bool complete;      /**< the ring is to be installed when the core's call ends */
	uint64_t known[CN_WINDOW_SLOTS /
		       64]; /**< bit: old seq (mod its size) came in this recovery */
};

/** The old ring's open offer, as the frame that recovery sends; open_offer.h. */
struct cn_memb_offer {
	uint32_t seq;
	uint32_t sender; /**< node id */
	bool kept;       /**< it is SAFE, and an interrupted recovery has carried it */
	uint32_t len;    /**< 0: there is none */
	uint8_t frame[CN_WIRE_MCAST_LEN + CN_PACK_WIRE_SINGLE_AT + CN_OFFER_MAX]; /**< [len] */
};

/** One instance. */
struct cn_memb {
	struct cn_memb_conf conf;
	const struct cn_memb_ops *ops;
	void *env;
	struct cn_memb_stats stats;

	enum cn_memb_state state; /**< written by cn_memb_move() alone */
	cn_ns now;                /**< of the running or last step */
	struct cn_effects *out;   /**< of the running step, else NULL */
	struct cn_frame *frame;   /**< the event's, until somebody takes it */
	uint64_t random;

	struct cn_proc_set proc;     /**< proposed members */
	struct cn_proc_set failed;   /**< of them, those given up */
	struct cn_proc_set agreed;   /**< who sent a JOIN with our lists */
	struct cn_proc_set memb;     /**< members of the last installed ring; empty at first */
	struct cn_proc_set fresh;    /**< members of the ring being formed */
	struct cn_proc_set suspects; /**< named by the transport while the ring was not ours */
	bool failed_to_recv;         /**< we gave ourselves up */
	struct cn_hearing hearing;   /**< who does not hear whom; only for the status page */

	struct cn_proc_set chosen;  /**< the failure detector's last proposal */
	struct cn_proc_set watched; /**< nodes that send heartbeats */
	uint32_t n_awaited;         /**< of the last proposal */
	cn_ns silence_ns;           /**< of the failure detector */
	bool by_proposal;           /**< proc is `chosen`; see proposed.h */
	/** When each node of `proc` last sent a JOIN that counted for this proposal, or 0. */
	cn_ns joined_at[CN_NODES_MAX];

	uint32_t foreign;     /**< whose frame of another ring ended our last one; 0: none */
	uint64_t foreign_seq; /**< seq of that other ring */

	struct cn_ring_id ring_id; /**< the ring that we are in, or last tried to form */
	struct cn_ring_id old_id;  /**< the ring that we were last operational in */
	uint64_t seen_seq;         /**< highest ring seq known */
	uint64_t persisted;        /**< highest ring seq on disk */
	uint64_t persisting;       /**< highest that is being written */
	bool disk_failed;          /**< the last write has failed, or hangs */
	uint64_t start_number;     /**< of this daemon; known once a write has failed */
	struct cn_ring
		*old; /**< frames and counters of old_id; NULL: in OPERATIONAL, or at first */
	struct cn_proc_set owed; /**< senders whose frames of old_id are owed past a hole; evs.h */
	struct cn_memb_offer offer; /**< while there is `old` */

	cn_ns send_at; /**< when a JOIN is to be sent; for all timers CN_NEVER: not running */
	cn_ns join_at;
	cn_ns consensus_at;
	cn_ns loss_at;
	cn_ns retransmit_at; /**< of the commit token */

	cn_ns gather_at;       /**< when GATHER was last entered; no timer */
	cn_ns joins_repaid_at; /**< when a whole CN_JOIN_BURST may be sent again; no timer */

	struct cn_commit commit; /**< as last sent, or to be sent */
	uint32_t next;           /**< our successor on the ring being formed */
	/** ring_id.seq is not on disk yet. RECOVERY holds the commit token back; if that ends the
	 * attempt, GATHER sends nothing, and the others continue without us. */
	bool disk_late;

	struct cn_totem *rec; /**< the ordering core of recovery */
	struct cn_memb_recovery r;
	/**
	 * A recovery has failed because frames were missing that nobody seemed to send again. They
	 * may have been sent, but where a path carries short packets only, several members do not
	 * get them: each takes the others' requests for its own, unanswered. So until a ring is
	 * installed we wait for whoever cannot receive to leave.
	 */
	bool patient;

	struct cn_ring *spare[CN_MEMB_SPARES]; /**< [n_spare] empty */
	uint32_t n_spare;
	struct cn_memb_dying dying[CN_MEMB_DYING]; /**< [n_dying] */
	uint32_t n_dying;

	struct { /* the running event's frame, decoded; `lists` and `sets` are scratch of JOINs */
		uint8_t mark; /**< `encapsulated` of its header */
		struct cn_mcast_hdr mcast;
		struct cn_merge_detect merge;
		struct cn_join join;
		struct cn_proc_set proc;
		struct cn_proc_set failed;
		struct cn_commit commit;
		uint8_t bytes[CN_WIRE_COMMIT_MAX + 1];
	} in;
};

/**
 * Goes to another state: the only writer of m->state. Asserts that the table allows it.
 *
 * @param cause why
 * @param a     the cause's detail, a node id or 0
 * @return nothing
 * @role control
 */
void cn_memb_move(struct cn_memb *m, enum cn_memb_state to, enum cn_memb_cause cause, uint32_t a);

/** @return the highest ring seq that is believed now. @role control */
uint64_t cn_memb_seq_top(const struct cn_memb *m);

/** Notes that a ring seq has been seen, as far as it is believed. @role control */
void cn_memb_saw_seq(struct cn_memb *m, uint64_t seq);

/** @return next number from the seeded generator. @role control */
uint64_t cn_memb_random(struct cn_memb *m);

#endif
