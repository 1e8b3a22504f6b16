/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * ipsec_mb.h in a build without the library's header. Nothing can be opened, so libcrypto serves.
 */
#include "dataplane/transport/crypto/ipsec_mb.h"

#include "rings/base/assert.h"

#define UNUSED __attribute__((unused))

struct cn_ipsec_mb *cn_ipsec_mb_open(UNUSED uint32_t key_len, UNUSED const uint8_t *cbc_key)
{
	return NULL;
}

void cn_ipsec_mb_close(struct cn_ipsec_mb *mb)
{
	cn_assert(mb == NULL);
}

bool cn_ipsec_mb_cbc_encrypt(
	UNUSED struct cn_ipsec_mb *mb, UNUSED const struct cn_crypto_buf *bufs, UNUSED uint32_t n)
{
	cn_never("IPsec-MB cannot be opened");
}

bool cn_ipsec_mb_hmac(UNUSED struct cn_ipsec_mb *mb, UNUSED const struct cn_hmac *h,
	UNUSED const struct cn_crypto_buf *bufs, UNUSED uint32_t n,
	UNUSED uint8_t (*ret)[CN_HMAC_TAG_MAX])
{
	cn_never("IPsec-MB cannot be opened");
}

void cn_ipsec_mb_gcm_key(
	UNUSED struct cn_ipsec_mb *mb, UNUSED struct cn_ipsec_mb_gcm *g, UNUSED const uint8_t *key)
{
	cn_never("IPsec-MB cannot be opened");
}

void cn_ipsec_mb_gcm_seal(UNUSED struct cn_ipsec_mb *mb, UNUSED struct cn_ipsec_mb_gcm *g,
	UNUSED const uint8_t *nonce, UNUSED const uint8_t *clear, UNUSED uint32_t len,
	UNUSED uint8_t *ret)
{
	cn_never("IPsec-MB cannot be opened");
}

bool cn_ipsec_mb_gcm_open(UNUSED struct cn_ipsec_mb *mb, UNUSED struct cn_ipsec_mb_gcm *g,
	UNUSED const uint8_t *nonce, UNUSED const uint8_t *sealed, UNUSED uint32_t len,
	UNUSED uint8_t *ret)
{
	cn_never("IPsec-MB cannot be opened");
}
