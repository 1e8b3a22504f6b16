/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the notice for a watch address. The input is a datagram, and also what a holder of
 * the key has sealed. A notice that is accepted must encode to the same bytes, and no sealed one
 * may pass with a changed bit.
 */
#include "controlplane/host/watcher/notice_wire.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static void try_sealed(struct cn_crypto_key *key, const uint8_t *data, size_t size, bool is_notice)
{
	uint8_t datagram[2 * CN_NOTICE_WIRE_MAX];
	struct cn_crypto_buf buf = {datagram + cn_crypto_head(key), (uint32_t)size};
	struct cn_ended m;

	memcpy(buf.data, data, size);
	cn_crypto_seal(key, &buf, 1);
	cn_assert(cn_notice_wire_open(key, buf.data, buf.len, &m) == is_notice);
	cn_assert(!cn_notice_wire_open(NULL, buf.data, buf.len, &m));
	buf.data[data[size - 1] % buf.len] ^= 1;
	cn_assert(!cn_notice_wire_open(key, buf.data, buf.len, &m));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t secret[CN_CRYPTO_KEY_MIN] = {1};
	uint8_t again[CN_NOTICE_WIRE_MAX];
	struct cn_ended m;
	const bool is_notice = cn_notice_wire_open(NULL, data, size, &m);

	cn_assert(!is_notice ||
		  (cn_notice_wire_seal(NULL, &m, again) == size && memcmp(again, data, size) == 0));
	for (int has_cipher = 0; has_cipher <= 1; has_cipher++) {
		struct cn_crypto_key *key = NULL;
		const int rc = cn_crypto_key_alloc(has_cipher ? CN_CIPHER_AES256 : CN_CIPHER_NONE,
			CN_HASH_SHA256, secret, sizeof secret, &key);

		cn_assert(rc == 0 && !cn_notice_wire_open(key, data, size, &m));
		if (size != 0 && size <= CN_NOTICE_WIRE_MAX) {
			try_sealed(key, data, size, is_notice);
		}
		cn_crypto_key_free(key);
	}
	return 0;
}
