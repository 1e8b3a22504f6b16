/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Intel's Multi-Buffer Crypto for IPsec library, which DPDK's crypto drivers use too. Its AES-GCM
 * costs little for each datagram, and it runs the serial algorithms, CBC encryption and HMAC, on up
 * to 16 datagrams at once. aes_gcm.h, cbc.h and hmac.h call it where it is there and faster; the
 * bytes are the same as libcrypto's.
 *
 * The library is optional and large, so it is loaded when a key is made. A build without its header
 * has ipsec_mb_none.c.
 */
#ifndef CN_IPSEC_MB_H
#define CN_IPSEC_MB_H

#include "dataplane/transport/crypto/hmac.h"

#include <stddef.h>

/** The library's state for one cluster key, in secret memory. It serves one thread at a time. */
struct cn_ipsec_mb;
/** One key of AES-GCM: CN_IPSEC_MB_GCM_SIZE bytes of secret memory, aligned to 64. */
struct cn_ipsec_mb_gcm;

#define CN_IPSEC_MB_GCM_SIZE 4096u

/**
 * @param key_len of AES [bytes]: 16, 24 or 32; 0: only HMAC is used
 * @param cbc_key [key_len] not kept
 * @return NULL: the library is missing, is of another version than the build's header, or does not
 *   support this CPU; the kernel has turned AVX off; or there is no memory
 * @role control
 */
struct cn_ipsec_mb *cn_ipsec_mb_open(uint32_t key_len, const uint8_t *cbc_key);

/** Wipes and frees it; NULL too. @role control */
void cn_ipsec_mb_close(struct cn_ipsec_mb *mb);

/** As cn_cbc_encrypt(). @return false: a buffer is too long, and nothing was done. @role owner */
CN_MUST_CHECK bool cn_ipsec_mb_cbc_encrypt(
	struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs, uint32_t n);

/**
 * As cn_hmac_tags(), if that is faster than hashing one buffer after the other.
 *
 * @return false: it is not, and nothing was done
 * @role owner
 */
CN_MUST_CHECK bool cn_ipsec_mb_hmac(struct cn_ipsec_mb *mb, const struct cn_hmac *h,
	const struct cn_crypto_buf *bufs, uint32_t n, uint8_t (*ret)[CN_HMAC_TAG_MAX]);

/** As cn_aes_gcm_set_key(). @role owner */
void cn_ipsec_mb_gcm_key(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g, const uint8_t *key);

/** As cn_aes_gcm_seal(). @role owner */
void cn_ipsec_mb_gcm_seal(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g, const uint8_t *nonce,
	const uint8_t *clear, uint32_t len, uint8_t *ret);

/** As cn_aes_gcm_open(). @return as there. @role owner */
CN_MUST_CHECK bool cn_ipsec_mb_gcm_open(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g,
	const uint8_t *nonce, const uint8_t *sealed, uint32_t len, uint8_t *ret);

#endif
