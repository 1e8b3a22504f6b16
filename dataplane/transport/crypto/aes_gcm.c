/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-GCM by IPsec-MB, or by the functions of a libcrypto provider; see aes_gcm.h.
 */
#include "dataplane/transport/crypto/aes_gcm.h"

#include "dataplane/transport/crypto/ipsec_mb.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <string.h>

static void take_function(struct cn_aes_gcm_cipher *c, const OSSL_DISPATCH *d)
{
	switch (d->function_id) {
	case OSSL_FUNC_CIPHER_NEWCTX:
		c->newctx = OSSL_FUNC_cipher_newctx(d);
		break;
	case OSSL_FUNC_CIPHER_FREECTX:
		c->freectx = OSSL_FUNC_cipher_freectx(d);
		break;
	case OSSL_FUNC_CIPHER_ENCRYPT_INIT:
		c->encrypt_init = OSSL_FUNC_cipher_encrypt_init(d);
		break;
	case OSSL_FUNC_CIPHER_DECRYPT_INIT:
		c->decrypt_init = OSSL_FUNC_cipher_decrypt_init(d);
		break;
	case OSSL_FUNC_CIPHER_UPDATE:
		c->update = OSSL_FUNC_cipher_update(d);
		break;
	case OSSL_FUNC_CIPHER_FINAL:
		c->final = OSSL_FUNC_cipher_final(d);
		break;
	case OSSL_FUNC_CIPHER_GET_CTX_PARAMS:
		c->get_params = OSSL_FUNC_cipher_get_ctx_params(d);
		break;
	default:
		break;
	}
}

/* An algorithm's names are separated by colons, and EVP calls the cipher by the first. */
static bool is_named(const OSSL_ALGORITHM *a, const char *name)
{
	size_t len = strcspn(a->algorithm_names, ":");

	return strlen(name) == len && strncmp(a->algorithm_names, name, len) == 0;
}

static void take_functions(struct cn_aes_gcm_cipher *c)
{
	const OSSL_PROVIDER *provider = EVP_CIPHER_get0_provider(c->fetched);
	int no_cache = 0;
	const OSSL_ALGORITHM *all =
		OSSL_PROVIDER_query_operation(provider, OSSL_OP_CIPHER, &no_cache);

	for (const OSSL_ALGORITHM *a = all; a != NULL && a->algorithm_names != NULL; a++) {
		if (is_named(a, EVP_CIPHER_get0_name(c->fetched))) {
			for (const OSSL_DISPATCH *d = a->implementation; d->function_id != 0; d++) {
				take_function(c, d);
			}
			break;
		}
	}
	OSSL_PROVIDER_unquery_operation(provider, OSSL_OP_CIPHER, all);
}

static bool try_key(struct cn_aes_gcm *g, const uint8_t *key)
{
	const struct cn_aes_gcm_cipher *c = g->cipher;

	if (c->mb != NULL) {
		cn_ipsec_mb_gcm_key(c->mb, g->state, key);
		return true;
	}
	/* GCM uses AES in one direction only, so this key schedule also opens. */
	return c->encrypt_init(g->state, key, c->key_len, NULL, 0, NULL) == 1;
}

static bool try_seal(struct cn_aes_gcm *g, const uint8_t *nonce, const uint8_t *clear, uint32_t len,
	uint8_t *ret)
{
	const struct cn_aes_gcm_cipher *c = g->cipher;

	if (c->mb != NULL) {
		cn_ipsec_mb_gcm_seal(c->mb, g->state, nonce, clear, len, ret);
		return true;
	}
	OSSL_PARAM tag[] = {
		OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, ret + len, CN_AES_GCM_TAG_LEN),
		OSSL_PARAM_END};
	size_t done = 0;
	size_t rest = 0;

	return c->encrypt_init(g->state, NULL, 0, nonce, CN_AES_GCM_NONCE_LEN, NULL) == 1 &&
	       c->update(g->state, ret, &done, len, clear, len) == 1 && done == len &&
	       c->final(g->state, ret + len, &rest, 0) == 1 && c->get_params(g->state, tag) == 1;
}

/* provider-cipher(7) does not promise that a context keeps its key across nonces and directions,
 * or that it takes another key. A refusal in the poll thread would end the daemon. */
static int check_known_answer(const struct cn_aes_gcm_cipher *c, enum cn_crypto_cipher cipher)
{
	static const uint8_t text[] = "a known answer, to test AES-GCM."; /* also key and nonce */
	static const char *const tags[] = {[CN_CIPHER_AES128] = "\x6d\xcc\x83\x7b\x7f\xed\x51\x29",
		[CN_CIPHER_AES192] = "\xad\x5b\x0f\xed\x1f\xf4\xdf\xc0",
		[CN_CIPHER_AES256] = "\x28\x25\x8b\xea\x7a\xfe\xfb\xba"};
	const uint32_t len = sizeof text - 1;
	uint8_t data[sizeof text + CN_AES_GCM_TAG_LEN] = {0};
	struct cn_aes_gcm g;

	if (cn_aes_gcm_init(&g, c) != 0) {
		return -ENOMEM;
	}
	bool ok = try_key(&g, data) && try_key(&g, text);
	for (uint32_t round = 0; ok && round < 2; round++) {
		ok = try_seal(&g, text, text, len, data) &&
		     memcmp(data + len, tags[cipher], 8) == 0 &&
		     cn_aes_gcm_open(&g, text, data, len, data) && memcmp(data, text, len) == 0;
	}
	cn_aes_gcm_fini(&g);
	return ok ? 0 : -ENOTSUP;
}

int cn_aes_gcm_cipher_init(
	struct cn_aes_gcm_cipher *c, enum cn_crypto_cipher cipher, struct cn_ipsec_mb *mb)
{
	static const char *const names[] = {[CN_CIPHER_AES128] = "AES-128-GCM",
		[CN_CIPHER_AES192] = "AES-192-GCM",
		[CN_CIPHER_AES256] = "AES-256-GCM"};

	c->mb = mb;
	c->fetched = EVP_CIPHER_fetch(NULL, names[cipher], NULL);
	if (c->fetched == NULL) {
		return -ENOTSUP;
	}
	c->key_len = (uint32_t)EVP_CIPHER_get_key_length(c->fetched);
	take_functions(c);
	return c->newctx != NULL && c->freectx != NULL && c->encrypt_init != NULL &&
			       c->decrypt_init != NULL && c->update != NULL && c->final != NULL &&
			       c->get_params != NULL
		       ? check_known_answer(c, cipher)
		       : -ENOTSUP;
}

void cn_aes_gcm_cipher_fini(struct cn_aes_gcm_cipher *c)
{
	EVP_CIPHER_free(c->fetched);
}

int cn_aes_gcm_init(struct cn_aes_gcm *g, const struct cn_aes_gcm_cipher *c)
{
	void *provider = OSSL_PROVIDER_get0_provider_ctx(EVP_CIPHER_get0_provider(c->fetched));

	cn_secret_capture(true);
	*g = (struct cn_aes_gcm){.cipher = c,
		.state = c->mb != NULL ? cn_secret_alloc(CN_IPSEC_MB_GCM_SIZE)
				       : c->newctx(provider)};
	cn_secret_capture(false);
	return g->state != NULL ? 0 : -ENOMEM;
}

void cn_aes_gcm_fini(struct cn_aes_gcm *g)
{
	if (g->state != NULL && g->cipher->mb != NULL) {
		cn_secret_free(g->state, CN_IPSEC_MB_GCM_SIZE);
	} else if (g->state != NULL) {
		g->cipher->freectx(g->state);
	}
}

void cn_aes_gcm_set_key(struct cn_aes_gcm *g, const uint8_t *key)
{
	bool ok = try_key(g, key);

	cn_assert(ok);
}

void cn_aes_gcm_seal(struct cn_aes_gcm *g, const uint8_t *nonce, const uint8_t *clear, uint32_t len,
	uint8_t *ret)
{
	bool ok = try_seal(g, nonce, clear, len, ret);

	cn_assert(ok);
}

bool cn_aes_gcm_open(
	struct cn_aes_gcm *g, const uint8_t *nonce, uint8_t *sealed, uint32_t len, uint8_t *ret)
{
	const struct cn_aes_gcm_cipher *c = g->cipher;

	if (c->mb != NULL) {
		return cn_ipsec_mb_gcm_open(c->mb, g->state, nonce, sealed, len, ret);
	}
	const OSSL_PARAM tag[] = {OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, sealed + len,
					  CN_AES_GCM_TAG_LEN),
		OSSL_PARAM_END};
	size_t done = 0;

	return c->decrypt_init(g->state, NULL, 0, nonce, CN_AES_GCM_NONCE_LEN, tag) == 1 &&
	       c->update(g->state, ret, &done, len, sealed, len) == 1 &&
	       c->final(g->state, ret + len, &done, 0) == 1;
}
