/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cmap keys by which the keys engine learns whether the ring's number and its changes will
 * survive restarts (controlplane/engines/keys/keys_votes.c). The host and votequorum write them.
 */
#ifndef CN_RING_STORAGE_H
#define CN_RING_STORAGE_H

/** u64: the ring number in this node's ring id file. Absent until the first write has succeeded. */
#define CN_KEY_STORED_RING_SEQ "runtime.coronet.stored_ring_seq"
/** u32: this node's votes. Absent without a quorum provider. */
#define CN_KEY_OWN_VOTES "runtime.coronet.votes.own"
/** u32: the votes of all members, without a quorum device. Absent without a quorum provider. */
#define CN_KEY_MEMBER_VOTES "runtime.coronet.votes.members"
/** u32: the result of cn_vote_spare(). Absent without a quorum provider. */
#define CN_KEY_SPARE_VOTES "runtime.coronet.votes.spare"
/** u32: the result of cn_vote_is_contested(), also for libcoronet's `confirmed`. Absent likewise.
 */
#define CN_KEY_CONTESTED "runtime.coronet.votes.contested"

#endif
