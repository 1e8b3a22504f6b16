/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packets that measure a path, and the SEGMENT, which carries a part of a packet that is too
 * long for one. They are disguised as the heartbeat is (heartbeat.h). Decoders take either byte
 * order. Pure.
 */
#ifndef CN_PATH_WIRE_H
#define CN_PATH_WIRE_H

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "rings/base/frame.h"

/** Least that a path has to carry [bytes of datagram payload]: the shortest frame, in recovery. */
#define CN_PATH_MTU_MIN (CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION)

/** Length of a PROBE, PROBE ASK or PROBE ANSWER. A PROBE is padded beyond it. */
#define CN_PROBE_LEN (CN_WIRE_HOLD_CANCEL_LEN + 14u)
/** Length of a SEGMENT's header, and of the longest SEGMENT. */
#define CN_SEGMENT_HEADER_LEN (CN_WIRE_HOLD_CANCEL_LEN + 10u)
#define CN_SEGMENT_MAX        4096u
/** Most segments of one packet. */
#define CN_SEGMENTS_MAX 512u

/** A PROBE, PROBE ASK or PROBE ANSWER. */
struct cn_probe_packet {
	uint8_t kind;    /**< enum cn_packet_kind */
	uint32_t nodeid; /**< sender */
	uint32_t target; /**< the node that it is for; it may be sent by multicast */
	uint32_t search; /**< the same in all rounds of one search */
	uint32_t round;  /**< the same in a probe, the question after it, and the answer */
	uint16_t len; /**< of the probe; answer: of the search's longest that has arrived, or 0 */
};

/** The header of a SEGMENT. All segments of a packet but the last have the same length. */
struct cn_segment {
	uint32_t nodeid; /**< sender */
	uint32_t id;     /**< counts the packets that it has split; wraps */
	uint16_t total;  /**< length of the packet [bytes] */
	uint16_t step;   /**< bytes of it in each segment */
	uint16_t idx;
};

/** @return the number of segments of the packet. @role any */
static inline uint32_t cn_path_wire_n_segments(const struct cn_segment *m)
{
	return ((uint32_t)m->total + m->step - 1) / m->step;
}

/** @return bytes of the packet in this segment. @role any */
static inline uint32_t cn_path_wire_segment_len(const struct cn_segment *m)
{
	return CN_MIN((uint32_t)m->step, m->total - (uint32_t)m->idx * m->step);
}

/**
 * Decodes one of the three probe packets. Trailing bytes are ignored.
 *
 * @return CN_OK; CN_DROP_SHORT; CN_DROP_TYPE; those of cn_wire_header_decode()
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_path_wire_probe_decode(
	const void *data, size_t len, struct cn_probe_packet *ret);

/** Encodes it into dst[CN_PROBE_LEN]. @role any */
void cn_path_wire_probe_encode(const struct cn_probe_packet *m, void *dst);

/**
 * Decodes a SEGMENT. Its part of the packet follows at CN_SEGMENT_HEADER_LEN.
 *
 * @return CN_OK; CN_DROP_SHORT, also if that part is incomplete; CN_DROP_FIELD if it lies outside
 *         the packet, or that is longer than CN_FRAME_MAX or has more than CN_SEGMENTS_MAX
 *         segments; CN_DROP_TYPE; those of cn_wire_header_decode()
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_path_wire_segment_decode(
	const void *data, size_t len, struct cn_segment *ret);

/** Encodes its header into dst[CN_SEGMENT_HEADER_LEN]. @role any */
void cn_path_wire_segment_encode(const struct cn_segment *m, void *dst);

#endif
