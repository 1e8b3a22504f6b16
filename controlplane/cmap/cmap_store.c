/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The store: an index of values, trackers, and the names that are protected; see cmap_store.h.
 */
#include "controlplane/cmap/cmap_store.h"

#include "controlplane/cmap/cmap_index.h"
#include "controlplane/cmap/cmap_names.h"
#include "controlplane/cmap/cmap_track.h"
#include "rings/base/integer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Owners at most. */
#define OWNERS_MAX 4u

struct cn_cmap_store {
	struct cn_map map; /**< first */
	struct cn_cmap_index index;
	uint64_t bytes; /**< of all entries with their keys and values */
	struct cn_cmap_track track;
	struct cn_cmap_names protected;
	const struct cn_map_owner *owners[OWNERS_MAX];
};

static struct cn_cmap_store *of(struct cn_map *m)
{
	return CN_CONTAINER_OF(m, struct cn_cmap_store, map);
}

/* Checks. */

bool cn_cmap_store_key_ok(const char *key)
{
	size_t len = strlen(key);

	return len >= CN_MAP_KEY_MIN && len <= CN_MAP_KEY_MAX &&
	       strspn(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			   "0123456789._-/:") == len;
}

int cn_cmap_store_value_ok(const struct cn_map_value *v)
{
	bool sized = v->type >= CN_MAP_I8 && v->type <= CN_MAP_DOUBLE;

	if (v->type == CN_MAP_NONE || v->type >= CN_MAP_TYPE_N || v->len > CN_MAP_VALUE_MAX ||
		(sized && v->len != cn_map_width(v->type))) {
		return -EINVAL;
	}
	/* A string ends where its length says. */
	if (v->type == CN_MAP_STR && (v->len == 0 || memchr(v->data, '\0', v->len) !=
							     (const char *)v->data + v->len - 1)) {
		return -EINVAL;
	}
	return 0;
}

/* Operations. */

static int op_get(struct cn_map *m, const char *key, struct cn_map_value *ret)
{
	const struct cn_cmap_entry *e = cn_cmap_index_find(&of(m)->index, key, strlen(key));

	if (e == NULL) {
		return -ENOENT;
	}
	*ret = cn_cmap_index_value(e);
	return 0;
}

/** Memory of an entry with a value of len bytes. */
static uint64_t weight(size_t key_len, uint32_t len)
{
	return sizeof(struct cn_cmap_entry) + key_len + len;
}

/** Gives an entry a value and tells it. */
static int change(struct cn_cmap_store *s, struct cn_cmap_entry *e, enum cn_map_event event,
	const struct cn_map_value *v)
{
	struct cn_map_change c = {.event = event, .key = e->key, .now = *v};
	uint64_t before = event == CN_MAP_ADD ? 0 : weight(e->key_len, e->len);
	struct cn_cmap_news *news;
	int rc;

	if (event == CN_MAP_MODIFY) {
		c.old = cn_cmap_index_value(e);
	}
	rc = cn_cmap_track_prepare(&s->track, &c, &news);
	if (rc == 0) {
		rc = cn_cmap_index_set(e, v);
	}
	if (rc != 0) {
		cn_cmap_track_forget(news);
		return rc;
	}
	s->bytes += weight(e->key_len, e->len) - before;
	cn_cmap_track_tell(&s->track, news);
	return 0;
}

static bool equal(const struct cn_map_value *a, const struct cn_map_value *b)
{
	return a->type == b->type && a->len == b->len &&
	       (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

static int op_set(struct cn_map *m, const char *key, const struct cn_map_value *v)
{
	struct cn_cmap_store *s = of(m);
	struct cn_cmap_entry *e = cn_cmap_index_find(&s->index, key, strlen(key));
	struct cn_map_value old;
	int rc = cn_cmap_store_value_ok(v);

	if (rc != 0) {
		return rc;
	}
	if (e != NULL) {
		old = cn_cmap_index_value(e);
		return equal(&old, v) ? 0 : change(s, e, CN_MAP_MODIFY, v);
	}
	if (!cn_cmap_store_key_ok(key)) {
		return -ENAMETOOLONG;
	}
	e = cn_cmap_index_add(&s->index, key, strlen(key));
	if (e == NULL) {
		return -ENOMEM;
	}
	rc = change(s, e, CN_MAP_ADD, v);
	if (rc != 0) {
		cn_cmap_index_remove(&s->index, e);
		cn_cmap_index_free(e);
	}
	return rc;
}

static int op_del(struct cn_map *m, const char *key)
{
	struct cn_cmap_store *s = of(m);
	struct cn_cmap_entry *e = cn_cmap_index_find(&s->index, key, strlen(key));
	struct cn_cmap_news *news;
	int rc;

	if (e == NULL) {
		return -ENOENT;
	}
	rc = cn_cmap_track_prepare(&s->track,
		&(struct cn_map_change){
			.event = CN_MAP_DELETE, .key = e->key, .old = cn_cmap_index_value(e)},
		&news);
	if (rc != 0) {
		return rc;
	}
	s->bytes -= weight(e->key_len, e->len);
	cn_cmap_index_remove(&s->index, e);
	cn_cmap_index_free(e);
	cn_cmap_track_tell(&s->track, news);
	return 0;
}

/** Adds with the wrap-around of the type. */
static int op_adjust(struct cn_map *m, const char *key, int32_t by)
{
	struct cn_cmap_store *s = of(m);
	struct cn_cmap_entry *e = cn_cmap_index_find(&s->index, key, strlen(key));
	struct cn_map_value v;
	uint64_t sum;

	if (e == NULL) {
		return -ENOENT;
	}
	if (e->type < CN_MAP_I8 || e->type > CN_MAP_U64 || e->len > sizeof sum) {
		return -EINVAL;
	}
	v = cn_cmap_index_value(e);
	sum = cn_integer_load(v.data, v.len) + (uint64_t)by;
	v.data = cn_integer_low_bytes(&sum, v.len);
	return change(s, e, CN_MAP_MODIFY, &v);
}

static const char *op_next(
	struct cn_map *m, const char *prefix, const char *after, struct cn_map_value *ret)
{
	const struct cn_cmap_store *s = of(m);
	size_t len = prefix == NULL ? 0 : strlen(prefix);
	const struct cn_cmap_entry *e = after != NULL
						? cn_cmap_index_seek(&s->index, after, true)
						: cn_cmap_index_seek(&s->index, prefix, false);

	if (e == NULL || (len != 0 && strncmp(e->key, prefix, len) != 0)) {
		return NULL;
	}
	if (ret != NULL) {
		*ret = cn_cmap_index_value(e);
	}
	return e->key;
}

static int op_track(struct cn_map *m, const struct cn_map_track *t, uint64_t *ret)
{
	return cn_cmap_track_add(&of(m)->track, t, ret);
}

static int op_untrack(struct cn_map *m, uint64_t id)
{
	return cn_cmap_track_del(&of(m)->track, id);
}

static bool yes(void *arg, struct cn_cmap_entry *e)
{
	(void)arg;
	(void)e;
	return true;
}

static int op_may_write(struct cn_map *m, const char *key)
{
	size_t len = strlen(key);

	return len <= CN_MAP_KEY_MAX && cn_cmap_names_match(&of(m)->protected, key, len, yes, NULL)
		       ? -EACCES
		       : 0;
}

static int op_protect(struct cn_map *m, const char *key, bool prefix)
{
	return cn_cmap_names_get(&of(m)->protected, key, prefix) == NULL ? -ENOMEM : 0;
}

static bool owns(const struct cn_map_owner *o, const char *key)
{
	return strncmp(key, o->prefix, strlen(o->prefix)) == 0;
}

static int op_own(struct cn_map *m, const struct cn_map_owner *o)
{
	struct cn_cmap_store *s = of(m);

	for (uint32_t i = 0; i < OWNERS_MAX; i++) {
		const struct cn_map_owner *other = s->owners[i];
		if (other == NULL) {
			s->owners[i] = o;
			return 0;
		}
		if (owns(other, o->prefix) || owns(o, other->prefix)) {
			break;
		}
	}
	return -EEXIST;
}

static const struct cn_map_owner *op_owner(struct cn_map *m, const char *key)
{
	struct cn_cmap_store *s = of(m);

	for (uint32_t i = 0; i < OWNERS_MAX && s->owners[i] != NULL; i++) {
		if (owns(s->owners[i], key)) {
			return s->owners[i];
		}
	}
	return NULL;
}

static int op_room(struct cn_map *m, const char *key, uint32_t len)
{
	const struct cn_cmap_store *s = of(m);
	size_t key_len = strlen(key);
	const struct cn_cmap_entry *e = cn_cmap_index_find(&s->index, key, key_len);
	uint64_t before = e == NULL ? 0 : weight(key_len, e->len);
	uint64_t after = weight(key_len, len);

	return after > before && s->bytes + after - before > CN_CMAP_STORE_ROOM ? -ENOSPC : 0;
}

static const struct cn_map_ops ops = {
	.size = sizeof(struct cn_map_ops),
	.get = op_get,
	.set = op_set,
	.del = op_del,
	.adjust = op_adjust,
	.next = op_next,
	.track = op_track,
	.untrack = op_untrack,
	.may_write = op_may_write,
	.protect = op_protect,
	.own = op_own,
	.owner = op_owner,
	.room = op_room,
};

/* Life. */

int cn_cmap_store_open(struct cn_cmap_store **ret)
{
	struct cn_cmap_store *s = calloc(1, sizeof *s);

	if (s == NULL) {
		return -ENOMEM;
	}
	s->map.ops = &ops;
	cn_cmap_index_init(&s->index);
	cn_cmap_track_init(&s->track);
	cn_cmap_names_init(&s->protected);
	*ret = s;
	return 0;
}

void cn_cmap_store_close(struct cn_cmap_store *s)
{
	if (s != NULL) {
		cn_cmap_index_fini(&s->index);
		cn_cmap_track_fini(&s->track);
		cn_cmap_names_fini(&s->protected);
		free(s);
	}
}

struct cn_map *cn_cmap_store_map(struct cn_cmap_store *s)
{
	return &s->map;
}

uint32_t cn_cmap_store_count(const struct cn_cmap_store *s)
{
	return s->index.n;
}
