/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the failure detector does about paths that carry shorter packets than this node sends.
 * Probes find them (probe.c), and the owner then makes shorter frames. A packet that is too long
 * all the same, such as a frame that was numbered before, also travels in segments (segment.c).
 * Lengths are bytes of datagram payload.
 *
 * @source docs/internals/protocol.md, "Path MTU"
 */
#ifndef CN_PATH_MTU_H
#define CN_PATH_MTU_H

#include "dataplane/detector/detector.h"
#include "rings/base/frame.h"

/**
 * Sets the length that paths are probed for. Nothing is probed before the first call.
 *
 * @param longest CN_PATH_MTU_MIN to CN_FRAME_MAX
 * @role owner
 */
void cn_path_mtu_longest(struct cn_detector *d, uint32_t longest);

/**
 * @return what the narrowest path between members of the ring, and of the one that is chosen,
 *         carries: at least CN_PATH_MTU_MIN; UINT32_MAX if none is narrow
 * @role owner
 */
uint32_t cn_path_mtu_limit(const struct cn_detector *d);

/**
 * @param ring true: for packets that go to those nodes only
 * @return the length above which a packet needs segments; UINT32_MAX: none does. While a search
 *         closes in on a path's MTU, it is what has arrived so far
 * @role owner
 */
uint32_t cn_path_mtu_split_above(const struct cn_detector *d, bool ring);

/** Frames do not reach this node: checks its path now, as frames travel. @role owner */
void cn_path_mtu_check(struct cn_detector *d, uint32_t node, cn_ns now);

/**
 * Sends a packet in segments if it is longer than cn_path_mtu_split_above(), to those of its
 * receivers whose heartbeats are heard. The caller sends it whole as well, for the others, and so
 * that a wrong limit loses nothing.
 *
 * @param f    lent; not one of the detector's packets
 * @param to   node id or CN_TO_ALL
 * @param ring as there; and "all" are those nodes
 * @role owner
 */
void cn_path_mtu_split(struct cn_detector *d, const struct cn_frame *f, uint32_t to, bool ring);

/**
 * Takes a SEGMENT. Those of a packet may come in any order, and among those of
 * CN_REASSEMBLY_SLOTS - 1 other packets.
 *
 * @param ret_len length of the result
 * @return the packet that it completes, valid until the next call; NULL: none
 * @role owner
 */
const uint8_t *cn_path_mtu_reassemble(
	struct cn_detector *d, const uint8_t *data, uint32_t len, uint32_t *ret_len);

#endif
