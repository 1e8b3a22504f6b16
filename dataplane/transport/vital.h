/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which received messages may take a pool's reserve: none that clients cause, since those are sent
 * again. A ring must not be lost because clients fill its window. Also which messages are the
 * failure detector's, and so no tokens; and which node a message is for. These fields of the header
 * are all that transports know of Totem; dataplane/core checks them against the layout.
 */
#ifndef CN_VITAL_H
#define CN_VITAL_H

#include "rings/base/packet.h"
#include "rings/ring/pool.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/**
 * Says what a received message may take of the pool.
 *
 * @param data [len bytes] its beginning
 * @return CN_POOL_RESERVE for tokens and membership packets, however long
 * @role any
 */
static inline enum cn_pool_class cn_vital_class(const uint8_t *data, uint32_t len)
{
	enum cn_packet_class c = cn_packet_classify(data, len);

	return c == CN_CLASS_ORDERED || c == CN_CLASS_DIRECT || c == CN_CLASS_PROGRESS ||
			       len <= CN_PACKET_TYPE_AT
		       ? CN_POOL_NORMAL
		       : CN_POOL_RESERVE;
}

/**
 * @return true for a packet that its sender repeats and nobody answers, so that it says nothing of
 *   the token: the failure detector's, a progress record or a direct datagram
 * @role any
 */
static inline bool cn_vital_is_outside_ring(const struct cn_frame *f)
{
	enum cn_packet_class c = cn_packet_classify(f->data, f->len);

	return c == CN_CLASS_LIVENESS || c == CN_CLASS_PATH || c == CN_CLASS_PROGRESS ||
	       c == CN_CLASS_DIRECT;
}

/** @return true for a direct datagram. @role any */
static inline bool cn_vital_is_direct(const struct cn_frame *f)
{
	return cn_packet_classify(f->data, f->len) == CN_CLASS_DIRECT;
}

/** @return true for a heartbeat, or the notice that a daemon has ended. @role any */
static inline bool cn_vital_is_heartbeat(const struct cn_frame *f)
{
	return cn_packet_classify(f->data, f->len) == CN_CLASS_LIVENESS;
}

/** @return the node to which a frame of ours hands the token over; 0: none. @role any */
static inline uint32_t cn_vital_next_holder(const struct cn_frame *f)
{
	uint32_t node = 0;

	if (cn_packet_has_trailer(f->data, f->len) && f->total >= CN_PACKET_TRAILER_LEN) {
		cn_frame_copy(f, f->total - CN_PACKET_TRAILER_LEN, &node, sizeof node);
	}
	return node;
}

/** The magic that tells the byte order, and the place of the target. */
#define CN_VITAL_MAGIC     0xC070u
#define CN_VITAL_TARGET_AT 9u

/** Names the receiver in data[len] if it is a token, as Corosync does over knet. @role any */
static inline void cn_vital_set_target(uint8_t *data, uint32_t len, uint32_t node)
{
	if (len >= CN_VITAL_TARGET_AT + sizeof node &&
		cn_packet_classify(data, len) == CN_CLASS_TOKEN) {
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
