/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule that chooses a ring: of the sets in which every node is connected to every other, the
 * one with the most votes, then one with the node that wins a tie of votes, then the one that keeps
 * the most members of a present ring, then the one with the lowest ids. Pure.
 */
#ifndef CN_CLIQUE_H
#define CN_CLIQUE_H

#include "dataplane/detector/node_set.h"

/** Most sets that one search looks at. It takes one for a sound network, and about two for each
 * node with broken paths, or twice as many for each further broken path between other nodes. */
#define CN_CLIQUE_STEPS 1024u

/** Who is connected to whom. Nodes are numbered in the order of their ids. */
struct cn_graph {
	uint32_t n;
	uint32_t votes[CN_NODES_MAX];
	uint16_t ring[CN_NODES_MAX]; /**< below n; equal for members of one ring */
	struct cn_node_set tie_breakers;
	struct cn_node_set connected[CN_NODES_MAX]; /**< symmetric; each node to itself too */
	struct cn_node_set stack[CN_NODES_MAX + 1]; /**< scratch of the search */
};

/** A set, and how it ranks. */
struct cn_clique {
	struct cn_node_set nodes;
	uint32_t votes;   /**< saturates */
	bool wins_tie;    /**< it has a tie breaker */
	uint32_t present; /**< most of its nodes that are members of one ring */
};

/** @return the set with its rank. O(n). @role any */
struct cn_clique cn_clique_of(const struct cn_graph *g, const struct cn_node_set *nodes);

/** @return true if the rule prefers a to b. @role any */
bool cn_clique_beats(const struct cn_clique *a, const struct cn_clique *b);

/** @return true if all these nodes are connected to each other. O(n). @role any */
bool cn_clique_is_connected(const struct cn_graph *g, const struct cn_node_set *nodes);

/**
 * Finds the best fully connected subset.
 *
 * @param ret the best that was found. The first comes from dropping the node with the most broken
 *            paths until none is left, so there is always one
 * @return true if it is the best of all; false if CN_CLIQUE_STEPS ended the search
 * @role any
 */
bool cn_clique_search(struct cn_graph *g, const struct cn_node_set *among, struct cn_clique *ret);

#endif
