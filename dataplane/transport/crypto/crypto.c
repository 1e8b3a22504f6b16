/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keys, and the layout of a sealed datagram: IV, padding and tag.
 */
#include "dataplane/transport/crypto/crypto.h"

#include "dataplane/transport/crypto/cbc.h"
#include "dataplane/transport/crypto/gcm_keys.h"
#include "dataplane/transport/crypto/hmac.h"
#include "dataplane/transport/crypto/ipsec_mb.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <endian.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/provider.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define POOL_LEN 1024u /* random bytes that are made at a time */
#define SEED_LEN 32u

_Static_assert(CN_CRYPTO_HEAD_MAX == CN_CBC_BLOCK, "the IV");
_Static_assert(CN_CRYPTO_TAIL_MAX == CN_CBC_BLOCK + CN_HMAC_TAG_MAX, "padding and tag");

struct cn_crypto_key {
	enum cn_crypto_cipher cipher;
	struct cn_ipsec_mb *mb; /* NULL: libcrypto does everything */
	struct cn_cbc cbc;
	struct cn_hmac hmac;
	bool has_gcm;
	struct cn_gcm_keys gcm_keys;
	uint64_t id;

	/* IVs and nonces are a counter, encrypted under a random key. RAND_bytes() itself
	 * allocates, locks and can fail. The counter is ours, so that a reseed can move it. */
	EVP_CIPHER_CTX *stream;
	uint64_t counter[2];
	uint32_t pool_left;
	uint8_t pool[POOL_LEN];
};

static int stream_init(struct cn_crypto_key *key)
{
	if (RAND_priv_bytes(key->pool, SEED_LEN) != 1) {
		return -ENOTSUP;
	}
	key->stream = cn_cbc_context("AES-256-ECB", key->pool, true);
	explicit_bzero(key->pool, SEED_LEN);
	return key->stream != NULL ? 0 : -ENOTSUP;
}

static void stream_take(struct cn_crypto_key *key, void *ret, uint32_t len)
{
	if (key->pool_left < len) {
		for (uint32_t at = 0; at < POOL_LEN; at += CN_CBC_BLOCK) {
			key->counter[0]++;
			memcpy(key->pool + at, key->counter, CN_CBC_BLOCK);
		}
		cn_cbc_run(key->stream, key->pool, POOL_LEN);
		key->pool_left = POOL_LEN;
	}
	key->pool_left -= len;
	memcpy(ret, key->pool + key->pool_left, len);
}

/* The start of a tag, so it tells no more about the key than any datagram does. */
static uint64_t make_id(struct cn_crypto_key *key)
{
	const uint8_t label[] = {'k', 'e', 'y', (uint8_t)key->cipher};
	uint8_t tag[CN_HMAC_TAG_MAX];
	uint64_t id;

	cn_hmac_tag(&key->hmac, label, sizeof(label), tag);
	memcpy(&id, tag, sizeof(id));
	return be64toh(id) | 1;
}

static bool is_of_default_provider(uint32_t key_len, const char *mode)
{
	char name[32];

	(void)snprintf(name, sizeof(name), "AES-%u-%s", key_len != 0 ? 8 * key_len : 256, mode);

	EVP_CIPHER *cipher = EVP_CIPHER_fetch(NULL, name, NULL);
	bool is = cipher != NULL &&
		  strcmp(OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(cipher)), "default") == 0;

	EVP_CIPHER_free(cipher);
	return is;
}

/* A host that has chosen FIPS mode or another provider wants all encryption done there. */
static bool is_openssl_required(uint32_t key_len)
{
	return EVP_default_properties_is_fips_enabled(NULL) == 1 ||
	       !is_of_default_provider(key_len, "CBC") || !is_of_default_provider(key_len, "GCM");
}

static int key_alloc(enum cn_crypto_library library, enum cn_crypto_cipher cipher,
	enum cn_crypto_hash hash, const uint8_t *bytes, uint32_t len, struct cn_crypto_key **ret)
{
	static const uint32_t aes_key_len[] = {
		[CN_CIPHER_AES128] = 16, [CN_CIPHER_AES192] = 24, [CN_CIPHER_AES256] = 32};
	struct cn_crypto_key *key;
	int r;

	if (hash == CN_HASH_NONE || len < CN_CRYPTO_KEY_MIN || len > CN_CRYPTO_KEY_MAX) {
		return -EINVAL;
	}
	key = cn_secret_alloc(sizeof(*key));
	if (key == NULL) {
		return -ENOMEM;
	}
	key->cipher = cipher;
	cn_hmac_init(&key->hmac, hash, bytes, len);
	key->id = make_id(key);
	r = stream_init(key);
	if (r == 0 && library == CN_CRYPTO_IPSEC_MB && !is_openssl_required(aes_key_len[cipher])) {
		key->mb = cn_ipsec_mb_open(aes_key_len[cipher], bytes);
	}
	if (r == 0 && cipher != CN_CIPHER_NONE) {
		r = cn_cbc_init(&key->cbc, cipher, bytes);
	}
	if (r == 0 && cipher != CN_CIPHER_NONE) {
		r = cn_gcm_keys_init(&key->gcm_keys, cipher, key->mb, bytes, len);
		key->has_gcm = r == 0;
		r = r == -ENOTSUP ? 0 : r; /* CBC and HMAC serve instead */
	}
	cn_secret_scrub();
	if (r < 0) {
		cn_crypto_key_free(key);
		return r;
	}
	*ret = key;
	return 0;
}

int cn_crypto_key_alloc(enum cn_crypto_cipher cipher, enum cn_crypto_hash hash,
	const uint8_t *bytes, uint32_t len, struct cn_crypto_key **ret)
{
	return key_alloc(CN_CRYPTO_IPSEC_MB, cipher, hash, bytes, len, ret);
}

int cn_crypto_key_alloc_openssl(enum cn_crypto_cipher cipher, enum cn_crypto_hash hash,
	const uint8_t *bytes, uint32_t len, struct cn_crypto_key **ret)
{
	return key_alloc(CN_CRYPTO_OPENSSL, cipher, hash, bytes, len, ret);
}

enum cn_crypto_library cn_crypto_key_library(const struct cn_crypto_key *key)
{
	return key->mb != NULL ? CN_CRYPTO_IPSEC_MB : CN_CRYPTO_OPENSSL;
}

void cn_crypto_key_free(struct cn_crypto_key *key)
{
	if (key != NULL) {
		cn_cbc_fini(&key->cbc);
		cn_gcm_keys_fini(&key->gcm_keys);
		cn_ipsec_mb_close(key->mb);
		EVP_CIPHER_CTX_free(key->stream);
		cn_secret_free(key, sizeof(*key));
	}
}

uint64_t cn_crypto_key_id(const struct cn_crypto_key *key)
{
	return key != NULL ? key->id : 0;
}

static bool encrypts(const struct cn_crypto_key *key)
{
	return key != NULL && key->cipher != CN_CIPHER_NONE;
}

static uint32_t tag_len(const struct cn_crypto_key *key)
{
	return key != NULL ? key->hmac.tag_len : 0;
}

static uint32_t padding_len(uint32_t len)
{
	return CN_CBC_BLOCK - len % CN_CBC_BLOCK;
}

uint32_t cn_crypto_head(const struct cn_crypto_key *key)
{
	return encrypts(key) ? CN_CBC_BLOCK : 0;
}

uint32_t cn_crypto_sealed_len(const struct cn_crypto_key *key, uint32_t len)
{
	return len + (encrypts(key) ? CN_CBC_BLOCK + padding_len(len) : 0) + tag_len(key);
}

uint32_t cn_crypto_fit(const struct cn_crypto_key *key, uint32_t room)
{
	if (room < cn_crypto_sealed_len(key, 0)) {
		return 0;
	}
	room -= cn_crypto_head(key) + tag_len(key);
	return encrypts(key) ? room - room % CN_CBC_BLOCK - 1 : room;
}

static void add_iv_and_padding(struct cn_crypto_key *key, struct cn_crypto_buf *buf)
{
	uint32_t padding = padding_len(buf->len);

	memset(buf->data + buf->len, (int)padding, padding);
	buf->data -= CN_CBC_BLOCK;
	buf->len += CN_CBC_BLOCK + padding;
	stream_take(key, buf->data, CN_CBC_BLOCK);
}

static void seal_batch(struct cn_crypto_key *key, struct cn_crypto_buf *bufs, uint32_t n)
{
	uint8_t tags[CN_CBC_LANES][CN_HMAC_TAG_MAX];

	if (encrypts(key)) {
		for (uint32_t i = 0; i < n; i++) {
			add_iv_and_padding(key, &bufs[i]);
		}
		cn_cbc_encrypt(&key->cbc, key->mb, bufs, n);
	}
	cn_hmac_tags(&key->hmac, key->mb, bufs, n, tags);
	for (uint32_t i = 0; i < n; i++) {
		memcpy(bufs[i].data + bufs[i].len, tags[i], key->hmac.tag_len);
		bufs[i].len += key->hmac.tag_len;
	}
}

void cn_crypto_seal(struct cn_crypto_key *key, struct cn_crypto_buf *bufs, uint32_t n)
{
	for (uint32_t i = 0; key != NULL && i < n; i += CN_CBC_LANES) {
		seal_batch(key, bufs + i, CN_MIN(n - i, CN_CBC_LANES));
	}
}

/* The tag has been checked, so the time that this takes tells a forger nothing. */
static bool padded(const uint8_t *data, uint32_t len)
{
	uint32_t padding = data[len - 1];

	if (padding == 0 || padding > CN_CBC_BLOCK) {
		return false;
	}
	for (uint32_t i = len - padding; i < len; i++) {
		if (data[i] != padding) {
			return false;
		}
	}
	return true;
}

/* When only the cipher changes, both keys accept the tag, and the padding has to tell them apart.
 * So a failure restores the datagram for the other key. */
static bool decrypt(struct cn_crypto_key *key, uint8_t *data, uint32_t len, uint32_t *ret_len)
{
	uint8_t iv[CN_CBC_BLOCK];

	memcpy(iv, data, sizeof(iv));
	cn_cbc_decrypt(&key->cbc, data, len);
	if (!padded(data, len)) {
		memcpy(data, iv, sizeof(iv));
		cn_cbc_encrypt(&key->cbc, NULL, &(struct cn_crypto_buf){data, len}, 1);
		return false;
	}
	*ret_len = len - CN_CBC_BLOCK - data[len - 1];
	return true;
}

static bool has_sealed_len(const struct cn_crypto_key *key, uint32_t len)
{
	return len >= cn_crypto_sealed_len(key, 0) &&
	       (!encrypts(key) || (len - key->hmac.tag_len) % CN_CBC_BLOCK == 0);
}

/* @param tag what the datagram's tag has to be */
static bool open_with_tag(struct cn_crypto_key *key, struct cn_crypto_buf *buf, const uint8_t *tag)
{
	uint32_t len = buf->len - key->hmac.tag_len;

	if (CRYPTO_memcmp(tag, buf->data + len, key->hmac.tag_len) != 0) {
		return false;
	}
	if (encrypts(key) && !decrypt(key, buf->data, len, &len)) {
		return false;
	}
	buf->data += cn_crypto_head(key);
	buf->len = len;
	return true;
}

bool cn_crypto_open(struct cn_crypto_key *key, struct cn_crypto_buf *buf)
{
	uint8_t tag[CN_HMAC_TAG_MAX];

	if (key == NULL) {
		return true;
	}
	if (!has_sealed_len(key, buf->len)) {
		return false;
	}
	cn_hmac_tag(&key->hmac, buf->data, buf->len - key->hmac.tag_len, tag);
	return open_with_tag(key, buf, tag);
}

uint64_t cn_crypto_open_burst(struct cn_crypto_key *key, struct cn_crypto_buf *bufs, uint32_t n)
{
	struct cn_crypto_buf hashed[CN_CRYPTO_BURST_MAX];
	uint8_t tags[CN_CRYPTO_BURST_MAX][CN_HMAC_TAG_MAX];
	uint8_t idx[CN_CRYPTO_BURST_MAX];
	uint32_t n_hashed = 0;
	uint64_t opened = 0;

	cn_assert(n <= CN_CRYPTO_BURST_MAX);
	for (uint32_t i = 0; i < n; i++) {
		if (has_sealed_len(key, bufs[i].len)) {
			hashed[n_hashed] = (struct cn_crypto_buf){
				bufs[i].data, bufs[i].len - key->hmac.tag_len};
			idx[n_hashed++] = (uint8_t)i;
		}
	}
	if (n_hashed != 0) {
		cn_hmac_tags(&key->hmac, key->mb, hashed, n_hashed, tags);
	}
	for (uint32_t i = 0; i < n_hashed; i++) {
		opened |= (uint64_t)open_with_tag(key, &bufs[idx[i]], tags[i]) << idx[i];
	}
	return opened;
}

struct cn_gcm_keys *cn_crypto_gcm_keys(struct cn_crypto_key *key)
{
	return key != NULL && key->has_gcm ? &key->gcm_keys : NULL;
}

uint64_t cn_crypto_random(struct cn_crypto_key *key)
{
	uint64_t bits;

	stream_take(key, &bits, sizeof(bits));
	return bits;
}

void cn_crypto_reseed(struct cn_crypto_key *key)
{
	/* Linux reseeds its own generator when a hypervisor announces a restore. A filter of
	 * system calls may refuse; the stream then goes on as it was. */
	if (key != NULL && getrandom(key->counter, sizeof(key->counter), GRND_NONBLOCK) > 0) {
		key->pool_left = 0;
	}
}
