/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which nodes, links and paths of a large cluster are worth a line of their own. Every output that
 * folds the others asks here, so that all of them agree. Each function takes a status that has
 * passed cn_status_check().
 */
#ifndef CN_FOLD_H
#define CN_FOLD_H

#include "controlplane/status/status.h"

/** Up to so many configured nodes, nothing is folded. */
#define CN_FOLD_ABOVE 32u
/** Rows and columns of a folded matrix. */
#define CN_FOLD_MATRIX_NODES 12u

enum cn_detail {
	CN_DETAIL_FOLDED, /**< in a large cluster, what is sound or alike is only counted */
	CN_DETAIL_ALL
};

/** The rows and columns of a matrix. */
struct cn_fold_peers {
	uint32_t n;
	uint32_t idx[CN_NODES_MAX]; /**< [n] into cn_status.peer, ascending */
};

/** All paths between the configured nodes, each direction counted. */
struct cn_fold_paths {
	uint32_t n_sound;
	uint32_t n_faulty;
	uint32_t n_unknown;  /**< an end is not heard, or sends no heartbeats */
	uint32_t rtt_min_us; /**< of the sound paths; 0: none is measured */
	uint32_t rtt_max_us; /**< at most CN_STATUS_RTT_CAPPED */
	uint32_t slowest[2]; /**< indexes of the receiver and the sender of rtt_max_us */
};

/** @return whether output with this detail is folded. @role any */
bool cn_fold_applies(const struct cn_status *s, enum cn_detail detail);

/** @return whether a link that n has is up, answers pings and loses none. @role any */
bool cn_fold_link_is_sound(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link);

/** @return whether n is a member that does not stall, with sound links and path. @role any */
bool cn_fold_node_is_sound(const struct cn_status *s, const struct cn_status_node *n);

/** @return the paths, counted by their state. @role any */
struct cn_fold_paths cn_fold_paths(const struct cn_status *s);

/**
 * Chooses the nodes of the matrix. A folded one has the local node, the nodes with the most faulty
 * paths and the far end of one such path each, and the ends of the slowest path.
 *
 * @return all peers, unless the output is folded
 * @role any
 */
struct cn_fold_peers cn_fold_peers(const struct cn_status *s, enum cn_detail detail);

#endif
