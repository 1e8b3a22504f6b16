/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The comparison of two trees: one walk over both sorted lists.
 */
#include "controlplane/config/conf_diff.h"

#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define INTERFACE "totem.interface."

static uint32_t link_bit(uint32_t link)
{
	return link <= CN_CONF_LINK_LAST ? 1u << link : 0;
}

static bool same_value(const struct cn_conf_item *a, const struct cn_conf_item *b)
{
	const struct cn_schema_row *row = cn_schema_find(a->path);
	struct cn_schema_value x;
	struct cn_schema_value y;

	if (a->secret != NULL) {
		return strcmp(a->secret, b->secret) == 0;
	}
	if (strcmp(a->value, b->value) == 0) {
		return true;
	}
	if (row == NULL || row->type == CN_SCHEMA_STR ||
		cn_schema_value(row, a->value, &x) != CN_SCHEMA_OK ||
		cn_schema_value(row, b->value, &y) != CN_SCHEMA_OK) {
		return false;
	}
	return row->type == CN_SCHEMA_BOOL ? (x.u & 1u) == (y.u & 1u) : x.u == y.u;
}

/** @return a bit for each link on which some node has an address */
static uint32_t links_of(const struct cn_conf_tree *t)
{
	uint32_t links = 0;

	for (size_t i = 0; i < t->n_sorted; i++) {
		const char *path = t->sorted[i]->path;
		const struct cn_schema_row *row =
			strstr(path, "_addr") != NULL ? cn_schema_find(path) : NULL;

		if (row != NULL && strcmp(row->key, "nodelist.node.#.ring#_addr") == 0) {
			links |= link_bit(cn_schema_index(row, path, 1));
		}
	}
	return links;
}

uint32_t cn_conf_diff_links(const struct cn_conf_tree *from, const struct cn_conf_tree *to)
{
	return links_of(from) ^ links_of(to);
}

bool cn_conf_diff_is_fixed(const char *path, uint32_t links)
{
	const struct cn_schema_row *row = cn_schema_find(path);

	if (row == NULL || row->when != CN_SCHEMA_START) {
		return false;
	}
	return strncmp(path, INTERFACE, strlen(INTERFACE)) != 0 ||
	       (links & link_bit(cn_schema_index(row, path, 0))) == 0;
}

static void add(struct cn_conf_changes *c, uint32_t links, const struct cn_conf_item *from,
	const struct cn_conf_item *to)
{
	cn_assert(from != NULL || to != NULL);
	const char *path = from != NULL ? from->path : to->path;
	bool restart = cn_conf_diff_is_fixed(path, links) &&
		       (cn_schema_find(path)->flags & CN_SCHEMA_NO_EFFECT) == 0;

	c->c[c->n++] = (struct cn_conf_diff_key){
		.path = path,
		.from = from != NULL ? from->value : NULL,
		.to = to != NULL ? to->value : NULL,
		.restart = restart,
	};
	c->n_restart += restart;
}

int cn_conf_diff(
	const struct cn_conf_tree *from, const struct cn_conf_tree *to, struct cn_conf_changes *ret)
{
	struct cn_conf_changes c = {0};
	uint32_t links = cn_conf_diff_links(from, to);
	size_t i = 0;
	size_t k = 0;

	c.c = malloc((from->n_sorted + to->n_sorted + 1) * sizeof *c.c);
	if (c.c == NULL) {
		return -ENOMEM;
	}
	while (i < from->n_sorted || k < to->n_sorted) {
		const struct cn_conf_item *a = i < from->n_sorted ? from->sorted[i] : NULL;
		const struct cn_conf_item *b = k < to->n_sorted ? to->sorted[k] : NULL;
		int order = a == NULL ? 1 : b == NULL ? -1 : strcmp(a->path, b->path);
		if (order < 0) {
			add(&c, links, a, NULL);
		} else if (order > 0) {
			add(&c, links, NULL, b);
		} else if (!same_value(a, b)) {
			add(&c, links, a, b);
		}
		i += order <= 0;
		k += order >= 0;
	}
	*ret = c;
	return 0;
}

void cn_conf_diff_fini(struct cn_conf_changes *c)
{
	if (c == NULL) {
		return;
	}
	free(c->c);
	*c = (struct cn_conf_changes){0};
}
