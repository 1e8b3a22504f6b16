/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sets of nodes as bitmaps. A node's bit is its index in the list of configured nodes, which is
 * sorted by id. Pure.
 */
#ifndef CN_NODE_SET_H
#define CN_NODE_SET_H

#include "rings/base/limits.h"

#include <stdbool.h>
#include <stdint.h>

#define CN_NODE_SET_WORDS ((CN_NODES_MAX + 63u) / 64u)

/** All zero: empty. */
struct cn_node_set {
	uint64_t word[CN_NODE_SET_WORDS];
};

/** @return true if the node is in the set. @role any */
static inline bool cn_node_set_has(const struct cn_node_set *s, uint32_t idx)
{
	return (s->word[idx / 64] >> idx % 64 & 1) != 0;
}

/** Puts the node into the set, or takes it out. @role any */
static inline void cn_node_set_put(struct cn_node_set *s, uint32_t idx, bool in)
{
	s->word[idx / 64] &= ~((uint64_t)1 << idx % 64);
	s->word[idx / 64] |= (uint64_t)in << idx % 64;
}

/** Leaves in s what is in `other` too. @role any */
static inline void cn_node_set_keep(struct cn_node_set *s, const struct cn_node_set *other)
{
	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		s->word[w] &= other->word[w];
	}
}

/** Puts the nodes of `other` into s. @role any */
static inline void cn_node_set_add(struct cn_node_set *s, const struct cn_node_set *other)
{
	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		s->word[w] |= other->word[w];
	}
}

/** Takes the nodes of `other` out of s. @role any */
static inline void cn_node_set_remove(struct cn_node_set *s, const struct cn_node_set *other)
{
	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		s->word[w] &= ~other->word[w];
	}
}

/** @return true if the set has no node. @role any */
static inline bool cn_node_set_is_empty(const struct cn_node_set *s)
{
	uint64_t any = 0;

	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		any |= s->word[w];
	}
	return any == 0;
}

/** Takes the lowest node out of the set. @return false if it was empty @role any */
static inline bool cn_node_set_pop(struct cn_node_set *s, uint32_t *ret_idx)
{
	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		if (s->word[w] != 0) {
			*ret_idx = 64 * w + (uint32_t)__builtin_ctzll(s->word[w]);
			s->word[w] &= s->word[w] - 1;
			return true;
		}
	}
	return false;
}

/** @return how many nodes of s are not in `other`. @role any */
static inline uint32_t cn_node_set_outside(
	const struct cn_node_set *s, const struct cn_node_set *other)
{
	uint32_t n = 0;

	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		uint64_t outside = s->word[w] & ~other->word[w];

		n += outside != 0 ? (uint32_t)__builtin_popcountll(outside) : 0;
	}
	return n;
}

/** @return how many nodes the set has. @role any */
static inline uint32_t cn_node_set_count(const struct cn_node_set *s)
{
	return cn_node_set_outside(s, &(struct cn_node_set){0});
}

/** @return 0 if the sets are equal; above 0 if a has the lowest node that only one has. @role any
 */
static inline int cn_node_set_compare(const struct cn_node_set *a, const struct cn_node_set *b)
{
	for (uint32_t w = 0; w < CN_NODE_SET_WORDS; w++) {
		uint64_t differ = a->word[w] ^ b->word[w];

		if (differ != 0) {
			return (a->word[w] & differ & -differ) != 0 ? 1 : -1;
		}
	}
	return 0;
}

#endif
