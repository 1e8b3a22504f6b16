/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Look-ups in the matrix of a status, for the daemon and for `coronet`. Nodes are indexes into
 * cn_status.peer. Pure.
 */
#ifndef CN_MATRIX_QUERY_H
#define CN_MATRIX_QUERY_H

#include "controlplane/status/status.h"

/** Bytes that hold the keys of all groups of settings, and two versions. */
#define CN_MATRIX_KEYS_CAP 512u

/** A node that stalls for at least this share of its time holds up the ring [%]. */
#define CN_MATRIX_STALLED_PERCENT 30u

/** @return the path from sender to receiver. @role any */
static inline const struct cn_status_path *cn_status_path(
	const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	return &s->path[receiver * s->n_peers + sender];
}

/** @return true if the path lastingly keeps its ends out of one ring. @role any */
bool cn_status_is_broken(const struct cn_status *s, uint32_t receiver, uint32_t sender);

/** @return the index of a node; s->n_peers if it has none. @role any */
uint32_t cn_status_peer_index(const struct cn_status *s, uint32_t id);

/** @return the share of its time in which a node stalls, if that holds up the ring; else 0. @role
 * any */
uint32_t cn_status_stalled_percent(const struct cn_status *s, uint32_t id);

/**
 * @param ret_capped whether the real round trip may be longer
 * @return the round trip of a path [us]; 0: not measured. Only the local node's are never capped
 * @role any
 */
uint32_t cn_status_rtt_us(
	const struct cn_status *s, uint32_t receiver, uint32_t sender, bool *ret_capped);

/**
 * Lists the settings in which a node differs from the local one, for people.
 *
 * @param ret cut if it is too long
 * @role any
 */
void cn_status_differences(
	const struct cn_status *s, const struct cn_status_peer *peer, char ret[CN_MATRIX_KEYS_CAP]);

/** @return true if cn_status_differences() has something to say of the peer. @role any */
bool cn_status_settings_differ(const struct cn_status_peer *peer);

/** @return the id of the first node with this flag; 0: none has it. @role any */
uint32_t cn_status_find_peer(const struct cn_status *s, enum cn_status_peer_flag flag);

#endif
