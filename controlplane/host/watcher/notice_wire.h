/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The notice of a daemon's end that goes to a peer's watch address, outside any transport:
 *
 *   "CNENDED1" (8) | node id (4) | incarnation (8)     big-endian, and sealed as in crypto.h
 *
 * It needs no protection against replays: it is sent only once its incarnation has ended, and
 * ends no other. A probe has the incarnation CN_ENDED_PROBE. No other packet that a key seals has
 * this length and these first bytes.
 */
#ifndef CN_NOTICE_WIRE_H
#define CN_NOTICE_WIRE_H

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/transport/crypto/crypto.h"

#define CN_NOTICE_WIRE_LEN 20u /**< before it is sealed [bytes] */
#define CN_NOTICE_WIRE_MAX (CN_NOTICE_WIRE_LEN + CN_CRYPTO_OVERHEAD_MAX)

/**
 * @param key NULL: in the clear
 * @param ret [CN_NOTICE_WIRE_MAX]
 * @return the datagram's length
 * @role owner
 */
uint32_t cn_notice_wire_seal(struct cn_crypto_key *key, const struct cn_ended *m, uint8_t *ret);

/**
 * @param data [len] untrusted
 * @return false: it is no notice under this key
 * @role owner
 */
CN_MUST_CHECK bool cn_notice_wire_open(
	struct cn_crypto_key *key, const void *data, size_t len, struct cn_ended *ret);

#endif
