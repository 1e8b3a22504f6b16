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

#define CN_SERVICE_KEY_PREFIX "coronet-service-key-1:"
#define CN_SERVICE_KEY_LEN    32u /**< [bytes] */
#define CN_SERVICE_KEYS_MAX   2u  /**< in one file */

struct cn_service_key {
	unsigned char secret[CN_SERVICE_KEY_LEN];
	char identity[17]; /**< the start of its SHA-256, in hexadecimal */
};

struct cn_service_keys {
	unsigned n;
	struct cn_service_key at[CN_SERVICE_KEYS_MAX];
};

enum cn_key_reading {
	CN_KEY_FIRST_READING, /**< waits for a pipe */
	CN_KEY_LATER_READING  /**< refuses one, which could stop a process that serves */
};

/**
 * Reads a key file. *ret changes only if the whole file is good, so it can be the keys in use.
 *
 * @return false, with a sentence in why[why_len]
 * @role any
 */
CN_MUST_CHECK bool cn_service_keys_read(const char *path, enum cn_key_reading reading,
	struct cn_service_keys *ret, char *why, size_t why_len);

/** @return the key with this identity, or NULL. @role any */
const struct cn_service_key *cn_service_keys_find(
	const struct cn_service_keys *keys, const char *identity);

#endif
