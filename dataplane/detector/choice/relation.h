/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The matrix of paths as bitmaps, so that the choice of a ring handles 64 paths at a time. A row's
 * bitmaps are derived from its cells when they are first needed after a change.
 */
#ifndef CN_RELATION_H
#define CN_RELATION_H

#include "dataplane/detector/node_set.h"

struct cn_detector;

/** What a row can say of a node. */
enum cn_relation {
	CN_HEARS, /**< and has its lease if that is needed, and can form a ring */
	CN_ACCEPTS,
	CN_CHOOSES,
	CN_HOLDS_DOWN,
	CN_FINDS_UNSOUND, /**< the path from it is doubtful or lossy */
	CN_FINDS_LOSSY,
	CN_FINDS_NARROW,
	CN_RELATIONS
};

struct cn_row_bits {
	bool valid; /**< cleared by whoever changes the row */
	struct cn_node_set of[CN_RELATIONS];
};

/** Which ends of a path have to say something of the other for it to hold. */
enum cn_ends { CN_EITHER_END, CN_BOTH_ENDS };

/** @return the other nodes of which the node with this index says so. @role owner */
const struct cn_node_set *cn_relation_row(
	struct cn_detector *d, uint32_t idx, enum cn_relation relation);

/**
 * Finds the paths for which a relation holds. O(n^2 / 64).
 *
 * @param ret [d->n] for each node, the other ends of such paths
 * @role owner
 */
void cn_relation_paths(struct cn_detector *d, enum cn_relation relation, enum cn_ends ends,
	struct cn_node_set *ret);

#endif
