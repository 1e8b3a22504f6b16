/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the next view needs for a quorum, by the arithmetic of vote.h. The failure detector prefers
 * a ring that has it.
 */
#ifndef CN_VOTE_OUTLOOK_H
#define CN_VOTE_OUTLOOK_H

#include <stdbool.h>
#include <stdint.h>

struct cn_vote;

struct cn_vote_outlook {
	uint32_t needed;   /**< votes */
	uint32_t device;   /**< votes that the quorum device's vote may be worth */
	uint32_t tie_node; /**< a view with this node needs one less; 0: none */
	bool wait_for_all; /**< nodes that have lost quorum do not regain it among themselves */
};

/** @return what the next view needs. @role any */
struct cn_vote_outlook cn_vote_outlook(const struct cn_vote *v);

/** @return true if an option can give quorum to two views that share no node. @role any */
bool cn_vote_may_split(const struct cn_vote *v);

#endif
