/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and checks a service's key file; see key_file.h. */
#include "ipc-shm/lib/coronet/service/key_file.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX 512u /**< [bytes] */
/** What editors put around a line, with the byte order mark of UTF-8. */
#define BLANKS " \t\r\n\xEF\xBB\xBF"

static bool parse_key(const char *line, struct cn_service_key *ret)
{
	const size_t prefix_len = sizeof CN_SERVICE_KEY_PREFIX - 1;
	unsigned char hash[SHA256_DIGEST_LENGTH];
	size_t len = 0;

	if (strncmp(line, CN_SERVICE_KEY_PREFIX, prefix_len) != 0 ||
		OPENSSL_hexstr2buf_ex(
			ret->secret, sizeof ret->secret, &len, line + prefix_len, '\0') != 1 ||
		len != sizeof ret->secret || SHA256(ret->secret, len, hash) == NULL) {
		ERR_clear_error();
		return false;
	}
	for (size_t i = 0; i < sizeof ret->identity / 2; i++) {
		(void)snprintf(ret->identity + 2 * i, 3, "%02x", hash[i]);
	}
	return true;
}

static bool parse(char *text, struct cn_service_keys *ret)
{
	char *rest = NULL;

	for (char *line = strtok_r(text, BLANKS, &rest); line != NULL;
		line = strtok_r(NULL, BLANKS, &rest)) {
		if (ret->n == CN_SERVICE_KEYS_MAX || !parse_key(line, &ret->at[ret->n++])) {
			return false;
		}
	}
	return ret->n != 0;
}

bool cn_service_keys_read(const char *path, struct cn_service_keys *ret, char *why, size_t why_len)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char text[FILE_MAX + 1] = "";
	struct stat st;
	bool ok = false;

	*ret = (struct cn_service_keys){0};
	if (fd < 0 || fstat(fd, &st) != 0 || read(fd, text, FILE_MAX) < 0) {
		(void)snprintf(why, why_len, "The key file %s cannot be read: %m.", path);
	} else if (text[FILE_MAX - 1] != '\0' || !parse(text, ret)) {
		(void)snprintf(why, why_len,
			"%s does not hold one or two keys from `coronet replica keygen`. The "
			"cluster's key is not for clients.",
			path);
	} else if (st.st_mode & (S_IROTH | S_IWOTH)) {
		(void)snprintf(why, why_len,
			"The key file %s is open to all users; run chmod o-rw on it.", path);
	} else {
		ok = true;
	}
	OPENSSL_cleanse(text, sizeof text);
	if (fd >= 0) {
		(void)close(fd); /* nothing to flush */
	}
	return ok;
}

const struct cn_service_key *cn_service_keys_find(
	const struct cn_service_keys *keys, const char *identity)
{
	for (unsigned i = 0; i < keys->n; i++) {
		if (strcmp(keys->at[i].identity, identity) == 0) {
			return &keys->at[i];
		}
	}
	return NULL;
}
