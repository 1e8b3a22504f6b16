/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Takes a datagram or message through every decoder that it concerns and back through the encoder,
 * and asserts what must hold for any bytes at all: what was accepted is encoded to something that
 * decodes to the same. Shared by the unit tests, the mutation model and the fuzz targets.
 */
#ifndef CN_WIRE_WALK_H
#define CN_WIRE_WALK_H

#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Longest message that is walked [bytes]. */
#define CN_WIRE_WALK_MAX 1200000u

/** What a walk found. Large: keep it static. */
struct cn_wire_walk {
	size_t len;                      /**< bytes of the re-encoding; 0 if there is none */
	uint8_t bytes[CN_WIRE_WALK_MAX]; /**< [len] in host order; an MCAST's header only */
	size_t body_off;                 /**< message: where its body begins */
	uint32_t service;                /**< message of group "a": its service */
	uint32_t function;               /**< message of group "a" or id in group "sync" */
	bool sync;                       /**< message of group "sync" */
	bool known; /**< message: there is a codec for it, bytes has its re-encoding */
};

/**
 * One datagram: Totem's message and what it carries, as far as it is in this datagram.
 *
 * @param data [len] the bytes; in a buffer of exactly that size overruns are found
 * @param len  at most CN_WIRE_WALK_MAX [bytes]
 * @param ret  the re-encoding of Totem's message
 * @return the first verdict that is not CN_OK, of Totem's message or its packing header
 * @role any
 */
enum cn_verdict cn_wire_walk_totem(const uint8_t *data, size_t len, struct cn_wire_walk *ret);

/**
 * One whole message, with its group prefix.
 *
 * @param msg     [len] the bytes
 * @param len     at most CN_WIRE_WALK_MAX [bytes]
 * @param foreign of the other byte order
 * @param ret     the re-encoding, with prefix
 * @return the first verdict that is not CN_OK; CN_DROP_SERVICE for a message without a codec
 * @role any
 */
enum cn_verdict cn_wire_walk_message(
	const uint8_t *msg, size_t len, bool foreign, struct cn_wire_walk *ret);

/**
 * Turns a well-formed datagram of host order into the other byte order: header, lists, packing
 * header and table. What the pieces carry stays.
 *
 * @param data [len] changed in place
 * @param len  its length [bytes]
 * @role any
 */
void cn_wire_walk_swap_totem(uint8_t *data, size_t len);

/**
 * The same for a whole well-formed message with its group prefix.
 *
 * @param msg [len] changed in place
 * @param len its length [bytes]
 * @role any
 */
void cn_wire_walk_swap_message(uint8_t *msg, size_t len);

struct cn_cpg_wire_downlist;

/** Reads a DOWNLIST, which the daemon only writes. @return CN_OK or CN_DROP_BODY @role any */
enum cn_verdict cn_cpg_wire_downlist_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_downlist *ret);

#endif
