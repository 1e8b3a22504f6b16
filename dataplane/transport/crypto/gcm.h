/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-GCM between nodes that both want it. Sans-I/O; knet and RDMA carry its offers.
 *
 * A *session* is a random salt of one sender, from which any holder of the cluster key derives the
 * session's key (gcm_keys.h). A node has two: it seals with one, and the other is the next or
 * the previous. Its *offer* lists both, and acknowledges those of the receiver. Offers travel
 * under the configured cipher and hash, and so does data until the receiver has acknowledged the
 * session in use. A datagram, in network order:
 *
 *   "GC" | sender (2) | session (4) | counter (4) | clock (4) | ciphertext | tag (16)
 *
 * The first 8 bytes name the session: the low bits of its sender's id, 31 bits of its salt, and its
 * slot. Bytes 4 to 15 are the nonce, which the counter makes unique. The clock [ns] is a second
 * defence: a sender that was restored from a snapshot repeats its counters, but hardly at the same
 * nanosecond.
 *
 * docs/internals/decisions/033-aes-gcm.md has the reasons.
 */
#ifndef CN_GCM_H
#define CN_GCM_H

#include "dataplane/transport/crypto/gcm_shared.h"
#include "dataplane/transport/crypto/keyring.h"
#include "rings/base/time.h"

#define CN_GCM_HEAD      16u /**< bytes before the ciphertext, as many as an IV of CBC has */
#define CN_GCM_OVERHEAD  32u /**< [bytes]; less than any cipher and hash add */
#define CN_GCM_OFFER_LEN 66u /**< [bytes] */

#define CN_GCM_MAGIC 0x4743u /**< the first two bytes of a datagram */

/** A node draws its next session, and begins to use it, in turns this far apart. */
#define CN_GCM_STEP CN_SEC(5)
/** An offer counts for so long, which is longer than its sender can use any session in it. */
#define CN_GCM_OFFER_LIFE (7 * CN_GCM_STEP)
/** A session that has sealed so many datagrams or bytes is replaced at once. */
#define CN_GCM_DATAGRAMS_MAX (1u << 30)
#define CN_GCM_BYTES_MAX     (UINT64_C(1) << 38)

/** A session. No secret. */
struct cn_gcm_session {
	uint64_t key_id;  /**< cn_crypto_key_id() of its cluster key; 0: the slot is empty */
	uint64_t salt[2]; /**< random */
};

/** What a node does. */
enum cn_gcm_mode {
	CN_GCM_IDLE,     /**< makes no offer, and opens nothing */
	CN_GCM_DRAINING, /**< seals no more, but what is under way can be opened for a step */
	CN_GCM_SEALING
};

/** This node's side. Zeroed but for `node` and `ring`, it is idle. */
struct cn_gcm {
	uint32_t node;
	struct cn_keyring *ring;
	enum cn_gcm_mode mode;
	struct cn_gcm_session slot[2];
	uint32_t current; /**< index of the slot that seals */
	bool has_next;    /**< the other slot has not been used yet */
	uint32_t counter; /**< of the last datagram */
	uint64_t bytes;   /**< sealed in the current session */
	cn_ns now;        /**< of the last update */
	cn_ns step_at;
	uint64_t n_derived; /**< keys, ever */
};

/** What a peer's last offer said. Zeroed, it has made none. */
struct cn_gcm_peer {
	uint64_t number; /**< of the packet that this was taken from */
	cn_ns at;        /**< when that came */
	bool sealing;
	struct cn_gcm_session slot[2];
	uint64_t acknowledged[2]; /**< salt[0] of our sessions, by slot */
};

/** What cn_gcm_open() finds. */
enum cn_gcm_opened {
	CN_GCM_UNNAMED, /**< the datagram names no session of the peer, and is unchanged */
	CN_GCM_FORGED,  /**< its tag is wrong, and its bytes are lost */
	CN_GCM_OPENED
};

/** @return false: cn_gcm_update() has nothing to do. @role owner */
static inline bool cn_gcm_matters(const struct cn_gcm *s)
{
	return s->mode != CN_GCM_IDLE || cn_gcm_is_wanted(s->ring->shared);
}

/**
 * Follows the setting, the keyring, the counter and the time. To be called before each batch of
 * at most CN_GCM_DATAGRAMS_MAX datagrams. Drawing a session takes one system call.
 *
 * @return true: the offer has changed, and the peers should get it soon
 * @role owner
 */
CN_MUST_CHECK bool cn_gcm_update(struct cn_gcm *s, cn_ns now);

/** Withdraws both sessions and draws another, after what may have been a restore. @role owner */
void cn_gcm_restart(struct cn_gcm *s, cn_ns now);

/** Writes the offer for a peer. @param ret [CN_GCM_OFFER_LEN]. @return 0: none. @role owner */
uint32_t cn_gcm_write_offer(const struct cn_gcm *s, const struct cn_gcm_peer *p, uint8_t *ret);

/**
 * Takes what a peer has put where its offer belongs; anything but an offer says that it makes
 * none. The caller has authenticated the packet, and zeroes *p when the peer has a new epoch.
 *
 * @param offer  [len]
 * @param number rises with each packet of the peer's epoch; an older packet is ignored
 * @return true: the peer waits for our acknowledgement
 * @role owner
 */
CN_MUST_CHECK bool cn_gcm_read_offer(const struct cn_gcm *s, struct cn_gcm_peer *p,
	const uint8_t *offer, uint32_t len, uint64_t number, cn_ns now);

/** @return whether a peer opens what cn_gcm_seal() makes now. @role owner */
bool cn_gcm_is_agreed(const struct cn_gcm *s, const struct cn_gcm_peer *p);

/** @return the state towards a Coronet node that can be reached. @role owner */
enum cn_gcm_state cn_gcm_state_of(const struct cn_gcm *s, const struct cn_gcm_peer *p);

/**
 * Seals a packet, once for any number of peers that have agreed.
 *
 * @param ret [len + CN_GCM_OVERHEAD] the datagram; CN_GCM_HEAD bytes before `packet`, or
 *            apart from it
 * @role owner
 */
void cn_gcm_seal(struct cn_gcm *s, const uint8_t *packet, uint32_t len, uint8_t *ret);

/** @return the low 16 bits of its sender's id; 0: datagram[len] has another form. @role any */
static inline uint32_t cn_gcm_claimed_sender(const uint8_t *datagram, uint32_t len)
{
	if (len <= CN_GCM_OVERHEAD || (datagram[0] << 8 | datagram[1]) != CN_GCM_MAGIC) {
		return 0;
	}
	return (uint32_t)datagram[2] << 8 | datagram[3];
}

/**
 * Opens a datagram in place, if it names a session that the peer has offered. That takes one pass
 * over it and at most one derivation. Replays are the caller's matter.
 *
 * @param node the peer's id
 * @param buf  the datagram, untrusted and in private memory; once opened, the packet within it
 * @return what it is
 * @role owner
 */
CN_MUST_CHECK enum cn_gcm_opened cn_gcm_open(
	struct cn_gcm *s, const struct cn_gcm_peer *p, uint32_t node, struct cn_crypto_buf *buf);

#endif
