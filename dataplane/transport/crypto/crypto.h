/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One key with its cipher and hash, and the datagrams that it protects, in knet's format:
 *
 *   cipher and hash   IV (16) | AES-CBC(packet | PKCS#7 padding) | HMAC(IV | ciphertext)
 *   hash only         packet | HMAC(packet)
 *   NULL key          packet
 *
 * AES takes the first bytes of the key, HMAC all of them. Sealing and opening work in place, and
 * neither allocate nor lock. They change the key's contexts, so a key serves one thread at a time.
 * Transports use keys through keyring.h.
 */
#ifndef CN_CRYPTO_H
#define CN_CRYPTO_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

#define CN_CRYPTO_KEY_MIN 128u  /**< shortest key [bytes] */
#define CN_CRYPTO_KEY_MAX 4096u /**< longest key [bytes] */

#define CN_CRYPTO_HEAD_MAX     16u /**< bytes that any key puts before a packet, at most */
#define CN_CRYPTO_TAIL_MAX     80u /**< same, behind it */
#define CN_CRYPTO_OVERHEAD_MAX (CN_CRYPTO_HEAD_MAX + CN_CRYPTO_TAIL_MAX)

#define CN_CRYPTO_LANES     16u /**< packets that are sealed or opened side by side, at best */
#define CN_CRYPTO_BURST_MAX 64u /**< datagrams of one cn_crypto_open_burst() */

/** Values of totem.crypto_cipher. */
enum cn_crypto_cipher {
	CN_CIPHER_NONE,
	CN_CIPHER_AES128,
	CN_CIPHER_AES192,
	CN_CIPHER_AES256,
};

/** Values of totem.crypto_hash. */
enum cn_crypto_hash {
	CN_HASH_NONE,
	CN_HASH_MD5,
	CN_HASH_SHA1,
	CN_HASH_SHA256,
	CN_HASH_SHA384,
	CN_HASH_SHA512,
};

/** What computes the cipher and the hash. The datagrams are the same. */
enum cn_crypto_library {
	CN_CRYPTO_OPENSSL,
	CN_CRYPTO_IPSEC_MB /**< where it is faster, and OpenSSL for the rest; see ipsec_mb.h */
};

/** A packet, or the datagram that carries it. */
struct cn_crypto_buf {
	uint8_t *data;
	uint32_t len;
};

struct cn_crypto_key;
struct cn_gcm_keys;

/**
 * Builds a key, in secret memory (secret.h). It uses IPsec-MB if that can be loaded, unless
 * openssl.cnf asks for FIPS or for another provider than the default one.
 *
 * @param hash  not CN_HASH_NONE
 * @param bytes [len, CN_CRYPTO_KEY_MIN to CN_CRYPTO_KEY_MAX] not kept
 * @return 0; -EINVAL: no hash, or a length out of range; -ENOMEM; -ENOTSUP: libcrypto refuses
 * @role control
 */
CN_MUST_CHECK int cn_crypto_key_alloc(enum cn_crypto_cipher cipher, enum cn_crypto_hash hash,
	const uint8_t *bytes, uint32_t len, struct cn_crypto_key **ret);

/** The same, but the key uses OpenSSL alone, and less memory. @return as there. @role control */
CN_MUST_CHECK int cn_crypto_key_alloc_openssl(enum cn_crypto_cipher cipher,
	enum cn_crypto_hash hash, const uint8_t *bytes, uint32_t len, struct cn_crypto_key **ret);

/** @return the library that a key uses. `key` is not NULL. @role any */
enum cn_crypto_library cn_crypto_key_library(const struct cn_crypto_key *key);

/** Wipes and frees a key; NULL too. @role control */
void cn_crypto_key_free(struct cn_crypto_key *key);

/** @return a fingerprint of key, cipher and hash, which is no secret; 0 for NULL. @role any */
uint64_t cn_crypto_key_id(const struct cn_crypto_key *key);

/** @return bytes that sealing puts before a packet: 16 with a cipher, else 0. @role any */
uint32_t cn_crypto_head(const struct cn_crypto_key *key);

/** @return length of the datagram for a packet of `len` bytes. @role any */
uint32_t cn_crypto_sealed_len(const struct cn_crypto_key *key, uint32_t len);

/** @return the longest packet whose datagram has at most `room` bytes; 0: none. @role any */
uint32_t cn_crypto_fit(const struct cn_crypto_key *key, uint32_t room);

/**
 * Turns packets into datagrams. A packet needs cn_crypto_head() writable bytes before it, and room
 * for cn_crypto_sealed_len() bytes from there. Lengths may differ. Four or more packets in one
 * call are encrypted several times faster than one by one.
 *
 * @param bufs [n] the packets; on return the datagrams
 * @role owner
 */
void cn_crypto_seal(struct cn_crypto_key *key, struct cn_crypto_buf *bufs, uint32_t n);

/**
 * Compares a datagram's tag in constant time, and only then decrypts it.
 *
 * @param buf the datagram, untrusted and in private memory; on success the packet within it
 * @return false: not sealed with this key; *buf and its bytes are unchanged
 * @role owner
 */
CN_MUST_CHECK bool cn_crypto_open(struct cn_crypto_key *key, struct cn_crypto_buf *buf);

/**
 * cn_crypto_open() for several datagrams, whose tags are computed side by side.
 *
 * @param key  not NULL
 * @param bufs [n, at most CN_CRYPTO_BURST_MAX]
 * @return the set of those that were opened: bit i stands for bufs[i]
 * @role owner
 */
CN_MUST_CHECK uint64_t cn_crypto_open_burst(
	struct cn_crypto_key *key, struct cn_crypto_buf *bufs, uint32_t n);

/** @return the AES-GCM keys that derive from a key; NULL: no key, cipher or GCM. @role owner */
struct cn_gcm_keys *cn_crypto_gcm_keys(struct cn_crypto_key *key);

/** @return 64 unpredictable bits. `key` is not NULL. @role owner */
uint64_t cn_crypto_random(struct cn_crypto_key *key);

/**
 * Makes the key's further IVs and random numbers differ from those of any copy of its memory. Takes
 * one system call. Does nothing for NULL. @role owner
 */
void cn_crypto_reseed(struct cn_crypto_key *key);

#endif
