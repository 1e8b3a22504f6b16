/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet inside an ordinary MCAST: a header, a table of lengths, and the pieces of messages;
 * and the group prefix that each whole message begins with. Called by packing and assembly. Lengths
 * are checked against the frame before anything is returned. Pure.
 */
#ifndef CN_PACK_WIRE_H
#define CN_PACK_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/packet.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Header of a packet [bytes]; the table of lengths, 2 bytes a piece, follows. */
#define CN_PACK_WIRE_HEADER_LEN 8u
/** Prefix of a message of group "a" [bytes]. */
#define CN_PACK_WIRE_PREFIX_A_LEN 5u
/** Prefix of a message of group "sync" [bytes]. */
#define CN_PACK_WIRE_PREFIX_SYNC_LEN 8u
/** Group names in one prefix; a sender cannot make more. */
#define CN_PACK_WIRE_GROUPS_MAX 32u

/** Groups that this node listens to; a set, as one message may name both. */
#define CN_PACK_GROUP_A    0x1u /**< "a": all services */
#define CN_PACK_GROUP_SYNC 0x2u /**< "sync": the synchronization engine */

/** A packet whose lengths have been checked. It points into the frame, which outlives it. */
struct cn_pack_packet {
	uint8_t fragmented; /**< 0: the last piece ends its message; else: number of the fragment */
	uint8_t continuation; /**< 0: the first piece begins a message; else: `fragmented` before */
	uint16_t count;       /**< pieces, at least 1 */
	bool foreign;         /**< lengths, prefixes and bodies are of the other byte order */
	uint32_t data_len;    /**< bytes of all pieces together */
	uint32_t data_off;    /**< where the first piece begins in the message of frame */
	uint32_t next_off;    /**< walk: where the next piece begins */
	uint32_t table_off;   /**< walk: where the next entry of the table is */
	uint32_t left;        /**< walk: pieces not yet given out */
	const struct cn_frame *frame;
};

/** One whole message without its group prefix. Points into the message. */
struct cn_pack_body {
	uint32_t groups;     /**< CN_PACK_GROUP_*, at least one */
	const uint8_t *data; /**< [len bytes] any alignment */
	uint32_t len;        /**< [bytes] may be 0 */
};

/** @return the two bytes at off, in whichever pieces of the chain they are. @role any */
__attribute__((pure)) uint16_t cn_pack_wire_word_across(const struct cn_frame *f, uint32_t off);

/** @return the 16-bit number at off, whose bytes are known to be there. @role any */
static inline uint16_t cn_pack_wire_word(const struct cn_frame *f, uint32_t off, bool foreign)
{
	uint16_t word;

	if (CN_LIKELY(off + sizeof word <= f->len)) {
		memcpy(&word, f->data + off, sizeof word);
	} else {
		word = cn_pack_wire_word_across(f, off);
	}
	return CN_UNLIKELY(foreign) ? __builtin_bswap16(word) : word;
}

/**
 * Decodes the header of a packet and checks that its table and pieces fill the frame exactly,
 * up to its trailer if it has one.
 *
 * @param f       first piece of a frame; the message is one MCAST, of which the headers before off
 *                have been decoded
 * @param off     where the packet begins in it: CN_WIRE_MCAST_LEN; off <= cn_frame_len(f)
 * @param foreign the MCAST is of the other byte order
 * @param ret     the packet, ready for cn_pack_wire_next()
 * @return CN_OK, or CN_DROP_PACK if anything disagrees or there is no piece. O(count).
 * @role any
 * @source Corosync 3.1.7 exec/totempg.c, struct totempg_mcast
 */
CN_MUST_CHECK enum cn_verdict cn_pack_wire_decode(
	const struct cn_frame *f, uint32_t off, bool foreign, struct cn_pack_packet *ret);

/** Where the message of a packet with one piece begins [bytes]. */
#define CN_PACK_WIRE_SINGLE_AT (CN_PACK_WIRE_HEADER_LEN + 2u)

/** Where a packet's `fragmented` is, with its `continuation` behind it [bytes]. */
#define CN_PACK_WIRE_FRAGMENTS_AT 4u

/**
 * Recognises a valid packet in host order with one piece: a short message, or a fragment of a long
 * one.
 *
 * @return the piece's length; 0: it is any other packet
 * @role any
 */
static inline uint32_t cn_pack_wire_one_piece(const struct cn_frame *f, uint32_t off, bool foreign)
{
	uint32_t len = f->total - off - CN_PACK_WIRE_SINGLE_AT;

	if (foreign || f->len < off + CN_PACK_WIRE_SINGLE_AT ||
		cn_pack_wire_word(f, off + 6, false) != 1) {
		return 0;
	}
	len -= cn_packet_has_trailer(f->data, f->len) ? CN_PACKET_TRAILER_LEN : 0;
	return cn_pack_wire_word(f, off + CN_PACK_WIRE_HEADER_LEN, false) == len ? len : 0;
}

/** @return as cn_pack_wire_one_piece(), if the piece is a whole message; else 0. @role any */
static inline uint32_t cn_pack_wire_single(const struct cn_frame *f, uint32_t off, bool foreign)
{
	uint32_t len = cn_pack_wire_one_piece(f, off, foreign);

	return len != 0 && cn_pack_wire_word(f, off + CN_PACK_WIRE_FRAGMENTS_AT, false) == 0 ? len
											     : 0;
}

/** @return true if cn_pack_wire_decode() accepts the packet. @role any */
static inline bool cn_pack_wire_is_valid(const struct cn_frame *f, uint32_t off, bool foreign)
{
	struct cn_pack_packet p;

	return cn_pack_wire_one_piece(f, off, foreign) != 0 ||
	       cn_pack_wire_decode(f, off, foreign, &p) == CN_OK;
}

/**
 * Gives the next piece of a decoded packet.
 *
 * @param p       the packet; its walk moves on
 * @param ret_off where the piece begins in the message of the frame [bytes]; take it with
 *                cn_frame_copy(), or in place if it lies in one piece of the chain
 * @param ret_len its length [bytes], may be 0
 * @return false after the last piece (nothing is written)
 * @role any
 */
CN_MUST_CHECK static inline bool cn_pack_wire_next(
	struct cn_pack_packet *p, uint32_t *ret_off, uint32_t *ret_len)
{
	if (p->left == 0) {
		return false;
	}
	*ret_off = p->next_off;
	*ret_len = cn_pack_wire_word(p->frame, p->table_off, p->foreign);
	p->left--;
	p->table_off += 2;
	p->next_off += *ret_len;
	cn_dassert(p->next_off <= p->data_off + p->data_len);
	return true;
}

/** Moves the walk over its next n pieces, which have so many bytes together. @role any */
static inline void cn_pack_wire_skip(struct cn_pack_packet *p, uint32_t n, uint32_t bytes)
{
	p->left -= n;
	p->table_off += 2 * n;
	p->next_off += bytes;
}

/**
 * Writes header and table of a packet, in host order; the pieces follow it back to back.
 *
 * @param dst          [CN_PACK_WIRE_HEADER_LEN + 2 * count bytes]
 * @param fragmented   0, or the fragment's number if the last piece does not end its message
 * @param continuation 0, or `fragmented` of this sender's previous packet
 * @param lens         [count] length of each piece [bytes]
 * @param count        pieces, at least 1
 * @return bytes written
 * @role any
 * @source Corosync 3.1.7 exec/totempg.c, struct totempg_mcast
 */
size_t cn_pack_wire_encode(
	void *dst, uint8_t fragmented, uint8_t continuation, const uint16_t *lens, uint16_t count);

/**
 * Cuts the group prefix off one whole message.
 *
 * @param msg     [len bytes] the message, contiguous, any alignment
 * @param len     its length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     groups that were named and the body behind the prefix
 * @return CN_OK, or CN_DROP_GROUP if the prefix runs over the message or names no group of ours
 * @role any
 * @source Corosync 3.1.7 exec/totempg.c, the group header of a message
 */
CN_MUST_CHECK enum cn_verdict cn_pack_wire_group_decode(
	const void *msg, size_t len, bool foreign, struct cn_pack_body *ret);

/**
 * Writes the prefix of one group, in host order.
 *
 * @param dst   [CN_PACK_WIRE_PREFIX_A_LEN or CN_PACK_WIRE_PREFIX_SYNC_LEN bytes]
 * @param group CN_PACK_GROUP_A or CN_PACK_GROUP_SYNC
 * @return bytes written
 * @role any
 * @source Corosync 3.1.7 exec/totempg.c, the group header of a message
 */
size_t cn_pack_wire_group_encode(void *dst, uint32_t group);

#endif
