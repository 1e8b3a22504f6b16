/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of all packet types, and the function that classifies a frame by it. Corosync has six
 * types. Each packet that Coronet adds is a HOLD CANCEL with a body, told apart by its *kind*, the
 * header's `encapsulated` byte: Corosync ignores it silently, and it needs no
 * port of its own. Pure.
 */
#ifndef CN_PACKET_H
#define CN_PACKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Offsets of the type and the kind in every packet. */
#define CN_PACKET_TYPE_AT 3u
#define CN_PACKET_KIND_AT 4u

/** Corosync's packet types. */
enum cn_wire_type {
	CN_WIRE_TOKEN = 0,
	CN_WIRE_MCAST = 1,
	CN_WIRE_MERGE_DETECT = 2,
	CN_WIRE_JOIN = 3,
	CN_WIRE_COMMIT = 4,
	CN_WIRE_HOLD_CANCEL = 5,
	CN_WIRE_TYPE_N
};

/** Kinds of an MCAST that a parked holder has numbered (dataplane/totem/park_wire.h). */
enum cn_parked_kind {
	CN_WIRE_PARKED = 3,
	CN_WIRE_PARKED_ASK = 4,   /**< every member is to acknowledge it at once */
	CN_WIRE_HANDOVER = 5,     /**< its trailer hands the token over */
	CN_WIRE_HANDOVER_ASK = 6, /**< both */
	/** As the kinds that ask, but every member acknowledges to all. The frame is the holder's
	 * own acknowledgement: it has every earlier one. */
	CN_WIRE_PARKED_ASK_ALL = 8,
	CN_WIRE_HANDOVER_ASK_ALL = 9
};

/** Kind of an MCAST that no holder is known to have numbered (dataplane/totem/offer.h). It travels
 * only inside a frame of a recovery. */
#define CN_WIRE_OPEN_OFFER 7u

/** Length of a trailer, which ends the frame and begins with the next holder's id [bytes]. */
#define CN_PACKET_TRAILER_LEN 16u

/** Kinds of a HOLD CANCEL, with the header of each codec. Any other is a plain HOLD CANCEL. */
enum cn_packet_kind {
	CN_PACKET_PARK = 0x03,          /**< dataplane/totem/park_wire.h */
	CN_PACKET_HEARTBEAT = 0x10,     /**< dataplane/detector/heartbeat/heartbeat.h */
	CN_PACKET_ENDED = 0x11,         /**< same */
	CN_PACKET_PROBE = 0x12,         /**< dataplane/detector/path_mtu/path_wire.h */
	CN_PACKET_PROBE_ASK = 0x13,     /**< same */
	CN_PACKET_PROBE_ANSWER = 0x14,  /**< same */
	CN_PACKET_SEGMENT = 0x15,       /**< same */
	CN_PACKET_LINK_PROBE = 0x16,    /**< dataplane/transport/rdma/rdma_probe.h */
	CN_PACKET_DETECTOR_LAST = 0x1F, /**< the values up to here are reserved for the detector */
	CN_PACKET_PROGRESS = 0x30,      /**< dataplane/cpg/progress_wire.h */
	CN_PACKET_DIRECT = 0x31         /**< dataplane/cpg/direct_wire.h */
};

/** Who handles a packet, and how a transport may treat it. */
enum cn_packet_class {
	CN_CLASS_INVALID,    /**< too short for a header, or of no known type */
	CN_CLASS_ORDERED,    /**< MCAST: it can be retransmitted on request */
	CN_CLASS_TOKEN,      /**< the token or the commit token: for one member */
	CN_CLASS_MEMBERSHIP, /**< JOIN or MERGE DETECT */
	CN_CLASS_HOLD_CANCEL,
	CN_CLASS_PARK,
	CN_CLASS_PROGRESS, /**< a group member's latest progress record, which its node repeats */
	CN_CLASS_DIRECT,   /**< a datagram between a group's members, which they repeat */
	CN_CLASS_LIVENESS, /**< says that a node lives, or that its daemon has ended */
	CN_CLASS_PATH      /**< measures a path, or carries a segment of a long packet */
};

/** @return the class of a HOLD CANCEL of this kind. @role any */
static inline enum cn_packet_class cn_packet_class_of_kind(uint8_t kind)
{
	if (kind == CN_PACKET_PARK) {
		return CN_CLASS_PARK;
	}
	if (kind == CN_PACKET_PROGRESS) {
		return CN_CLASS_PROGRESS;
	}
	if (kind == CN_PACKET_DIRECT) {
		return CN_CLASS_DIRECT;
	}
	if (kind >= CN_PACKET_HEARTBEAT && kind <= CN_PACKET_DETECTOR_LAST) {
		return kind < CN_PACKET_PROBE ? CN_CLASS_LIVENESS : CN_CLASS_PATH;
	}
	return CN_CLASS_HOLD_CANCEL;
}

/**
 * Classifies a packet by its type and kind alone; its decoder validates the rest.
 *
 * @param data [len bytes] the packet's beginning
 * @return its class
 * @role any
 */
static inline enum cn_packet_class cn_packet_classify(const uint8_t *data, size_t len)
{
	if (len <= CN_PACKET_KIND_AT) {
		return CN_CLASS_INVALID;
	}
	switch (data[CN_PACKET_TYPE_AT]) {
	case CN_WIRE_MCAST:
		return CN_CLASS_ORDERED;
	case CN_WIRE_TOKEN:
	case CN_WIRE_COMMIT:
		return CN_CLASS_TOKEN;
	case CN_WIRE_MERGE_DETECT:
	case CN_WIRE_JOIN:
		return CN_CLASS_MEMBERSHIP;
	case CN_WIRE_HOLD_CANCEL:
		return cn_packet_class_of_kind(data[CN_PACKET_KIND_AT]);
	default:
		return CN_CLASS_INVALID;
	}
}

/** @return true if data[len] begins an MCAST whose trailer hands the token over. @role any */
static inline bool cn_packet_has_trailer(const uint8_t *data, size_t len)
{
	return len > CN_PACKET_KIND_AT && data[CN_PACKET_TYPE_AT] == CN_WIRE_MCAST &&
	       (data[CN_PACKET_KIND_AT] == CN_WIRE_HANDOVER ||
		       data[CN_PACKET_KIND_AT] == CN_WIRE_HANDOVER_ASK ||
		       data[CN_PACKET_KIND_AT] == CN_WIRE_HANDOVER_ASK_ALL);
}

/** @return true if the MCAST at data[len] is an open offer, which is never sent bare. @role any */
static inline bool cn_packet_is_open_offer(const uint8_t *data, size_t len)
{
	return len > CN_PACKET_KIND_AT && data[CN_PACKET_KIND_AT] == CN_WIRE_OPEN_OFFER;
}

#endif
