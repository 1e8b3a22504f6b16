/* SPDX-License-Identifier: BSD-3-Clause */
/* Intersects the protocol's suites and groups with the host's; see tls_policy.h. */
#include "ipc-shm/lib/coronet/service/tls_policy.h"

#include <openssl/ssl.h>
#include <stdatomic.h>
#include <string.h>

/** Sets of suites have bit i for suites[i]. */
#define SUITES_SHA256 3u
#define SUITES_SHA384 4u
#define LIST_MAX      96u /**< all names, with colons [bytes] */

/** In the order of preference. Releases up to 0.5.0 have only the first. */
static const char *const suites[] = {
	"TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_256_GCM_SHA384"};

/**
 * IANA's numbers of X25519, P-256, P-384 and X25519MLKEM768. With the finite-field groups, a
 * stranger could choose a key exchange that stalls a replica for many milliseconds.
 */
static const uint16_t groups[] = {29, 23, 24, 4588};

/** OpenSSL's own security callback, which enforces SECLEVEL. All contexts have the same. */
static int (*_Atomic default_check)(const SSL *, const SSL_CTX *, int, int, int, void *, void *);

/** @param id two bytes in network order */
static bool is_our_group(const unsigned char *id)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(groups); i++) {
		if (groups[i] == (id[0] << 8 | id[1])) {
			return true;
		}
	}
	return false;
}

/** A security callback. OpenSSL 3.0 can replace the host's list of groups, but not read it. */
static int check(
	const SSL *ssl, const SSL_CTX *context, int op, int bits, int nid, void *other, void *env)
{
	if ((op == SSL_SECOP_CURVE_SUPPORTED || op == SSL_SECOP_CURVE_SHARED ||
		    op == SSL_SECOP_CURVE_CHECK) &&
		!is_our_group(other)) {
		return 0;
	}
	return atomic_load_explicit(&default_check, memory_order_relaxed)(
		ssl, context, op, bits, nid, other, env);
}

/** @return the set of our suites that a context lists, and that its SECLEVEL allows */
static unsigned suites_of(const SSL_CTX *context)
{
	const STACK_OF(SSL_CIPHER) *listed = SSL_CTX_get_ciphers(context);
	unsigned set = 0;

	for (int at = 0; at < sk_SSL_CIPHER_num(listed); at++) {
		const SSL_CIPHER *suite = sk_SSL_CIPHER_value(listed, at);

		for (unsigned i = 0; i < CN_ARRAY_LEN(suites); i++) {
			if (strcmp(SSL_CIPHER_get_name(suite), suites[i]) == 0 &&
				check(NULL, context, SSL_SECOP_CIPHER_SUPPORTED,
					SSL_CIPHER_get_bits(suite, NULL), 0,
					(void *)(uintptr_t)suite,
					SSL_CTX_get0_security_ex_data(context))) {
				set |= 1u << i;
			}
		}
	}
	return set;
}

static const char *list_of(unsigned set, char ret[LIST_MAX])
{
	int len = 0;

	ret[0] = '\0';
	for (unsigned i = 0; i < CN_ARRAY_LEN(suites); i++) {
		if (set >> i & 1) {
			len += snprintf(ret + len, LIST_MAX - (size_t)len, "%s%s",
				len != 0 ? ":" : "", suites[i]);
		}
	}
	return ret;
}

bool cn_tls_policy_apply(SSL_CTX *context)
{
	char list[LIST_MAX];

	atomic_store_explicit(
		&default_check, SSL_CTX_get_security_callback(context), memory_order_relaxed);
	SSL_CTX_set_security_callback(context, check);
	/* Other libraries put AES-256 first, also beside a pre-shared key for SHA-256. */
	(void)SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
	return SSL_CTX_set_ciphersuites(context, list_of(suites_of(context), list)) == 1;
}

bool cn_tls_policy_choose_hash(SSL *ssl, bool is_fallback, bool *ret)
{
	const unsigned all = suites_of(SSL_get_SSL_CTX(ssl));
	const unsigned hash = is_fallback || !(all & SUITES_SHA256) ? SUITES_SHA384 : SUITES_SHA256;
	char list[LIST_MAX];

	if (SSL_set_ciphersuites(ssl, list_of(all & hash, list)) != 1) {
		return false;
	}
	*ret = hash == SUITES_SHA256 && (all & SUITES_SHA384);
	return true;
}
