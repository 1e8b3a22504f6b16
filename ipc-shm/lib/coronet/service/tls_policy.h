/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cipher suites and key exchange groups of a connection: those of the protocol that the host's
 * openssl.cnf allows too. All calls are within CN_GUARD_OPENSSL.
 */
#ifndef CN_TLS_POLICY_H
#define CN_TLS_POLICY_H

#include "rings/base/bits.h"

#include <stdbool.h>

struct ssl_ctx_st;
struct ssl_st;

/**
 * Narrows the host's settings in a new context, which has no callbacks yet. If nothing remains,
 * its handshakes fail.
 *
 * @return false, with OpenSSL's error
 * @role any
 */
CN_MUST_CHECK bool cn_tls_policy_apply(struct ssl_ctx_st *context);

/**
 * Leaves a client the suites of one hash. OpenSSL binds the pre-shared key of a ClientHello to one
 * hash, and the handshake fails if the server chooses a suite of another.
 *
 * @param is_fallback SHA-384, although the host allows a suite with SHA-256
 * @param ret         whether such a fallback remains to be tried
 * @return false, with OpenSSL's error
 * @role owner
 */
CN_MUST_CHECK bool cn_tls_policy_choose_hash(struct ssl_st *ssl, bool is_fallback, bool *ret);

#endif
