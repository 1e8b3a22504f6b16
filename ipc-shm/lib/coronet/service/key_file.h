/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file with a service's pre-shared key. Each line is CN_SERVICE_KEY_PREFIX and a key in
 * hexadecimal, so the cluster's key cannot be taken for one. A client tries the keys in turn, and a
 * replica accepts both, which lets a key be replaced without an outage. `#` begins a comment.
 */
#ifndef CN_SERVICE_KEY_FILE_H
#define CN_SERVICE_KEY_FILE_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>

#define CN_SERVICE_KEY_PREFIX   "coronet-service-key-1:"
#define CN_SERVICE_KEY_LEN      32u /**< [bytes] */
#define CN_SERVICE_KEYS_MAX     2u  /**< in one file */
#define CN_SERVICE_KEY_IDENTITY 17u /**< with a terminator [bytes] */

struct cn_service_key {
	unsigned char secret[CN_SERVICE_KEY_LEN];
	char identity[CN_SERVICE_KEY_IDENTITY]; /**< the start of its SHA-256, in hexadecimal */
};

/** A file without keys never sets `n` to 0, which would mean cleartext. */
enum cn_keys_standing {
	CN_KEYS_VALID,
	CN_KEYS_SUSPENDED, /**< the file is empty, and may be half written: no new connection */
	CN_KEYS_WITHDRAWN  /**< it has only comments: no connection at all */
};

struct cn_service_keys {
	enum cn_keys_standing standing;
	unsigned n;
	struct cn_service_key at[CN_SERVICE_KEYS_MAX];
};

enum cn_key_reading {
	CN_KEY_FIRST_READING,   /**< waits for a pipe */
	CN_KEY_LATER_READING,   /**< refuses one, which could stop a process that serves */
	CN_KEY_REVOKING_READING /**< as that; and a file without a key lowers `standing` */
};

/**
 * Reads a key file. The keys in *ret change only if the whole file is good, so they can be in use.
 *
 * @return false, with a sentence in why[why_len]
 * @role any
 */
CN_MUST_CHECK bool cn_service_keys_read(const char *path, enum cn_key_reading reading,
	struct cn_service_keys *ret, char *why, size_t why_len);

/** @return the key with this identity if it may begin a connection, or NULL. @role any */
const struct cn_service_key *cn_service_keys_find(
	const struct cn_service_keys *keys, const char *identity);

/** @return whether a connection that has begun with this key may go on. @role any */
bool cn_service_keys_keep(const struct cn_service_keys *keys, const char *identity);

#endif
