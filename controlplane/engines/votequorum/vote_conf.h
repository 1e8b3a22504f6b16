/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The settings of the arithmetic of votes (vote.h), as plain values.
 */
#ifndef CN_VOTE_CONF_H
#define CN_VOTE_CONF_H

#include "rings/base/limits.h"

#include <stdbool.h>
#include <stdint.h>

/** Who wins half of the votes. The numbers are published. */
enum cn_vote_tie { CN_VOTE_TIE_NONE, CN_VOTE_TIE_LOWEST, CN_VOTE_TIE_HIGHEST, CN_VOTE_TIE_LIST };

/** What is configured. */
struct cn_vote_conf {
	uint32_t votes;         /**< own */
	uint32_t expected;      /**< of the cluster */
	uint32_t device_votes;  /**< 0: no device */
	uint32_t listed_votes;  /**< of the nodelist, without the device; 0: there is none */
	uint32_t listed_voters; /**< its nodes that have votes */
	bool two_node;
	bool wait_for_all;
	bool last_man;
	bool downscale;
	bool tracking;    /**< the highest expected votes are kept */
	bool master_wins; /**< only the partition that the device votes for wins */
	enum cn_vote_tie tie;
	uint32_t n_list;
	uint32_t list[CN_NODES_MAX]; /**< [n_list] TIE_LIST: the first one present wins */
};

#endif
