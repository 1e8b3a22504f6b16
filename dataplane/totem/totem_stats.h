/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The counters of the ordering core, from which the statistics `srp.*` are named and documented.
 */
#ifndef CN_TOTEM_STATS_H
#define CN_TOTEM_STATS_H

#include "rings/base/verdict.h"

#include <stdint.h>

/** Counters; written by the owning plane only. Names follow Corosync's stats.srp. */
#define CN_TOTEM_STATS(X)                                                                        \
	X(orf_token_tx, "tokens sent")                                                           \
	X(orf_token_rx, "tokens received, and rounds of a parked token")                         \
	X(token_retx, "tokens sent again by the retransmit timer")                               \
	X(token_held, "tokens kept because the ring is idle")                                    \
	X(token_parked, "times the token was parked at this node")                               \
	X(token_unparked, "times this node made the parked token rotate again")                  \
	X(token_handovers, "times this node handed the parked token to another")                 \
	X(frame_handovers, "hand-overs in which a frame carried the token")                      \
	X(offers, "requests for the token that carried a message")                               \
	X(offers_accepted, "such messages of other members that this node numbered")             \
	X(token_holder, "node at which the token is parked; 0: it rotates")                      \
	X(park_rounds, "times this node asked all members to acknowledge")                       \
	X(park_tx, "PARK packets sent: requests, acknowledgements and hand-overs")               \
	X(park_retx, "PARK packets retransmitted because no answer came")                        \
	X(park_rx, "PARK packets received")                                                      \
	X(memb_merge_detect_tx, "merge detects sent")                                            \
	X(memb_merge_detect_rx, "merge detects received")                                        \
	X(memb_join_rx, "joins received")                                                        \
	X(mcast_tx, "frames sent for the first time")                                            \
	X(mcast_behind, "frames sent behind the token that counts them")                         \
	X(mcast_retx, "frames sent again for others")                                            \
	X(mcast_rx, "frames received")                                                           \
	X(mcast_requested, "frames requested again")                                             \
	X(memb_commit_token_rx, "commit tokens received")                                        \
	X(token_hold_cancel_tx, "hold cancels sent")                                             \
	X(token_hold_cancel_rx, "hold cancels received")                                         \
	X(msg_tx, "messages sent")                                                               \
	X(msg_delivered, "messages delivered")                                                   \
	X(safe_delivered, "SAFE messages delivered as stable")                                   \
	X(frag_dropped, "packets with a part of a message whose beginning was missing")          \
	X(msg_missed, "messages that other members delivered, but that began before a merge")    \
	X(missed_from, "node that had sent the last such message; 0: none")                      \
	X(frames_missed, "frames that another member delivered, but recovery did not bring")     \
	X(msg_interrupted, "own messages that were half sent when the ring changed")             \
	X(window_full, "frames dropped because the window was full")                             \
	X(tx_nobuf, "visits that sent less because no frame was free")                           \
	X(token_late, "tokens that came later than the warning time")                            \
	X(late_behind, "node that had sent last before a late token; 0: none")                   \
	X(aru_held, "visits at which the token said that a member misses frames it should have") \
	X(aru_node, "node that does so at more than every fourth visit; 0: none")                \
	X(rotations, "token visits")                                                             \
	X(rotation_ns, "time of the last full rotation, or between two rounds [ns]")             \
	X(token_loans, "hand-overs by which a bulk sender let another member's message pass")    \
	X(mcast_interleaved, "frames of short messages that passed a half-sent message")         \
	X(congestion_window, "frames that may be in flight; 0: no congestion control")           \
	X(congestion_limit, "its limit: 1 flow control, 2 demand, 3 delay, 4 loss, 5 sharing")   \
	X(congestion_long_path, "always 0: that window adapts on every path")                    \
	X(congestion_events, "times that loss called for a smaller congestion window")           \
	X(safe_offers_accepted, "offered SAFE messages that this node numbered")                 \
	X(acks_to_all, "acknowledgements of SAFE frames that this node sent to all members")

/** What limits the congestion window: the values of `congestion_limit`. */
enum cn_window_limit {
	CN_WINDOW_UNCONTROLLED,
	CN_WINDOW_FLOW_CONTROL, /**< the window has reached the ring's window_size */
	CN_WINDOW_DEMAND,       /**< no sender has needed a larger window */
	CN_WINDOW_DELAY,
	CN_WINDOW_LOSS,
	CN_WINDOW_SHARING, /**< a hot ring keeps bursts short for other clients */
	CN_WINDOW_LIMIT_N
};

struct cn_totem_stats {
#define CN_TOTEM_STAT(name, help) uint64_t name; /**< help */
	CN_TOTEM_STATS(CN_TOTEM_STAT)
#undef CN_TOTEM_STAT
	uint64_t verdict[CN_VERDICT_N]; /**< what became of received frames */
};

#endif
