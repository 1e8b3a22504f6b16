/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * knet's five packets, before encryption. Pure.
 *
 * @source kronosnet 1.x, libknet/onwire.h
 */
#ifndef CN_KNET_WIRE_H
#define CN_KNET_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stdint.h>

#define CN_KNET_DATA_LEN  14u /**< header of a data packet; the payload follows */
#define CN_KNET_PING_LEN  26u /**< a ping or pong */
#define CN_KNET_PROBE_LEN 9u  /**< a probe without its filler, or a reply */
#define CN_KNET_ECHO_LEN  16u /**< what a pong gives back, and only the pinger reads */
#define CN_KNET_TRAILER   16u /**< ends a packet between Coronet nodes that have a key */

#define CN_KNET_MESSAGE_MAX   65536u /**< all fragments together [bytes] */
#define CN_KNET_FRAGMENTS_MAX 254u
#define CN_KNET_CHANNELS      32u /**< Totem's is 0 */

/** Sequence number that libknet never gives to data. Such a packet is never taken for a duplicate,
 * so it can be made long before it is sent. */
#define CN_KNET_UNNUMBERED 0u

enum cn_knet_type {
	CN_KNET_DATA = 0x00,
	CN_KNET_PING = 0x81,
	CN_KNET_PONG = 0x82,
	CN_KNET_PROBE = 0x83,
	CN_KNET_PROBE_REPLY = 0x84
};

/** Fields of a data packet. */
struct cn_knet_data {
	uint16_t seq;        /**< of the message; its fragments and copies share it */
	uint8_t compression; /**< 0: none */
	bool to_all;
	uint8_t n_fragments; /**< 1: the message is whole */
	uint8_t fragment;    /**< from 1; 0 if the message is whole */
	uint8_t channel;
	const uint8_t *payload; /**< [len], within the packet; decoding only */
	uint32_t len;           /**< at least 1 */
};

/** Fields of a ping or pong. */
struct cn_knet_ping {
	uint8_t echo[CN_KNET_ECHO_LEN];
	uint16_t seq;  /**< the pinger's last; 0 in a periodic ping: it has restarted */
	bool periodic; /**< else it only announces `seq` */
	/** [offer_len] what follows, within the packet: an offer of gcm.h. Decoding only. */
	const uint8_t *offer;
	uint32_t offer_len;
};

#define CN_KNET_COUNTER_MAX (UINT64_MAX >> 8)

/** Coronet's extension, for replay.h. A bit in the header's byte 5, which libknet ignores,
 * announces it. */
struct cn_knet_trailer {
	uint64_t epoch;   /**< 40 bits of it travel */
	uint64_t counter; /**< at most CN_KNET_COUNTER_MAX */
	/** The receiver's id. In data `to_all`, cn_knet_receiver_bit() of each receiver. */
	uint32_t to;
};

/** One packet. Only the member that its type names is set. */
struct cn_knet_packet {
	enum cn_knet_type type;
	uint16_t node; /**< the sender */
	uint8_t link;  /**< below CN_LINKS_MAX; not in data */
	bool has_trailer;
	struct cn_knet_trailer trailer; /**< decoding only; zeros if there is none */
	union {
		struct cn_knet_data data;
		struct cn_knet_ping ping;
		uint16_t probe_id; /**< given back in the reply; only the prober reads it */
	};
};

/**
 * Decodes and checks a packet.
 *
 * @param bytes [len] untrusted
 * @param ret   undefined on failure
 * @return CN_OK; CN_DROP_SHORT, _LONG, _VERSION, _TYPE, _FIELD
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_knet_wire_decode(
	const uint8_t *bytes, uint32_t len, struct cn_knet_packet *ret);

/**
 * Encodes a packet, without payload, offer, filler or trailer.
 *
 * @param dst [the length of its type]
 * @return that length
 * @role any
 */
uint32_t cn_knet_wire_encode(const struct cn_knet_packet *p, uint8_t *dst);

/** cn_knet_wire_encode() for data. @param dst [CN_KNET_DATA_LEN]. @role any */
void cn_knet_wire_encode_data(uint16_t node, const struct cn_knet_data *d, uint8_t *dst);

/** @return a node's bit in a set of receivers; ids 32 apart share one. @role any */
static inline uint32_t cn_knet_receiver_bit(uint32_t node)
{
	return 1u << node % 32;
}

/** Appends a trailer to the whole packet[len]. @return its new length. @role any */
uint32_t cn_knet_wire_add_trailer(uint8_t *packet, uint32_t len, const struct cn_knet_trailer *t);

#endif
