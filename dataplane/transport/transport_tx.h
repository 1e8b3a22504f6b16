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

/** Frames outside the order, each of one piece, and each for the same other nodes. */
struct cn_burst {
	uint32_t n;
	uint32_t n_to;
	struct cn_frame *frame[CN_BURST_FRAMES];
	uint32_t to[CN_NODES_MAX];
};

#endif
