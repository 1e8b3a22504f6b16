/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What one member knows while the token is parked. Part of the ordering core's instance, and shared
 * by the park*.c files. Times are of this node's clock; 0 means never.
 */
#ifndef CN_PARK_STATE_H
#define CN_PARK_STATE_H

#include "dataplane/totem/park_wire.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** What we know of another member. */
struct cn_park_peer {
	cn_ns acked_at; /**< it has acknowledged what we sent at this time */
	cn_ns stamp_at; /**< when `stamp` arrived */
	uint32_t stamp; /**< its clock in the last packet that we got from it */
	uint32_t aru;   /**< it has all frames up to here */
	bool wants;     /**< it has asked for the token */
};

/** A round: we ask all members to acknowledge, and it is complete when they have. */
struct cn_park_round {
	cn_ns at;     /**< when we asked; 0: no round */
	uint32_t seq; /**< they need all frames up to here */
};

/** The retransmit timer of a packet, with exponential backoff. */
struct cn_park_retry {
	cn_ns at; /**< 0: stopped */
	uint32_t count;
};

/** Where the token is. */
enum cn_park_state {
	CN_PARK_ROTATING,
	CN_PARK_ELSEWHERE, /**< parked at another member, or on its way to one */
	CN_PARK_HERE       /**< parked here: only this node may number frames */
};

/** A bulk sender *lends* the token to a member with a short message, and asks for it back at
 * once. */
enum cn_park_loan {
	CN_LOAN_NONE,
	CN_LOAN_POSSIBLE, /**< the bulk sender has sent a burst since the token came */
	CN_LOAN_OUT,
	CN_LOAN_REFUSED /**< the borrower sends in bulk too, so the token should rotate */
};

/** All zero while the token rotates. */
struct cn_park {
	enum cn_park_state state;
	bool rotate;       /**< a member has asked for rotation */
	uint32_t seq;      /**< highest frame number known; at the holder, the token's */
	uint32_t came_seq; /**< the holder's `seq` when the token came, other than from a loan */
	cn_ns due_at;      /**< when cn_park_run() has something to do */
	cn_ns asked_at;    /**< last time that a holder, this node or another, asked all members */
	bool asked_here;   /**< this node asked at `asked_at`, and has kept the token since */

	/* Our rounds; park_round.c. */
	struct cn_park_round open; /**< the oldest that is not complete */
	struct cn_park_round last; /**< the newest */
	struct cn_park_retry open_retry;
	cn_ns held_ask_at; /**< when we last asked as the holder */
	cn_ns acked_at;    /**< every member has acknowledged what we sent at this time */
	cn_ns lease_from; /**< the same, or what an earlier holder sent; the lease runs from here */
	cn_ns marked_at;  /**< the marked messages were first seen no later than this */
	cn_ns busy_at;    /**< when we last numbered a frame, or got the token */
	cn_ns rtt_ns;     /**< to the member that completed the last round */
	cn_ns timed_at;   /**< when the round began that congestion control times */
	uint32_t timed_flight; /**< our frames in flight at `timed_at` */

	/* SAFE frames; park_round.c. */
	bool safe_waits;      /**< one is not stable yet */
	uint32_t safe_seq;    /**< then the newest */
	bool notice_due;      /**< the members are to be told that one has become stable */
	cn_ns safe_stable_at; /**< when one last did */

	/** The acknowledgement that we send; park_packet.c. */
	struct {
		bool due;
		bool echoes;                /**< `to` has asked, at `echo` of its clock */
		bool partial;               /**< the last one listed missing frames */
		bool to_all;                /**< the last request asked us to acknowledge to all */
		uint32_t to;                /**< node id; 0: none yet */
		uint32_t echo;              /**< timestamp */
		uint32_t awaited;           /**< if partial: the last frame that it listed */
		struct cn_park_retry retry; /**< a hot ring repeats a partial one */
	} ack;

	/* The token changes hands; park_handover.c. */
	uint32_t n_wants;                    /**< peers with `wants` */
	struct cn_park_retry want_retry;     /**< runs while we want the token */
	struct cn_park_retry handover_retry; /**< runs until `handover` is known to have arrived */
	struct cn_park_packet handover;      /**< the last that we sent */
	enum cn_park_loan loan;
	bool left_with_turn;    /**< the token left with its target's offered SAFE message */
	uint32_t former_holder; /**< id of the node that our frames invite to offer */
	uint32_t bursts;        /**< bursts that we have sent since the token came */
	uint32_t other_bursts;  /**< bursts that others have sent since the token left */
	uint32_t turns; /**< times in a row that we sent once and handover.target followed */
};

/** What the parked token keeps for the life of a ring. */
struct cn_park_history {
	uint32_t calm_visits; /**< visits in a row that found hardly any demand elsewhere */
	cn_ns rotate_until;   /**< we object to parking until then, because a round failed */
	cn_ns rtt_mean_ns;    /**< of our rounds, smoothed */
	cn_ns rtt_deviation_ns;
};

#endif
