/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which received messages may take a pool's reserve: all but ordered frames, which can be requested
 * again. A ring must not be lost because clients fill its window. Also which messages are the
 * failure detector's, and so no tokens; and which node a message is for. These fields of the header
 * are all that transports know of Totem; dataplane/core checks them against the layout.
 */
#ifndef CN_VITAL_H
#define CN_VITAL_H

#include "rings/ring/pool.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** Place of the type in a message, and the type of an ordered frame. */
#define CN_VITAL_TYPE_AT 3u
#define CN_VITAL_ORDERED 1u

/**
 * Says what a received message may take of the pool.
 *
 * @param data [len bytes] its beginning
 * @return CN_POOL_RESERVE for tokens and membership packets, however long
 * @role any
 */
static inline enum cn_pool_class cn_vital_class(const uint8_t *data, uint32_t len)
{
	return len > CN_VITAL_TYPE_AT && data[CN_VITAL_TYPE_AT] != CN_VITAL_ORDERED
		       ? CN_POOL_RESERVE
		       : CN_POOL_NORMAL;
}

/** The type of the failure detector's packets, the place of their kind, and the range of kinds.
 * Those before the first probe say that a node lives, or has ended. */
#define CN_VITAL_DETECTOR   5u
#define CN_VITAL_KIND_AT    4u
#define CN_VITAL_KIND_FIRST 0x10u
#define CN_VITAL_KIND_PROBE 0x12u
#define CN_VITAL_KIND_LAST  0x1Fu

/** @return true for a packet of the failure detector. @role any */
static inline bool cn_vital_is_detector(const struct cn_frame *f)
{
	return f->len > CN_VITAL_KIND_AT && f->data[CN_VITAL_TYPE_AT] == CN_VITAL_DETECTOR &&
	       f->data[CN_VITAL_KIND_AT] >= CN_VITAL_KIND_FIRST &&
	       f->data[CN_VITAL_KIND_AT] <= CN_VITAL_KIND_LAST;
}

/** @return true for a heartbeat, or the notice that a daemon has ended. @role any */
static inline bool cn_vital_is_heartbeat(const struct cn_frame *f)
{
	return cn_vital_is_detector(f) && f->data[CN_VITAL_KIND_AT] < CN_VITAL_KIND_PROBE;
}

/** The magic that tells the byte order, the types of the two tokens, and the place of the target.
 */
#define CN_VITAL_MAGIC     0xC070u
#define CN_VITAL_TOKEN     0u
#define CN_VITAL_COMMIT    4u
#define CN_VITAL_TARGET_AT 9u

/** Names the receiver in data[len] if it is a token, as Corosync does over knet. @role any */
static inline void cn_vital_set_target(uint8_t *data, uint32_t len, uint32_t node)
{
	if (len >= CN_VITAL_TARGET_AT + sizeof node &&
		(data[CN_VITAL_TYPE_AT] == CN_VITAL_TOKEN ||
			data[CN_VITAL_TYPE_AT] == CN_VITAL_COMMIT)) {
		memcpy(data + CN_VITAL_TARGET_AT, &node, sizeof node);
	}
}

/** @return false if data[len] is a message that names another receiver than `me`. @role any */
static inline bool cn_vital_is_for(const uint8_t *data, uint32_t len, uint32_t me)
{
	uint16_t magic;
	uint32_t target;

	if (len < CN_VITAL_TARGET_AT + sizeof target) {
		return true;
	}
	memcpy(&magic, data, sizeof magic);
	memcpy(&target, data + CN_VITAL_TARGET_AT, sizeof target);
	return target == 0 || (magic == CN_VITAL_MAGIC ? target : __builtin_bswap32(target)) == me;
}

#endif
