/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derives and caches the keys of sessions; see gcm_keys.h.
 */
#include "dataplane/transport/crypto/gcm_keys.h"

#include "dataplane/transport/crypto/secret.h"
#include "rings/base/bytes.h"

#include <endian.h>
#include <string.h>

_Static_assert(CN_AES_GCM_KEY_MAX <= SHA256_DIGEST_LENGTH, "one block of HKDF-Expand is a key");

int cn_gcm_keys_init(struct cn_gcm_keys *k, enum cn_crypto_cipher cipher, struct cn_ipsec_mb *mb,
	const uint8_t *bytes, uint32_t len)
{
	static const uint8_t salt[] = "coronet aes-gcm 1";
	int rc = cn_aes_gcm_cipher_init(&k->cipher, cipher, mb);

	for (uint32_t i = 0; rc == 0 && i < CN_GCM_CONTEXTS; i++) {
		rc = cn_aes_gcm_init(&k->context[i], &k->cipher);
	}
	cn_hmac_init(&k->expand, CN_HASH_SHA256, salt, sizeof(salt) - 1);
	cn_hmac_tag(&k->expand, bytes, len, k->derived);
	memset(&k->expand, 0, sizeof(k->expand));
	cn_hmac_init(&k->expand, CN_HASH_SHA256, k->derived, SHA256_DIGEST_LENGTH);
	explicit_bzero(k->derived, sizeof(k->derived));
	return rc;
}

void cn_gcm_keys_fini(struct cn_gcm_keys *k)
{
	for (uint32_t i = 0; i < CN_GCM_CONTEXTS; i++) {
		cn_aes_gcm_fini(&k->context[i]);
	}
	cn_aes_gcm_cipher_fini(&k->cipher);
}

static void derive(struct cn_gcm_keys *k, const struct cn_gcm_label *label, uint32_t idx)
{
	uint8_t info[CN_GCM_SALT_LEN + 6];
	struct cn_wr w = cn_wr_init(info, sizeof(info));

	cn_wr_copy(&w, label->salt, sizeof(label->salt));
	cn_wr_u32(&w, htobe32(label->node));
	cn_wr_u8(&w, (uint8_t)k->cipher.key_len);
	cn_wr_u8(&w, 1); /* HKDF-Expand's number of the block */
	cn_hmac_tag(&k->expand, info, sizeof(info), k->derived);
	cn_aes_gcm_set_key(&k->context[idx], k->derived);
	explicit_bzero(k->derived, sizeof(k->derived));
	cn_secret_scrub();
	k->label[idx] = *label;
}

struct cn_aes_gcm *cn_gcm_keys_get(
	struct cn_gcm_keys *k, const struct cn_gcm_label *label, uint64_t *n_derived)
{
	for (uint32_t i = 0; i < CN_GCM_CONTEXTS; i++) {
		uint32_t idx = (k->last + i) % CN_GCM_CONTEXTS;

		if (memcmp(&k->label[idx], label, sizeof(*label)) == 0) {
			k->last = idx;
			return &k->context[idx];
		}
	}
	k->last = k->oldest;
	k->oldest = (k->oldest + 1) % CN_GCM_CONTEXTS;
	derive(k, label, k->last);
	(*n_derived)++;
	return &k->context[k->last];
}
