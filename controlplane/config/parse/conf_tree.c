/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration as written. Called by the parser (to build) and by everybody else in this
 * folder (to read). Holds text only; what a value means is not decided here.
 */
#include "controlplane/config/parse/conf_tree.h"

#include "controlplane/config/conf.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void item_fini(struct cn_conf_item *e)
{
	free(e->path);
	if (e->secret != NULL) {
		cn_secret_free(e->secret, strlen(e->secret) + 1);
	}
}

void cn_conf_tree_fini(struct cn_conf_tree *t)
{
	if (t == NULL) {
		return;
	}
	for (size_t i = 0; i < t->n; i++) {
		item_fini(&t->items[i]);
	}
	for (size_t i = 0; i < t->n_files; i++) {
		free(t->files[i]);
	}
	free(t->items);
	free(t->sorted);
	free(t->files);
	*t = (struct cn_conf_tree){0};
}

void cn_conf_tree_wipe(const struct cn_conf_tree *t)
{
	for (size_t i = 0; i < t->n; i++) {
		for (char *p = t->items[i].secret; p != NULL && *p != '\0'; p++) {
			*p = '*'; /* the length is still needed to free it */
		}
	}
}

int cn_conf_tree_file(struct cn_conf_tree *t, const char *name, const char **ret_name)
{
	char **files = realloc(t->files, (t->n_files + 1) * sizeof *files);

	if (files == NULL) {
		return -ENOMEM;
	}
	t->files = files;
	char *copy = NULL;
	if (cn_conf_string(&copy, name) != 0) {
		return -ENOMEM;
	}
	files[t->n_files++] = copy;
	*ret_name = copy;
	return 0;
}

/* Path and value in one block, so that one free() ends both. */
static int set_text(struct cn_conf_item *e, const char *path, const char *value)
{
	size_t path_len = strlen(path) + 1;
	size_t value_len = strlen(value) + 1;
	char *block = malloc(path_len + value_len);

	if (block == NULL) {
		return -ENOMEM;
	}
	memcpy(block, path, path_len);
	memcpy(block + path_len, value, value_len);
	e->path = block;
	e->value = block + path_len;
	return 0;
}

/* Keeps the key out of `value`, which goes to cmap, the log and the terminal. */
static int set_secret(struct cn_conf_item *e, const char *text)
{
	size_t len = strlen(text) + 1;
	int err = set_text(e, CN_CONF_SECRET_PATH, CN_CONF_SECRET_VALUE);

	if (err != 0) {
		return err;
	}
	e->secret = cn_secret_alloc(len);
	if (e->secret == NULL) {
		free(e->path);
		return -ENOMEM;
	}
	memcpy(e->secret, text, len);
	cn_secret_scrub();
	return 0;
}

int cn_conf_tree_add(struct cn_conf_tree *t, const struct cn_conf_item *e)
{
	if (t->n == t->cap) {
		size_t cap = t->cap == 0 ? 64 : 2 * t->cap;
		struct cn_conf_item *p = realloc(t->items, cap * sizeof *p);
		if (p == NULL) {
			return -ENOMEM;
		}
		t->items = p;
		t->cap = cap;
	}
	struct cn_conf_item *copy = &t->items[t->n];
	*copy = *e;
	int err = strcmp(e->path, CN_CONF_SECRET_PATH) == 0
			  ? set_secret(copy, e->secret != NULL ? e->secret : e->value)
			  : set_text(copy, e->path, e->value);
	if (err == 0) {
		t->n++;
	}
	return err;
}

int cn_conf_tree_rename(struct cn_conf_tree *t, size_t idx, const char *path, size_t section_len)
{
	cn_assert(idx < t->n);
	struct cn_conf_item *e = &t->items[idx];
	char *old = e->path;
	int err = set_text(e, path, e->value);

	if (err != 0) {
		return err;
	}
	e->section_len = (uint16_t)section_len;
	free(old);
	return 0;
}

int cn_conf_tree_set_value(struct cn_conf_tree *t, size_t idx, const char *value)
{
	cn_assert(idx < t->n);
	char *old = t->items[idx].path;
	int err = set_text(&t->items[idx], old, value);

	if (err == 0) {
		free(old);
	}
	return err;
}

static int by_path(const void *a, const void *b)
{
	const struct cn_conf_item *x = *(struct cn_conf_item *const *)a;
	const struct cn_conf_item *y = *(struct cn_conf_item *const *)b;
	int c = strcmp(x->path, y->path);

	if (c != 0) {
		return c;
	}
	return x < y ? -1 : x > y; /* both are in one array: order of the file */
}

int cn_conf_tree_seal(struct cn_conf_tree *t)
{
	struct cn_conf_item **sorted = malloc((t->n + 1) * sizeof *sorted);
	size_t n = 0;
	size_t n_unique = 0;

	if (sorted == NULL) {
		return -ENOMEM;
	}
	for (size_t i = 0; i < t->n; i++) {
		if (t->items[i].kind == CN_CONF_ITEM) {
			sorted[n++] = &t->items[i];
		}
	}
	qsort(sorted, n, sizeof *sorted, by_path);
	for (size_t i = 0; i < n; i++) {
		if (i + 1 < n && strcmp(sorted[i]->path, sorted[i + 1]->path) == 0) {
			continue; /* a later one replaces it */
		}
		sorted[n_unique++] = sorted[i];
	}
	free(t->sorted);
	t->sorted = sorted;
	t->n_sorted = n_unique;
	return 0;
}

static int against_path(const void *path, const void *item)
{
	return strcmp(path, (*(struct cn_conf_item *const *)item)->path);
}

const struct cn_conf_item *cn_conf_tree_get(const struct cn_conf_tree *t, const char *path)
{
	struct cn_conf_item **found = t->n_sorted != 0 ? bsearch(path, t->sorted, t->n_sorted,
								 sizeof *found, against_path)
						       : NULL;

	return found != NULL ? *found : NULL;
}

bool cn_conf_tree_path_ok(const char *path)
{
	static const char legal[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/:";
	size_t len = strlen(path);

	return len >= CN_CONF_PATH_MIN && len <= CN_CONF_PATH_MAX && strspn(path, legal) == len;
}
