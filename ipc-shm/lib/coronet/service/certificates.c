/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns PEM files into a context of OpenSSL; see certificates.h. No message quotes a file. */
#include "ipc-shm/lib/coronet/service/certificates.h"

#include "ipc-shm/lib/coronet/service/fork_guard.h"
#include "ipc-shm/lib/coronet/service/tls.h"
#include "ipc-shm/lib/coronet/service/typed_text.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/stat.h>

/** A replica parses its CA file within one poll: 0.15 s for so many, but 7 s for 7,000. */
#define AUTHORITIES_MAX 500

enum file { CERT, PRIVATE_KEY, CA, N_FILES };

static const char *const file_names[N_FILES] = {"certificate file", "private key file", "CA file"};

struct reading {
	struct cn_watched_files *files;
	struct cn_file_text texts[N_FILES];
	STACK_OF(X509) * chain, *authorities;
	EVP_PKEY *key;
	struct cn_certificates result; /**< without its `files` */
};

static bool blame(struct reading *r, enum file file, const char *predicate)
{
	return cn_watched_files_blame(r->files, file, file_names[file], predicate);
}

static bool blame_with_reason(struct reading *r, enum file file)
{
	const char *reason = ERR_reason_error_string(ERR_peek_last_error());
	char predicate[128];

	(void)snprintf(predicate, sizeof predicate, "is refused by this host's OpenSSL (%s)",
		reason != NULL ? reason : "no reason");
	return blame(r, file, predicate);
}

/** Keeps OpenSSL from asking at the terminal. */
static int no_password(char *buf, int cap, int is_writing, void *env)
{
	(void)is_writing;
	(void)env;
	memset(buf, 0, (size_t)cap);
	return -1;
}

static int count(const struct cn_file_text *file, const char *words)
{
	const char *end = file->text + file->len;
	int n = 0;

	for (const char *at = file->text;
		(at = memmem(at, (size_t)(end - at), words, strlen(words))) != NULL; at++) {
		n++;
	}
	return n;
}

static bool blame_format(struct reading *r, enum file file, const char *otherwise)
{
	const struct cn_file_text *t = &r->texts[file];

	return blame(r, file,
		strlen(t->text) != t->len ? "is not PEM text; convert DER, PKCS #12 or UTF-16"
					  : otherwise);
}

/** OpenSSL passes over a block whose first line is damaged, so the blocks are counted too. */
static bool read_certificates(struct reading *r, enum file file, STACK_OF(X509) * *ret)
{
	const struct cn_file_text *t = &r->texts[file];
	const int n = CN_MAX(count(t, "BEGIN CERTIFICATE-") + count(t, "BEGIN TRUSTED CERTIFICATE"),
		count(t, "END CERTIFICATE-"));
	const int max = file == CA ? AUTHORITIES_MAX : CN_CHAIN_MAX;
	char predicate[80];
	X509 *next;
	BIO *bio;

	if (n > max) {
		(void)snprintf(predicate, sizeof predicate,
			"has more than %d certificates; keep only those that are needed", max);
		return blame(r, file, predicate);
	}
	bio = BIO_new_mem_buf(t->text, (int)t->len);
	*ret = sk_X509_new_null();
	while (bio != NULL &&
		(next = PEM_read_bio_X509_AUX(bio, NULL, no_password, NULL)) != NULL) {
		if (sk_X509_push(*ret, next) <= 0) {
			X509_free(next);
		}
	}
	BIO_free(bio);
	ERR_clear_error();
	if (n == 0 || sk_X509_num(*ret) < n) {
		return blame_format(r, file,
			n == 0 ? "has no block \"BEGIN CERTIFICATE\""
			       : "has a certificate that is cut short, indented or damaged");
	}
	return true;
}

static bool read_private_key(struct reading *r)
{
	const struct cn_file_text *t = &r->texts[PRIVATE_KEY];
	BIO *bio = BIO_new_mem_buf(t->text, (int)t->len);

	r->key = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, no_password, NULL) : NULL;
	BIO_free(bio);
	if (r->key == NULL) {
		return blame_format(r, PRIVATE_KEY,
			count(t, "ENCRYPTED") != 0 ? "has a password; remove it with `openssl pkey`"
			: count(t, "PRIVATE KEY") != 0
				? "has a key that is cut short, indented or damaged"
				: "has no block \"BEGIN PRIVATE KEY\"");
	}
	return !(t->mode & (S_IROTH | S_IWOTH)) ||
	       blame(r, PRIVATE_KEY, "is open to all users; run chmod o-rw on it");
}

/** The key's own certificate may stand anywhere in its file. */
static bool use_chain(struct reading *r)
{
	struct cn_certificates *c = &r->result;
	X509 *own = NULL;
	bool ok;

	for (int i = 0; i < sk_X509_num(r->chain) && own == NULL; i++) {
		if (X509_check_private_key(sk_X509_value(r->chain, i), r->key) == 1) {
			own = sk_X509_delete(r->chain, i);
		}
	}
	if (own == NULL) {
		return blame(r, CERT, "does not belong to the private key; replace both");
	}
	ok = SSL_CTX_use_cert_and_key(c->context, own, r->key, r->chain, 1) == 1;
	X509_free(own);
	return ok || blame_with_reason(r, CERT);
}

static bool trust(struct reading *r)
{
	X509_STORE *store = SSL_CTX_get_cert_store(r->result.context);

	for (int i = 0; i < sk_X509_num(r->authorities); i++) {
		if (X509_STORE_add_cert(store, sk_X509_value(r->authorities, i)) != 1) {
			return blame_with_reason(r, CA);
		}
	}
	return true;
}

/** @return a predicate if no client can accept a server's certificate, whatever it trusts */
static const char *defect_of(SSL_CTX *context)
{
	if (X509_check_purpose(SSL_CTX_get0_certificate(context), X509_PURPOSE_SSL_SERVER, 0) !=
		1) {
		return "is not for servers; it needs the extended key usage serverAuth";
	}
	return cn_tls_can_sign(context)
		       ? NULL
		       : "has a key that TLS 1.3 or this host's SignatureAlgorithms do not allow";
}

static bool works(const struct cn_certificates *c)
{
	return c->defect == NULL && c->validity.lapsed.until == 0;
}

/** Worst first. A reload must not make it worse. */
enum standing { FAILS, MAY_WORK, WORKS };

static enum standing standing_of(const struct cn_certificates *c)
{
	return works(c) ? WORKS : cn_certificates_may_work(c) ? MAY_WORK : FAILS;
}

/** Writes how a certificate that has lapsed or is due stands, and the remedy. */
static const char *date(const struct cn_validity_subject *s, time_t now, char *ret, size_t cap)
{
	const bool is_early = now < s->from;
	char when[32] = "an unknown day";
	struct tm tm;

	if (gmtime_r(is_early ? &s->from : &s->until, &tm) != NULL) {
		(void)strftime(when, sizeof when, "%Y-%m-%d %H:%M UTC", &tm);
	}
	(void)snprintf(ret, cap,
		is_early         ? "is not valid yet (from %s); check the clock"
		: now < s->until ? "expires on %s; renew it"
				 : "has expired (%s); renew it",
		when);
	return ret;
}

static bool blame_failure(struct reading *r)
{
	const struct cn_validity *v = &r->result.validity;
	char predicate[160], text[80];

	if (r->result.defect != NULL) {
		return blame(r, CERT, r->result.defect);
	}
	(void)date(&v->lapsed, v->judged_at, text, sizeof text);
	(void)snprintf(predicate, sizeof predicate, "has \"%s\", which %s", v->lapsed.name, text);
	return blame(r, v->lapsed.is_in_ca_file ? CA : CERT, v->lapsed.is_own ? text : predicate);
}

static bool parse(struct reading *r, enum standing least)
{
	r->result.context = cn_tls_new_certified_context();
	if (r->result.context == NULL) {
		return blame_with_reason(r, CERT);
	}
	if (!read_certificates(r, CERT, &r->chain) || !read_private_key(r) || !use_chain(r) ||
		!read_certificates(r, CA, &r->authorities) || !trust(r)) {
		return false;
	}
	if (!cn_validity_judge(r->result.context, time(NULL), &r->result.validity)) {
		return blame_with_reason(r, CA);
	}
	r->result.defect = r->result.is_server ? defect_of(r->result.context) : NULL;
	return standing_of(&r->result) >= least || blame_failure(r);
}

static bool has_no_word(const struct cn_file_text *file)
{
	return strlen(file->text) == file->len && !cn_typed_next(&CN_TYPED_START(file->text));
}

static bool load(struct cn_certificates *c)
{
	struct reading r = {.files = &c->files, .result.is_server = c->is_server};
	enum standing least = FAILS;
	bool ok = true;

	if (c->context != NULL) {
		least = cn_certificates_check(c) ? WORKS : standing_of(c);
	}
	for (unsigned i = 0; i < N_FILES && ok; i++) {
		ok = cn_watched_files_read(&c->files, i, file_names[i], &r.texts[i]);
	}
	c->is_suspended |= ok && c->is_server && has_no_word(&r.texts[CA]);
	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	ERR_clear_error();
	ok = ok && parse(&r, least);
	SSL_CTX_free(ok ? c->context : r.result.context);
	sk_X509_pop_free(r.chain, X509_free);
	sk_X509_pop_free(r.authorities, X509_free);
	EVP_PKEY_free(r.key);
	ERR_clear_error();
	cn_fork_guard_leave(CN_GUARD_OPENSSL);
	for (unsigned i = 0; i < N_FILES; i++) {
		cn_file_text_free(&r.texts[i]);
	}
	if (ok) {
		c->context = r.result.context;
		c->is_suspended = false;
		c->defect = r.result.defect;
		c->validity = r.result.validity;
		c->files.fault[0] = '\0';
	}
	return ok;
}

cs_error_t cn_certificates_open(const char *cert_file, const char *private_key_file,
	const char *ca_file, bool is_server, struct cn_certificates *ret)
{
	*ret = (struct cn_certificates){.is_server = is_server};
	if (!cn_watched_files_open(
		    (const char *[]){cert_file, private_key_file, ca_file}, N_FILES, &ret->files)) {
		return CS_ERR_NO_MEMORY;
	}
	return load(ret) ? CS_OK : CS_ERR_ACCESS;
}

void cn_certificates_reload(struct cn_certificates *c)
{
	(void)load(c); /* `fault` tells */
}

bool cn_certificates_check(struct cn_certificates *c)
{
	const time_t now = time(NULL);

	if (c->context != NULL && (now < c->validity.judged_at || now >= c->validity.changes_at)) {
		cn_fork_guard_enter(CN_GUARD_OPENSSL);
		(void)cn_validity_judge(
			c->context, now, &c->validity); /* or else at the next call */
		ERR_clear_error();
		cn_fork_guard_leave(CN_GUARD_OPENSSL);
	}
	return works(c);
}

/** A report has no room for both a subject and a path. */
static const char *setting_of(const struct cn_validity_subject *s)
{
	return s->is_in_ca_file ? "`ca_file`" : "`cert_file`";
}

void cn_certificates_explain_failure(const struct cn_certificates *c, char *ret, size_t cap)
{
	const struct cn_validity *v = &c->validity;
	char text[80];

	if (works(c)) {
		ret[0] = '\0';
	} else if (c->defect != NULL) {
		(void)snprintf(ret, cap, "Clients refuse the certificate in `cert_file`, which %s.",
			c->defect);
	} else {
		(void)snprintf(ret, cap, "%s: \"%s\" in %s %s.",
			v->trusts_nobody    ? "No CA for clients is valid"
			: v->may_be_ignored ? "Clients may refuse this replica's certificate"
					    : "Clients refuse this replica's certificate",
			v->lapsed.name, setting_of(&v->lapsed),
			date(&v->lapsed, v->judged_at, text, sizeof text));
	}
}

void cn_certificates_explain_expiry(const struct cn_certificates *c, char *ret, size_t cap)
{
	const struct cn_validity_subject *s = &c->validity.expiring;
	char text[80];

	ret[0] = '\0';
	if (s->until != 0) {
		(void)snprintf(ret, cap, "The certificate \"%s\" in %s %s%s.", s->name,
			setting_of(s),
			date(s, CN_MAX(c->validity.judged_at, s->from), text, sizeof text),
			s->is_in_ca_file ? ", or remove it if nobody needs it" : "");
	}
}

void cn_certificates_close(struct cn_certificates *c)
{
	if (c->context != NULL) {
		cn_fork_guard_enter(CN_GUARD_OPENSSL);
		SSL_CTX_free(c->context);
		cn_fork_guard_leave(CN_GUARD_OPENSSL);
	}
	cn_watched_files_close(&c->files);
	c->context = NULL;
}
