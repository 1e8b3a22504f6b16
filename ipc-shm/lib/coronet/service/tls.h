/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A non-blocking TCP connection under TLS 1.3 with a pre-shared key, or in cleartext. OpenSSL never
 * keeps a whole record back, so the socket's readiness says all.
 */
#ifndef CN_TLS_H
#define CN_TLS_H

#include "ipc-shm/lib/coronet/service/key_file.h"
#include "ipc-shm/replication/sessions/buffer.h"

#include <corosync/corotypes.h>
#include <netdb.h>

/** One side's keys. Without any, the connection is in cleartext. */
struct cn_tls_keys {
	struct cn_service_keys full, read_only;
};

/** It must stay in place while it is open. */
struct cn_tls {
	int fd; /**< -1: closed */
	struct ssl_st *ssl;
	const struct cn_tls_keys *keys;
	bool is_secure;    /**< the handshake is complete */
	bool is_read_only; /**< the client has shown such a key */
	bool is_blocked;   /**< the socket had no room: wait until it is writable */
	bool has_sent;
	bool has_heard; /**< the peer's host has answered; the owner clears it */
	size_t budget;  /**< that the present call may still take from the socket [bytes] */
	/** CS_OK; CS_ERR_SECURITY: the handshake was refused; CS_ERR_TRY_AGAIN: any other end. */
	cs_error_t error;
	int cause; /**< the errno of that end, or 0 */
};

/** Takes over a socket, which may still be connecting; -1 stands for errno. @role owner */
void cn_tls_open(struct cn_tls *t, int fd, const struct cn_tls_keys *keys, bool is_server);

/** Closes it, if it is open. @role owner */
void cn_tls_close(struct cn_tls *t);

/** Moves the handshake on, and appends up to about 64 KiB that have arrived. @role owner */
void cn_tls_receive(struct cn_tls *t, struct cn_buffer *input);

/** Sends and consumes what the socket takes. A failure shows when it next receives. @role owner */
void cn_tls_send(struct cn_tls *t, struct cn_buffer *output);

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
