/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * HMAC over the five hashes. Their low-level functions cannot fail.
 */
#include "dataplane/transport/crypto/hmac.h"

#include "dataplane/transport/crypto/ipsec_mb.h"
#include "rings/base/assert.h"

#include <string.h>

#define INNER_PAD 0x36u
#define OUTER_PAD 0x5cu

static const struct {
	uint32_t tag_len, block_len;
} sizes[] = {
	[CN_HASH_MD5] = {MD5_DIGEST_LENGTH, MD5_CBLOCK},
	[CN_HASH_SHA1] = {SHA_DIGEST_LENGTH, SHA_CBLOCK},
	[CN_HASH_SHA256] = {SHA256_DIGEST_LENGTH, SHA256_CBLOCK},
	[CN_HASH_SHA384] = {SHA384_DIGEST_LENGTH, SHA512_CBLOCK},
	[CN_HASH_SHA512] = {SHA512_DIGEST_LENGTH, SHA512_CBLOCK},
};

static void hash_begin(enum cn_crypto_hash hash, union cn_hmac_state *s)
{
	switch (hash) {
	case CN_HASH_MD5:
		MD5_Init(&s->md5);
		break;
	case CN_HASH_SHA1:
		SHA1_Init(&s->sha1);
		break;
	case CN_HASH_SHA256:
		SHA256_Init(&s->sha256);
		break;
	case CN_HASH_SHA384:
		SHA384_Init(&s->sha512);
		break;
	case CN_HASH_SHA512:
		SHA512_Init(&s->sha512);
		break;
	case CN_HASH_NONE:
		cn_never("a key has a hash");
	}
}

static void hash_add(
	enum cn_crypto_hash hash, union cn_hmac_state *s, const uint8_t *data, uint32_t len)
{
	switch (hash) {
	case CN_HASH_MD5:
		MD5_Update(&s->md5, data, len);
		break;
	case CN_HASH_SHA1:
		SHA1_Update(&s->sha1, data, len);
		break;
	case CN_HASH_SHA256:
		SHA256_Update(&s->sha256, data, len);
		break;
	case CN_HASH_SHA384:
	case CN_HASH_SHA512:
		SHA512_Update(&s->sha512, data, len);
		break;
	case CN_HASH_NONE:
		cn_never("a key has a hash");
	}
}

static void hash_end(enum cn_crypto_hash hash, union cn_hmac_state *s, uint8_t *ret)
{
	switch (hash) {
	case CN_HASH_MD5:
		MD5_Final(ret, &s->md5);
		break;
	case CN_HASH_SHA1:
		SHA1_Final(ret, &s->sha1);
		break;
	case CN_HASH_SHA256:
		SHA256_Final(ret, &s->sha256);
		break;
	case CN_HASH_SHA384:
	case CN_HASH_SHA512:
		SHA512_Final(ret, &s->sha512);
		break;
	case CN_HASH_NONE:
		cn_never("a key has a hash");
	}
}

/* Starts *s with the key block, each of whose bytes is first XORed with `pad`. */
static void absorb_key(struct cn_hmac *h, union cn_hmac_state *s, uint8_t pad)
{
	for (uint32_t i = 0; i < sizeof(h->block); i++) {
		h->block[i] ^= pad;
	}
	hash_begin(h->hash, s);
	hash_add(h->hash, s, h->block, sizes[h->hash].block_len);
}

void cn_hmac_init(struct cn_hmac *h, enum cn_crypto_hash hash, const uint8_t *key, uint32_t len)
{
	h->hash = hash;
	h->tag_len = sizes[hash].tag_len;
	if (len > sizes[hash].block_len) {
		hash_begin(hash, &h->work);
		hash_add(hash, &h->work, key, len);
		hash_end(hash, &h->work, h->block);
	} else {
		memcpy(h->block, key, len);
	}
	absorb_key(h, &h->inner, INNER_PAD);
	absorb_key(h, &h->outer, INNER_PAD ^ OUTER_PAD);
	explicit_bzero(h->block, sizeof(h->block));
}

void cn_hmac_tag(struct cn_hmac *h, const uint8_t *data, uint32_t len, uint8_t *ret)
{
	h->work = h->inner;
	hash_add(h->hash, &h->work, data, len);
	hash_end(h->hash, &h->work, ret);
	h->work = h->outer;
	hash_add(h->hash, &h->work, ret, h->tag_len);
	hash_end(h->hash, &h->work, ret);
}

void cn_hmac_tags(struct cn_hmac *h, struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs,
	uint32_t n, uint8_t (*ret)[CN_HMAC_TAG_MAX])
{
	if (n > 1 && mb != NULL && cn_ipsec_mb_hmac(mb, h, bufs, n, ret)) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		cn_hmac_tag(h, bufs[i].data, bufs[i].len, ret[i]);
	}
}
