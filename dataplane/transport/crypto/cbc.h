/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-CBC on whole blocks and in place, with libcrypto contexts that are keyed once.
 *
 * CBC encryption is serial within a packet, which leaves the CPU's AES pipeline mostly empty. So
 * several packets are encrypted side by side: by IPsec-MB, or else by chaining their n-th blocks
 * here for one ECB call.
 */
#ifndef CN_CBC_H
#define CN_CBC_H

#include "dataplane/transport/crypto/crypto.h"

#include <openssl/types.h>

#define CN_CBC_BLOCK 16u /**< [bytes] */
#define CN_CBC_LANES 32u /**< packets that are encrypted together, at most */

struct cn_ipsec_mb;

/** The contexts of one key. */
struct cn_cbc {
	EVP_CIPHER_CTX *ecb, *encrypt, *decrypt;
	uint8_t chain[CN_CBC_BLOCK]; /**< what `encrypt` will XOR into its next block */
};

/**
 * Makes a context without padding and with an IV of zeros, in secret memory.
 *
 * @param name as libcrypto calls the cipher
 * @return NULL: libcrypto refuses, or has no memory. @role control
 */
EVP_CIPHER_CTX *cn_cbc_context(const char *name, const uint8_t *key, bool encrypt);

/** Runs a context over data[len], in place. @role owner */
void cn_cbc_run(EVP_CIPHER_CTX *ctx, uint8_t *data, uint32_t len);

/** Keys a zeroed *c. `cipher` is not CN_CIPHER_NONE. @return 0; -ENOTSUP. @role control */
CN_MUST_CHECK int cn_cbc_init(struct cn_cbc *c, enum cn_crypto_cipher cipher, const uint8_t *key);

/** Wipes and frees the contexts. @role control */
void cn_cbc_fini(struct cn_cbc *c);

/**
 * Encrypts packets.
 *
 * @param mb   has the same key; NULL: libcrypto serves
 * @param bufs [n, at most CN_CBC_LANES] each an IV, which stays, and one or more blocks
 * @role owner
 */
void cn_cbc_encrypt(
	struct cn_cbc *c, struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs, uint32_t n);

/** Decrypts the blocks behind the IV with which data[len] begins; the IV is lost. @role owner */
void cn_cbc_decrypt(struct cn_cbc *c, uint8_t *data, uint32_t len);

#endif
