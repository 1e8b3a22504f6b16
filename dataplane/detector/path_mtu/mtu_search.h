/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the lengths of the probes for one path, from which of them arrived. Lengths are bytes of
 * datagram payload. Pure.
 *
 * A path counts as narrow only if one length arrives and the next does not, CN_MTU_SEARCH_MISSES
 * times in a row. Random loss and congestion do not tell two such lengths apart.
 */
#ifndef CN_MTU_SEARCH_H
#define CN_MTU_SEARCH_H

#include <stdbool.h>
#include <stdint.h>

#define CN_MTU_SEARCH_MISSES 8u

struct cn_mtu_search {
	uint32_t len;     /**< of the next probe */
	uint32_t mtu;     /**< the last result: the longest that arrives; 0: `longest` does */
	uint32_t longest; /**< the most that is tried */
	uint32_t passed;  /**< the longest that arrived; 0: none yet */
	uint32_t missed;  /**< the shortest above that which did not; 0: none */
	uint32_t misses;  /**< of that length, in a row */
};

/**
 * Begins a search.
 *
 * @param s       zeroed, or used before
 * @param longest at least CN_PATH_MTU_MIN
 * @role any
 */
void cn_mtu_search_begin(struct cn_mtu_search *s, uint32_t longest);

/** @return the longest that has arrived, if a longer one has not; else UINT32_MAX. @role any */
uint32_t cn_mtu_search_so_far(const struct cn_mtu_search *s);

/** @return the bytes of all probes of a search that finds the path as it was. @role any */
uint32_t cn_mtu_search_cost(const struct cn_mtu_search *s);

/**
 * Takes the answer to a probe of s->len.
 *
 * @param arrived the longest probe of this search that has; 0: none
 * @return true if another is needed; else s->mtu is the result. It stays as it was if not even
 *         CN_PATH_MTU_MIN arrived
 * @role any
 */
bool cn_mtu_search_next(struct cn_mtu_search *s, uint32_t arrived);

#endif
