/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the failure detector's snapshots into the matrix of the status. Nodes learn of a change at
 * different times, so for a moment a dead host looks like a broken path, and a reload like
 * differing files. A fault therefore counts only once it has lasted. Pure.
 */
#ifndef CN_MATRIX_COLLECT_H
#define CN_MATRIX_COLLECT_H

#include "controlplane/config/conf.h"
#include "controlplane/status/status.h"
#include "dataplane/detector/snapshot.h"

/** A fault counts after so many heartbeat intervals, and not before CN_MATRIX_LASTING_MIN. */
#define CN_MATRIX_LASTING_BEATS 3u
#define CN_MATRIX_LASTING_MIN   CN_MS(500)

/** Since when each fault has been seen; 0: it is not. All zero at first. The fields are private. */
struct cn_matrix_history {
	uint32_t n;
	uint32_t id[CN_NODES_MAX];
	cn_ns differs_at[CN_NODES_MAX];
	cn_ns broken_at[CN_NODES_MAX * CN_NODES_MAX]; /**< only [n * n] are touched */
	cn_ns poor_at[CN_NODES_MAX * CN_NODES_MAX];   /**< the same, of lossy and slow paths */
	/** Since when each path's heartbeat is overdue. */
	cn_ns silent_at[CN_NODES_MAX * CN_NODES_MAX];
};

/**
 * Fills the peers and paths of a status, and adds the broken paths to its one-way links.
 *
 * @param h    updated
 * @param conf the local configuration
 * @param s    written_ns is set
 * @role control; O(n^2)
 */
void cn_matrix_collect(struct cn_matrix_history *h, const struct cn_snapshot *snap,
	const struct cn_conf *conf, struct cn_status *s);

/**
 * @param s filled by cn_matrix_collect()
 * @return true if a one-way link that was inferred from JOINs is not to be believed: both nodes
 *         send heartbeats, or a broken path at one of them explains what was seen
 * @role control
 */
bool cn_matrix_collect_overrules(const struct cn_status *s, uint32_t receiver, uint32_t sender);

#endif
