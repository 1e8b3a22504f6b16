/* SPDX-License-Identifier: BSD-3-Clause */
/* OpenSSL on a non-blocking socket; see tls.h. */
#include "ipc-shm/lib/coronet/service/tls.h"

#include "rings/base/descriptor.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <string.h>

/** So much is received at a time, which bounds one connection's share of a poll [bytes]. */
#define RECEIVE_MAX ((size_t)64 << 10)
#define RECORD_MAX  16384

static pthread_once_t once = PTHREAD_ONCE_INIT;
/** Shared by the process's connections, and never freed; NULL if OpenSSL refuses the settings. */
static SSL_CTX *context;
static BIO_METHOD *socket_method;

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

static unsigned offer_key(SSL *ssl, const char *hint, char *identity, unsigned identity_cap,
	unsigned char *secret, unsigned cap)
{
	const struct cn_tls *t = SSL_get_app_data(ssl);
	const struct cn_service_key *key = &t->keys->full.at[0];

	(void)hint;
	if (identity_cap < sizeof key->identity || cap < sizeof key->secret) {
		return 0;
	}
	memcpy(identity, key->identity, sizeof key->identity);
	memcpy(secret, key->secret, sizeof key->secret);
	return sizeof key->secret;
}

static unsigned find_key(SSL *ssl, const char *identity, unsigned char *secret, unsigned cap)
{
	struct cn_tls *t = SSL_get_app_data(ssl);
	const struct cn_service_key *key = cn_service_keys_find(&t->keys->read_only, identity);

	/* A client may offer several identities, and has to prove only one. */
	t->is_read_only |= key != NULL;
	key = key != NULL ? key : cn_service_keys_find(&t->keys->full, identity);
	if (key == NULL || cap < sizeof key->secret) {
		return 0;
	}
	memcpy(secret, key->secret, sizeof key->secret);
	return sizeof key->secret;
}

static void make_context(void)
{
	SSL_CTX *c = SSL_CTX_new(TLS_method());

	socket_method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "coronet");
	if (c == NULL || socket_method == NULL || !BIO_meth_set_read(socket_method, bio_read) ||
		!BIO_meth_set_write(socket_method, bio_write) ||
		!BIO_meth_set_ctrl(socket_method, bio_control) ||
		!SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION) ||
		!SSL_CTX_set_num_tickets(c, 0) ||
		!SSL_CTX_set_ciphersuites(c, "TLS_AES_128_GCM_SHA256") ||
		/* A stranger must not choose a key exchange that takes milliseconds. */
		(!SSL_CTX_set1_groups_list(c, (char[]){"X25519:P-256"}) &&
			!SSL_CTX_set1_groups_list(c, (char[]){"P-256"}))) {
		SSL_CTX_free(c);
		return;
	}
	SSL_CTX_set_psk_client_callback(c, offer_key);
	SSL_CTX_set_psk_server_callback(c, find_key);
	(void)SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
	(void)SSL_CTX_set_read_ahead(c, 1);
	(void)SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE |
					  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					  SSL_MODE_RELEASE_BUFFERS);
	context = c;
}

/* The connection. */

void cn_tls_open(struct cn_tls *t, int fd, const struct cn_tls_keys *keys, bool is_server)
{
	BIO *bio;

	*t = (struct cn_tls){.fd = fd, .keys = keys, .error = CS_OK};
	if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0) {
		fail(t, CS_ERR_TRY_AGAIN, errno);
	}
	if (t->error != CS_OK || keys->full.n == 0) {
		return;
	}
	(void)pthread_once(&once, make_context);
	t->ssl = context != NULL ? SSL_new(context) : NULL;
	bio = t->ssl != NULL && SSL_set_app_data(t->ssl, t) ? BIO_new(socket_method) : NULL;
	if (bio == NULL) {
		fail(t, CS_ERR_TRY_AGAIN, context != NULL ? ENOMEM : EPROTONOSUPPORT);
		ERR_clear_error();
		return;
	}
	BIO_set_data(bio, t);
	SSL_set_bio(t->ssl, bio, bio);
	(is_server ? SSL_set_accept_state : SSL_set_connect_state)(t->ssl);
}

void cn_tls_close(struct cn_tls *t)
{
	SSL_free(t->ssl);
	cn_descriptor_close(&t->fd); /* the protocol notices what is lost */
	*t = (struct cn_tls){.fd = -1, .error = CS_OK};
}

/** @param rc of a call of OpenSSL, which this passes on */
static int checked(struct cn_tls *t, int rc, cs_error_t error)
{
	const int outcome = SSL_get_error(t->ssl, rc);

	if (rc <= 0 && outcome != SSL_ERROR_WANT_READ && outcome != SSL_ERROR_WANT_WRITE) {
		fail(t, error, EPROTO);
		ERR_clear_error();
	}
	return rc;
}

/** @return whether data may flow */
static bool shake_hands(struct cn_tls *t)
{
	/* An error of the program's own use of OpenSSL would count as this connection's. */
	if (t->ssl != NULL && ERR_peek_error() != 0) {
		ERR_clear_error();
	}
	if (t->error == CS_OK && t->ssl != NULL && !t->is_secure &&
		checked(t, SSL_do_handshake(t->ssl), CS_ERR_SECURITY) == 1) {
		/* A peer with a certificate completes a handshake without the key. */
		t->is_secure = SSL_session_reused(t->ssl) == 1;
		if (!t->is_secure) {
			fail(t, CS_ERR_SECURITY, EPROTO);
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
	while (n > 0 && shake_hands(t)) {
		n = t->ssl == NULL
			    ? receive_raw(t, record, RECORD_MAX)
			    : checked(t, SSL_read(t->ssl, record, RECORD_MAX), CS_ERR_TRY_AGAIN);
		cn_buffer_add(input, record, n > 0 ? (size_t)n : 0);
	}
	t->budget = 0;
}

void cn_tls_send(struct cn_tls *t, struct cn_buffer *output)
{
	int n = 1;

	while (n > 0 && shake_hands(t) && output->len != 0) {
		const int len = (int)CN_MIN(output->len, (size_t)INT_MAX);

		n = t->ssl == NULL
			    ? send_raw(t, output->data, len)
			    : checked(t, SSL_write(t->ssl, output->data, len), CS_ERR_TRY_AGAIN);
		cn_buffer_consume(output, n > 0 ? (size_t)n : 0);
	}
}

cs_error_t cn_tls_resolve(const char *address, struct addrinfo **ret, char *why, size_t why_len)
{
	const struct addrinfo hints = {
		.ai_flags = AI_PASSIVE | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
	char *host = NULL;
	char *port = NULL;
	cs_error_t err = CS_ERR_INVALID_PARAM;

	if (BIO_parse_hostserv(address, &host, &port, BIO_PARSE_PRIO_HOST) != 1 || port == NULL ||
		port[strspn(port, "0123456789")] != '\0' ||
		strtoul(port, NULL, 10) - 1 >= UINT16_MAX) {
		(void)snprintf(why, why_len,
			"\"%s\" is not HOST:PORT or [IPV6]:PORT, with a port of 1 to 65535.",
			address);
		ERR_clear_error();
	} else {
		const int rc = getaddrinfo(host, port, &hints, ret);

		err = rc == 0 ? CS_OK : CS_ERR_NAME_NOT_FOUND;
		if (rc != 0) {
			(void)snprintf(why, why_len, "%s cannot be resolved: %s.", address,
				gai_strerror(rc));
		}
	}
	OPENSSL_free(host);
	OPENSSL_free(port);
	return err;
}
