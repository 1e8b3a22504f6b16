/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of replicated keys; see keys_table.h. The map holds them; here stand the sums over
 * them, kept up to date by looking at a key before and after each change.
 */
#include "controlplane/engines/keys/keys_table.h"

#include "controlplane/engines/keys/keys_hash.h"
#include "controlplane/engines/map_write.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <string.h>

bool cn_keys_table_is_key(const char *key)
{
	return strncmp(key, CN_KEYS_PREFIX, sizeof CN_KEYS_PREFIX - 1) == 0;
}

uint32_t cn_keys_table_bucket(const char *key)
{
	return cn_keys_hash_mix(cn_hash(CN_HASH_INIT, key, strlen(key))) % CN_KEYS_BUCKETS;
}

/** Takes a key's present value in the sums (sign 1) or out of them (-1). */
static void sum(struct cn_keys_table *t, const char *key, int sign)
{
	struct cn_map_value v;
	uint64_t bytes;
	uint64_t digest;

	if (t->map->ops->get(t->map, key, &v) != 0) {
		return;
	}
	bytes = strlen(key) + v.len;
	digest = cn_keys_hash_entry(key, &v);
	t->bucket[cn_keys_table_bucket(key)] += sign > 0 ? digest : -digest;
	if (sign > 0) {
		t->n++;
		t->bytes += bytes;
		t->digest += digest;
	} else {
		cn_assert(t->n != 0 && t->bytes >= bytes);
		t->n--;
		t->bytes -= bytes;
		t->digest -= digest;
	}
}

static bool fits(const struct cn_keys_table *t, const char *key, const struct cn_map_value *v)
{
	struct cn_map_value old;
	uint64_t bytes = t->bytes + (uint64_t)CN_KEYS_ENTRY * t->n;

	if (t->map->ops->get(t->map, key, &old) == 0) {
		bytes = bytes - old.len + v->len;
	} else {
		bytes += CN_KEYS_ENTRY + strlen(key) + v->len;
	}
	return bytes <= CN_KEYS_BYTES_MAX;
}

/** As cn_map_write_apply(), and keeps the sums. */
static int carry_out(struct cn_keys_table *t, const struct cn_map_write *w, bool has_room)
{
	int rc;

	/* The value is looked at before and after: adjusting wraps, and setting may fail. */
	sum(t, w->key, -1);
	rc = cn_map_write_apply(t->map, w, has_room);
	sum(t, w->key, 1);
	return rc;
}

int cn_keys_table_apply(struct cn_keys_table *t, const struct cn_map_write *w)
{
	return cn_keys_table_is_key(w->key) ? carry_out(t, w, fits(t, w->key, &w->value)) : -EINVAL;
}

int cn_keys_table_redo(struct cn_keys_table *t, const struct cn_map_write *w)
{
	return cn_keys_table_is_key(w->key) ? carry_out(t, w, true) : -EINVAL;
}

/* Another's table. */

void cn_keys_table_install_begin(
	struct cn_keys_install *in, struct cn_keys_table *t, const bool *stays)
{
	in->t = t;
	in->stays = stays;
	in->n_changed = 0;
	in->last[0] = '\0';
}

/** Deletes own keys behind the last one and before key (NULL: all), unless their bucket stays. */
static void drop_until(struct cn_keys_install *in, const char *key)
{
	struct cn_map *m = in->t->map;
	const char *own;

	while ((own = m->ops->next(
			m, CN_KEYS_PREFIX, in->last[0] == '\0' ? NULL : in->last, NULL)) != NULL &&
		(key == NULL || strcmp(own, key) < 0)) {
		int rc;

		(void)strcpy(in->last, own); /* the map has no longer keys */
		if (in->stays[cn_keys_table_bucket(own)]) {
			continue;
		}
		rc = carry_out(in->t,
			&(struct cn_map_write){.kind = CN_MAP_WRITE_DELETE, .key = in->last}, true);
		if (rc != 0) {
			break; /* no memory to tell its trackers: the key stays, and the digest
				  shows it */
		}
		in->n_changed++;
	}
}

int cn_keys_table_install(struct cn_keys_install *in, const char *key, const struct cn_map_value *v)
{
	struct cn_map *m = in->t->map;
	struct cn_map_value old;
	int rc;

	if (!cn_keys_table_is_key(key) || strlen(key) > CN_MAP_KEY_MAX ||
		strcmp(in->last, key) >= 0) {
		return -EINVAL;
	}
	drop_until(in, key);
	(void)strcpy(in->last, key); /* its length is checked above */
	if (m->ops->get(m, key, &old) == 0 && cn_map_write_is_same(&old, v)) {
		return 0;
	}
	/* The other table has room for it; own keys that it lacks may still be here. */
	rc = carry_out(in->t,
		&(struct cn_map_write){.kind = CN_MAP_WRITE_SET, .key = key, .value = *v}, true);
	in->n_changed += rc == 0;
	return rc;
}

uint32_t cn_keys_table_install_end(
	struct cn_keys_install *in, const struct cn_keys_version *version)
{
	drop_until(in, NULL);
	in->t->version = *version;
	return in->n_changed;
}

uint32_t cn_keys_table_init(struct cn_keys_table *t, struct cn_map *map)
{
	const char *key;
	uint32_t n = 0;

	memset(t, 0, sizeof *t);
	t->map = map;
	while ((key = map->ops->next(map, CN_KEYS_PREFIX, NULL, NULL)) != NULL) {
		char gone[CN_MAP_KEY_MAX + 1];
		(void)strcpy(gone, key); /* the map has no longer keys */
		if (map->ops->del(map, gone) != 0) {
			break;
		}
		n++;
	}
	return n;
}
