/* SPDX-License-Identifier: BSD-3-Clause */
/* OpenSSL on a non-blocking socket; see tls.h. */
#include "ipc-shm/lib/coronet/service/tls.h"

#include "ipc-shm/lib/coronet/service/address.h"
#include "ipc-shm/lib/coronet/service/fork_guard.h"
#include "ipc-shm/lib/coronet/service/tls_policy.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

/** So much is received at a time, which bounds one connection's share of a poll [bytes]. */
#define RECEIVE_MAX ((size_t)64 << 10)
#define RECORD_MAX  16384
/**
 * Records under one traffic key. RFC 8446, 5.5 allows 2^24.5, but an update costs only as much as a
 * few records, and a path that runs often is known to work.
 */
#define KEY_RECORDS     4096u
#define KEY_RECORDS_MAX (1u << 24)
/** OpenSSL parses all of a stranger's chain, in up to 20 ms for so much [bytes]. */
#define CLIENT_CHAIN_MAX (32 << 10)

static pthread_once_t once = PTHREAD_ONCE_INIT;
/** For all sides without certificates, and never freed; NULL if OpenSSL refuses the settings. */
static SSL_CTX *context;
static const char *context_reason;
static BIO_METHOD *socket_method;

/** Empties this thread's queue of errors. @return the first, in words that are never freed */
static const char *take_reason(void)
{
	const char *reason = ERR_reason_error_string(ERR_peek_error());

	ERR_clear_error();
	return reason != NULL ? reason : "no reason";
}

/* The socket. */

static void fail(struct cn_tls *t, cs_error_t error, int cause)
{
	if (t->error == CS_OK) {
		t->error = error;
		t->cause = t->cause != 0 ? t->cause : cause;
	}
}

/** A short read ends the call, which saves the system call that would find nothing. */
static int receive_raw(struct cn_tls *t, void *buf, int cap)
{
	ssize_t n;

	if (t->budget == 0) {
		return -1;
	}
	n = recv(t->fd, buf, (size_t)cap, 0);
	t->budget = n == cap ? t->budget - CN_MIN(t->budget, (size_t)n) : 0;
	t->has_heard |= n > 0;
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
		fail(t, CS_ERR_TRY_AGAIN, n == 0 ? 0 : errno);
	}
	return n > 0 ? (int)n : -1;
}

/** A failure ends nothing yet: the peer's reason for hanging up may still be unread. */
static int send_raw(struct cn_tls *t, const void *data, int len)
{
	const ssize_t n = send(t->fd, data, (size_t)len, MSG_NOSIGNAL);

	t->is_blocked = n < 0;
	t->has_heard |= n > 0 && !t->has_sent;
	t->has_sent |= n > 0;
	if (n < 0 && errno != EAGAIN && errno != EINTR && t->cause == 0) {
		t->cause = errno;
	}
	return (int)n;
}

/* OpenSSL's own socket would raise SIGPIPE. */

static int bio_read(BIO *bio, char *buf, int cap)
{
	BIO_clear_retry_flags(bio);
	BIO_set_retry_read(bio);
	return receive_raw(BIO_get_data(bio), buf, cap);
}

static int bio_write(BIO *bio, const char *data, int len)
{
	BIO_clear_retry_flags(bio);
	BIO_set_retry_write(bio);
	return send_raw(BIO_get_data(bio), data, len);
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH;
}

/* Keys. */

/** @return a key as OpenSSL takes it, for the hash of this suite; or NULL */
static SSL_SESSION *new_session(const struct cn_service_key *key, const SSL_CIPHER *suite)
{
	SSL_SESSION *session = suite != NULL ? SSL_SESSION_new() : NULL;

	if (session == NULL ||
		!SSL_SESSION_set1_master_key(session, key->secret, sizeof key->secret) ||
		!SSL_SESSION_set_cipher(session, suite) ||
		!SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION)) {
		SSL_SESSION_free(session);
		return NULL;
	}
	return session;
}

static int offer_key(SSL *ssl, const EVP_MD *hash, const unsigned char **ret_identity,
	size_t *ret_len, SSL_SESSION **ret)
{
	struct cn_tls *t = SSL_get_app_data(ssl);
	const struct cn_service_keys *keys = &t->keys->full;
	const struct cn_service_key *key = &keys->at[t->offer.key < keys->n ? t->offer.key : 0];

	(void)hash; /* all suites of an offer have the same, and those of TLS 1.3 come first */
	*ret = new_session(key, sk_SSL_CIPHER_value(SSL_get_ciphers(ssl), 0));
	memcpy(t->key_identity, key->identity, sizeof t->key_identity);
	*ret_identity = (const unsigned char *)key->identity;
	*ret_len = strlen(key->identity);
	return *ret != NULL;
}

static int find_key(SSL *ssl, const unsigned char *offered, size_t len, SSL_SESSION **ret)
{
	struct cn_tls *t = SSL_get_app_data(ssl);
	const struct cn_service_key *key;
	char identity[sizeof key->identity] = "";

	if (len < sizeof identity) {
		memcpy(identity, offered, len);
	}
	key = cn_service_keys_find(&t->keys->read_only, identity);
	t->has_offered_key = true;
	/* A client may offer several identities, and has to prove only one. */
	t->is_read_only |= key != NULL;
	key = key != NULL ? key : cn_service_keys_find(&t->keys->full, identity);
	*ret = key != NULL ? new_session(key, SSL_get_pending_cipher(ssl)) : NULL;
	if (*ret != NULL) {
		/* OpenSSL asks for no further identity once it has a key that it can use. */
		memcpy(t->key_identity, identity, sizeof t->key_identity);
	}
	return key == NULL || *ret != NULL;
}

static int verify_peer(X509_STORE_CTX *chain, void *env)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct cn_tls *t = SSL_get_app_data(ssl);

	(void)env;
	if (t->keys->certificates.is_suspended) {
		t->peer = (struct cn_tls_peer){.has_certificate = true,
			.verify_error = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY};
		X509_STORE_CTX_set_error(chain, t->peer.verify_error);
		return 0;
	}
	return cn_tls_peer_verify(ssl, chain, &t->peer);
}

/* Contexts. */

static SSL_CTX *new_context(void)
{
	SSL_CTX *c = SSL_CTX_new(TLS_method());

	if (c == NULL || !SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION) ||
		!SSL_CTX_set_num_tickets(c, 0) || !cn_tls_policy_apply(c)) {
		SSL_CTX_free(c);
		return NULL;
	}
	SSL_CTX_set_psk_find_session_callback(c, find_key);
	(void)SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
	(void)SSL_CTX_set_read_ahead(c, 1);
	(void)SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE |
					  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					  SSL_MODE_RELEASE_BUFFERS);
	return c;
}

SSL_CTX *cn_tls_new_certified_context(void)
{
	SSL_CTX *c = new_context();

	/* A server that verifies takes a pre-shared key only if it has a session id context. */
	if (c == NULL || !SSL_CTX_set_session_id_context(c, (const unsigned char *)"coronet", 7) ||
		/* Any certificate in the CA file is a root of trust, also an intermediate. */
		!X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(c), X509_V_FLAG_PARTIAL_CHAIN)) {
		SSL_CTX_free(c);
		return NULL;
	}
	SSL_CTX_set_verify(c, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_CTX_set_verify_depth(c, CN_CHAIN_MAX - 2);
	SSL_CTX_set_cert_verify_callback(c, verify_peer, NULL);
	(void)SSL_CTX_set_mode(c, SSL_MODE_NO_AUTO_CHAIN);
	return c;
}

static void make_context(void)
{
	ERR_clear_error();
	socket_method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "coronet");
	if (socket_method != NULL && BIO_meth_set_read(socket_method, bio_read) &&
		BIO_meth_set_write(socket_method, bio_write) &&
		BIO_meth_set_ctrl(socket_method, bio_control)) {
		context = new_context();
	}
	if (context != NULL) {
		SSL_CTX_set_psk_use_session_callback(context, offer_key);
	} else {
		context_reason = take_reason();
	}
}

/** @return a side of a connection without its transport, or NULL */
static SSL *new_side(struct cn_tls *t, bool is_server)
{
	SSL_CTX *certified = t->keys->certificates.context;
	SSL *ssl;

	(void)pthread_once(&once, make_context);
	ssl = context != NULL ? SSL_new(certified != NULL ? certified : context) : NULL;
	if (ssl == NULL || !SSL_set_app_data(ssl, t) ||
		(!is_server && t->keys->full.n != 0 &&
			!cn_tls_policy_choose_hash(ssl, t->offer.is_fallback, &t->has_fallback))) {
		SSL_free(ssl);
		return NULL;
	}
	if (is_server) {
		(void)SSL_set_max_cert_list(ssl, CLIENT_CHAIN_MAX);
	}
	(is_server ? SSL_set_accept_state : SSL_set_connect_state)(ssl);
	return ssl;
}

/* The connection. */

static void enter(const struct cn_tls *t)
{
	if (t->ssl != NULL) {
		cn_fork_guard_enter(CN_GUARD_OPENSSL);
		/* An error of the program's own use of OpenSSL would count as this connection's. */
		if (ERR_peek_error() != 0) {
			ERR_clear_error();
		}
	}
}

static void leave(const struct cn_tls *t)
{
	if (t->ssl != NULL) {
		cn_fork_guard_leave(CN_GUARD_OPENSSL);
	}
}

void cn_tls_open(struct cn_tls *t, int fd, const struct cn_tls_keys *keys, const char *host,
	struct cn_tls_offer offer)
{
	const bool is_certified = keys->certificates.context != NULL;
	BIO *bio;

	*t = (struct cn_tls){.fd = fd, .keys = keys, .offer = offer, .error = CS_OK};
	if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0) {
		fail(t, CS_ERR_TRY_AGAIN, errno);
	}
	if (t->error != CS_OK || (keys->full.n == 0 && !is_certified)) {
		return;
	}
	t->pid = getpid();
	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	t->ssl = new_side(t, host == NULL);
	bio = t->ssl != NULL ? BIO_new(socket_method) : NULL;
	if (bio != NULL) {
		BIO_set_data(bio, t);
		SSL_set_bio(t->ssl, bio, bio);
	} else {
		fail(t, context != NULL ? CS_ERR_TRY_AGAIN : CS_ERR_SECURITY,
			context != NULL ? ENOMEM : EPROTONOSUPPORT);
		ERR_clear_error();
	}
	if (bio != NULL && is_certified && host != NULL && !cn_tls_peer_expect(t->ssl, host)) {
		fail(t, CS_ERR_SECURITY, EINVAL);
		t->peer.verify_error = X509_V_ERR_HOSTNAME_MISMATCH;
		ERR_clear_error();
	}
	cn_fork_guard_leave(CN_GUARD_OPENSSL);
}

bool cn_tls_next_offer(const struct cn_tls *t, struct cn_tls_offer *ret)
{
	if (t->error != CS_ERR_SECURITY) {
		return false;
	}
	if (t->offer.key + 1 < t->keys->full.n) {
		*ret = (struct cn_tls_offer){t->offer.key + 1, t->offer.is_fallback};
		return true;
	}
	/* That is the alert of a server that shares no suite. */
	if (t->has_fallback && t->alert == SSL_AD_HANDSHAKE_FAILURE) {
		*ret = (struct cn_tls_offer){.is_fallback = true};
		return true;
	}
	return false;
}

bool cn_tls_has_lost_trust(const struct cn_tls *t)
{
	const struct cn_tls_keys *keys = t->keys;
	bool has_lost;

	if (!t->is_secure) {
		return false;
	}
	if (SSL_session_reused(t->ssl) == 1) {
		/* A key that has moved to `read_key_file` must not go on writing. */
		return !cn_service_keys_keep(&keys->full, t->key_identity) &&
		       !(t->is_read_only &&
			       cn_service_keys_keep(&keys->read_only, t->key_identity));
	}
	enter(t);
	has_lost = cn_tls_peer_has_lost_ca(t->ssl, keys->certificates.context);
	ERR_clear_error();
	leave(t);
	return has_lost;
}

bool cn_tls_shares_no_algorithm(const struct cn_tls *t)
{
	return t->code == SSL_R_NO_SHARED_CIPHER || t->code == SSL_R_NO_SHARED_GROUPS ||
	       t->code == SSL_R_NO_SUITABLE_KEY_SHARE;
}

/** @param rc of a call of OpenSSL, which this passes on */
static int checked(struct cn_tls *t, int rc, cs_error_t error)
{
	const int outcome = SSL_get_error(t->ssl, rc);

	if (rc <= 0 && outcome == SSL_ERROR_ZERO_RETURN) {
		fail(t, CS_ERR_TRY_AGAIN, 0);
	} else if (rc <= 0 && outcome != SSL_ERROR_WANT_READ && outcome != SSL_ERROR_WANT_WRITE) {
		const unsigned long first = ERR_peek_error();

		t->code = ERR_GET_LIB(first) == ERR_LIB_SSL ? ERR_GET_REASON(first) : 0;
		t->alert = CN_MAX(t->code - SSL_AD_REASON_OFFSET, 0);
		/* In TLS 1.3 a client's handshake is complete before its certificate is checked. */
		fail(t,
			t->alert != 0 && t->peer.has_certificate && !t->has_data ? CS_ERR_SECURITY
										 : error,
			EPROTO);
		t->reason = take_reason();
	}
	return rc;
}

/** RFC 8446, 6.1: without close_notify, the peer must take the end for a truncation. */
static void notify_close(struct cn_tls *t)
{
	if (!t->is_secure || t->reason != NULL || t->has_shut_down || t->pid != getpid()) {
		return;
	}
	enter(t);
	t->has_shut_down = SSL_shutdown(t->ssl) >= 0;
	ERR_clear_error();
	leave(t);
}

void cn_tls_shut_down(struct cn_tls *t)
{
	t->is_blocked = false;
	notify_close(t);
	if (!t->is_blocked) {
		(void)shutdown(t->fd, SHUT_WR); /* or else the owner's timeout closes it */
	}
}

void cn_tls_close(struct cn_tls *t)
{
	if (!t->is_blocked) {
		notify_close(t);
	}
	enter(t);
	SSL_free(t->ssl);
	leave(t);
	cn_descriptor_close(&t->fd); /* the protocol notices what is lost */
	*t = (struct cn_tls){.fd = -1, .error = CS_OK};
}

/** @return whether data may flow */
static bool shake_hands(struct cn_tls *t)
{
	if (t->error == CS_OK && t->ssl != NULL && !t->is_secure &&
		checked(t, SSL_do_handshake(t->ssl), CS_ERR_SECURITY) == 1) {
		/* A side with only a key also completes a handshake with any certificate. */
		t->is_secure = SSL_session_reused(t->ssl) == 1 ||
			       (t->peer.has_certificate && t->peer.verify_error == X509_V_OK);
		if (!t->is_secure) {
			fail(t, CS_ERR_SECURITY, EPROTO);
			t->reason = "the peer has shown a certificate instead of the key";
		}
	}
	return t->error == CS_OK && (t->ssl == NULL || t->is_secure);
}

void cn_tls_receive(struct cn_tls *t, struct cn_buffer *input)
{
	uint8_t record[RECORD_MAX];
	int n = 1;

	t->budget = RECEIVE_MAX;
	/* A handshake that cannot send never gets to read. */
	if (t->ssl != NULL && !t->is_secure && t->cause != 0) {
		fail(t, CS_ERR_TRY_AGAIN, 0);
	}
	enter(t);
	while (n > 0 && shake_hands(t)) {
		n = t->ssl == NULL
			    ? receive_raw(t, record, RECORD_MAX)
			    : checked(t, SSL_read(t->ssl, record, RECORD_MAX), CS_ERR_TRY_AGAIN);
		t->has_data |= n > 0;
		cn_buffer_add(input, record, n > 0 ? (size_t)n : 0);
	}
	leave(t);
	t->budget = 0;
}

/**
 * Sends one record, and behind it a KeyUpdate if that is due. OpenSSL reads nothing until it has
 * sent a KeyUpdate, so that waits for room in the socket.
 */
static int send_record(struct cn_tls *t, const void *data, int len)
{
	const int n = checked(t, SSL_write(t->ssl, data, len), CS_ERR_TRY_AGAIN);

	if (n > 0 && ++t->n_records >= KEY_RECORDS &&
		(poll(&(struct pollfd){t->fd, POLLOUT, 0}, 1, 0) == 1 ||
			t->n_records >= KEY_RECORDS_MAX) &&
		checked(t, SSL_key_update(t->ssl, SSL_KEY_UPDATE_NOT_REQUESTED),
			CS_ERR_TRY_AGAIN) == 1) {
		t->n_records = 0;
		(void)checked(t, SSL_do_handshake(t->ssl), CS_ERR_TRY_AGAIN);
	}
	return n;
}

void cn_tls_send(struct cn_tls *t, struct cn_buffer *output)
{
	int n = 1;

	if (t->is_secure && output->len == 0) {
		return;
	}
	enter(t);
	while (n > 0 && shake_hands(t) && output->len != 0) {
		const int len = (int)CN_MIN(output->len, (size_t)INT_MAX);

		n = (t->ssl == NULL ? send_raw : send_record)(t, output->data, len);
		cn_buffer_consume(output, n > 0 ? (size_t)n : 0);
	}
	leave(t);
}

/* The host's settings. */

/**
 * @param ret_code the server's `code`
 * @return why two sides in memory cannot shake hands, or NULL
 */
static const char *try_handshake(const struct cn_tls_keys *keys, int *ret_code)
{
	struct cn_tls sides[2] = {{.keys = keys, .error = CS_OK}, {.keys = keys, .error = CS_OK}};
	BIO *ends[2] = {NULL, NULL};
	const char *reason = NULL;

	ERR_clear_error();
	sides[0].ssl = new_side(&sides[0], false);
	sides[1].ssl = new_side(&sides[1], true);
	if (sides[0].ssl == NULL || sides[1].ssl == NULL ||
		BIO_new_bio_pair(&ends[0], 0, &ends[1], 0) != 1) {
		reason = context != NULL ? take_reason() : context_reason;
	} else {
		SSL_set_bio(sides[0].ssl, ends[0], ends[0]);
		SSL_set_bio(sides[1].ssl, ends[1], ends[1]);
	}
	/* Three flights, and two more after a HelloRetryRequest. */
	for (unsigned i = 0; i < 6 && reason == NULL; i++) {
		(void)shake_hands(&sides[i % 2]);
		reason = sides[i % 2].reason;
	}
	*ret_code = sides[1].code;
	SSL_free(sides[0].ssl);
	SSL_free(sides[1].ssl);
	return reason;
}

bool cn_tls_can_sign(SSL_CTX *certified)
{
	int code;

	/* The server signs first. That it is no good client of itself does not matter. */
	(void)try_handshake(&(struct cn_tls_keys){.certificates.context = certified}, &code);
	return code != SSL_R_NO_SUITABLE_SIGNATURE_ALGORITHM &&
	       code != SSL_R_NO_SHARED_SIGNATURE_ALGORITHMS;
}

bool cn_tls_is_allowed(char *why, size_t why_len)
{
	const struct cn_tls_keys keys = {.full.n = 1, .full.at[0].identity = "trial"};
	const char *reason;
	int code;

	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	reason = try_handshake(&keys, &code);
	cn_fork_guard_leave(CN_GUARD_OPENSSL);
	if (reason != NULL) {
		(void)snprintf(why, why_len,
			"this host's OpenSSL refuses the protocol's TLS 1.3 (%s); check "
			"MaxProtocol, "
			"Ciphersuites, Groups and SECLEVEL in its openssl.cnf",
			reason);
	}
	return reason == NULL;
}

cs_error_t cn_tls_resolve(const char *address, struct addrinfo **ret, char *why, size_t why_len)
{
	struct cn_service_address parsed;
	int rc;

	if (!cn_service_address_parse(address, strlen(address), &parsed, why, why_len)) {
		return CS_ERR_INVALID_PARAM;
	}
	rc = cn_service_address_resolve(&parsed, 0, ret);
	if (rc != 0) {
		(void)snprintf(
			why, why_len, "%s cannot be resolved: %s.", address, gai_strerror(rc));
	}
	return rc == 0 ? CS_OK : CS_ERR_NAME_NOT_FOUND;
}
