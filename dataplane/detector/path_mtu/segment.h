/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state for packets that travel in segments. For the detector's own files; path_mtu.h has the
 * calls.
 */
#ifndef CN_SEGMENT_H
#define CN_SEGMENT_H

#include "dataplane/detector/path_mtu/path_wire.h"

/** Packets that are reassembled at a time. One more replaces the oldest, which is lost. The
 * retransmissions for one token fit, however the network mixes their segments. */
#define CN_REASSEMBLY_SLOTS 32u

/** One packet of which segments have come. */
struct cn_reassembly {
	struct cn_segment of; /**< its first to come; nodeid 0: the slot is free */
	uint32_t n_missing;
	uint64_t got[CN_SEGMENTS_MAX / 64]; /**< a bit for each segment */
};

struct cn_segments {
	uint32_t id;     /**< of the last packet that was split */
	uint32_t oldest; /**< slot */
	struct cn_reassembly slot[CN_REASSEMBLY_SLOTS];
	uint32_t to[CN_NODES_MAX];   /**< scratch */
	uint8_t out[CN_SEGMENT_MAX]; /**< scratch */
	uint8_t packet[CN_REASSEMBLY_SLOTS][CN_FRAME_MAX];
};

#endif
