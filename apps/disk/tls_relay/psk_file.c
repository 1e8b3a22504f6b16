/* SPDX-License-Identifier: BSD-3-Clause */
/* Reading the file of pre-shared keys; see psk_file.h. */
#include "apps/disk/tls_relay/psk_file.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BOM "\xEF\xBB\xBF"

static char problem[PATH_MAX + 256];

static const char *describe(const char *path, const char *cause)
{
	(void)snprintf(problem, sizeof problem, "%s: %s", path, cause);
	return problem;
}

/** @return the line without a byte order mark, and without white space at its end */
static char *trim(char *line, size_t len)
{
	while (len != 0 && isspace((unsigned char)line[len - 1])) {
		line[--len] = '\0';
	}
	return strncmp(line, BOM, strlen(BOM)) == 0 ? line + strlen(BOM) : line;
}

/** Cuts the line down to its user. @return false if it is malformed */
static bool parse_line(char *line, struct cn_psk *ret)
{
	char *colon = strchr(line, ':');

	if (colon == NULL || colon == line) {
		return false;
	}
	*colon = '\0';
	if (!OPENSSL_hexstr2buf_ex(ret->bytes, sizeof ret->bytes, &ret->len, colon + 1, '\0')) {
		ERR_clear_error(); /* or it would count as the TLS connection's */
		return false;
	}
	return ret->len >= CN_PSK_LEN_MIN;
}

static const char *search(FILE *file, const char *path, const char *user, struct cn_psk *found)
{
	const char *why = describe(path, "it has no key; add a line USER:KEY");
	char *buf = NULL;
	size_t cap = 0;
	ssize_t len;

	for (unsigned number = 1; (len = getline(&buf, &cap, file)) >= 0; number++) {
		char *line = trim(buf, (size_t)len);
		struct cn_psk key;

		/* An empty file may be half written, but a comment withdraws the last key. */
		why = line[0] == '#' && user[0] != '\0' ? NULL : why;
		if (line[0] == '\0' || line[0] == '#') {
			continue;
		}
		if (!parse_line(line, &key)) {
			(void)snprintf(problem, sizeof problem,
				"%s:%u: expected USER:KEY, with a key of %u to %u hexadecimal "
				"digits",
				path, number, 2 * CN_PSK_LEN_MIN, 2 * CN_PSK_LEN_MAX);
			why = problem;
			break;
		}
		why = NULL;
		if (found->len == 0 && strcmp(line, user) == 0) {
			*found = key;
		}
	}
	why = ferror(file) ? describe(path, strerror(errno)) : why;
	free(buf);
	return why;
}

const char *cn_psk_file_find(const char *path, const char *user, struct cn_psk *ret)
{
	FILE *file = fopen(path, "re");
	struct cn_psk found = {0};
	const char *why;
	struct stat st;

	if (file == NULL) {
		return describe(path, strerror(errno));
	}
	if (fstat(fileno(file), &st) != 0 || !S_ISREG(st.st_mode)) {
		why = describe(path, "it is not a regular file");
	} else if ((st.st_mode & (S_IROTH | S_IWOTH)) != 0) {
		why = describe(path, "it is open to all users; run chmod 600 on it");
	} else {
		why = search(file, path, user, &found);
	}
	(void)fclose(file); /* it was only read */
	if (why == NULL) {
		*ret = found;
	}
	return why;
}
