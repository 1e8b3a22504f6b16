/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of struct cn_status that remembers the last changes of membership, so that a reader who
 * looks once a second misses none. Included by status.h, whose rules for changes hold here too.
 */
#ifndef CN_STATUS_HISTORY_H
#define CN_STATUS_HISTORY_H

#include "rings/base/durations.h"

/** Changes that are remembered. */
#define CN_STATUS_HISTORY_CAP 32u
/** Nodes that each list of a remembered change names. */
#define CN_STATUS_HISTORY_IDS 32u

/** The beginning of a list of nodes. */
struct cn_status_some_ids {
	uint32_t n; /**< of the whole list, so it may exceed the capacity */
	uint32_t id[CN_STATUS_HISTORY_IDS];
};

/** A ring that was installed. */
struct cn_status_past_change {
	uint64_t at_ns;
	uint64_t formation_ns; /**< since the previous ring was given up */
	uint64_t ring_seq;
	uint32_t ring_rep;
	uint32_t n_members;
	uint32_t cause; /**< enum cn_memb_cause */
	uint32_t node;  /**< the node that the cause names; 0: none */
	struct cn_status_some_ids joined;
	struct cn_status_some_ids left;
	struct cn_status_some_ids failed; /**< of those that left */
	uint32_t unused;
};

/** Any content is safe to read. */
struct cn_status_history {
	uint64_t n_changes; /**< since the daemon started; change i is at i % the capacity */
	struct cn_status_past_change change[CN_STATUS_HISTORY_CAP];
	struct cn_durations formation; /**< formation_ns of all changes */
};

#endif
