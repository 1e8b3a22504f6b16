/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds a member's views. The daemon tells of one or more changes, each with the members after
 * it, and then ends the view. Memory is allocated only when the group is larger than ever before.
 */
#ifndef CN_GROUP_VIEW_H
#define CN_GROUP_VIEW_H

#include "ipc-shm/proto/request.h"
#include "rings/base/bits.h"

#include <coronet/group.h>

/** All zero at first. Each list has room for cap entries. */
struct cn_group_view {
	struct coronet_view shown; /**< the last view; its lists are the next three */
	struct coronet_member *members;
	struct coronet_member *joined;
	struct coronet_member *left;
	bool *gone;                  /**< by index in members: it has left since */
	struct coronet_member *next; /**< the members after the last change */
	uint32_t n_next;
	uint32_t cap;
	bool begun; /**< there has been a view */

	/* Addresses of the last change that are still to come, in this order. */
	uint32_t members_due;
	uint32_t left_due;
};

/** Begins a change. @return false: no memory, and nothing has changed. @role owner of v */
CN_MUST_CHECK bool cn_group_view_change(
	struct cn_group_view *v, const struct cn_event_cpg_confchg *head);

/** Takes the next n addresses of the change. @role owner of v */
void cn_group_view_addresses(struct cn_group_view *v, const struct cn_ipc_cpg_address *a, size_t n);

/**
 * Ends the view: sets the lists of v->shown, which stay valid until the next call of any kind.
 *
 * @param self the only one that has joined in the first view
 * @role owner of v
 */
void cn_group_view_end(struct cn_group_view *v, struct coronet_member self);

/** Frees the lists. @role owner of v */
void cn_group_view_fini(struct cn_group_view *v);

#endif
