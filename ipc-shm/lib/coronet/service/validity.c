/* SPDX-License-Identifier: BSD-3-Clause */
/* Walks the own chain and the trusted CAs; see validity.h. */
#include "ipc-shm/lib/coronet/service/validity.h"

#include "rings/base/bits.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#define DAY_S ((time_t)86400)
/** Renewal is due so long before an expiry. */
#define NOTICE_S (30 * DAY_S)
/**
 * For the own certificate, at most this part of its lifetime. Tools renew short-lived certificates
 * when a third is left, and only their failure is worth a warning.
 */
#define NOTICE_DIVISOR 4

static time_t seconds_of(const ASN1_TIME *time)
{
	struct tm tm;

	return ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;
}

static time_t start_of(const X509 *x)
{
	return seconds_of(X509_get0_notBefore(x));
}

static time_t end_of(const X509 *x)
{
	return seconds_of(X509_get0_notAfter(x));
}

static bool is_valid(const struct cn_validity *v, const X509 *x)
{
	return v->judged_at >= start_of(x) && v->judged_at < end_of(x);
}

static void note_change(struct cn_validity *v, time_t at)
{
	if (at > v->judged_at) {
		v->changes_at = CN_MIN(v->changes_at, at);
	}
}

static void note_changes(struct cn_validity *v, const STACK_OF(X509) * all)
{
	for (int i = 0; i < sk_X509_num(all); i++) {
		note_change(v, start_of(sk_X509_value(all, i)));
		note_change(v, end_of(sk_X509_value(all, i)));
	}
}

static struct cn_validity_subject subject_of(const X509 *x, bool is_own, bool is_in_ca_file)
{
	struct cn_validity_subject s = {.is_own = is_own,
		.is_in_ca_file = is_in_ca_file,
		.from = start_of(x),
		.until = end_of(x)};
	BIO *bio = BIO_new(BIO_s_mem());

	/* This form begins with the common name, and escapes all but printable ASCII. */
	if (bio != NULL &&
		X509_NAME_print_ex(bio, X509_get_subject_name(x), 0, XN_FLAG_RFC2253) > 0) {
		(void)BIO_read(bio, s.name, sizeof s.name - 1); /* or else it has no name */
	}
	BIO_free(bio);
	s.until = s.until != 0 ? s.until : 1; /* zero means none */
	return s;
}

static void note_expiry(struct cn_validity *v, const X509 *x, bool is_own, bool is_in_ca_file)
{
	const time_t end = end_of(x);
	const time_t due =
		end - (is_own ? CN_MIN(NOTICE_S, (end - start_of(x)) / NOTICE_DIVISOR) : NOTICE_S);

	v->valid_until = is_own ? end : CN_MIN(v->valid_until, end);
	note_change(v, due);
	if (v->judged_at >= due && (v->expiring.until == 0 || end < v->expiring.until)) {
		v->expiring = subject_of(x, is_own, is_in_ca_file);
	}
}

/** The path that works now, or the one that lasts longest, which may not be valid yet. */
enum aim { NOW, LONGEST };

static bool is_better(const struct cn_validity *v, enum aim aim, const X509 *x, const X509 *than)
{
	if (than == NULL || (aim == NOW && is_valid(v, x) != is_valid(v, than))) {
		return than == NULL || is_valid(v, x);
	}
	return end_of(x) > end_of(than);
}

/** @return the best issuer of x among `best`, which may be NULL, and these candidates */
static X509 *best_issuer(const struct cn_validity *v, enum aim aim, X509 *x,
	const STACK_OF(X509) * candidates, X509 *best)
{
	for (int i = 0; i < sk_X509_num(candidates); i++) {
		X509 *next = sk_X509_value(candidates, i);

		/* A new CA often has the name of the old one, and another key. */
		if (next != x && X509_check_issued(next, x) == X509_V_OK &&
			is_better(v, aim, next, best) &&
			X509_verify(x, X509_get0_pubkey(next)) == 1) {
			best = next;
		}
	}
	return best;
}

/** The chain ends at the first certificate of the CA file, since each of those is trusted. */
static void walk_chain(struct cn_validity *v, enum aim aim, X509 *own, const STACK_OF(X509) * sent,
	const STACK_OF(X509) * authorities)
{
	X509 *x = own;
	bool is_trusted = false;

	for (unsigned depth = 0; x != NULL && depth < CN_CHAIN_MAX; depth++) {
		X509 *trusted;

		if (aim == LONGEST) {
			note_expiry(v, x, depth == 0, is_trusted);
		} else if (!is_valid(v, x)) {
			v->lapsed = subject_of(x, depth == 0, is_trusted);
			v->may_be_ignored = depth != 0 && !is_trusted &&
					    best_issuer(v, aim, x, authorities, NULL) == NULL;
			return;
		}
		if (is_trusted || X509_self_signed(x, 1) == 1) {
			return;
		}
		trusted = best_issuer(v, aim, x, authorities, NULL);
		x = best_issuer(v, aim, x, sent, trusted);
		is_trusted = x == trusted;
	}
}

static bool has_successor(const X509 *x, const STACK_OF(X509) * authorities)
{
	const time_t end = end_of(x);

	for (int i = 0; i < sk_X509_num(authorities); i++) {
		const X509 *other = sk_X509_value(authorities, i);

		if (X509_subject_name_cmp(other, x) == 0 && end_of(other) > end) {
			return true;
		}
	}
	return false;
}

/** @param own a self-signed certificate may be its own CA, and is judged already */
static void judge_authorities(
	struct cn_validity *v, const X509 *own, const STACK_OF(X509) * authorities)
{
	const X509 *best = NULL;

	for (int i = 0; i < sk_X509_num(authorities); i++) {
		const X509 *next = sk_X509_value(authorities, i);

		best = is_better(v, NOW, next, best) ? next : best;
		if (X509_cmp(next, own) != 0 && !has_successor(next, authorities)) {
			note_expiry(v, next, false, true);
		}
	}
	if ((v->lapsed.until == 0 || v->may_be_ignored) && best != NULL && !is_valid(v, best)) {
		v->may_be_ignored = false;
		v->lapsed = subject_of(best, false, true);
		v->trusts_nobody = true;
	}
}

bool cn_validity_judge(SSL_CTX *context, time_t now, struct cn_validity *ret)
{
	STACK_OF(X509) *authorities = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
	STACK_OF(X509) *sent = NULL;
	X509 *own = SSL_CTX_get0_certificate(context);

	if (authorities == NULL) {
		return false;
	}
	(void)SSL_CTX_get0_chain_certs(context, &sent);
	*ret = (struct cn_validity){.judged_at = now, .changes_at = now + DAY_S};
	note_change(ret, start_of(own));
	note_change(ret, end_of(own));
	note_changes(ret, sent);
	note_changes(ret, authorities);
	walk_chain(ret, NOW, own, sent, authorities);
	walk_chain(ret, LONGEST, own, sent, authorities);
	judge_authorities(ret, own, authorities);
	sk_X509_pop_free(authorities, X509_free);
	return true;
}
