/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shared key that records a durable group (group_registry.h). A key's alphabet is small, so
 * the key has a hash of the name. The value is a string: the voters' ids with commas between them,
 * a space, and the name as the status shows it.
 */
#ifndef CN_GROUP_KEY_H
#define CN_GROUP_KEY_H

#include "rings/base/hash.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CN_GROUP_KEY_PREFIX "shared.coronet.groups."

struct cn_group_key {
	char text[sizeof CN_GROUP_KEY_PREFIX + 16];
};

/** @param name printable. @return the group's key. @role any */
static inline struct cn_group_key cn_group_key(const char *name)
{
	struct cn_group_key key;

	(void)snprintf(key.text, sizeof key.text, CN_GROUP_KEY_PREFIX "%016" PRIx64,
		cn_hash(CN_HASH_INIT, name, strlen(name)));
	return key;
}

#endif
