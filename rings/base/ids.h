/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Searches in arrays of ids, such as those of nodes. Pure.
 */
#ifndef CN_IDS_H
#define CN_IDS_H

#include <stdbool.h>
#include <stdint.h>

/** @return the first index of id in ids[n]; n if it is not there. @role any */
static inline uint32_t cn_ids_find(const uint32_t *ids, uint32_t n, uint32_t id)
{
	uint32_t idx = 0;

	while (idx < n && ids[idx] != id) {
		idx++;
	}
	return idx;
}

/** @return whether id is in ids[n]. @role any */
static inline bool cn_ids_has(const uint32_t *ids, uint32_t n, uint32_t id)
{
	return cn_ids_find(ids, n, id) < n;
}

/** @return the first index in ascending ids[n] whose id is not below id; else n. @role any */
static inline uint32_t cn_ids_lower_bound(const uint32_t *ids, uint32_t n, uint32_t id)
{
	uint32_t lo = 0;
	uint32_t hi = n;

	while (lo < hi) {
		uint32_t mid = (lo + hi) / 2;

		if (ids[mid] < id) {
			lo = mid + 1;
		} else {
			hi = mid;
		}
	}
	return lo;
}

#endif
