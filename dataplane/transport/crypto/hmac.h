/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * HMAC (RFC 2104) over libcrypto's hash functions, with the key's two blocks hashed once.
 *
 * It uses their low-level interface, whose state is a plain struct. EVP_MAC allocates twice for
 * each message, which the poll thread must not, and keeps its state where we cannot protect it.
 */
#ifndef CN_HMAC_H
#define CN_HMAC_H

#include "dataplane/transport/crypto/crypto.h"

#include <openssl/md5.h>
#include <openssl/sha.h>

struct cn_ipsec_mb;

#define CN_HMAC_TAG_MAX   64u  /**< longest tag [bytes] */
#define CN_HMAC_BLOCK_MAX 128u /**< longest input block of a hash [bytes] */

/** State of any of the hashes. */
union cn_hmac_state {
	MD5_CTX md5;
	SHA_CTX sha1;
	SHA256_CTX sha256;
	SHA512_CTX sha512;
};

/** A keyed HMAC. It is as good as the key, so it belongs in secret memory. */
struct cn_hmac {
	enum cn_crypto_hash hash;
	uint32_t tag_len;
	union cn_hmac_state inner, outer; /**< after the padded key */
	union cn_hmac_state work;         /**< here, so that no state is left on a stack */
	uint8_t block[CN_HMAC_BLOCK_MAX]; /**< same, for the padded key */
};

/** Keys a zeroed *h. `hash` is not CN_HASH_NONE. @role owner */
void cn_hmac_init(struct cn_hmac *h, enum cn_crypto_hash hash, const uint8_t *key, uint32_t len);

/** Writes the tag of data[len] to ret[h->tag_len]. @role owner */
void cn_hmac_tag(struct cn_hmac *h, const uint8_t *data, uint32_t len, uint8_t *ret);

/**
 * Computes the tags of several buffers.
 *
 * @param mb  hashes them side by side; NULL: libcrypto does, one after the other
 * @param ret [n]
 * @role owner
 */
void cn_hmac_tags(struct cn_hmac *h, struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs,
	uint32_t n, uint8_t (*ret)[CN_HMAC_TAG_MAX]);

#endif
