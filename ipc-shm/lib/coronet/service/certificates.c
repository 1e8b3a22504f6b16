/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns PEM files into a context of OpenSSL; see certificates.h. No message quotes a file. */
#include "ipc-shm/lib/coronet/service/certificates.h"

#include "ipc-shm/lib/coronet/service/fork_guard.h"
#include "ipc-shm/lib/coronet/service/tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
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

static time_t seconds_of(const ASN1_TIME *time)
{
	struct tm tm;

	return ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;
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
	c->valid_from = seconds_of(X509_get0_notBefore(own));
	c->valid_until = seconds_of(X509_get0_notAfter(own));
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

static bool parse(struct reading *r, bool must_be_valid)
{
	r->result.context = cn_tls_new_certified_context();
	if (r->result.context == NULL) {
		return blame_with_reason(r, CERT);
	}
	if (!read_certificates(r, CERT, &r->chain) || !read_private_key(r) || !use_chain(r)) {
		return false;
	}
	if (must_be_valid && cn_certificates_lapse(&r->result) != NULL) {
		return blame(r, CERT, cn_certificates_lapse(&r->result));
	}
	return read_certificates(r, CA, &r->authorities) && trust(r);
}

static bool load(struct cn_certificates *c)
{
	struct reading r = {.files = &c->files};
	bool ok = true;

	for (unsigned i = 0; i < N_FILES && ok; i++) {
		ok = cn_watched_files_read(&c->files, i, file_names[i], &r.texts[i]);
	}
	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	ERR_clear_error();
	ok = ok && parse(&r, c->context != NULL && cn_certificates_lapse(c) == NULL);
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
		c->valid_from = r.result.valid_from;
		c->valid_until = r.result.valid_until;
		c->files.fault[0] = '\0';
	}
	return ok;
}

cs_error_t cn_certificates_open(const char *cert_file, const char *private_key_file,
	const char *ca_file, struct cn_certificates *ret)
{
	*ret = (struct cn_certificates){0};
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

const char *cn_certificates_lapse(const struct cn_certificates *c)
{
	const time_t now = time(NULL);

	if (c->context == NULL || (now >= c->valid_from && now < c->valid_until)) {
		return NULL;
	}
	return now < c->valid_from ? "is not valid yet; check the clock" : "has expired; renew it";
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
