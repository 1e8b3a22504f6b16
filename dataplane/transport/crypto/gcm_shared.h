/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the two planes share about AES-GCM (gcm.h): the control thread writes the setting, and
 * the transport what is in effect for each peer. Each word stands for itself, so all accesses are
 * relaxed.
 */
#ifndef CN_GCM_SHARED_H
#define CN_GCM_SHARED_H

#include "rings/base/bits.h"
#include "rings/base/limits.h"

#include <stdbool.h>
#include <stdint.h>

/** Whether data to a peer is sealed with AES-GCM, and if not, why. */
enum cn_gcm_state {
	CN_GCM_OFF,      /**< this node does not offer it */
	CN_GCM_PENDING,  /**< the peer has not answered the offer yet, or is down */
	CN_GCM_DECLINED, /**< the peer does not offer it */
	CN_GCM_FOREIGN,  /**< the peer runs Corosync */
	CN_GCM_ACTIVE,
	CN_GCM_STATE_N
};

/** Zeroed: the setting is off. */
struct cn_gcm_shared {
	bool wanted;
	/** Node id << 32 | state. The first 0 ends the list, which lacks this node. */
	_Alignas(CN_CACHE_LINE) uint64_t peer[CN_NODES_MAX];
};

/** Turns the setting on or off; the transport follows when it next runs. @role control */
static inline void cn_gcm_want(struct cn_gcm_shared *s, bool on)
{
	__atomic_store_n(&s->wanted, on, __ATOMIC_RELAXED);
}

/** @return the setting; false for NULL. @role any */
static inline bool cn_gcm_is_wanted(const struct cn_gcm_shared *s)
{
	return s != NULL && __atomic_load_n(&s->wanted, __ATOMIC_RELAXED);
}

/** Writes one entry of the list; node 0 with CN_GCM_OFF ends it. NULL is fine. @role owner */
static inline void cn_gcm_publish(
	struct cn_gcm_shared *s, uint32_t idx, uint32_t node, enum cn_gcm_state state)
{
	if (s != NULL && idx < CN_NODES_MAX) {
		__atomic_store_n(&s->peer[idx], (uint64_t)node << 32 | state, __ATOMIC_RELAXED);
	}
}

/** @return what was last published for a node. @role any */
static inline enum cn_gcm_state cn_gcm_published(const struct cn_gcm_shared *s, uint32_t node)
{
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		uint64_t entry = __atomic_load_n(&s->peer[i], __ATOMIC_RELAXED);

		if (entry == 0 || entry >> 32 == node) {
			return (enum cn_gcm_state)(uint32_t)entry;
		}
	}
	return CN_GCM_OFF;
}

#endif
