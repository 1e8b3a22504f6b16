/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks and prints the names of clients; see identity.h. */
#include "ipc-shm/replication/service/identity.h"

#include "rings/base/printable.h"

#include <string.h>

const char *cn_identity_fault(const char *name, size_t len)
{
	if (len == 0 || len > CN_SESSION_IDENTITY_MAX) {
		return len == 0 ? "is empty" : "is longer than 64 bytes";
	}
	for (size_t at = 0, n; at < len; at += n) {
		n = cn_printable_len(name + at, len - at);
		if (n == 0) {
			return "has a control character, or is not in UTF-8";
		}
	}
	return NULL;
}

const char *cn_identity_quote(const char *name, size_t len, char ret[CN_IDENTITY_QUOTED_MAX])
{
	static const char digits[] = "0123456789abcdef";
	char *at = ret;

	*at++ = '"';
	for (size_t i = 0; i < len && i < CN_SESSION_IDENTITY_MAX; i++) {
		const uint8_t byte = (uint8_t)name[i];
		const bool is_printable = byte >= ' ' && byte < 0x7F;

		if (!is_printable || byte == '"' || byte == '\\') {
			*at++ = '\\';
		}
		if (is_printable) {
			*at++ = name[i];
		} else {
			*at++ = 'x';
			*at++ = digits[byte >> 4];
			*at++ = digits[byte & 15];
		}
	}
	*at++ = '"';
	memcpy(at, "...", sizeof "...");
	at[len > CN_SESSION_IDENTITY_MAX ? 3 : 0] = '\0';
	return ret;
}
