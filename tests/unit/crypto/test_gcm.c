/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-GCM against published test vectors, its keys against libcrypto's HKDF, and the rules by which
 * two nodes agree on sessions and replace them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/crypto/gcm.h"
#include "dataplane/transport/crypto/gcm_keys.h"

#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/provider.h>
#include <stdlib.h>
#include <string.h>

#define PACKET "a packet of no whole number of blocks"

static struct node {
	struct cn_gcm_shared shared;
	struct cn_keyring ring;
	struct cn_gcm sessions;
	struct cn_gcm_peer peer; /* the other node */
} a, b;
static uint64_t n_offers;
static uint64_t n_allocations; /* of libcrypto */
static cn_ns now;

struct datagram {
	uint8_t bytes[sizeof PACKET + CN_GCM_OVERHEAD];
};

static struct cn_crypto_key *key_of(enum cn_crypto_cipher cipher, uint8_t fill)
{
	uint8_t bytes[CN_CRYPTO_KEY_MIN];
	struct cn_crypto_key *key;

	memset(bytes, fill, sizeof bytes);
	assert_int_equal(cn_crypto_key_alloc(cipher, CN_HASH_MD5, bytes, sizeof bytes, &key), 0);
	return key;
}

static bool offer(const struct node *from, struct node *to)
{
	uint8_t bytes[CN_GCM_OFFER_LEN];
	uint32_t len = cn_gcm_write_offer(&from->sessions, &from->peer, bytes);

	return cn_gcm_read_offer(&to->sessions, &to->peer, bytes, len, ++n_offers, now);
}

/** Both nodes look at the time, and a ping, its pong and an acknowledgement pass. */
static void exchange(void)
{
	bool changed = cn_gcm_update(&a.sessions, now);

	changed |= cn_gcm_update(&b.sessions, now);
	if (changed) {
		(void)offer(&a, &b);
		(void)offer(&b, &a);
		assert_false(offer(&a, &b));
	}
}

static int setup(void **state)
{
	(void)state;
	for (struct node *n = &a; n != NULL; n = n == &a ? &b : NULL) {
		*n = (struct node){.shared.wanted = true,
			.ring = {.send = key_of(CN_CIPHER_AES192, 'k'), .shared = &n->shared},
			.sessions = {.node = n == &a ? 0x10203 : 2, .ring = &n->ring}};
	}
	now = CN_SEC(1);
	exchange();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (struct node *n = &a; n != NULL; n = n == &a ? &b : NULL) {
		cn_crypto_key_free(n->ring.send);
		cn_crypto_key_free(n->ring.other);
	}
	return 0;
}

static struct datagram sealed(void)
{
	struct datagram d;

	assert_true(cn_gcm_is_agreed(&a.sessions, &a.peer));
	cn_gcm_seal(&a.sessions, (const uint8_t *)PACKET, sizeof PACKET, d.bytes);
	return d;
}

static enum cn_gcm_opened opened(struct datagram d, uint32_t len)
{
	struct cn_crypto_buf buf = {d.bytes, len};
	enum cn_gcm_opened r = cn_gcm_open(&b.sessions, &b.peer, a.sessions.node, &buf);

	if (r == CN_GCM_OPENED) {
		assert_int_equal(buf.len, sizeof PACKET);
		assert_memory_equal(buf.data, PACKET, sizeof PACKET);
	}
	return r;
}

static bool opens(struct datagram d)
{
	return opened(d, sizeof d.bytes) == CN_GCM_OPENED;
}

static uint32_t from_hex(const char *text, uint8_t ret[96])
{
	size_t len = 0;

	assert_int_equal(OPENSSL_hexstr2buf_ex(ret, 96, &len, text, '\0'), 1);
	return (uint32_t)len;
}

#define ZEROS "00000000000000000000000000000000"
#define KEY   "feffe9928665731c6d6a8f9467308308"
#define NONCE "cafebabefacedbaddecaf888"
#define TEXT                                                               \
	"d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72" \
	"1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b391aafd255"

/* McGrew and Viega, "The Galois/Counter Mode of Operation", test cases 2, 3, 9, 14 and 15. */
static void gcm__published_vectors__same_bytes_both_ways(void **state)
{
	static const struct {
		enum cn_crypto_cipher cipher;
		const char *key, *nonce, *clear, *sealed;
	} vectors[] = {
		{CN_CIPHER_AES128, ZEROS, ZEROS, ZEROS,
			"0388dace60b6a392f328c2b971b2fe78ab6e47d42cec13bdf53a67b21257bddf"},
		{CN_CIPHER_AES128, KEY, NONCE, TEXT,
			"42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e"
			"21d514b25466931c7d8f6a5aac84aa051ba30b396a0aac973d58e091473f5985"
			"4d5c2af327cd64a62cf35abd2ba6fab4"},
		{CN_CIPHER_AES192, KEY KEY, NONCE, TEXT,
			"3980ca0b3c00e841eb06fac4872a2757859e1ceaa6efd984628593b40ca1e19c"
			"7d773d00c144c525ac619d18c84a3f4718e2448b2fe324d9ccda2710acade256"
			"9924a7c8587336bfb118024db8674a14"},
		{CN_CIPHER_AES256, ZEROS ZEROS, ZEROS, ZEROS,
			"cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919"},
		{CN_CIPHER_AES256, KEY KEY, NONCE, TEXT,
			"522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa"
			"8cb08e48590dbb3da7b08b1056828838c5f61e6393ba7a0abcc9f662898015ad"
			"b094dac5d93471bdec1a502270e3cc6c"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(vectors); i++) {
		uint8_t key[96], nonce[96], clear[96], expected[96], data[96];
		uint32_t len = from_hex(vectors[i].clear, clear);
		struct cn_aes_gcm_cipher cipher = {0};
		struct cn_aes_gcm g;

		(void)from_hex(vectors[i].key, key);
		(void)from_hex(vectors[i].nonce, nonce);
		assert_int_equal(from_hex(vectors[i].sealed, expected), len + CN_AES_GCM_TAG_LEN);
		assert_int_equal(cn_aes_gcm_cipher_init(&cipher, vectors[i].cipher, NULL), 0);
		assert_int_equal(cn_aes_gcm_init(&g, &cipher), 0);
		cn_aes_gcm_set_key(&g, key);
		for (uint32_t round = 0; round < 2; round++) {
			cn_aes_gcm_seal(&g, nonce, clear, len, data);
			assert_memory_equal(data, expected, len + CN_AES_GCM_TAG_LEN);
			assert_true(cn_aes_gcm_open(&g, nonce, data, len, data));
			assert_memory_equal(data, clear, len);
			assert_false(cn_aes_gcm_open(&g, nonce, data, len, data));
		}
		cn_aes_gcm_fini(&g);
		cn_aes_gcm_cipher_fini(&cipher);
	}
}

static void hkdf(const uint8_t *info, size_t info_len, uint8_t *ret, size_t len)
{
	static const uint8_t salt[] = "coronet aes-gcm 1";
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
	uint8_t cluster_key[CN_CRYPTO_KEY_MIN];

	memset(cluster_key, 'k', sizeof cluster_key);
	assert_true(EVP_PKEY_derive_init(ctx) == 1 &&
		    EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) == 1 &&
		    EVP_PKEY_CTX_set1_hkdf_salt(ctx, salt, sizeof salt - 1) == 1 &&
		    EVP_PKEY_CTX_set1_hkdf_key(ctx, cluster_key, sizeof cluster_key) == 1 &&
		    EVP_PKEY_CTX_add1_hkdf_info(ctx, info, (int)info_len) == 1 &&
		    EVP_PKEY_derive(ctx, ret, &len) == 1);
	EVP_PKEY_CTX_free(ctx);
}

/* Pins the wire format: the offer, the derivation and the datagram, read as their comments say. */
static void seal__read_with_evp_alone__is_as_documented(void **state)
{
	struct datagram d = sealed();
	uint8_t bytes[CN_GCM_OFFER_LEN], info[21] = {[17] = 1, 2, 3, 24}, key[24];
	const uint8_t *salt = bytes + 2 + 24 * (d.bytes[7] % 2) + 8;
	uint8_t *text = d.bytes + CN_GCM_HEAD;
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	int len = 0;

	(void)state;
	assert_int_equal(cn_gcm_write_offer(&a.sessions, &a.peer, bytes), sizeof bytes);
	assert_memory_equal(bytes, "\1\1", 2);
	assert_memory_equal(d.bytes, "GC\2\3", 4);
	assert_memory_equal(d.bytes + 4, salt, 3);
	assert_memory_equal(d.bytes + 8, "\0\0\0\1\x3b\x9a\xca\0", 8);
	memcpy(info, salt, CN_GCM_SALT_LEN);
	hkdf(info, sizeof info, key, sizeof key);
	assert_true(EVP_DecryptInit_ex(ctx, EVP_aes_192_gcm(), NULL, key, d.bytes + 4) == 1 &&
		    EVP_DecryptUpdate(ctx, text, &len, text, sizeof PACKET) == 1 &&
		    EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_SET_TAG, 16, text + len) == 1 &&
		    EVP_DecryptFinal_ex(ctx, text + len, &len) == 1);
	assert_memory_equal(text, PACKET, sizeof PACKET);
	EVP_CIPHER_CTX_free(ctx);
}

static void open__any_bit_or_length_changed__refused_for_one_derivation(void **state)
{
	const struct datagram d = sealed();
	uint64_t allocations = n_allocations;

	(void)state;
	for (uint32_t bit = 0; bit < 8 * sizeof d.bytes; bit++) {
		struct datagram damaged = d;

		damaged.bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
		assert_int_equal(
			opened(damaged, sizeof d.bytes), bit < 64 ? CN_GCM_UNNAMED : CN_GCM_FORGED);
		assert_int_not_equal(opened(d, bit / 8), CN_GCM_OPENED);
	}
	assert_true(opens(d));
	assert_int_equal(b.sessions.n_derived, 1);
	assert_int_equal(n_allocations, allocations);
}

static void keys_get__more_sessions_than_contexts__each_keeps_its_key(void **state)
{
	struct cn_gcm_keys *keys = cn_crypto_gcm_keys(a.ring.send);
	uint8_t first[2 * CN_GCM_CONTEXTS][1 + CN_AES_GCM_TAG_LEN], again[1 + CN_AES_GCM_TAG_LEN];
	const uint8_t zeros[CN_AES_GCM_NONCE_LEN] = {0};
	uint64_t allocations = n_allocations;
	uint64_t n_derived = 0;

	(void)state;
	for (uint32_t i = 0; i < 2 * CN_ARRAY_LEN(first); i++) {
		uint32_t at = i % CN_ARRAY_LEN(first);
		struct cn_gcm_label label = {.salt[15] = at % 2, .node = 1 + at / 2};

		cn_aes_gcm_seal(cn_gcm_keys_get(keys, &label, &n_derived), zeros, zeros, 1, again);
		if (i == at) {
			memcpy(first[at], again, sizeof again);
		}
		for (uint32_t k = 0; k <= at; k++) {
			assert_int_equal(memcmp(first[k], again, sizeof again) == 0, k == at);
		}
	}
	assert_int_equal(n_derived, 2 * CN_ARRAY_LEN(first));
	assert_int_equal(n_allocations, allocations);
}

static void update__time_passes__no_gap_and_no_session_outlives_four_steps(void **state)
{
	struct datagram history[12];

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(history); i++) {
		history[i] = sealed();
		assert_true(opens(history[i]));
		assert_true(i < 1 || opens(history[i - 1]));
		assert_true(i < 3 || !opens(history[i - 3]));
		now += CN_GCM_STEP;
		exchange();
	}
}

static void open__offers_are_withheld__sender_ends_the_session_before_the_receiver(void **state)
{
	struct datagram d = sealed();

	(void)state;
	now += CN_GCM_OFFER_LIFE;
	assert_true(cn_gcm_update(&a.sessions, now) && cn_gcm_update(&b.sessions, now));
	assert_false(cn_gcm_is_agreed(&a.sessions, &a.peer));
	assert_true(opens(d));
	assert_false(cn_gcm_update(&b.sessions, now + 1));
	assert_false(opens(d));
}

static void update__counter_at_its_limit__another_session(void **state)
{
	struct datagram last;

	(void)state;
	a.sessions.counter = CN_GCM_DATAGRAMS_MAX - 1;
	last = sealed();
	assert_true(cn_gcm_update(&a.sessions, now));
	assert_int_equal(cn_gcm_state_of(&a.sessions, &a.peer), CN_GCM_PENDING);
	assert_true(offer(&a, &b));
	assert_false(offer(&b, &a));
	assert_memory_not_equal(sealed().bytes, last.bytes, 8);
	assert_true(opens(sealed()) && opens(last));
}

static void update__bytes_at_their_limit__another_session(void **state)
{
	(void)state;
	a.sessions.bytes = CN_GCM_BYTES_MAX - sizeof PACKET;
	assert_false(cn_gcm_update(&a.sessions, now));
	assert_true(opens(sealed()));
	assert_true(cn_gcm_update(&a.sessions, now));
	assert_false(cn_gcm_update(&a.sessions, now));
}

/* A provider with the default one's functions, but for an initialisation without a key. */
static struct cn_aes_gcm_cipher sound;
static enum { KEEPS_KEY, REFUSES, FORGETS_KEY, N_QUIRKS } quirk;

static int quirky_init(void *ctx, const unsigned char *key, size_t key_len, const unsigned char *iv,
	size_t iv_len, const OSSL_PARAM params[])
{
	static const uint8_t zeros[CN_AES_GCM_KEY_MAX];

	if (key != NULL || quirk == KEEPS_KEY) {
		return sound.encrypt_init(ctx, key, key_len, iv, iv_len, params);
	}
	return quirk == REFUSES ? 0
				: sound.encrypt_init(ctx, zeros, sound.key_len, iv, iv_len, params);
}

static const OSSL_ALGORITHM *quirky_query(void *provider, int operation, int *no_cache)
{
	static OSSL_DISPATCH functions[64];
	static const OSSL_ALGORITHM ours[] = {
		{"AES-192-GCM", "provider=quirky", functions, ""}, {0}};
	const OSSL_ALGORITHM *theirs = OSSL_PROVIDER_query_operation(
		EVP_CIPHER_get0_provider(sound.fetched), OSSL_OP_CIPHER, no_cache);

	(void)provider;
	/* Without the colon, the name would also match AES-192-GCM-SIV. */
	while (strstr(theirs->algorithm_names, "AES-192-GCM:") == NULL) {
		theirs++;
	}
	for (size_t i = 0; theirs->implementation[i].function_id != 0; i++) {
		functions[i] = theirs->implementation[i];
		if (functions[i].function_id == OSSL_FUNC_CIPHER_ENCRYPT_INIT) {
			functions[i].function = (void (*)(void))quirky_init;
		}
	}
	return operation == OSSL_OP_CIPHER ? ours : NULL;
}

static int quirky_provider(const OSSL_CORE_HANDLE *core, const OSSL_DISPATCH *in,
	const OSSL_DISPATCH **out, void **provider)
{
	static const OSSL_DISPATCH functions[] = {
		{OSSL_FUNC_PROVIDER_QUERY_OPERATION, (void (*)(void))quirky_query}, {0}};

	(void)core, (void)in;
	*out = functions;
	*provider = OSSL_PROVIDER_get0_provider_ctx(EVP_CIPHER_get0_provider(sound.fetched));
	return 1;
}

static void key_alloc__provider_does_not_keep_keys__works_without_gcm(void **state)
{
	OSSL_PROVIDER *provider;

	(void)state;
	assert_int_equal(cn_aes_gcm_cipher_init(&sound, CN_CIPHER_AES192, NULL), 0);
	assert_true(OSSL_PROVIDER_add_builtin(NULL, "quirky", quirky_provider));
	provider = OSSL_PROVIDER_load(NULL, "quirky");
	assert_true(EVP_set_default_properties(NULL, "?provider=quirky"));
	for (quirk = KEEPS_KEY; quirk < N_QUIRKS; quirk++) {
		struct cn_keyring ring = {
			.send = key_of(CN_CIPHER_AES192, 'k'), .shared = &a.shared};
		struct cn_gcm sessions = {.node = 1, .ring = &ring};

		assert_int_equal(cn_crypto_key_library(ring.send), CN_CRYPTO_OPENSSL);
		assert_int_equal(cn_gcm_update(&sessions, now), quirk == KEEPS_KEY);
		cn_crypto_key_free(ring.send);
	}
	assert_true(EVP_set_default_properties(NULL, "") && OSSL_PROVIDER_unload(provider));
	cn_aes_gcm_cipher_fini(&sound);
}

static void update__key_change__old_session_ends_with_the_old_key(void **state)
{
	struct datagram old = sealed();

	(void)state;
	for (struct node *n = &a; n != NULL; n = n == &a ? &b : NULL) {
		assert_null(cn_keyring_install(&n->ring, key_of(CN_CIPHER_AES128, 'n')));
		cn_keyring_switch(&n->ring);
	}
	exchange();
	assert_true(opens(sealed()) && opens(old));
	cn_crypto_key_free(cn_keyring_retire(&b.ring));
	assert_true(opens(sealed()) && !opens(old));
}

static void update__turned_off__opens_for_one_step_more(void **state)
{
	struct datagram d = sealed();

	(void)state;
	cn_gcm_want(&b.shared, false);
	exchange();
	assert_int_equal(cn_gcm_state_of(&a.sessions, &a.peer), CN_GCM_DECLINED);
	assert_int_equal(cn_gcm_state_of(&b.sessions, &b.peer), CN_GCM_OFF);
	assert_true(opens(d));
	now += CN_GCM_STEP;
	exchange();
	assert_false(opens(d));
	assert_int_equal(a.peer.slot[0].key_id | a.peer.slot[1].key_id, 0);
}

static void update__no_cipher_or_clear_packets_accepted__seals_nothing(void **state)
{
	(void)state;
	assert_null(cn_keyring_install(&a.ring, NULL));
	assert_null(cn_keyring_install(&b.ring, key_of(CN_CIPHER_NONE, 'k')));
	cn_keyring_switch(&b.ring);
	exchange();
	assert_int_equal(cn_gcm_state_of(&a.sessions, &a.peer), CN_GCM_OFF);
	assert_int_equal(cn_gcm_state_of(&b.sessions, &b.peer), CN_GCM_OFF);
}

static void read_offer__overtaken_packet_without_one__changes_nothing(void **state)
{
	(void)state;
	assert_false(cn_gcm_read_offer(&a.sessions, &a.peer, (const uint8_t *)"", 0, 1, now));
	assert_true(opens(sealed()));
}

/* Without a reseed, the next salt would be the next bytes of the key's pool of random numbers. */
static void update__memory_is_restored__draws_another_salt(void **state)
{
	uint8_t *page = (uint8_t *)a.ring.send;
	static uint8_t copy[4096];
	struct cn_gcm snapshot = a.sessions;
	uint64_t salt;

	(void)state;
	memcpy(copy, page, sizeof copy); /* a key begins a page, and its generator is in that */
	assert_true(cn_gcm_update(&a.sessions, now + CN_GCM_STEP));
	salt = a.sessions.slot[1 - a.sessions.current].salt[0];
	memcpy(page, copy, sizeof copy);
	a.sessions = snapshot;
	assert_true(cn_gcm_update(&a.sessions, now + CN_GCM_STEP));
	assert_int_not_equal(a.sessions.slot[1 - a.sessions.current].salt[0], salt);
}

static void *count_malloc(size_t len, const char *file, int line)
{
	(void)file;
	(void)line;
	n_allocations++;
	return malloc(len);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(gcm__published_vectors__same_bytes_both_ways),
		TEST(seal__read_with_evp_alone__is_as_documented),
		TEST(open__any_bit_or_length_changed__refused_for_one_derivation),
		TEST(keys_get__more_sessions_than_contexts__each_keeps_its_key),
		TEST(update__time_passes__no_gap_and_no_session_outlives_four_steps),
		TEST(open__offers_are_withheld__sender_ends_the_session_before_the_receiver),
		TEST(update__counter_at_its_limit__another_session),
		TEST(update__bytes_at_their_limit__another_session),
		TEST(key_alloc__provider_does_not_keep_keys__works_without_gcm),
		TEST(update__key_change__old_session_ends_with_the_old_key),
		TEST(update__turned_off__opens_for_one_step_more),
		TEST(update__no_cipher_or_clear_packets_accepted__seals_nothing),
		TEST(read_offer__overtaken_packet_without_one__changes_nothing),
		TEST(update__memory_is_restored__draws_another_salt),
	};

	if (CRYPTO_set_mem_functions(count_malloc, NULL, NULL) != 1) {
		return 1;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
