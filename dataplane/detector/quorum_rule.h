/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the quorum provider tells the failure detector. With it the detector foresees which sets of
 * nodes would have quorum. The provider decides which ring has it; that may yet yield to a rival.
 */
#ifndef CN_QUORUM_RULE_H
#define CN_QUORUM_RULE_H

#include <stdbool.h>
#include <stdint.h>

/** All zero: no quorum, and a majority of the configured nodes would have one. */
struct cn_quorum_rule {
	uint32_t ring_seq;     /**< low bits of the number of the ring that `quorate` is said of */
	uint32_t needed;       /**< votes of a quorum; 0: the provider says only `quorate` */
	uint32_t own_votes;    /**< of this node */
	uint32_t device_votes; /**< that a quorum device may add */
	uint32_t tie_node;     /**< a set with this node needs one vote less; 0: none */
	bool wait_for_all;     /**< nodes without quorum do not regain it among themselves */
	bool may_split;        /**< an option can give quorum to two rings that share no node */
	bool contested;        /**< the nodes outside the ring could have quorum */
	bool quorate;
};

#endif
