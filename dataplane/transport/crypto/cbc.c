/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-CBC for batches of packets. No context is ever given a new IV, which would cost more than a
 * short packet does.
 */
#include "dataplane/transport/crypto/cbc.h"

#include "dataplane/transport/crypto/ipsec_mb.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <openssl/evp.h>
#include <string.h>

/* With fewer packets, one ECB call for each block costs more than serial CBC. */
#define LANES_MIN 4u

/* A packet that is being encrypted. */
struct lane {
	uint8_t *next; /* its first clear block; the IV or a cipher block precedes it */
	uint32_t left; /* clear bytes */
};

EVP_CIPHER_CTX *cn_cbc_context(const char *name, const uint8_t *key, bool encrypt)
{
	static const uint8_t iv[CN_CBC_BLOCK];
	EVP_CIPHER *cipher = EVP_CIPHER_fetch(NULL, name, NULL);
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	bool keyed;

	cn_secret_capture(true);
	keyed = cipher != NULL && ctx != NULL &&
		EVP_CipherInit_ex2(ctx, cipher, key, iv, encrypt, NULL) == 1;
	cn_secret_capture(false);
	EVP_CIPHER_free(cipher);
	if (!keyed || EVP_CIPHER_CTX_set_padding(ctx, 0) != 1) {
		EVP_CIPHER_CTX_free(ctx);
		return NULL;
	}
	return ctx;
}

void cn_cbc_run(EVP_CIPHER_CTX *ctx, uint8_t *data, uint32_t len)
{
	int done = 0;
	int ok = EVP_CipherUpdate(ctx, data, &done, data, (int)len);

	cn_assert(ok == 1 && done == (int)len); /* without padding, no block is held back */
}

int cn_cbc_init(struct cn_cbc *c, enum cn_crypto_cipher cipher, const uint8_t *key)
{
	static const struct {
		const char *ecb, *cbc;
	} names[] = {
		[CN_CIPHER_AES128] = {"AES-128-ECB", "AES-128-CBC"},
		[CN_CIPHER_AES192] = {"AES-192-ECB", "AES-192-CBC"},
		[CN_CIPHER_AES256] = {"AES-256-ECB", "AES-256-CBC"},
	};

	c->ecb = cn_cbc_context(names[cipher].ecb, key, true);
	c->encrypt = cn_cbc_context(names[cipher].cbc, key, true);
	c->decrypt = cn_cbc_context(names[cipher].cbc, key, false);
	return c->ecb != NULL && c->encrypt != NULL && c->decrypt != NULL ? 0 : -ENOTSUP;
}

void cn_cbc_fini(struct cn_cbc *c)
{
	EVP_CIPHER_CTX_free(c->ecb);
	EVP_CIPHER_CTX_free(c->encrypt);
	EVP_CIPHER_CTX_free(c->decrypt);
}

static void xor_block(uint8_t *to, const uint8_t *with)
{
	uint64_t __attribute__((vector_size(CN_CBC_BLOCK))) a, b;

	memcpy(&a, to, sizeof(a));
	memcpy(&b, with, sizeof(b));
	a ^= b;
	memcpy(to, &a, sizeof(a));
}

/* Encrypts the rest of one packet. The context's own chaining value is cancelled out of the first
 * block, and the packet's put in. */
static void encrypt_serial(struct cn_cbc *c, const struct lane *lane)
{
	xor_block(lane->next, lane->next - CN_CBC_BLOCK);
	xor_block(lane->next, c->chain);
	cn_cbc_run(c->encrypt, lane->next, lane->left);
	memcpy(c->chain, lane->next + lane->left - CN_CBC_BLOCK, CN_CBC_BLOCK);
}

/* Encrypts all lanes up to the end of the shortest. @return how many are left, at the front */
static uint32_t encrypt_parallel(struct cn_cbc *c, struct lane *lanes, uint32_t n)
{
	uint8_t row[CN_CBC_LANES][CN_CBC_BLOCK];
	uint32_t len = UINT32_MAX, n_left = 0;

	for (uint32_t i = 0; i < n; i++) {
		len = CN_MIN(len, lanes[i].left);
		memcpy(row[i], lanes[i].next - CN_CBC_BLOCK, CN_CBC_BLOCK);
	}
	for (uint32_t at = 0; at < len; at += CN_CBC_BLOCK) {
		for (uint32_t i = 0; i < n; i++) {
			xor_block(row[i], lanes[i].next + at);
		}
		cn_cbc_run(c->ecb, (uint8_t *)row, n * CN_CBC_BLOCK);
		for (uint32_t i = 0; i < n; i++) {
			memcpy(lanes[i].next + at, row[i], CN_CBC_BLOCK);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		if (lanes[i].left > len) {
			lanes[n_left++] = (struct lane){lanes[i].next + len, lanes[i].left - len};
		}
	}
	return n_left;
}

void cn_cbc_encrypt(
	struct cn_cbc *c, struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs, uint32_t n)
{
	struct lane lanes[CN_CBC_LANES];

	cn_dassert(n <= CN_CBC_LANES);
	if (n >= LANES_MIN && mb != NULL && cn_ipsec_mb_cbc_encrypt(mb, bufs, n)) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		lanes[i] = (struct lane){bufs[i].data + CN_CBC_BLOCK, bufs[i].len - CN_CBC_BLOCK};
	}
	while (n >= LANES_MIN) {
		n = encrypt_parallel(c, lanes, n);
	}
	for (uint32_t i = 0; i < n; i++) {
		encrypt_serial(c, &lanes[i]);
	}
}

void cn_cbc_decrypt(struct cn_cbc *c, uint8_t *data, uint32_t len)
{
	/* Decrypted as a block, the IV yields garbage and becomes the chaining value. */
	cn_cbc_run(c->decrypt, data, len);
}
