/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathering by the failure detector's proposal. As long as every node involved sends heartbeats,
 * the proposed members are exactly the detector's choice: JOINs only confirm that all have the
 * same, so nobody has to be waited for. The first node without heartbeats turns this into Totem's
 * ordinary GATHER, until the next ring is installed.
 *
 * The failed list and its timeouts stay, for nodes whose heartbeats come but whose JOINs do not.
 * The detector ends a ring without such a node at once, unless that node's lease has ended.
 */
#ifndef CN_PROPOSED_H
#define CN_PROPOSED_H

#include "controlplane/membership/memb_state.h"

/** The node starts, or its ring is down: decides how it gathers. @role control */
void cn_proposed_begin(struct cn_memb *m);

/** GATHER is entered: brings the lists into line with the proposal. @role control */
void cn_proposed_follow(struct cn_memb *m);

/**
 * A MERGE DETECT has ended the ring. If its sender has restarted without heartbeats, the proposal
 * that says so is still to come. A first JOIN without the sender could start a commit token that a
 * member then refuses, which costs a token timeout.
 *
 * @role control
 */
void cn_proposed_on_merge(struct cn_memb *m);

/**
 * Decides whether the lists of the checked JOIN count. One from a node that gathers in the
 * ordinary way makes us do so too.
 *
 * @return false if they do not: its sender is not chosen, has another proposal, or is about to
 *         form a larger ring without this node
 * @role control
 */
bool cn_proposed_takes_join(struct cn_memb *m);

/**
 * A recovery goes on when the proposal grows. The added nodes wait in GATHER meanwhile, and would
 * give its members up at their consensus timeout, which is a fifth longer than the detector's.
 *
 * @return true if the recovery has lasted too long for that
 * @role control
 */
bool cn_proposed_is_overdue(const struct cn_memb *m);

/**
 * @return after how long the tokens of a forming ring are retransmitted: soon, if it forms by
 *         proposal, since a member drops the commit token while its own proposal lags behind
 * @role control
 */
cn_ns cn_proposed_retransmit(const struct cn_memb *m);

/**
 * @return how long GATHER waits for a node's JOIN. By proposal that outlasts the detector's
 * timeout, since the node may be waiting for a lease to end
 * @role control
 */
cn_ns cn_proposed_consensus(const struct cn_memb *m);

/**
 * Only the representative acts on agreement, so a large ring that forms by proposal tells only that
 * node at first. Its JOINs reach all, and are answered.
 *
 * @return who gets our JOIN on entering GATHER: the representative, or CN_TO_ALL
 * @role control
 */
uint32_t cn_proposed_first_receiver(const struct cn_memb *m);

/** @return after how long our JOIN is repeated, to all. @role control */
cn_ns cn_proposed_join_interval(const struct cn_memb *m);

/** @return `encapsulated` of our JOINs. @role control */
uint8_t cn_proposed_mark(const struct cn_memb *m);

/**
 * Handlers of a new proposal: only keep it; in GATHER and COMMIT; in RECOVERY.
 *
 * @return CN_OK
 * @role control
 */
enum cn_verdict cn_proposed_keep(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_proposed_gather(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_proposed_recovery(struct cn_memb *m, const struct cn_memb_event *ev);

#endif
