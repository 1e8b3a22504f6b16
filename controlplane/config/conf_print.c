/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plain values back to keys and texts, through the schema. Reads only.
 */
#include "controlplane/config/conf_print.h"

#include "controlplane/config/apply/conf_logging.h"
#include "rings/base/key_name.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <string.h>

struct visit {
	cn_conf_print_fn fn;
	void *env;
};

/* A row of the schema that takes syslog's numbers. */
static bool is_syslog_number(const struct cn_schema_row *row)
{
	return strncmp(row->key, "logging.", 8) == 0 &&
	       (strstr(row->key, "_priority") != NULL || strstr(row->key, "_facility") != NULL);
}

static bool value_text(const struct cn_schema_row *row, const void *base, char *ret, size_t cap)
{
	struct cn_schema_value v;
	uint32_t number;

	if (strcmp(row->key, "totem.config_version") == 0 &&
		!((const struct cn_conf *)base)->totem.has_config_version) {
		return false; /* its absence means something else than 0 */
	}
	if (is_syslog_number(row)) {
		memcpy(&number, (const char *)base + row->offset, sizeof number);
		return cn_conf_logging_word(row, number, ret, cap);
	}
	if (!cn_schema_load(row, base, ret, cap)) {
		return false;
	}
	/* a 0 that stands for "left to the program", or a "-1" that means none, is not a value */
	if (cn_schema_value(row, ret, &v) != CN_SCHEMA_OK) {
		return false;
	}
	return row->type > CN_SCHEMA_U64 || v.u != 0 || (row->flags & CN_SCHEMA_ZERO_DEFAULT) == 0;
}

/* All fields of one owner. name: what stands for the '#' or '*' in the keys. */
static void visit_owner(
	const struct visit *v, enum cn_schema_owner owner, const char *name, const void *base)
{
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const struct cn_schema_row *row = &cn_schema_rows[i];
		char path[CN_CONF_PATH_MAX + 1];
		char value[CN_CONF_LINE_MAX + 1];
		size_t head = strcspn(row->key, "#*");
		if (row->owner != owner || row->offset == 0 ||
			(row->flags & CN_SCHEMA_OBSOLETE) != 0 ||
			!value_text(row, base, value, sizeof value)) {
			continue;
		}
		(void)snprintf(path, sizeof path, "%.*s%s%s", (int)head, row->key,
			row->key[head] != '\0' ? name : "",
			row->key[head] != '\0' ? row->key + head + 1 : "");
		v->fn(v->env, path, row, value);
	}
}

static void visit_key(const struct visit *v, const char *path, const char *value)
{
	v->fn(v->env, path, cn_schema_find(path), value);
}

static void visit_node(const struct visit *v, const struct cn_conf_node *n)
{
	char name[16];

	(void)snprintf(name, sizeof name, "%" PRIu32, n->pos);
	visit_owner(v, CN_SCHEMA_OF_NODE, name, n);
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		if (n->ring[i].text != NULL) {
			visit_key(v, CN_KEY_NAME("nodelist.node.%s.ring%u_addr", name, i),
				n->ring[i].text);
		}
	}
}

static void visit_ids(
	const struct visit *v, const char *kind, const uint32_t *ids, size_t n, size_t first)
{
	for (size_t i = 0; i < n; i++) {
		char path[64];
		char value[16];
		(void)snprintf(path, sizeof path, "uidgid.%zu.%s", first + i, kind);
		(void)snprintf(value, sizeof value, "%" PRIu32, ids[i]);
		visit_key(v, path, value);
	}
}

/* What the daemon does not read from a field of its own, but settles in the apply step. */
static void visit_settled(const struct visit *v, const struct cn_conf *c)
{
	if (c->system.state_dir == NULL) {
		visit_key(v, "system.state_dir", c->state_dir);
	}
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		char text[INET6_ADDRSTRLEN];
		const struct cn_conf_link *l = &c->link[i];
		if (l->bind.sa.sa_family != 0) {
			visit_key(v, CN_KEY_NAME("totem.interface.%u.bindnetaddr", i),
				cn_conf_addr_text(&l->bind, text, sizeof text));
		}
		if (l->mcast.sa.sa_family != 0 && l->mcastaddr == NULL) {
			visit_key(v, CN_KEY_NAME("totem.interface.%u.mcastaddr", i),
				cn_conf_addr_text(&l->mcast, text, sizeof text));
		}
	}
}

void cn_conf_print_each(const struct cn_conf *c, cn_conf_print_fn fn, void *env)
{
	struct visit all = {.fn = fn, .env = env};
	char name[16];

	visit_owner(&all, CN_SCHEMA_OF_CONF, "", c);
	visit_settled(&all, c);
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		if (c->link[i].configured) {
			(void)snprintf(name, sizeof name, "%u", i);
			visit_owner(&all, CN_SCHEMA_OF_LINK, name, &c->link[i]);
		}
	}
	for (unsigned i = 0; i < CN_CONF_PORTS; i++) {
		if (c->dpdk.port[i].configured) {
			(void)snprintf(name, sizeof name, "%u", i);
			visit_owner(&all, CN_SCHEMA_OF_PORT, name, &c->dpdk.port[i]);
		}
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		visit_node(&all, &c->nodes[i]);
	}
	for (size_t i = 0; i < c->logging.n_subsys; i++) {
		const struct cn_conf_log *l = &c->logging.subsys[i];
		visit_owner(&all, CN_SCHEMA_OF_LOG, l->subsys, l);
	}
	visit_ids(&all, "uid", c->uids, c->n_uids, 0);
	visit_ids(&all, "gid", c->gids, c->n_gids, c->n_uids);
}

static void print_one(
	void *env, const char *path, const struct cn_schema_row *row, const char *value)
{
	FILE *out = env;

	(void)fprintf(out, "%s: %s%s%s\n", path, value, row->unit != NULL ? " " : "",
		row->unit != NULL ? row->unit : "");
}

int cn_conf_print(FILE *out, const struct cn_conf *c)
{
	const struct cn_conf_node *n = &c->nodes[c->local];

	(void)fprintf(out, "# local node: nodelist.node.%" PRIu32 ", nodeid %" PRIu32 "\n", n->pos,
		n->nodeid);
	cn_conf_print_each(c, print_one, out);
	return fflush(out) == 0 && ferror(out) == 0 ? 0 : -EIO;
}

int cn_conf_print_quorum(FILE *out, const struct cn_conf_tree *t)
{
	for (size_t i = 0; i < t->n_sorted; i++) {
		const struct cn_conf_item *item = t->sorted[i];
		const struct cn_schema_row *row =
			strncmp(item->path, "quorum.", 7) == 0 ? cn_schema_find(item->path) : NULL;
		if (row != NULL) {
			print_one(out, item->path, row, item->value);
		}
	}
	return fflush(out) == 0 && ferror(out) == 0 ? 0 : -EIO;
}
