/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counts what has happened in runs: faults, cells of membership's state table, marks. A swarm adds
 * up the counts of its runs and fails if something never happened, because then nothing has tested
 * it.
 */
#ifndef CN_COVER_H
#define CN_COVER_H

#include "controlplane/membership/membership.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/** Faults; the name is what is printed. */
#define CN_COVER_FAULTS(X)                                                          \
	X(LOSS, "loss")                                                             \
	X(TOKEN_LOSS, "token loss")                                                 \
	X(DUPLICATE, "duplication")                                                 \
	X(REORDER, "reordering")                                                    \
	X(STALL, "plane delayed")                                                   \
	X(DAMAGE, "damaged bytes, dropped by a checksum; frames of a wrong length") \
	X(TX_AGAIN, "send buffer full")                                             \
	X(RX_FULL, "receive buffer full")                                           \
	X(PARTITION, "partition")                                                   \
	X(ONE_WAY, "one-way partition")                                             \
	X(MERGE, "merge")                                                           \
	X(CRASH, "crash")                                                           \
	X(RESTART, "restart with storage")                                          \
	X(RESTART_LOST, "restart without storage")                                  \
	X(LEAVE, "orderly leave")                                                   \
	X(PAUSE, "pause of a node")                                                 \
	X(IFACE, "interface down")                                                  \
	X(NARROW, "frame too long for a path")                                      \
	X(SUSPECT, "a node that is said to be gone")                                \
	X(DRIFT, "clock drift")                                                     \
	X(SLOW_DISK, "slow disk")                                                   \
	X(BAD_DISK, "disk that fails")                                              \
	X(TINY, "tiny windows and queues")                                          \
	X(WRAP, "sequence numbers near wrap")                                       \
	X(MIXED_MTU, "mixed netmtu")                                                \
	X(MANY_NODES, "more than nine nodes")                                       \
	X(CORRUPT, "damaged bytes that reach the protocol")

enum cn_cover_fault {
#define CN_COVER_FAULT(name, text) CN_FAULT_##name,
	CN_COVER_FAULTS(CN_COVER_FAULT)
#undef CN_COVER_FAULT
		CN_FAULT_N
};

/** Marks: places in the protocol that a swarm must have been to. */
#define CN_COVER_MARKS(X)                                                            \
	X(CONF, "configuration changes")                                             \
	X(DELIVERY, "deliveries")                                                    \
	X(WIDEST, "configurations of 64 nodes")                                      \
	X(AGREED, "AGREED messages delivered")                                       \
	X(SAFE, "SAFE messages delivered in a regular configuration")                \
	X(SAFE_TRANS, "SAFE messages delivered in a transitional configuration")     \
	X(AGREED_TRANS, "AGREED messages delivered in a transitional configuration") \
	X(FRAGMENT, "frames that end in a fragment")                                 \
	X(STRADDLE, "configuration changes in the middle of a message")              \
	X(RETRANSMIT, "frames sent again")                                           \
	X(REQUEST, "requests on tokens")                                             \
	X(REORIGINATED, "frames of an old ring sent in recovery")                    \
	X(HOLE, "deliveries past a hole")                                            \
	X(INTERRUPTED, "recoveries that were interrupted")                           \
	X(SYNC_ABORTED, "synchronisations that were interrupted")                    \
	X(HELD, "tokens held")                                                       \
	X(PARKED, "tokens parked")                                                   \
	X(UNPARKED, "parked tokens that rotated again")                              \
	X(HANDED_OVER, "parked tokens handed over")                                  \
	X(OFFER_ACCEPTED, "offers accepted")                                         \
	X(OFFER_OPEN, "open offers sent in a recovery")                              \
	X(SAFE_OFFER, "SAFE offers accepted")                                        \
	X(SAFE_OFFER_OPEN, "open SAFE offers sent in a recovery")                    \
	X(ACK_TO_ALL, "acknowledgements to all members")                             \
	X(INTERLEAVED, "frames that passed a half-sent message")                     \
	X(WINDOW_HALVED, "congestion windows that loss reduced")                     \
	X(LOAN, "tokens that a flood lent")                                          \
	X(TRAILER, "parked tokens handed over in a frame")                           \
	X(PARK_AGAIN, "PARK packets sent again")                                     \
	X(LASTING, "runs with a lasting fault")                                      \
	X(ACCELERATED, "frames that followed their token")                           \
	X(TOKEN_AGAIN, "tokens sent again")                                          \
	X(WINDOW_FULL, "frames dropped because a window was full")                   \
	X(LARGE, "messages above 64 KB delivered")                                   \
	X(NO_BYTES, "messages of 0 bytes delivered")                                 \
	X(SHORT, "messages sent with a short header")                                \
	X(GROUP_VIEW, "changes of groups told to clients")                           \
	X(CLIENT_DEATH, "deaths of clients")                                         \
	X(SLOW, "slow readers announced")                                            \
	X(READY, "rounds that slow readers asked for")                               \
	X(CAUGHT_UP, "slow readers that caught up")                                  \
	X(SLOW_DEATH, "deaths of slow readers")                                      \
	X(SLOW_SYNC, "slow readers across a synchronisation")                        \
	X(SENDER_HELD, "senders held for a slow reader")                             \
	X(RING_SLOWED, "polls at which a reader slowed the ring")                    \
	X(WRAPPED, "rings whose numbers wrapped")                                    \
	X(SILENT, "synchronisations with a member that announces nothing")

enum cn_cover_mark {
#define CN_COVER_MARK(name, text) CN_MARK_##name,
	CN_COVER_MARKS(CN_COVER_MARK)
#undef CN_COVER_MARK
		CN_MARK_N
};

/** Events for membership; frames by type and by whether they are of its own ring. */
#define CN_COVER_EVENTS(X)                   \
	X(IFACE, "interface")                \
	X(RING_DOWN, "ring down")            \
	X(TOKEN, "token")                    \
	X(MCAST_OWN, "message, own ring")    \
	X(MCAST_FOREIGN, "message, foreign") \
	X(MERGE_OWN, "merge, own ring")      \
	X(MERGE_FOREIGN, "merge, foreign")   \
	X(JOIN, "join")                      \
	X(COMMIT, "commit token")            \
	X(HOLD_CANCEL, "hold cancel")        \
	X(TIME, "timer")                     \
	X(PERSISTED, "persisted")            \
	X(INSTALLED, "installed")            \
	X(SUSPECT, "suspicion")              \
	X(LEAVE, "leave")

enum cn_cover_event {
#define CN_COVER_EVENT(name, text) CN_COVER_##name,
	CN_COVER_EVENTS(CN_COVER_EVENT)
#undef CN_COVER_EVENT
		CN_COVER_EVENT_N
};

/** Counts of one run, or of many. Plain numbers, so that it can pass through a pipe. */
struct cn_cover {
	uint64_t runs;
	uint64_t events;
	uint64_t fault[CN_FAULT_N];
	uint64_t mark[CN_MARK_N];
	uint64_t cell[CN_STATE_N][CN_COVER_EVENT_N];
	uint64_t down[CN_DOWN_DETECTOR + 1]; /**< why rings were given up */
};

struct cn_trace;

/** Counts the marks that a trace shows. */
void cn_cover_trace(struct cn_cover *c, const struct cn_trace *t);

/** Adds b to a. */
void cn_cover_add(struct cn_cover *a, const struct cn_cover *b);

/**
 * Prints the counts and what is missing.
 *
 * @param full every kind of fault is required; else only the means per seed
 * @return number of things that are missing
 */
uint32_t cn_cover_report(const struct cn_cover *c, bool full, FILE *out);

#endif
