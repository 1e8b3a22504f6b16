/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether one side's certificates are valid at some time, and when the first of them expires: the
 * own certificate, its issuers, and the CAs that the side trusts. A certificate that has been
 * renewed may stand beside its successor, and then does not count.
 */
#ifndef CN_VALIDITY_H
#define CN_VALIDITY_H

#include <stdbool.h>
#include <time.h>

/** Certificates in a chain, with its root. Each costs the check of a signature. */
#define CN_CHAIN_MAX 10

struct ssl_ctx_st;

/** A certificate, for a message. All zero: none. */
struct cn_validity_subject {
	char name[44]; /**< the start of its subject, in printable ASCII */
	bool is_own, is_in_ca_file;
	time_t from, until;
};

struct cn_validity {
	/** It is not valid: in the own chain, which peers then refuse; or the last of the CAs. */
	struct cn_validity_subject lapsed;
	bool trusts_nobody; /**< `lapsed` is the latter */
	/** `lapsed` leads to no known CA: it may be a cross-signed root, which peers trust. */
	bool may_be_ignored;
	struct cn_validity_subject expiring; /**< the first of those whose renewal is due */
	time_t valid_until;                  /**< the earliest expiry */
	time_t judged_at, changes_at;        /**< all this holds between these times */
};

/**
 * Within CN_GUARD_OPENSSL. It verifies signatures, so keep the result until `changes_at`.
 *
 * @param context with a certificate and at least one CA
 * @return false: no memory
 * @role any
 */
bool cn_validity_judge(struct ssl_ctx_st *context, time_t now, struct cn_validity *ret);

#endif
