/* SPDX-License-Identifier: BSD-3-Clause */
/* What a transport is given to send; part of the interface in transport.h. */
#ifndef CN_TRANSPORT_TX_H
#define CN_TRANSPORT_TX_H

#include "rings/base/frame.h"
#include "rings/base/limits.h"

#include <stdbool.h>

/** One frame to be sent. */
struct cn_tx {
	struct cn_frame *frame;
	uint32_t to; /**< node id or CN_TO_ALL */
	bool loop;   /**< to all: to this node, too. A frame to our own id always comes back */
	bool ring;   /**< to all: of use to the ring's members only */
};

/** Most frames of a struct cn_burst. */
#define CN_BURST_FRAMES 64u
/** Most bytes of a burst of several frames: about what one send with segmentation offload carries,
 * once knet has sealed it. */
#define CN_BURST_BYTES 60000u

/** Frames outside the order, each for the same other nodes. See direct_max for chains. */
struct cn_burst {
	uint32_t n;
	uint32_t n_to;
	uint32_t bytes; /**< its owner's count */
	struct cn_frame *frame[CN_BURST_FRAMES];
	uint32_t to[CN_NODES_MAX];
};

/** Packets that a queue has left after any burst that had room, for progress records. */
#define CN_BURST_SPARE 16u

/** How much of a burst the queue to one of its nodes takes now. */
struct cn_room {
	uint32_t n;    /**< frames, from the first on. A node's own queue takes all or none */
	bool device;   /**< the rest waits for the device, not for this node: others wait as well */
	uint32_t mark; /**< with `device` and no room: it changes while the queue drains */
};

/** @return the room in a queue of all nodes, which has so many packets free. @role any */
static inline struct cn_room cn_room_shared(uint32_t free, uint32_t packets_a_frame)
{
	return (struct cn_room){
		.n = free > CN_BURST_SPARE ? (free - CN_BURST_SPARE) / packets_a_frame : 0,
		.device = true};
}

#endif
