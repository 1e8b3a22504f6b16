/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What members send while the token is parked: the PARK packet, and ordered frames of the kinds in
 * enum cn_parked_kind. A PARK packet is a HOLD CANCEL with a body, so a Corosync node or an older
 * Coronet that overhears one takes it for another ring's and says nothing. Pure.
 *
 * In a parked holder's frame, this_seqno is the holder's timestamp and node_id its stable number.
 * A trailer adds target, token_seq, aru and echo, and so makes the frame a whole HANDOVER too.
 * In a hot ring the first four bytes of its packet, which Corosync leaves 0, name the member that
 * may offer the next frame. An accepted offer has its sender in nodeid, and the holder in
 * system_from.
 */
#ifndef CN_PARK_WIRE_H
#define CN_PARK_WIRE_H

#include "dataplane/totem/ring_id.h"
#include "dataplane/totem/wire.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** Length of a PARK packet that lists n missing frames [bytes]. */
#define CN_PARK_WIRE_BYTES(n) (CN_WIRE_HOLD_CANCEL_LEN + 32u + (size_t)4 * (n))

/** Length of one that lists none, and offers a message of this length [bytes]. */
#define CN_PARK_WIRE_OFFER_BYTES(len) (CN_PARK_WIRE_BYTES(0) + 4u + (len))

/** What a PARK packet says besides its numbers. Unknown bits are ignored. */
enum cn_park_flag {
	CN_PARK_HOLDER = 0x1,    /**< the sender holds the token */
	CN_PARK_ASK = 0x2,       /**< acknowledge this at once */
	CN_PARK_ACK = 0x4,       /**< `echo` is the timestamp of the target's last ASK */
	CN_PARK_WANT = 0x8,      /**< the sender has messages and wants the token */
	CN_PARK_ROTATE = 0x10,   /**< the sender wants the token to rotate */
	CN_PARK_HANDOVER = 0x20, /**< this is the token; at `echo` the target's lease begins */
	CN_PARK_RELAY = 0x40, /**< a HANDOVER for node `missing[0]`, on its way around the ring */
	CN_PARK_OFFER = 0x80, /**< a message follows, for the frame behind `seq` */
	CN_PARK_TO_ALL =
		0x100,       /**< all members get it; `echo` and `missing` are the target's only */
	CN_PARK_SAFE = 0x200 /**< the offered message is SAFE */
};

/** A PARK packet. */
struct cn_park_packet {
	uint32_t nodeid; /**< sender */
	uint32_t target; /**< node id; 0: all members */
	struct cn_ring_id ring;
	uint32_t flags;                    /**< enum cn_park_flag */
	uint32_t token_seq;                /**< of the newest parked token that the sender knows */
	uint32_t seq;                      /**< highest frame number that it knows */
	uint32_t aru;                      /**< it has all frames up to here */
	uint32_t stable;                   /**< it knows that all members have these */
	uint32_t stamp;                    /**< its clock; see cn_park_stamp() */
	uint32_t echo;                     /**< a timestamp of the target's clock */
	uint32_t n_missing;                /**< 0..CN_WIRE_RTR_MAX */
	uint32_t missing[CN_WIRE_RTR_MAX]; /**< [n_missing] frames for the target to retransmit */
	/** [offer_len] the offered message; NULL: none, or one in the other byte order. */
	const uint8_t *offer;
	uint32_t offer_len;
};

/** @return the length of a PARK packet on the wire [bytes]. @role any */
static inline uint32_t cn_park_wire_len(const struct cn_park_packet *m)
{
	return (uint32_t)CN_PARK_WIRE_BYTES(m->n_missing) +
	       (m->offer != NULL ? 4u + m->offer_len : 0);
}

/** @return the member that a valid frame in host order invites to offer; 0: none. @role any */
static inline uint32_t cn_park_wire_invited(const struct cn_frame *f)
{
	uint32_t node = 0;

	if (f->len >= CN_WIRE_MCAST_LEN + sizeof node) {
		memcpy(&node, f->data + CN_WIRE_MCAST_LEN, sizeof node);
	}
	return node;
}

/** Makes an unsent frame of ours invite a member to offer. @role any */
static inline void cn_park_wire_invite(struct cn_frame *f, uint32_t node)
{
	memcpy(f->data + CN_WIRE_MCAST_LEN, &node, sizeof node);
}

/** @return true if an MCAST of this kind is to be acknowledged to all members. @role any */
static inline bool cn_park_kind_asks_all(uint8_t kind)
{
	return kind == CN_WIRE_PARKED_ASK_ALL || kind == CN_WIRE_HANDOVER_ASK_ALL;
}

/** @return true if a parked holder has numbered the MCAST of this kind. @role any */
static inline bool cn_park_kind_is_parked(uint8_t kind)
{
	return (kind >= CN_WIRE_PARKED && kind <= CN_WIRE_HANDOVER_ASK) ||
	       cn_park_kind_asks_all(kind);
}

/** @return true if an MCAST of this kind is to be acknowledged at once. @role any */
static inline bool cn_park_kind_asks(uint8_t kind)
{
	return kind == CN_WIRE_PARKED_ASK || kind == CN_WIRE_HANDOVER_ASK ||
	       cn_park_kind_asks_all(kind);
}

/** A timestamp counts units of 2^10 ns, and wraps after 73 minutes. */
#define CN_PARK_STAMP_SHIFT 10u

/** @return the timestamp of this time. @role any */
static inline uint32_t cn_park_stamp(cn_ns time)
{
	return (uint32_t)(time >> CN_PARK_STAMP_SHIFT);
}

/** @return the latest time up to `now` at which this timestamp began; 0 if none. @role any */
static inline cn_ns cn_park_stamp_time(uint32_t stamp, cn_ns now)
{
	cn_ns units = now >> CN_PARK_STAMP_SHIFT;
	cn_ns age = (uint32_t)(cn_park_stamp(now) - stamp);

	return age <= units ? (units - age) << CN_PARK_STAMP_SHIFT : 0;
}

/**
 * Decodes a PARK packet of either byte order.
 *
 * @param data [len bytes] one datagram
 * @param len  its length [bytes]; trailing bytes are ignored, except behind an offer
 * @param ret  an offer points into data
 * @return CN_OK; CN_DROP_SHORT; CN_DROP_COUNT for more than CN_WIRE_RTR_MAX missing frames;
 *         CN_DROP_FIELD for an offer that is empty, too long, or does not end the packet;
 *         CN_DROP_TYPE for any other message; the verdicts of cn_wire_header_decode()
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_park_wire_decode(
	const void *data, size_t len, struct cn_park_packet *ret);

/**
 * Encodes a PARK packet in host order.
 *
 * @param dst [cn_park_wire_len(m) bytes]
 * @role any
 */
void cn_park_wire_encode(const struct cn_park_packet *m, void *dst);

/**
 * Makes a parked holder's frame carry a HANDOVER.
 *
 * @param m its seq, stamp and stable are those of the frame's header
 * @param f not sent yet; one piece, with room for CN_PACKET_TRAILER_LEN more bytes
 * @role any
 */
void cn_park_wire_trailer_append(const struct cn_park_packet *m, struct cn_frame *f);

/**
 * Decodes the HANDOVER that a frame carries.
 *
 * @param f an MCAST for which cn_packet_has_trailer() holds
 * @param h its header, from cn_wire_mcast_decode(), which has checked the length
 * @role any
 */
void cn_park_wire_trailer_decode(
	const struct cn_frame *f, const struct cn_mcast_hdr *h, struct cn_park_packet *ret);

#endif
