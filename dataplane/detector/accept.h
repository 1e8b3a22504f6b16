/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which nodes this one accepts in its ring. A path on which both ends hear each other can
 * still be refused: for its loss, or because one end is an outsider that is not admitted yet. But
 * quorum comes first, so the refusals are dropped in that order backwards until a set has one.
 *
 * Every node judges all paths, and says the result for its own. The choice (choose.h) then needs
 * only who accepts whom, which release 0.2.0 understands too.
 */
#ifndef CN_ACCEPT_H
#define CN_ACCEPT_H

struct cn_detector;

/**
 * Sets CN_PATH_ACCEPTED in our row, and d->reachable. Uses d->graph as scratch.
 *
 * @role owner; O(n^2), and up to two bounded searches if a path is refused
 */
void cn_accept_nodes(struct cn_detector *d);

#endif
