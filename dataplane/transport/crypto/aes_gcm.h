/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-GCM (NIST SP 800-38D) with nonces of 12 bytes, tags of 16, and no associated data.
 *
 * The cipher is fetched through EVP, so openssl.cnf chooses the provider. Packets then go to that
 * provider's own functions (provider-cipher(7)): EVP's wrappers look parameters up by name for
 * each nonce, which costs as much as encrypting several hundred bytes. With IPsec-MB they go there.
 */
#ifndef CN_AES_GCM_H
#define CN_AES_GCM_H

#include "dataplane/transport/crypto/crypto.h"

#include <openssl/core_dispatch.h>

#define CN_AES_GCM_KEY_MAX   32u /**< [bytes] */
#define CN_AES_GCM_NONCE_LEN 12u /**< [bytes] */
#define CN_AES_GCM_TAG_LEN   16u /**< [bytes] */

struct cn_ipsec_mb;

/** The implementation of one key length. */
struct cn_aes_gcm_cipher {
	struct cn_ipsec_mb *mb; /**< serves instead of the provider; or NULL */
	EVP_CIPHER *fetched;    /**< keeps the provider loaded */
	uint32_t key_len;
	OSSL_FUNC_cipher_newctx_fn *newctx;
	OSSL_FUNC_cipher_freectx_fn *freectx;
	OSSL_FUNC_cipher_encrypt_init_fn *encrypt_init;
	OSSL_FUNC_cipher_decrypt_init_fn *decrypt_init;
	OSSL_FUNC_cipher_update_fn *update;
	OSSL_FUNC_cipher_final_fn *final;
	OSSL_FUNC_cipher_get_ctx_params_fn *get_params;
};

/** A context, which holds one key at a time. */
struct cn_aes_gcm {
	const struct cn_aes_gcm_cipher *cipher;
	void *state; /**< the provider's or IPsec-MB's, in secret memory */
};

/**
 * Fills a zeroed *c, and tests the implementation.
 *
 * @param cipher not CN_CIPHER_NONE
 * @param mb     opened for that key length, and outlives *c; NULL: the provider serves
 * @return 0; -ENOTSUP: it lacks AES-GCM, or fails the test; -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_aes_gcm_cipher_init(
	struct cn_aes_gcm_cipher *c, enum cn_crypto_cipher cipher, struct cn_ipsec_mb *mb);

/** Releases the provider, after all contexts. @role control */
void cn_aes_gcm_cipher_fini(struct cn_aes_gcm_cipher *c);

/** Makes a context without a key. *c outlives it. @return 0; -ENOMEM. @role control */
CN_MUST_CHECK int cn_aes_gcm_init(struct cn_aes_gcm *g, const struct cn_aes_gcm_cipher *c);

/** Wipes and frees a context; a zeroed one too. @role control */
void cn_aes_gcm_fini(struct cn_aes_gcm *g);

/** Replaces the context's key, without allocating. @param key [key_len]. @role owner */
void cn_aes_gcm_set_key(struct cn_aes_gcm *g, const uint8_t *key);

/**
 * Encrypts clear[len].
 *
 * @param nonce [CN_AES_GCM_NONCE_LEN] never used before with this key
 * @param ret   [len + CN_AES_GCM_TAG_LEN] ciphertext and tag; `clear` itself, or apart from it
 * @role owner
 */
void cn_aes_gcm_seal(struct cn_aes_gcm *g, const uint8_t *nonce, const uint8_t *clear, uint32_t len,
	uint8_t *ret);

/**
 * Decrypts sealed[len], and compares the tag behind it in constant time.
 *
 * @param ret [len] `sealed` itself, or apart from it
 * @return false: the tag is wrong, and ret[len] must not be used
 * @role owner
 */
CN_MUST_CHECK bool cn_aes_gcm_open(
	struct cn_aes_gcm *g, const uint8_t *nonce, uint8_t *sealed, uint32_t len, uint8_t *ret);

#endif
