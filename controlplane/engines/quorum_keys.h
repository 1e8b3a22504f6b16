/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cmap keys by which votequorum tells the failure detector which rings would have quorum
 * (dataplane/detector/quorum_rule.h). All are u32, and absent with any other provider.
 */
#ifndef CN_QUORUM_KEYS_H
#define CN_QUORUM_KEYS_H

/** The votes that the next ring needs. */
#define CN_KEY_NEEDED_VOTES "runtime.coronet.votes.needed"
/** The votes that the quorum device's vote may be worth; 0: there is no device. */
#define CN_KEY_DEVICE_VOTES "runtime.coronet.votes.device"
/** The node with which the next ring needs one vote less; 0: none. */
#define CN_KEY_TIE_NODE "runtime.coronet.votes.tie_node"
/** 1: a ring has quorum only with all nodes, or with one that has it already. */
#define CN_KEY_WAITS_FOR_ALL "runtime.coronet.votes.wait_for_all"
/** 1: an option can give quorum to two rings that share no node. */
#define CN_KEY_MAY_SPLIT "runtime.coronet.votes.may_split"
/** The fewest votes with which some of the members could have quorum; a reload reads it. */
#define CN_KEY_LEAST_VOTES "runtime.coronet.votes.least"

#endif
