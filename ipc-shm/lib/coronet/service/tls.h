/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A non-blocking TCP connection under TLS 1.3, with a pre-shared key or with certificates on both
 * sides; or in cleartext. OpenSSL never keeps a whole record back, so the socket's readiness says
 * all.
 */
#ifndef CN_TLS_H
#define CN_TLS_H

#include "ipc-shm/lib/coronet/service/certificates.h"
#include "ipc-shm/lib/coronet/service/key_file.h"
#include "ipc-shm/lib/coronet/service/tls_peer.h"
#include "ipc-shm/replication/sessions/buffer.h"

#include <corosync/corotypes.h>
#include <netdb.h>

/**
 * One side's keys and certificates; only a server may have both. Without any, the connection is in
 * cleartext. A handshake copies what it uses, so the owner may replace them between any two calls.
 */
struct cn_tls_keys {
	struct cn_service_keys full, read_only;
	struct cn_certificates certificates;
};

/** What a client with pre-shared keys offers in one handshake. All zero: its first choice. */
struct cn_tls_offer {
	unsigned key;
	bool is_fallback; /**< as for cn_tls_policy_choose_hash() */
};

/** It must stay in place while it is open. */
struct cn_tls {
	int fd; /**< -1: closed */
	struct ssl_st *ssl;
	const struct cn_tls_keys *keys;
	struct cn_tls_offer offer;
	bool has_fallback;  /**< the host allows another hash than that of `offer` */
	pid_t pid;          /**< of the owner; a child of fork() must not end the stream */
	uint32_t n_records; /**< sent under the present traffic key */
	bool has_shut_down;
	bool is_secure;       /**< the handshake is complete */
	bool is_read_only;    /**< the client has shown such a key */
	bool has_offered_key; /**< the client has, whether or not the server knows that key */
	char key_identity[CN_SERVICE_KEY_IDENTITY]; /**< of the last key that OpenSSL has got */
	bool has_data;   /**< has arrived, so the peer has accepted the handshake */
	bool is_blocked; /**< the socket had no room: wait until it is writable */
	bool has_sent;
	bool has_heard; /**< the peer's host has answered; the owner clears it */
	size_t budget;  /**< that the present call may still take from the socket [bytes] */
	/** CS_OK; CS_ERR_SECURITY: the handshake was refused; CS_ERR_TRY_AGAIN: any other end. */
	cs_error_t error;
	int cause;          /**< the errno of that end, or 0 */
	const char *reason; /**< OpenSSL's words for that end, or NULL */
	int code;           /**< OpenSSL's SSL_R_* for it, or 0 */
	int alert;          /**< by which the peer has ended it, or 0 */
	struct cn_tls_peer peer;
};

/**
 * Takes over a socket, which may still be connecting; -1 stands for errno.
 *
 * @param host  that a client has dialled; NULL for a server
 * @param offer of a client with keys
 * @role owner
 */
void cn_tls_open(struct cn_tls *t, int fd, const struct cn_tls_keys *keys, const char *host,
	struct cn_tls_offer offer);

/** @return whether a client's handshake was refused, and another offer may pass. @role owner */
CN_MUST_CHECK bool cn_tls_next_offer(const struct cn_tls *t, struct cn_tls_offer *ret);

/**
 * Compares the key or the CA that the handshake has rested on with `keys` as they are now. It does
 * no cryptography, so it can be asked of thousands of connections at once.
 *
 * @return whether that has gone, and the owner has to close the connection
 * @role owner
 */
CN_MUST_CHECK bool cn_tls_has_lost_trust(const struct cn_tls *t);

/** @return whether a server has found no common suite or group. @role owner */
bool cn_tls_shares_no_algorithm(const struct cn_tls *t);

/**
 * Within CN_GUARD_OPENSSL: makes a context that demands the peer's certificate.
 *
 * @return NULL, with OpenSSL's error
 * @role any
 */
struct ssl_ctx_st *cn_tls_new_certified_context(void);

/**
 * Within CN_GUARD_OPENSSL: tries a server's certificate in a handshake in memory.
 *
 * @return false if OpenSSL finds no signature algorithm for its key
 * @role any
 */
CN_MUST_CHECK bool cn_tls_can_sign(struct ssl_ctx_st *certified);

/**
 * Tells the peer that all is sent; receiving goes on. If that sets `is_blocked`, call it again.
 *
 * @role owner
 */
void cn_tls_shut_down(struct cn_tls *t);

/** Closes it, if it is open, behind TLS's close_notify if the socket takes that. @role owner */
void cn_tls_close(struct cn_tls *t);

/** Moves the handshake on, and appends up to about 64 KiB that have arrived. @role owner */
void cn_tls_receive(struct cn_tls *t, struct cn_buffer *input);

/** Sends and consumes what the socket takes. A failure shows when it next receives. @role owner */
void cn_tls_send(struct cn_tls *t, struct cn_buffer *output);

/**
 * Tries a handshake in memory, since the host's openssl.cnf can forbid what the protocol needs.
 *
 * @return false, with a clause in why[why_len] that begins in lower case
 * @role any
 */
CN_MUST_CHECK bool cn_tls_is_allowed(char *why, size_t why_len);

/**
 * Resolves "HOST:PORT" or "[IPV6]:PORT"; ":PORT" gives the wildcard addresses.
 *
 * @param ret for freeaddrinfo()
 * @return CS_OK; CS_ERR_INVALID_PARAM or CS_ERR_NAME_NOT_FOUND, with a sentence in why[why_len]
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_tls_resolve(
	const char *address, struct addrinfo **ret, char *why, size_t why_len);

#endif
