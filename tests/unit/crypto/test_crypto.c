/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sealing and opening, against datagrams that others made and against libcrypto's one-shot
 * functions; and the two slots of a keyring.
 */
#include "dataplane/transport/crypto/keyring.h"
#include "dataplane/transport/crypto/secret.h"
#include "tests/unit/support/pcap.h"

#include <errno.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define PACKET "a packet of three AES blocks, nearly"
#define ROOM   2048u
#define BATCH  70u

static uint8_t key_bytes[CN_CRYPTO_KEY_MAX + 1];

static struct cn_crypto_key *make(unsigned cipher, unsigned hash, uint32_t len)
{
	struct cn_crypto_key *key = NULL;

	assert_int_equal(cn_crypto_key_alloc(cipher, hash, key_bytes, len, &key), 0);
	return key;
}

static struct cn_crypto_buf sealed(struct cn_crypto_key *key, uint8_t *room)
{
	struct cn_crypto_buf buf = {room + cn_crypto_head(key), sizeof(PACKET) - 1};

	memcpy(buf.data, PACKET, buf.len);
	cn_crypto_seal(key, &buf, 1);
	return buf;
}

static bool is_packet(struct cn_crypto_buf buf)
{
	return buf.len == sizeof(PACKET) - 1 && memcmp(buf.data, PACKET, buf.len) == 0;
}

static uint32_t from_hex(const char *hex, uint8_t *ret)
{
	size_t len = strspn(hex, "0123456789abcdef") / 2;

	for (size_t i = 0; i < len; i++) {
		ret[i] = (uint8_t)strtoul((char[]){hex[2 * i], hex[2 * i + 1], 0}, NULL, 16);
	}
	return (uint32_t)len;
}

static void crypto_open__vectors_of_openssl_and_python__the_packet(void **state)
{
	FILE *f = fopen(DATA_DIR "/vectors.txt", "re");
	char line[ROOM];
	uint8_t room[ROOM];
	uint32_t n = 0;

	(void)state;
	assert_non_null(f);
	for (; fgets(line, sizeof(line), f) != NULL; n++) {
		char *at = line;
		unsigned cipher = (unsigned)strtoul(at, &at, 10);
		unsigned hash = (unsigned)strtoul(at, &at, 10);
		struct cn_crypto_key *key = make(cipher, hash, (uint32_t)strtoul(at, &at, 10));
		struct cn_crypto_buf buf = {room, from_hex(at + 1, room)};

		assert_int_equal(buf.len, cn_crypto_sealed_len(key, sizeof(PACKET) - 1));
		assert_true(cn_crypto_open(key, &buf));
		assert_true(is_packet(buf));
		cn_crypto_key_free(key);
	}
	assert_int_equal(n, 4 * 5 * 3);
	assert_int_equal(fclose(f), 0);
}

static void crypto_open__capture_of_corosync__knet_packets_of_their_senders(void **state)
{
	FILE *f = fopen(DATA_DIR "/corosync-aes256-sha256.key.hex", "re");
	struct cn_pcap *pcap = cn_pcap_open(DATA_DIR "/../knet/21-knet-aes256-sha256.pcap");
	struct cn_pcap_datagram d;
	struct cn_crypto_key *key = NULL;
	char hex[ROOM];
	uint8_t room[ROOM];
	uint32_t n = 0;

	(void)state;
	assert_non_null(f);
	assert_non_null(fgets(hex, sizeof(hex), f));
	assert_int_equal(fclose(f), 0);
	assert_int_equal(cn_crypto_key_alloc(
				 CN_CIPHER_AES256, CN_HASH_SHA256, room, from_hex(hex, room), &key),
		0);
	for (; cn_pcap_next(pcap, &d); n++) {
		struct cn_crypto_buf buf = {room, d.len};

		assert_true(d.len <= ROOM);
		memcpy(room, d.data, d.len);
		assert_true(cn_crypto_open(key, &buf));
		assert_int_equal(buf.data[0], 1);
		assert_int_equal(buf.data[3], d.src[3]);
	}
	assert_int_equal(n, 623);
	cn_crypto_key_free(key);
	cn_pcap_close(pcap);
}

/* Rebuilds the datagram from its IV, the plain way, and compares. */
static void assert_as_libcrypto(struct cn_crypto_buf got, const uint8_t *packet, uint32_t len)
{
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	uint8_t want[ROOM];
	int body, last;

	memcpy(want, got.data, 16);
	assert_true(EVP_EncryptInit(ctx, EVP_aes_256_cbc(), key_bytes, want));
	assert_true(EVP_EncryptUpdate(ctx, want + 16, &body, packet, (int)len));
	assert_true(EVP_EncryptFinal(ctx, want + 16 + body, &last));
	EVP_CIPHER_CTX_free(ctx);
	len = (uint32_t)(16 + body + last);
	assert_non_null(HMAC(EVP_sha256(), key_bytes, 256, want, len, want + len, NULL));
	assert_int_equal(got.len, len + 32);
	assert_memory_equal(got.data, want, got.len);
}

static void crypto_seal__batches_of_any_size_and_lengths__ordinary_cbc_with_new_ivs(void **state)
{
	static uint8_t rooms[BATCH][ROOM];
	struct cn_crypto_key *key = make(CN_CIPHER_AES256, CN_HASH_SHA256, 256);
	struct cn_crypto_buf bufs[BATCH];
	uint32_t lens[BATCH];

	(void)state;
	for (uint32_t n = 1; n <= BATCH; n++) {
		for (uint32_t i = 0; i < n; i++) {
			lens[i] = n % 3 == 0 ? 1400 : (i * 211 + n * i * i) % 1500;
			bufs[i] = (struct cn_crypto_buf){rooms[i] + 16, lens[i]};
			memcpy(bufs[i].data, key_bytes + i, lens[i]);
		}
		cn_crypto_seal(key, bufs, n);
		for (uint32_t i = 0; i < n; i++) {
			assert_ptr_equal(bufs[i].data, rooms[i]);
			assert_as_libcrypto(bufs[i], key_bytes + i, lens[i]);
			for (uint32_t j = 0; j < i; j++) {
				assert_memory_not_equal(rooms[i], rooms[j], 16);
			}
		}
	}
	cn_crypto_key_free(key);
}

static void crypto_open__any_byte_changed_or_cut_off__refused_and_untouched(void **state)
{
	uint8_t good[ROOM], bad[ROOM];

	(void)state;
	for (unsigned i = 0; i < 4 * 5; i++) {
		struct cn_crypto_key *key = make(i % 4, 1 + i / 4, 128);
		struct cn_crypto_buf buf = sealed(key, good);

		for (uint32_t at = 0; at < buf.len; at++) {
			memcpy(bad, good, buf.len);
			assert_false(cn_crypto_open(key, &(struct cn_crypto_buf){bad, at}));
			bad[at] ^= 1;
			assert_false(cn_crypto_open(key, &(struct cn_crypto_buf){bad, buf.len}));
			bad[at] ^= 1;
			assert_memory_equal(bad, good, buf.len);
		}
		assert_true(cn_crypto_open(key, &buf) && is_packet(buf));
		cn_crypto_key_free(key);
	}
}

static void crypto_open__right_tag_and_wrong_padding__refused_and_untouched(void **state)
{
	struct cn_crypto_key *key = make(CN_CIPHER_AES256, CN_HASH_SHA256, 128);
	uint8_t room[ROOM], before[ROOM];

	(void)state;
	/* The last block has 12 bytes of padding; a change of the block before it changes them. */
	for (unsigned last = 0; last < 256; last++) {
		struct cn_crypto_buf buf = sealed(key, room);

		room[47] ^= (uint8_t)(12 ^ last);
		assert_non_null(HMAC(EVP_sha256(), key_bytes, 128, room, 64, room + 64, NULL));
		memcpy(before, room, buf.len);
		if (last == 1 || last == 12) {
			assert_true(cn_crypto_open(key, &buf));
			assert_int_equal(buf.len, 48 - last);
		} else {
			assert_false(cn_crypto_open(key, &buf));
			assert_memory_equal(room, before, buf.len);
		}
	}
	cn_crypto_key_free(key);
}

static void crypto_fit__any_room__the_longest_packet(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 4 * 5; i++) {
		struct cn_crypto_key *key = make(i % 4, 1 + i / 4, 128);

		for (uint32_t room = 0; room < 300; room++) {
			uint32_t len = cn_crypto_fit(key, room);

			assert_true(len == 0 || cn_crypto_sealed_len(key, len) <= room);
			assert_true(cn_crypto_sealed_len(key, len + 1) > room);
			assert_true(cn_crypto_sealed_len(key, len) <= len + CN_CRYPTO_OVERHEAD_MAX);
		}
		cn_crypto_key_free(key);
	}
	assert_int_equal(cn_crypto_fit(NULL, 1472), 1472);
}

static void crypto_key_alloc__no_hash_or_bad_length__einval(void **state)
{
	struct cn_crypto_key *key = NULL;

	(void)state;
	assert_int_equal(cn_crypto_key_alloc(1, CN_HASH_NONE, key_bytes, 128, &key), -EINVAL);
	assert_int_equal(cn_crypto_key_alloc(1, CN_HASH_MD5, key_bytes, 127, &key), -EINVAL);
	assert_int_equal(cn_crypto_key_alloc(1, CN_HASH_MD5, key_bytes, 4097, &key), -EINVAL);
	assert_null(key);
}

static void crypto_key_id__cipher_hash_or_bytes_differ__another(void **state)
{
	struct cn_crypto_key *key = make(3, 3, 128);
	struct cn_crypto_key *others[] = {
		make(3, 3, 128), make(2, 3, 128), make(3, 2, 128), make(3, 3, 129), NULL};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(others); i++) {
		assert_int_equal(cn_crypto_key_id(key) == cn_crypto_key_id(others[i]), i == 0);
		cn_crypto_key_free(others[i]);
	}
	assert_int_equal(cn_crypto_key_id(NULL), 0);
	cn_crypto_key_free(key);
}

static bool takes(struct cn_keyring *ring, struct cn_crypto_key *key)
{
	uint8_t room[ROOM];
	struct cn_crypto_buf buf = sealed(key, room);

	if (!cn_keyring_open(ring, &buf) || !is_packet(buf)) {
		return false;
	}
	cn_keyring_confirm(ring);
	return true;
}

static void keyring__change_between_any_two__both_accepted_then_only_the_new(void **state)
{
	struct cn_crypto_key *keys[] = {NULL, make(3, 3, 128), make(3, 3, 200), make(0, 5, 128)};

	(void)state;
	for (size_t i = 0; i < 16; i++) {
		struct cn_crypto_key *old = keys[i / 4], *next = keys[i % 4];
		struct cn_keyring ring = {.send = old};

		if (old == next) {
			continue;
		}
		assert_false(takes(&ring, next));
		assert_null(cn_keyring_install(&ring, next));
		assert_int_equal(cn_keyring_authenticates(&ring), old != NULL && next != NULL);
		assert_true(takes(&ring, old));
		assert_ptr_equal(ring.send, old);
		assert_true(takes(&ring, next));
		/* Anybody can send a clear packet, so that switches nothing. */
		assert_ptr_equal(ring.send, next != NULL ? next : old);
		cn_keyring_switch(&ring);
		assert_true(takes(&ring, old));
		assert_ptr_equal(ring.send, next);
		assert_int_equal(ring.generation, 1);
		assert_ptr_equal(cn_keyring_retire(&ring), old);
		assert_false(takes(&ring, old));
		assert_true(takes(&ring, next));
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(keys); i++) {
		cn_crypto_key_free(keys[i]);
	}
}

static void keyring_open__same_key_with_and_without_cipher__told_apart(void **state)
{
	struct cn_crypto_key *hashes = make(0, 3, 128), *encrypts = make(3, 3, 128);
	struct cn_keyring ring = {.send = hashes};

	(void)state;
	assert_null(cn_keyring_install(&ring, encrypts));
	assert_true(takes(&ring, hashes));
	assert_true(takes(&ring, encrypts));
	assert_true(takes(&ring, hashes));
	cn_crypto_key_free(hashes);
	cn_crypto_key_free(encrypts);
}

/** @return what `function` returns in a copy of this process */
static uint64_t in_child(uint64_t (*function)(void *), void *arg)
{
	uint64_t result;
	int fds[2];
	pid_t pid;

	assert_int_equal(pipe(fds), 0);
	pid = fork();
	if (pid == 0) {
		result = function(arg);
		_exit(write(fds[1], &result, sizeof(result)) != sizeof(result));
	}
	assert_int_equal(close(fds[1]), 0);
	assert_int_equal(read(fds[0], &result, sizeof(result)), sizeof(result));
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(close(fds[0]), 0);
	return result;
}

static uint64_t next_iv(void *key)
{
	uint8_t room[ROOM];
	uint64_t iv;

	memcpy(&iv, sealed(key, room).data, sizeof(iv));
	return iv;
}

static uint64_t next_iv_after_reseed(void *key)
{
	cn_crypto_reseed(key);
	return next_iv(key);
}

static void crypto_reseed__copies_of_one_memory__different_ivs(void **state)
{
	struct cn_crypto_key *key = make(CN_CIPHER_AES256, CN_HASH_SHA256, CN_CRYPTO_KEY_MIN);

	(void)state;
	(void)next_iv(key); /* fills its pool */
	assert_int_equal(in_child(next_iv, key), in_child(next_iv, key));
	assert_int_not_equal(
		in_child(next_iv_after_reseed, key), in_child(next_iv_after_reseed, key));
	cn_crypto_key_free(key);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(crypto_open__vectors_of_openssl_and_python__the_packet),
		cmocka_unit_test(crypto_open__capture_of_corosync__knet_packets_of_their_senders),
		cmocka_unit_test(
			crypto_seal__batches_of_any_size_and_lengths__ordinary_cbc_with_new_ivs),
		cmocka_unit_test(crypto_open__any_byte_changed_or_cut_off__refused_and_untouched),
		cmocka_unit_test(crypto_open__right_tag_and_wrong_padding__refused_and_untouched),
		cmocka_unit_test(crypto_fit__any_room__the_longest_packet),
		cmocka_unit_test(crypto_key_alloc__no_hash_or_bad_length__einval),
		cmocka_unit_test(crypto_key_id__cipher_hash_or_bytes_differ__another),
		cmocka_unit_test(keyring__change_between_any_two__both_accepted_then_only_the_new),
		cmocka_unit_test(keyring_open__same_key_with_and_without_cipher__told_apart),
		cmocka_unit_test(crypto_reseed__copies_of_one_memory__different_ivs),
	};

	if (!cn_secret_hook_libcrypto()) {
		return 1;
	}
	for (size_t i = 0; i < sizeof(key_bytes); i++) {
		key_bytes[i] = (uint8_t)(7 * i + 1);
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
