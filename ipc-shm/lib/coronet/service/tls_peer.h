/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Who is at the other end of a handshake with certificates. A replica is whoever has a server's
 * certificate for the host that the client has dialled. A client is its common name.
 */
#ifndef CN_TLS_PEER_H
#define CN_TLS_PEER_H

#include "ipc-shm/replication/service/identity.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <time.h>

struct ssl_ctx_st;
struct ssl_st;
struct x509_store_ctx_st;

/** What the peer's certificate says. It is true only once the handshake is complete. */
struct cn_tls_peer {
	bool has_certificate;
	int verify_error; /**< X509_V_OK, or why its chain is refused */
	/* Of a client. */
	char name[CN_SESSION_IDENTITY_MAX]; /**< the start of its common name, padded with NULs */
	size_t name_len;                    /**< of all of that [bytes] */
	const char *name_fault; /**< why that name is no identity, as a predicate; or NULL */
	bool is_ca;             /**< so its holder can issue any name, also a replica's */
	time_t expires_at;      /**< its own certificate, if that is accepted; else 0 */
	char replica_host[48];  /**< at which others would take it for this replica; or empty */
};

/** Has a client accept only a certificate for this host. @return false: it is none. @role owner */
CN_MUST_CHECK bool cn_tls_peer_expect(struct ssl_st *ssl, const char *host);

/** Verifies the chain, and describes its holder. @return as X509_verify_cert() @role owner */
int cn_tls_peer_verify(
	struct ssl_st *ssl, struct x509_store_ctx_st *chain, struct cn_tls_peer *ret);

/**
 * @param present the context that new connections get
 * @return whether it lacks a CA of the peer's chain that the handshake has trusted
 * @role owner
 */
bool cn_tls_peer_has_lost_ca(const struct ssl_st *ssl, const struct ssl_ctx_st *present);

/** Writes a predicate for `verify_error` into ret[cap]. @return ret @role any */
const char *cn_tls_peer_fault(
	const struct cn_tls_peer *peer, bool is_client, char *ret, size_t cap);

/** @return a predicate for the own certificate, if the peer's alert is about it; or NULL @role any
 */
const char *cn_tls_peer_objection(int alert);

#endif
