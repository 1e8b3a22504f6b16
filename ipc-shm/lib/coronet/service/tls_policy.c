/* SPDX-License-Identifier: BSD-3-Clause */
/* Intersects the protocol's suites and groups with the host's; see tls_policy.h. */
#include "ipc-shm/lib/coronet/service/tls_policy.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>

/** Sets of suites have bit i for suites[i]. */
#define SUITES_SHA256 3u
#define SUITES_SHA384 4u
#define HYBRID        "X25519MLKEM768"
#define LIST_MAX      96u /**< all names, with colons [bytes] */

/** In the order of preference. */
static const char *const suites[] = {
	"TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_256_GCM_SHA384"};

/**
 * With IANA's numbers, in the order of preference: P-384 makes a handshake several times as costly
 * as X25519. With the finite-field groups, a stranger could choose a key exchange that stalls a
 * replica for many milliseconds.
 */
static const struct {
	uint16_t id;
	const char *name;
} groups[] = {{4588, HYBRID}, {29, "X25519"}, {23, "P-256"}, {24, "P-384"}};

static void append(char list[LIST_MAX], const char *name)
{
	const size_t len = strlen(list);

	(void)snprintf(list + len, LIST_MAX - len, "%s%s", len != 0 ? ":" : "", name);
}

/** Lists those of a ClientHello's groups that are ours in env[LIST_MAX], and ends the handshake. */
static int read_groups(SSL *ssl, int *ret_alert, void *env)
{
	const unsigned char *ids = NULL;
	size_t len = 0;

	(void)SSL_client_hello_get0_ext(
		ssl, TLSEXT_TYPE_supported_groups, &ids, &len); /* or none */
	for (size_t i = 0; i < CN_ARRAY_LEN(groups); i++) {
		for (size_t at = 2; at + 2 <= len; at += 2) {
			if (groups[i].id == (ids[at] << 8 | ids[at + 1])) {
				append(env, groups[i].name);
			}
		}
	}
	*ret_alert = SSL_AD_HANDSHAKE_FAILURE;
	return SSL_CLIENT_HELLO_ERROR;
}

/**
 * OpenSSL 3.0 has no call that reads the host's groups, but a ClientHello lists them.
 *
 * @return false: no memory
 */
static bool list_groups(SSL_CTX *context, char ret[LIST_MAX])
{
	SSL *client = SSL_new(context), *server = SSL_new(context);
	BIO *ends[2];
	const bool ok =
		client != NULL && server != NULL && BIO_new_bio_pair(&ends[0], 0, &ends[1], 0) == 1;

	ret[0] = '\0';
	if (ok) {
		SSL_set_bio(client, ends[0], ends[0]);
		SSL_set_bio(server, ends[1], ends[1]);
		SSL_CTX_set_client_hello_cb(context, read_groups, ret);
		(void)SSL_connect(client); /* neither side can succeed */
		(void)SSL_accept(server);
		SSL_CTX_set_client_hello_cb(context, NULL, NULL);
		ERR_clear_error();
	}
	SSL_free(client);
	SSL_free(server);
	return ok;
}

static bool set_groups(SSL_CTX *context, char *list)
{
	char shares[LIST_MAX + 4];

	/* As in OpenSSL 3.5's default, a second key share spares older servers a round trip. */
	if (strncmp(list, HYBRID ":", sizeof HYBRID) == 0) {
		(void)snprintf(shares, sizeof shares, "*" HYBRID "/*%s", list + sizeof HYBRID);
		if (SSL_CTX_set1_groups_list(context, shares) == 1) {
			return true;
		}
		ERR_clear_error();
	}
	return SSL_CTX_set1_groups_list(context, list) == 1;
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
				SSL_CTX_get_security_callback(context)(NULL, context,
					SSL_SECOP_CIPHER_SUPPORTED,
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
	ret[0] = '\0';
	for (unsigned i = 0; i < CN_ARRAY_LEN(suites); i++) {
		if (set >> i & 1) {
			append(ret, suites[i]);
		}
	}
	return ret;
}

bool cn_tls_policy_apply(SSL_CTX *context)
{
	char list[LIST_MAX];

	if (SSL_CTX_set_ciphersuites(context, list_of(suites_of(context), list)) != 1 ||
		!list_groups(context, list)) {
		return false;
	}
	/* Other libraries put AES-256 first, also beside a pre-shared key for SHA-256. */
	(void)SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
	/* OpenSSL takes no empty list of groups, but one of suites. */
	return list[0] != '\0' ? set_groups(context, list)
			       : SSL_CTX_set_ciphersuites(context, "") == 1;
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
