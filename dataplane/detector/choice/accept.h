/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which nodes this one accepts in its ring. A path on which both ends hear each other can
 * still be refused: for its loss, or because one end is an outsider that is not admitted yet. But
 * quorum comes first, so the refusals are dropped in that order backwards until a set has one.
 *
 * Every node judges all paths, and says the result for its own. The choice (choose.h) then needs
 * only who accepts whom.
 */
#ifndef CN_ACCEPT_H
#define CN_ACCEPT_H

#include "dataplane/detector/node_set.h"
#include "rings/base/time.h"

struct cn_detector;

/** Scratch: for each node, the other ends of its paths that are so. Loss counts by the worse
 * direction. */
struct cn_path_classes {
	struct cn_node_set working[CN_NODES_MAX]; /**< not broken */
	struct cn_node_set unsound[CN_NODES_MAX]; /**< doubtful or lossy */
	struct cn_node_set lossy[CN_NODES_MAX];
	struct cn_node_set held[CN_NODES_MAX];     /**< one end holds the other down */
	struct cn_node_set accepted[CN_NODES_MAX]; /**< by both ends */
};

/**
 * Sets CN_PATH_ACCEPTED in our row, and d->reachable. d->graph then connects the nodes that may
 * share a ring.
 *
 * @role owner; O(n^2 / 64); up to three bounded searches if a path is refused, and two more
 *       without quorum
 */
void cn_accept_nodes(struct cn_detector *d);

/** Updates d->returning, before the choice. O(n). @role owner */
void cn_accept_await_paths(struct cn_detector *d, cn_ns now);

#endif
