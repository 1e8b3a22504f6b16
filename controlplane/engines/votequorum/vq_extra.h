/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The extra information of quorum devices: each node may publish a few bytes, of which every member
 * keeps a copy. They do not affect votes. A node sends its own when a client sets them and in every
 * synchronisation; a NODEINFO without CN_VOTE_EXTRA_INFO says that its sender has none, which is
 * how a restarted node's old bytes go away.
 */
#ifndef CN_VQ_EXTRA_H
#define CN_VQ_EXTRA_H

#include "controlplane/engines/votequorum/vq.h"

/** One node's extra information, in `extras` of struct cn_vq. */
struct cn_vq_extra {
	struct cn_list link;
	uint32_t node;
	uint32_t len; /**< [bytes] 1 to CN_VQ_WIRE_EXTRA_MAX */
	uint8_t data[];
};

/** @return a node's extra information; NULL: it has none. @role control */
struct cn_vq_extra *cn_vq_extra_find(const struct cn_vq *e, uint32_t node);

/**
 * Replaces this node's extra information, and sends it to the members.
 *
 * @param e    engine
 * @param data [len bytes]
 * @param len  at most CN_VQ_WIRE_EXTRA_MAX; 0 removes it
 * @return CN_CS_OK; CN_CS_TRY_AGAIN: the send queue is full; CN_CS_NO_MEMORY. Nothing has changed
 *   after an error.
 * @role control
 */
CN_MUST_CHECK enum cn_cs cn_vq_extra_set(struct cn_vq *e, const void *data, uint32_t len);

/** Handles a CN_VQ_WIRE_EXTRA_INFO. @return why it was dropped, or CN_OK @role control */
CN_MUST_CHECK enum cn_verdict cn_vq_extra_receive(struct cn_vq *e, const struct cn_svc_msg *m);

/** Removes the copy of another node's, which has said that it has none. @role control */
void cn_vq_extra_remove(struct cn_vq *e, uint32_t node);

/** Sends this node's, if it has any, during its turn in a synchronisation. @role control */
void cn_vq_extra_sync(struct cn_vq *e);

/** Frees all copies. @role control */
void cn_vq_extra_fini(struct cn_vq *e);

#endif
