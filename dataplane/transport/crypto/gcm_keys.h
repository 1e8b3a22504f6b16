/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The AES-GCM keys of sessions (gcm.h), which are derived from one cluster key with
 * HKDF-SHA-256 (RFC 5869):
 *
 *   salt  "coronet aes-gcm 1"
 *   IKM   all bytes of the cluster key
 *   info  the session's salt (16) | its sender's node id (4, big-endian) | key length in bytes (1)
 *
 * The poll thread must not allocate, so a fixed number of contexts serves as a cache, and a miss
 * derives the key again. All of it is part of a struct cn_crypto_key, and is wiped with that.
 */
#ifndef CN_GCM_KEYS_H
#define CN_GCM_KEYS_H

#include "dataplane/transport/crypto/aes_gcm.h"
#include "dataplane/transport/crypto/hmac.h"

#define CN_GCM_SALT_LEN 16u /**< [bytes] */
#define CN_GCM_CONTEXTS 32u /**< keys that are kept at a time */

/** What a key is derived from, beside the cluster key. No secret. */
struct cn_gcm_label {
	uint8_t salt[CN_GCM_SALT_LEN];
	uint32_t node; /**< 0: the context has no key yet */
};

/** The cache. It belongs in secret memory, and must not be moved. */
struct cn_gcm_keys {
	struct cn_hmac expand;            /**< keyed with HKDF's pseudorandom key */
	uint8_t derived[CN_HMAC_TAG_MAX]; /**< here, so that no key is left on a stack */
	struct cn_aes_gcm_cipher cipher;
	uint32_t last;   /**< the context that was used last */
	uint32_t oldest; /**< the context that the next miss takes */
	struct cn_gcm_label label[CN_GCM_CONTEXTS];
	struct cn_aes_gcm context[CN_GCM_CONTEXTS];
};

/**
 * Prepares a zeroed *k for the cluster key bytes[len]. `cipher` and `mb` are as for
 * cn_aes_gcm_cipher_init().
 *
 * @return 0; -ENOTSUP; -ENOMEM. @role control
 */
CN_MUST_CHECK int cn_gcm_keys_init(struct cn_gcm_keys *k, enum cn_crypto_cipher cipher,
	struct cn_ipsec_mb *mb, const uint8_t *bytes, uint32_t len);

/** Wipes and frees the contexts. @role control */
void cn_gcm_keys_fini(struct cn_gcm_keys *k);

/**
 * @param n_derived is incremented if the key was not in the cache
 * @return the context with a session's key, until the next call. @role owner
 */
struct cn_aes_gcm *cn_gcm_keys_get(
	struct cn_gcm_keys *k, const struct cn_gcm_label *label, uint64_t *n_derived);

#endif
