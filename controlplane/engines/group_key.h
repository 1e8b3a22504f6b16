/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shared key that records a durable group (host/group_recorder.h). A key's alphabet is small,
 * so the key has a hash of the name. The value is a string: the voters' ids with commas between
 * them, a space, and the name as the status shows it.
 */
#ifndef CN_GROUP_KEY_H
#define CN_GROUP_KEY_H

#include "rings/base/hash.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define CN_GROUP_KEY_PREFIX "shared.coronet.groups."
#define CN_GROUP_KEY_DIGITS 16u

struct cn_group_key {
	char text[sizeof CN_GROUP_KEY_PREFIX + CN_GROUP_KEY_DIGITS];
};

/** @param name printable. @return the group's key. @role any */
static inline struct cn_group_key cn_group_key(const char *name)
{
	struct cn_group_key key;

	(void)snprintf(key.text, sizeof key.text, CN_GROUP_KEY_PREFIX "%016" PRIx64,
		cn_hash(CN_HASH_INIT, name, strlen(name)));
	return key;
}

/** @return whether a key or a prefix lies below CN_GROUP_KEY_PREFIX. @role any */
static inline bool cn_group_key_has_prefix(const char *text)
{
	return strncmp(text, CN_GROUP_KEY_PREFIX, sizeof CN_GROUP_KEY_PREFIX - 1) == 0;
}

/** @return whether a key has the form of a group's; other keys are a program's. @role any */
static inline bool cn_group_key_has_form(const char *key)
{
	const size_t at = sizeof CN_GROUP_KEY_PREFIX - 1;

	return cn_group_key_has_prefix(key) && strlen(key) == at + CN_GROUP_KEY_DIGITS &&
	       strspn(key + at, "0123456789abcdef") == CN_GROUP_KEY_DIGITS;
}

#endif
