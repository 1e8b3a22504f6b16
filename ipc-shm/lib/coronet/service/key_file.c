/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and checks a service's key file; see key_file.h. No message quotes the file. */
#include "ipc-shm/lib/coronet/service/key_file.h"

#include "ipc-shm/lib/coronet/service/fork_guard.h"
#include "ipc-shm/lib/coronet/service/typed_text.h"
#include "rings/base/descriptor.h"
#include "rings/base/pipe_read.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX   4096u /**< [bytes] */
#define PREFIX_LEN (sizeof CN_SERVICE_KEY_PREFIX - 1)
#define PAUSE_MS   1000

struct key_file {
	char text[FILE_MAX + 2];
	size_t len; /**< FILE_MAX + 1 if the file is longer */
	mode_t mode;
	struct cn_service_keys keys;
	unsigned line; /**< of a fault; 0: it is the whole file's */
};

static unsigned digit_value(char digit)
{
	return digit <= '9' ? (unsigned)(digit - '0') : (unsigned)((digit | 0x20) - 'a' + 10);
}

/** @return what is wrong with the word, or NULL */
static const char *add_key(const struct cn_typed_word *word, struct cn_service_keys *keys)
{
	const char *digits;
	size_t n_digits;

	if (strncmp(word->text, CN_SERVICE_KEY_PREFIX, PREFIX_LEN) != 0) {
		return "has text that does not begin with \"" CN_SERVICE_KEY_PREFIX "\"";
	}
	digits = word->text + PREFIX_LEN;
	n_digits = strspn(digits, "0123456789abcdefABCDEF");
	if (n_digits != word->len - PREFIX_LEN || n_digits > (size_t)2 * CN_SERVICE_KEY_LEN) {
		return "has something other than 64 hexadecimal digits behind the colon";
	}
	if (n_digits < (size_t)2 * CN_SERVICE_KEY_LEN) {
		return "has a key that is cut short or wrapped: it needs 64 digits behind the "
		       "colon";
	}
	if (keys->n == CN_SERVICE_KEYS_MAX) {
		return "has a third key";
	}
	for (size_t i = 0; i < CN_SERVICE_KEY_LEN; i++) {
		keys->at[keys->n].secret[i] = (unsigned char)(digit_value(digits[2 * i]) << 4 |
							      digit_value(digits[2 * i + 1]));
	}
	keys->n++;
	return NULL;
}

/** @return what is wrong with the file, or NULL */
static const char *parse(struct key_file *f)
{
	struct cn_typed_word word = CN_TYPED_START(f->text);

	if (memmem(f->text, f->len, "k\0e\0y\0-", 7) != NULL) {
		return "is in UTF-16; save it as UTF-8";
	}
	if (f->len > FILE_MAX || strlen(f->text) != f->len) {
		return f->len > FILE_MAX ? "is longer than 4096 bytes" : "is not text";
	}
	while (cn_typed_next(&word)) {
		const char *fault = add_key(&word, &f->keys);

		if (fault != NULL) {
			f->line = word.line;
			return fault;
		}
	}
	return f->keys.n == 0 ? "has no key" : NULL;
}

static bool has_keys(struct key_file *f)
{
	const bool has = parse(f) == NULL;

	f->keys.n = f->line = 0;
	return has;
}

/**
 * The writer of a pipe may keep it open, so whole keys and a pause end the reading too. Other text
 * is judged only after a long silence, since the key may follow it.
 */
static int read_text(int fd, struct key_file *f)
{
	int rc = cn_pipe_read(fd, f->text, FILE_MAX + 1, &f->len, PAUSE_MS);

	for (int silent_ms = 0; rc == -EAGAIN && !has_keys(f) && silent_ms < CN_PIPE_WAIT_MS;) {
		rc = cn_pipe_read(fd, f->text, FILE_MAX + 1, &f->len, PAUSE_MS);
		silent_ms += f->len != 0 ? PAUSE_MS : 0;
	}
	return rc == -EAGAIN ? 0 : rc;
}

/** @return 0; -ESPIPE: only a regular file may be read; or as cn_pipe_read() */
static int load(const char *path, enum cn_key_reading reading, struct key_file *f)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat st;
	int rc = -ESPIPE;

	if (fd < 0 || fstat(fd, &st) != 0) {
		rc = -errno;
	} else if (S_ISREG(st.st_mode) || reading == CN_KEY_FIRST_READING) {
		f->mode = st.st_mode;
		rc = read_text(fd, f);
	}
	cn_descriptor_close(&fd);
	return rc;
}

/** @return OpenSSL's reason for a failure, or NULL */
static const char *name_keys(struct cn_service_keys *keys)
{
	const char *reason = NULL;

	cn_fork_guard_enter(CN_GUARD_OPENSSL);
	ERR_clear_error();
	for (struct cn_service_key *key = keys->at; key < keys->at + keys->n; key++) {
		unsigned char hash[SHA256_DIGEST_LENGTH] = {0};

		if (SHA256(key->secret, sizeof key->secret, hash) == NULL) {
			reason = ERR_reason_error_string(ERR_peek_error());
			reason = reason != NULL ? reason : "no reason";
			ERR_clear_error();
		}
		for (size_t i = 0; i < sizeof key->identity / 2; i++) {
			(void)snprintf(key->identity + 2 * i, 3, "%02x", hash[i]);
		}
	}
	cn_fork_guard_leave(CN_GUARD_OPENSSL);
	return reason;
}

static bool check(const char *path, struct key_file *f, char *why, size_t why_len)
{
	const char *fault = parse(f);
	char where[24] = "it";

	if (f->line != 0) {
		(void)snprintf(where, sizeof where, "line %u", f->line);
	}
	if (fault != NULL) {
		(void)snprintf(why, why_len,
			"%s does not hold one or two keys from `coronet replica keygen`: %s %s.%s",
			path, where, fault,
			memmem(f->text, f->len, CN_SERVICE_KEY_PREFIX, PREFIX_LEN) == NULL
				? " The cluster's key is not for clients."
				: "");
		return false;
	}
	if (f->mode & (S_IROTH | S_IWOTH)) {
		(void)snprintf(why, why_len,
			"The key file %s is open to all users; run chmod o-rw on it.", path);
		return false;
	}
	fault = name_keys(&f->keys);
	if (fault != NULL) {
		(void)snprintf(why, why_len,
			"This host's OpenSSL cannot compute SHA-256 (%s); check the providers in "
			"its openssl.cnf, or in OPENSSL_CONF.",
			fault);
	}
	return fault == NULL;
}

/** @return false, with a sentence in why[why_len] */
static bool load_or_explain(const char *path, enum cn_key_reading reading, struct key_file *f,
	char *why, size_t why_len)
{
	const int rc = load(path, reading, f);

	if (rc == -ESPIPE || rc == -ETIMEDOUT) {
		(void)snprintf(why, why_len, "The key file %s %s.", path,
			rc == -ESPIPE ? "is no regular file any more" : CN_PIPE_UNWRITTEN);
	} else if (rc != 0) {
		errno = -rc;
		(void)snprintf(why, why_len, "The key file %s cannot be read: %m.", path);
	}
	return rc == 0;
}

/** @return what a file that is not good says of the keys that were read from it before */
static enum cn_keys_standing standing_by(const struct key_file *f, enum cn_keys_standing before)
{
	struct cn_typed_word word = CN_TYPED_START(f->text);

	if (f->len > FILE_MAX || strlen(f->text) != f->len || cn_typed_next(&word)) {
		return before;
	}
	return before == CN_KEYS_WITHDRAWN || strchr(f->text, '#') != NULL ? CN_KEYS_WITHDRAWN
									   : CN_KEYS_SUSPENDED;
}

bool cn_service_keys_read(const char *path, enum cn_key_reading reading,
	struct cn_service_keys *ret, char *why, size_t why_len)
{
	struct key_file f = {0};
	const bool is_loaded = load_or_explain(path, reading, &f, why, why_len);
	const bool ok = is_loaded && check(path, &f, why, why_len);

	if (ok) {
		*ret = f.keys;
	} else if (is_loaded && reading == CN_KEY_REVOKING_READING) {
		ret->standing = standing_by(&f, ret->standing);
	}
	explicit_bzero(&f, sizeof f);
	return ok;
}

static const struct cn_service_key *find(const struct cn_service_keys *keys, const char *identity)
{
	for (unsigned i = 0; i < keys->n; i++) {
		if (strcmp(keys->at[i].identity, identity) == 0) {
			return &keys->at[i];
		}
	}
	return NULL;
}

const struct cn_service_key *cn_service_keys_find(
	const struct cn_service_keys *keys, const char *identity)
{
	return keys->standing == CN_KEYS_VALID ? find(keys, identity) : NULL;
}

bool cn_service_keys_keep(const struct cn_service_keys *keys, const char *identity)
{
	return keys->standing != CN_KEYS_WITHDRAWN && find(keys, identity) != NULL;
}
