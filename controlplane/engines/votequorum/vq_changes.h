/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a change of the expected votes, or of this node's votes, from being undone. A node's
 * report (NODEINFO) carries both numbers, and every member believes it. So a report that was
 * written before a change and is ordered behind it would bring the old number back. The vote of a
 * quorum device causes such a report at any moment. Only the sender acts here, so Corosync nodes
 * arrive at the same numbers.
 */
#ifndef CN_VQ_CHANGES_H
#define CN_VQ_CHANGES_H

#include "controlplane/engines/votequorum/vq_wire.h"

struct cn_vq;

/** The node that a repeated change of the expected votes names. Corosync ignores
 * that field. A node's votes need no such mark, because only that node repeats their change. */
#define CN_VQ_CHANGES_REPEAT 0u

/** The changes of one number. Zeroed: there has been none. */
struct cn_vq_change {
	uint32_t n_pending; /**< those that this node has sent, and that are not delivered yet */
	uint32_t pending;   /**< the value of the last of those */
	bool repeats;       /**< the first of those is a repeat */
	uint32_t delivered; /**< the value of the last delivered change that was no repeat */
	bool holds;         /**< nothing but a change or a repeat has set the number since */
};

/** Sends a change (RECONFIGURE). @return false: there is no room @role control */
CN_MUST_CHECK bool cn_vq_changes_send(
	struct cn_vq *e, uint8_t param, uint32_t node, uint32_t value);

/**
 * Notes a change that is delivered. A repeat can be overtaken by a later change, and then undoes
 * it. Its sender therefore repeats that later change. Repeats are told apart from changes, or two
 * nodes could correct each other for ever.
 *
 * @return false: there was no room to repeat a change
 * @role control
 */
CN_MUST_CHECK bool cn_vq_changes_take(struct cn_vq *e, uint32_t sender, const struct cn_vq_wire *w);

/**
 * Gives a report of this node the numbers of its pending changes. The report is ordered behind
 * them, and would otherwise undo them.
 *
 * @role control
 */
void cn_vq_changes_fill(struct cn_vq *e, struct cn_vq_wire *report);

/**
 * Repeats a change that has overtaken a report of this node, which has just been delivered and is
 * about to undo that change on all members. A pending change of this node is newer, and stands.
 *
 * @return false: there was no room to repeat it
 * @role control
 */
CN_MUST_CHECK bool cn_vq_changes_restore(struct cn_vq *e, const struct cn_vq_wire *report);

#endif
