/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Entries by key: a hash table beside a skip list; see cmap_index.h.
 */
#include "controlplane/cmap/cmap_index.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Buckets of the first table. */
#define BUCKETS_MIN 64u

void cn_cmap_index_init(struct cn_cmap_index *ix)
{
	memset(ix, 0, sizeof *ix);
	ix->random = 0x9e3779b97f4a7c15ull;
}

void cn_cmap_index_free(struct cn_cmap_entry *e)
{
	if (e->len > CN_CMAP_INDEX_SMALL) {
		free(e->large);
	}
	free(e);
}

void cn_cmap_index_fini(struct cn_cmap_index *ix)
{
	while (ix->head[0] != NULL) {
		struct cn_cmap_entry *e = ix->head[0];
		ix->head[0] = e->next[0];
		cn_cmap_index_free(e);
	}
	free(ix->buckets);
	cn_cmap_index_init(ix);
}

struct cn_cmap_entry *cn_cmap_index_find(
	const struct cn_cmap_index *ix, const char *key, size_t len)
{
	uint32_t hash = cn_hash32(key, len);
	struct cn_cmap_entry *e =
		ix->n_buckets == 0 ? NULL : ix->buckets[hash & (ix->n_buckets - 1)];

	while (e != NULL &&
		(e->hash != hash || e->key_len != len || memcmp(e->key, key, len) != 0)) {
		e = e->chain;
	}
	return e;
}

/** Twice the buckets once there is an entry for each. @return false: no memory, none at all yet */
static bool make_buckets(struct cn_cmap_index *ix)
{
	uint32_t n = ix->n_buckets == 0 ? BUCKETS_MIN : 2 * ix->n_buckets;
	struct cn_cmap_entry **b;

	if (ix->n < ix->n_buckets) {
		return true;
	}
	b = calloc(n, sizeof(struct cn_cmap_entry *));
	if (b == NULL) {
		return ix->n_buckets != 0; /* longer chains do as well */
	}
	for (struct cn_cmap_entry *e = ix->head[0]; e != NULL; e = e->next[0]) {
		e->chain = b[e->hash & (n - 1)];
		b[e->hash & (n - 1)] = e;
	}
	free(ix->buckets);
	ix->buckets = b;
	ix->n_buckets = n;
	return true;
}

/** One level more with a chance of a half. */
static uint32_t draw_levels(struct cn_cmap_index *ix)
{
	uint32_t n = 1;

	ix->random ^= ix->random << 13;
	ix->random ^= ix->random >> 7;
	ix->random ^= ix->random << 17;
	for (uint64_t r = ix->random; (r & 1) != 0 && n < CN_CMAP_INDEX_LEVELS; r >>= 1) {
		n++;
	}
	return n;
}

/** For each level the link behind which key belongs. */
static void find_links(struct cn_cmap_index *ix, const char *key,
	struct cn_cmap_entry **links[CN_CMAP_INDEX_LEVELS])
{
	struct cn_cmap_entry **row = ix->head;

	for (uint32_t level = CN_CMAP_INDEX_LEVELS; level-- > 0;) {
		while (row[level] != NULL && strcmp(row[level]->key, key) < 0) {
			row = row[level]->next;
		}
		links[level] = &row[level];
	}
}

struct cn_cmap_entry *cn_cmap_index_add(struct cn_cmap_index *ix, const char *key, size_t len)
{
	struct cn_cmap_entry **links[CN_CMAP_INDEX_LEVELS];
	uint32_t n_levels = draw_levels(ix);
	size_t head = sizeof(struct cn_cmap_entry) + n_levels * sizeof(struct cn_cmap_entry *);
	struct cn_cmap_entry *e;
	char *copy;

	cn_assert(cn_cmap_index_find(ix, key, len) == NULL);
	e = make_buckets(ix) ? malloc(head + len + 1) : NULL;
	if (e == NULL) {
		return NULL;
	}
	memset(e, 0, head);
	copy = (char *)e + head;
	memcpy(copy, key, len);
	copy[len] = '\0';
	e->key = copy;
	e->key_len = (uint32_t)len;
	e->hash = cn_hash32(key, len);
	e->n_levels = n_levels;
	find_links(ix, e->key, links);
	for (uint32_t i = 0; i < n_levels; i++) {
		e->next[i] = *links[i];
		*links[i] = e;
	}
	e->chain = ix->buckets[e->hash & (ix->n_buckets - 1)];
	ix->buckets[e->hash & (ix->n_buckets - 1)] = e;
	ix->n++;
	return e;
}

void cn_cmap_index_remove(struct cn_cmap_index *ix, struct cn_cmap_entry *e)
{
	struct cn_cmap_entry **links[CN_CMAP_INDEX_LEVELS];
	struct cn_cmap_entry **at = &ix->buckets[e->hash & (ix->n_buckets - 1)];

	while (*at != e) {
		at = &(*at)->chain;
	}
	*at = e->chain;
	find_links(ix, e->key, links);
	for (uint32_t i = 0; i < e->n_levels; i++) {
		cn_assert(*links[i] == e);
		*links[i] = e->next[i];
	}
	ix->n--;
}

struct cn_cmap_entry *cn_cmap_index_seek(
	const struct cn_cmap_index *ix, const char *key, bool after)
{
	struct cn_cmap_entry *const *row = ix->head;

	if (key == NULL) {
		return ix->head[0];
	}
	for (uint32_t level = CN_CMAP_INDEX_LEVELS; level-- > 0;) {
		while (row[level] != NULL && strcmp(row[level]->key, key) < (after ? 1 : 0)) {
			row = row[level]->next;
		}
	}
	return row[0];
}

int cn_cmap_index_set(struct cn_cmap_entry *e, const struct cn_map_value *v)
{
	uint8_t *old = e->len > CN_CMAP_INDEX_SMALL ? e->large : NULL;
	uint8_t *large = NULL;

	if (v->len > CN_CMAP_INDEX_SMALL) {
		large = malloc(v->len);
		if (large == NULL) {
			return -ENOMEM;
		}
		memcpy(large, v->data, v->len);
	}
	if (large == NULL && v->len != 0) {
		memmove(e->small, v->data, v->len);
	}
	e->large = large;
	e->type = v->type;
	e->len = v->len;
	free(old); /* last: v may have been in it */
	return 0;
}
