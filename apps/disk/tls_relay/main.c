/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Serves one NBD client of the agent disk-export, on standard input: it requires TLS with a key in
 * $PSK_FILE, and then relays bytes to $DISK_SOCKET. With an argument it only checks that file.
 *
 * A second nbdkit could do the TLS, but it would answer with errors while the disk's service
 * restarts, which a client passes on to its file system. A relay hangs up, and the client retries.
 */
#include "apps/disk/tls_relay/pipeline.h"
#include "apps/disk/tls_relay/psk_file.h"
#include "apps/disk/tls_relay/starttls.h"

#include <netdb.h>
#include <openssl/err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

/** A stranger keeps a process for at most so long [s]. */
#define HANDSHAKE_TIMEOUT_S 30
/** GnuTLS uses such keys with SHA-256. ChaCha20 is first, since it never needs a key update. */
#define CIPHER_SUITES "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256"

static const char *psk_file;
static char peer[NI_MAXHOST] = "an unknown address";
/** What the client has named. The handshake proves that it has the key. */
static char user[PSK_MAX_IDENTITY_LEN + 1];
static struct cn_psk key;
/** Why the client's key was not found; or NULL. */
static const char *key_problem;

static void name_peer(void)
{
	struct sockaddr_storage address;
	socklen_t len = sizeof address;

	if (getpeername(STDIN_FILENO, (struct sockaddr *)&address, &len) == 0) {
		(void)getnameinfo(/* or else it stays unknown */
			(struct sockaddr *)&address, len, peer, sizeof peer, NULL, 0,
			NI_NUMERICHOST);
	}
}

static unsigned find_key(SSL *ssl, const char *identity, unsigned char *ret, unsigned cap)
{
	(void)ssl;
	(void)snprintf(user, sizeof user, "%s", identity != NULL ? identity : "");
	key_problem = cn_psk_file_find(psk_file, user, &key);
	if (key_problem != NULL || key.len == 0 || key.len > cap) {
		key_problem = key_problem != NULL ? key_problem : "psk_file does not have its user";
		return 0;
	}
	memcpy(ret, key.bytes, key.len);
	return (unsigned)key.len;
}

/** A file that is empty or malformed may be half written, so it ends no connection. */
static bool is_key_listed(void)
{
	struct cn_psk listed;

	if (cn_psk_file_find(psk_file, user, &listed) != NULL ||
		(listed.len == key.len && memcmp(listed.bytes, key.bytes, key.len) == 0)) {
		return true;
	}
	syslog(LOG_NOTICE, "The client at %s is disconnected: its key has left %s", peer, psk_file);
	return false;
}

/** It has no certificate, so only a pre-shared key completes a handshake. @return or NULL */
static SSL *new_server(void)
{
	SSL_CTX *context = SSL_CTX_new(TLS_server_method());
	SSL *ssl = NULL;

	if (context != NULL && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) &&
		SSL_CTX_set_ciphersuites(context, CIPHER_SUITES) &&
		SSL_CTX_set_num_tickets(context, 0)) {
		(void)SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
		SSL_CTX_set_psk_server_callback(context, find_key);
		ssl = SSL_new(context);
	}
	SSL_CTX_free(context);
	return ssl;
}

static bool accept_tls(SSL *ssl)
{
	const char *reason;

	if (ssl != NULL && SSL_set_fd(ssl, STDIN_FILENO) && SSL_accept(ssl) == 1) {
		return true;
	}
	reason = key_problem != NULL ? key_problem : ERR_reason_error_string(ERR_peek_error());
	syslog(LOG_WARNING, "The client at %s is refused: %s. It needs TLS 1.3 and a key in %s",
		peer, reason != NULL ? reason : "it has hung up", psk_file);
	return false;
}

static bool relay(SSL *ssl, const char *disk_socket, uint32_t flags)
{
	const int disk_fd = cn_starttls_connect(disk_socket, flags);

	if (disk_fd < 0) {
		syslog(LOG_WARNING, "The client at %s is refused: %s: %s. Start the disk's service",
			peer, disk_socket, strerror(-disk_fd));
		return false;
	}
	(void)alarm(0);
	cn_pipeline_run(ssl, disk_fd, is_key_listed);
	(void)close(disk_fd);
	return true;
}

static bool serve(const char *disk_socket)
{
	enum cn_starttls outcome;
	uint32_t flags = 0;
	bool is_served;
	SSL *ssl;

	openlog("disk-export", LOG_PID, LOG_DAEMON);
	(void)signal(SIGPIPE, SIG_IGN);
	(void)alarm(HANDSHAKE_TIMEOUT_S);
	name_peer();
	outcome = cn_starttls_accept(STDIN_FILENO, &flags);
	if (outcome == CN_STARTTLS_CLEARTEXT) {
		syslog(LOG_WARNING,
			"The client at %s is refused: it does not use TLS. Give it a key in %s, or "
			"set cleartext=true in place of psk_file",
			peer, psk_file);
	}
	if (outcome != CN_STARTTLS_BEGIN) {
		return outcome == CN_STARTTLS_GONE;
	}
	ssl = new_server();
	is_served = accept_tls(ssl) && relay(ssl, disk_socket, flags);
	SSL_free(ssl);
	return is_served;
}

int main(int argc, char **argv)
{
	const char *disk_socket = getenv("DISK_SOCKET");
	const char *problem = "only the agent disk-export runs this program";

	psk_file = getenv("PSK_FILE");
	if (argc == 2) {
		problem = cn_psk_file_find(argv[1], "", &key);
	} else if (psk_file != NULL && disk_socket != NULL) {
		return serve(disk_socket) ? EXIT_SUCCESS : EXIT_FAILURE;
	}
	if (problem != NULL) {
		(void)fprintf(stderr, "%s\n", problem);
	}
	return problem == NULL ? EXIT_SUCCESS : EXIT_FAILURE;
}
