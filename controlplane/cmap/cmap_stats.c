/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The map of statistics: a store that is brought up to date before it is read; see cmap_stats.h.
 */
#include "controlplane/cmap/cmap_stats.h"

#include "controlplane/cmap/cmap_store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Values are this old at most when they are read. */
#define FRESH CN_MS(1)
/** The key just listed may be older, or each key of a listing would have all computed. */
#define FRESH_LISTED CN_MS(100)
/** What is written to clear something. */
#define CLEAR "stats.clear."

struct cn_cmap_stats {
	struct cn_map map; /**< first */
	struct cn_cmap_store *store;
	struct cn_map *inner; /**< of the store */
	const struct cn_cmap_stats_ops *ops;
	void *env;
	cn_ns at;                        /**< when it was brought up to date */
	char listed[CN_MAP_KEY_MAX + 1]; /**< the key that next() has returned last */
	bool busy;
	bool tracked;    /**< a key has ever been */
	bool unobserved; /**< this refresh is for nobody */
};

static struct cn_cmap_stats *of(struct cn_map *m)
{
	return CN_CONTAINER_OF(m, struct cn_cmap_stats, map);
}

/** A tracker that reads while it is told of a change reads what there is. */
static void refresh(struct cn_cmap_stats *s, cn_ns age)
{
	cn_ns now = s->ops->now(s->env);

	if (s->busy || (s->at != 0 && now - s->at < age)) {
		return;
	}
	s->busy = true;
	s->ops->refresh(s->env, s->inner);
	s->busy = false;
	s->at = now;
}

static int op_get(struct cn_map *m, const char *key, struct cn_map_value *ret)
{
	struct cn_cmap_stats *s = of(m);

	refresh(s, strcmp(key, s->listed) == 0 ? FRESH_LISTED : FRESH);
	return s->inner->ops->get(s->inner, key, ret);
}

static int op_set(struct cn_map *m, const char *key, const struct cn_map_value *v)
{
	struct cn_cmap_stats *s = of(m);
	int rc = cn_cmap_store_value_ok(v);

	if (rc != 0) {
		return rc;
	}
	if (strncmp(key, CLEAR, sizeof CLEAR - 1) != 0) {
		return -EACCES;
	}
	refresh(s, FRESH); /* keys that nobody has read yet are cleared too */
	rc = s->ops->clear(s->env, key + sizeof CLEAR - 1);
	s->at = 0;
	return rc;
}

static int op_del(struct cn_map *m, const char *key)
{
	(void)m;
	(void)key;
	return -EACCES;
}

static int op_adjust(struct cn_map *m, const char *key, int32_t by)
{
	(void)m;
	(void)key;
	(void)by;
	return -EACCES;
}

static const char *op_next(
	struct cn_map *m, const char *prefix, const char *after, struct cn_map_value *ret)
{
	struct cn_cmap_stats *s = of(m);
	const char *key;

	if (after == NULL) {
		refresh(s, FRESH);
	}
	key = s->inner->ops->next(s->inner, prefix, after, ret);
	(void)strcpy(s->listed, key != NULL ? key : ""); /* the map has no longer keys */
	return key;
}

static int op_track(struct cn_map *m, const struct cn_map_track *t, uint64_t *ret)
{
	struct cn_cmap_stats *s = of(m);
	bool prefix = (t->mask & CN_MAP_PREFIX) != 0;

	if (prefix && (t->mask & CN_MAP_MODIFY) != 0) {
		return -ENOTSUP;
	}
	s->tracked = true;
	refresh(s, FRESH);
	return s->inner->ops->track(s->inner, t, ret);
}

static int op_untrack(struct cn_map *m, uint64_t id)
{
	struct cn_cmap_stats *s = of(m);

	return s->inner->ops->untrack(s->inner, id);
}

/** set() decides by the key. */
static int op_may_write(struct cn_map *m, const char *key)
{
	(void)m;
	(void)key;
	return 0;
}

static int op_protect(struct cn_map *m, const char *key, bool prefix)
{
	(void)m;
	(void)key;
	(void)prefix;
	return 0;
}

static int op_own(struct cn_map *m, const struct cn_map_owner *o)
{
	(void)m;
	(void)o;
	return -ENOTSUP;
}

static const struct cn_map_owner *op_owner(struct cn_map *m, const char *key)
{
	(void)m;
	(void)key;
	return NULL;
}

/** Nothing that is written here is kept. */
static int op_room(struct cn_map *m, const char *key, uint32_t len)
{
	(void)m;
	(void)key;
	(void)len;
	return 0;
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

int cn_cmap_stats_open(
	const struct cn_cmap_stats_ops *stats_ops, void *env, struct cn_cmap_stats **ret)
{
	struct cn_cmap_stats *s = calloc(1, sizeof *s);
	int rc = s == NULL ? -ENOMEM : cn_cmap_store_open(&s->store);

	if (rc != 0) {
		free(s);
		return rc;
	}
	s->map.ops = &ops;
	s->inner = cn_cmap_store_map(s->store);
	s->ops = stats_ops;
	s->env = env;
	*ret = s;
	return 0;
}

void cn_cmap_stats_close(struct cn_cmap_stats *s)
{
	if (s != NULL) {
		cn_cmap_store_close(s->store);
		free(s);
	}
}

struct cn_map *cn_cmap_stats_map(struct cn_cmap_stats *s)
{
	return &s->map;
}

void cn_cmap_stats_poll(struct cn_cmap_stats *s)
{
	s->unobserved = !s->tracked;
	refresh(s, FRESH);
	s->at = s->unobserved ? 0 : s->at;
	s->unobserved = false;
}

bool cn_cmap_stats_is_observed(const struct cn_cmap_stats *s)
{
	return !s->unobserved;
}
