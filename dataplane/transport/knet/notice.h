/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last packet of a daemon's run, which coronet-watch sends when the daemon has ended. It is
 * sealed in advance, so that process needs no key.
 */
#ifndef CN_KNET_NOTICE_H
#define CN_KNET_NOTICE_H

#include "dataplane/transport/crypto/crypto.h"
#include "dataplane/transport/knet/wire.h"

/** What the datagram adds to the message, at most [bytes]. */
#define CN_KNET_NOTICE_OVERHEAD (CN_KNET_DATA_LEN + CN_KNET_TRAILER + CN_CRYPTO_OVERHEAD_MAX)

/** Who sends it. */
struct cn_knet_notice_sender {
	uint16_t node;
	struct cn_crypto_key *key; /**< NULL: in the clear */
	uint64_t epoch;            /**< cn_keyring_epoch() */
	bool is_probe;             /**< the datagram only tests the path, and ends no epoch */
};

/**
 * Makes the datagram that carries message[len] to all nodes, and ends the sender's epoch there.
 *
 * @param ret [len + CN_KNET_NOTICE_OVERHEAD]
 * @return its length
 * @role owner
 */
uint32_t cn_knet_notice_seal(const struct cn_knet_notice_sender *from, const uint8_t *message,
	uint32_t len, uint8_t *ret);

#endif
