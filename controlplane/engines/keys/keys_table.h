/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replicated keys of one node: those below `shared.` in its map, with their version, their size
 * and a digest of them all. Equal tables have equal digests, whatever their history. Used by the
 * keys engine, which alone changes these keys. Pure but for the map; role control.
 */
#ifndef CN_KEYS_TABLE_H
#define CN_KEYS_TABLE_H

#include "controlplane/engines/map.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** What replicated keys begin with. */
#define CN_KEYS_PREFIX "shared."
/** Most bytes of all keys and values, with CN_KEYS_ENTRY for each. Members stay equal only if they
 * refuse the same changes, so these two numbers are part of the protocol. */
#define CN_KEYS_BYTES_MAX (64u << 20)
/** What a key takes in a map besides its name and value [bytes]. */
#define CN_KEYS_ENTRY 72u
/** Keys fall into so many buckets by their names. Part of the protocol. */
#define CN_KEYS_BUCKETS 256u

/**
 * The version of a table: the ring whose members last agreed on it, and the number of changes since
 * then. Only rings with quorum agree on anything, so a higher version includes the lower ones.
 */
struct cn_keys_version {
	uint64_t ring_seq;
	uint64_t pos;
};

/** A table. Read the fields; the functions below write them. */
struct cn_keys_table {
	struct cn_map *map;
	struct cn_keys_version version;
	uint64_t digest;                  /**< of all keys, in any order */
	uint64_t bytes;                   /**< of all keys and values */
	uint32_t n;                       /**< keys */
	uint64_t bucket[CN_KEYS_BUCKETS]; /**< the digest of each */
};

/** A table that is being replaced by another's, key by key. Treat the fields as private. */
struct cn_keys_install {
	struct cn_keys_table *t;
	const bool *stays;
	uint32_t n_changed;
	char last[CN_MAP_KEY_MAX + 1];
};

/** @return less than, equal to or more than 0 as a is lower than, equal to or higher than b */
static inline int cn_keys_version_cmp(
	const struct cn_keys_version *a, const struct cn_keys_version *b)
{
	if (a->ring_seq != b->ring_seq) {
		return a->ring_seq < b->ring_seq ? -1 : 1;
	}
	return (a->pos > b->pos) - (a->pos < b->pos);
}

/**
 * Makes an empty table. What the map has below the prefix, from a configuration file, is deleted.
 *
 * @return keys deleted
 * @role control
 */
uint32_t cn_keys_table_init(struct cn_keys_table *t, struct cn_map *map);

/** @return true if key begins with the prefix. @role any */
bool cn_keys_table_is_key(const char *key);

/** @return the bucket of a key. @role any */
uint32_t cn_keys_table_bucket(const char *key);

/**
 * Applies a change. The same change to equal tables has the same result.
 *
 * @return 0; -ENOENT, -EINVAL, -ENAMETOOLONG as the map says; -EEXIST: another value than expected;
 *   -ENOSPC: CN_KEYS_BYTES_MAX; -ENOMEM: of this node alone
 * @role control
 */
CN_MUST_CHECK int cn_keys_table_apply(struct cn_keys_table *t, const struct cn_map_write *w);

/**
 * Applies a SET or DELETE again that was accepted before, whatever the limit was then.
 *
 * @return as cn_keys_table_apply(), but for -ENOSPC
 * @role control
 */
CN_MUST_CHECK int cn_keys_table_redo(struct cn_keys_table *t, const struct cn_map_write *w);

/**
 * Begins to make the table equal to another.
 *
 * @param stays [CN_KEYS_BUCKETS] the buckets that are equal already, and whose keys need not come
 * @role control
 */
void cn_keys_table_install_begin(
	struct cn_keys_install *in, struct cn_keys_table *t, const bool *stays);
/**
 * The next key of the other table, in ascending order.
 *
 * @return 0; -EINVAL: no such key, or not in order; -ENOSPC, -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_keys_table_install(
	struct cn_keys_install *in, const char *key, const struct cn_map_value *v);
/** That was all: deletes the rest of the own keys. @return keys changed, added or deleted.
 * @role control */
uint32_t cn_keys_table_install_end(
	struct cn_keys_install *in, const struct cn_keys_version *version);

#endif
