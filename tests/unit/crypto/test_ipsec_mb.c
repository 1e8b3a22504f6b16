/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * IPsec-MB against OpenSSL: each opens what the other has sealed, with every cipher and hash.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/crypto/crypto.h"
#include "dataplane/transport/crypto/gcm_keys.h"

#include <string.h>

#define LONGEST 65400u
#define ROOM    (LONGEST + CN_CRYPTO_OVERHEAD_MAX)

static uint8_t noise[ROOM + CN_CRYPTO_BURST_MAX];
static uint8_t rooms[CN_CRYPTO_BURST_MAX][ROOM];

/** @param ret [2] the same key for each library, by enum cn_crypto_library */
static void make_keys(
	enum cn_crypto_cipher cipher, enum cn_crypto_hash hash, struct cn_crypto_key **ret)
{
	if (!__builtin_cpu_supports("avx2")) {
		print_message("NOT RUN: this CPU has no AVX2\n");
		skip();
	}
	assert_int_equal(
		cn_crypto_key_alloc_openssl(cipher, hash, noise, 256, &ret[CN_CRYPTO_OPENSSL]), 0);
	assert_int_equal(
		cn_crypto_key_alloc(cipher, hash, noise, 256, &ret[CN_CRYPTO_IPSEC_MB]), 0);
	assert_int_equal(cn_crypto_key_library(ret[CN_CRYPTO_OPENSSL]), CN_CRYPTO_OPENSSL);
	assert_int_equal(cn_crypto_key_library(ret[CN_CRYPTO_IPSEC_MB]), CN_CRYPTO_IPSEC_MB);
}

/** Packet i has base + i * step bytes. Every fifth datagram is damaged, and one is cut short. */
static void seal_and_open(struct cn_crypto_key *sealer, struct cn_crypto_key *opener, uint32_t n,
	uint32_t base, uint32_t step)
{
	static uint8_t damaged[ROOM];
	struct cn_crypto_buf bufs[CN_CRYPTO_BURST_MAX];
	uint64_t sound = 0;

	for (uint32_t i = 0; i < n; i++) {
		bufs[i] =
			(struct cn_crypto_buf){rooms[i] + cn_crypto_head(sealer), base + i * step};
		memcpy(bufs[i].data, noise + i, bufs[i].len);
	}
	cn_crypto_seal(sealer, bufs, n);
	for (uint32_t i = 0; i < n; i++) {
		bufs[i].data[(i * 131) % bufs[i].len] ^= i % 5 == 2;
		bufs[i].len = i == 6 ? 15 : bufs[i].len;
		sound |= (uint64_t)(i % 5 != 2 && i != 6) << i;
	}
	if (n > 2) {
		memcpy(damaged, bufs[2].data, bufs[2].len);
	}
	assert_int_equal(cn_crypto_open_burst(opener, bufs, n), sound);
	for (uint32_t i = 0; i < n; i++) {
		if ((sound >> i & 1) != 0) {
			assert_int_equal(bufs[i].len, base + i * step);
			assert_true(memcmp(bufs[i].data, noise + i, bufs[i].len) == 0);
		}
	}
	assert_true(n <= 2 ||
		    (bufs[2].data == rooms[2] && memcmp(rooms[2], damaged, bufs[2].len) == 0));
}

static void open_burst__sealed_by_the_other_library__all_but_the_damaged(void **state)
{
	static const uint32_t counts[] = {1, 3, 4, 8, 15, 16, 17, 33, CN_CRYPTO_BURST_MAX};

	(void)state;
	for (unsigned i = 0; i < 4 * 5; i++) {
		struct cn_crypto_key *keys[2];

		make_keys(i % 4, 1 + i / 4, keys);
		for (uint32_t from = 0; from < 2; from++) {
			for (size_t k = 0; k < CN_ARRAY_LEN(counts); k++) {
				seal_and_open(keys[from], keys[1 - from], counts[k], 0, 3);
				seal_and_open(keys[from], keys[1 - from], counts[k], 1400, 0);
				seal_and_open(keys[from], keys[1 - from], counts[k], 900, 17);
			}
			/* On both sides of the longest that a job takes. */
			seal_and_open(keys[from], keys[1 - from], 10, 64900, 1);
			seal_and_open(keys[from], keys[1 - from], 10, LONGEST - 10, 1);
		}
		cn_crypto_key_free(keys[0]);
		cn_crypto_key_free(keys[1]);
	}
}

static void aes_gcm__any_length__the_same_bytes_and_verdicts(void **state)
{
	const struct cn_gcm_label label = {.salt = {1}, .node = 2};

	(void)state;
	for (unsigned cipher = CN_CIPHER_AES128; cipher <= CN_CIPHER_AES256; cipher++) {
		struct cn_crypto_key *keys[2];
		struct cn_aes_gcm *g[2];
		uint64_t n_derived = 0;

		make_keys(cipher, CN_HASH_SHA256, keys);
		for (uint32_t i = 0; i < 2; i++) {
			g[i] = cn_gcm_keys_get(cn_crypto_gcm_keys(keys[i]), &label, &n_derived);
		}
		for (uint32_t len = 1; len <= LONGEST; len += len < 1600 ? 1 : 997) {
			const uint8_t *nonce = noise + len % 64;

			for (uint32_t i = 0; i < 2; i++) {
				cn_aes_gcm_seal(g[i], nonce, noise, len, rooms[i]);
			}
			assert_true(memcmp(rooms[0], rooms[1], len + CN_AES_GCM_TAG_LEN) == 0);
			rooms[0][len * 7 % (len + CN_AES_GCM_TAG_LEN)] ^= 0x10;
			assert_false(cn_aes_gcm_open(
				g[CN_CRYPTO_IPSEC_MB], nonce, rooms[0], len, rooms[0]));
			assert_true(cn_aes_gcm_open(
				g[CN_CRYPTO_IPSEC_MB], nonce, rooms[1], len, rooms[1]));
			assert_true(memcmp(rooms[1], noise, len) == 0);
		}
		cn_crypto_key_free(keys[0]);
		cn_crypto_key_free(keys[1]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(open_burst__sealed_by_the_other_library__all_but_the_damaged),
		cmocka_unit_test(aes_gcm__any_length__the_same_bytes_and_verdicts),
	};

	for (size_t i = 0; i < sizeof noise; i++) {
		noise[i] = (uint8_t)(i * 7 + i / 251);
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
