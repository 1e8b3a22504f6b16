/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the peer's certificate beyond its chain; see tls_peer.h. */
#include "ipc-shm/lib/coronet/service/tls_peer.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <string.h>

bool cn_tls_peer_expect(SSL *ssl, const char *host)
{
	X509_VERIFY_PARAM *param = SSL_get0_param(ssl);
	size_t len = strcspn(host, "%"); /* an IPv6 address may have a zone */
	struct in6_addr address;
	char name[256];

	len -= len != 0 && host[len - 1] == '.';
	/* To OpenSSL an empty name means any host, and a leading dot any subdomain. */
	if (len == 0 || len >= sizeof name || host[0] == '.') {
		return false;
	}
	memcpy(name, host, len);
	name[len] = '\0';
	if (inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1) {
		return X509_VERIFY_PARAM_set1_ip_asc(param, name) == 1;
	}
	/* A common name is a client's identity, and names no host. */
	X509_VERIFY_PARAM_set_hostflags(
		param, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	return X509_VERIFY_PARAM_set1_host(param, name, len) == 1 &&
	       SSL_set_tlsext_host_name(ssl, name) == 1;
}

static void read_name(const X509 *certificate, struct cn_tls_peer *ret)
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
	unsigned char *utf8 = NULL;
	const int len =
		at >= 0 ? ASN1_STRING_to_UTF8(
				  &utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)))
			: 0;

	if (len > 0) {
		ret->name_len = (size_t)len;
		memcpy(ret->name, utf8, CN_MIN(ret->name_len, sizeof ret->name));
	}
	OPENSSL_free(utf8);
	if (at < 0 || len < 0) {
		ret->name_fault = at < 0 ? "is missing" : "is no text";
	} else if (X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) {
		ret->name_fault = "is not the only one";
	} else {
		ret->name_fault = cn_identity_fault(ret->name, ret->name_len);
	}
}

/** Also by its common name, which Java's clients take for a host if there is no other. */
static bool is_valid_for(X509 *certificate, const GENERAL_NAME *name)
{
	if (name->type == GEN_IPADD) {
		return X509_check_ip(certificate, ASN1_STRING_get0_data(name->d.iPAddress),
			       (size_t)ASN1_STRING_length(name->d.iPAddress), 0) == 1;
	}
	return name->type == GEN_DNS &&
	       X509_check_host(certificate, (const char *)ASN1_STRING_get0_data(name->d.dNSName),
		       (size_t)ASN1_STRING_length(name->d.dNSName), 0, NULL) == 1;
}

/** @param name a host name or an IP address */
static void print_host(const GENERAL_NAME *name, char *ret, size_t cap)
{
	const ASN1_STRING *host = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
	const int len = ASN1_STRING_length(host);

	if (name->type == GEN_DNS) {
		(void)snprintf(ret, cap, "%.*s", len, ASN1_STRING_get0_data(host));
	} else if ((len != 4 && len != 16) ||
		   inet_ntop(len == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(host), ret,
			   (socklen_t)cap) == NULL) {
		(void)snprintf(ret, cap, "an address");
	}
}

/** A gateway on a replica's host may have been given a server's certificate for that host. */
static void find_replica_host(X509 *client, const X509 *replica, struct cn_tls_peer *ret)
{
	GENERAL_NAMES *hosts = X509_check_purpose(client, X509_PURPOSE_SSL_SERVER, 0) == 1
				       ? X509_get_ext_d2i(replica, NID_subject_alt_name, NULL, NULL)
				       : NULL;

	for (int i = 0; i < sk_GENERAL_NAME_num(hosts) && ret->replica_host[0] == '\0'; i++) {
		if (is_valid_for(client, sk_GENERAL_NAME_value(hosts, i))) {
			print_host(sk_GENERAL_NAME_value(hosts, i), ret->replica_host,
				sizeof ret->replica_host);
		}
	}
	GENERAL_NAMES_free(hosts);
}

static time_t expiry_of(const X509 *certificate)
{
	struct tm tm;

	return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &tm) == 1 ? timegm(&tm) : 0;
}

int cn_tls_peer_verify(SSL *ssl, X509_STORE_CTX *chain, struct cn_tls_peer *ret)
{
	X509 *certificate = X509_STORE_CTX_get0_cert(chain);
	const int rc = X509_verify_cert(chain);

	*ret = (struct cn_tls_peer){.has_certificate = true,
		.verify_error = rc > 0 ? X509_V_OK : X509_STORE_CTX_get_error(chain)};
	if (SSL_is_server(ssl)) {
		read_name(certificate, ret);
	}
	if (SSL_is_server(ssl) && rc > 0) {
		/* `openssl req -x509` makes a CA unless it is told otherwise. */
		ret->is_ca = X509_check_ca(certificate) != 0;
		ret->expires_at = expiry_of(certificate);
		find_replica_host(certificate, SSL_get_certificate(ssl), ret);
	}
	return rc;
}

/** A CA is its name and its key, so one that is only renewed has not gone. */
static bool is_same_ca(const X509 *a, const X509 *b)
{
	/* Comparing keys is slow, and mostly the certificates are equal. */
	return X509_cmp(a, b) == 0 ||
	       (X509_subject_name_cmp(a, b) == 0 &&
		       X509_PUBKEY_eq(X509_get_X509_PUBKEY(a), X509_get_X509_PUBKEY(b)) == 1);
}

static bool trusts(const SSL_CTX *context, const X509 *ca)
{
	STACK_OF(X509_OBJECT) *all = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));

	for (int i = 0; i < sk_X509_OBJECT_num(all); i++) {
		const X509 *trusted = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, i));

		if (trusted != NULL && is_same_ca(trusted, ca)) {
			return true;
		}
	}
	return false;
}

bool cn_tls_peer_has_lost_ca(const SSL *ssl, const SSL_CTX *present)
{
	const SSL_CTX *earlier = SSL_get_SSL_CTX(ssl);
	STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);

	for (int i = 0; earlier != present && i < sk_X509_num(chain); i++) {
		if (trusts(earlier, sk_X509_value(chain, i)) &&
			!trusts(present, sk_X509_value(chain, i))) {
			return true;
		}
	}
	return false;
}

/** @return a predicate with a remedy for the usual errors; else NULL */
static const char *usual_fault(int verify_error, bool is_client)
{
	switch (verify_error) {
	case X509_V_ERR_CERT_HAS_EXPIRED:
		return "has expired, or its CA has; renew it";
	case X509_V_ERR_CERT_NOT_YET_VALID:
		return "is not valid yet; check the clocks";
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		return "is from no CA in `ca_file`, or comes without its intermediate";
	case X509_V_ERR_INVALID_PURPOSE:
		return is_client ? "is not for clients; it needs the extended key usage clientAuth"
				 : "is not for servers; it needs the extended key usage serverAuth";
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		return "is not for this host; its subjectAltName must have the host as `addresses` "
		       "does";
	case X509_V_ERR_EE_KEY_TOO_SMALL:
	case X509_V_ERR_CA_KEY_TOO_SMALL:
	case X509_V_ERR_CA_MD_TOO_WEAK:
		return "has a key or a signature that is too weak, or its CA has";
	default:
		return NULL;
	}
}

const char *cn_tls_peer_fault(const struct cn_tls_peer *peer, bool is_client, char *ret, size_t cap)
{
	const char *usual = usual_fault(peer->verify_error, is_client);

	(void)snprintf(ret, cap, usual != NULL ? "%s" : "is refused (%s)",
		usual != NULL ? usual : X509_verify_cert_error_string(peer->verify_error));
	return ret;
}

const char *cn_tls_peer_objection(int alert)
{
	switch (alert) {
	case SSL_AD_CERTIFICATE_EXPIRED:
		return "has expired, or its CA has; renew it";
	case SSL_AD_UNKNOWN_CA:
	case SSL_AD_DECRYPT_ERROR:
		return "is from no CA in that side's `ca_file`, or comes without its intermediate";
	case SSL_AD_UNSUPPORTED_CERTIFICATE:
		return "lacks the extended key usage: clientAuth for a client, serverAuth for a "
		       "replica";
	case SSL_AD_BAD_CERTIFICATE:
	case SSL_AD_CERTIFICATE_UNKNOWN:
	case SSL_AD_CERTIFICATE_REVOKED:
		return "may be for another host, not valid yet, or too weak; that side says more";
	default:
		return NULL;
	}
}
