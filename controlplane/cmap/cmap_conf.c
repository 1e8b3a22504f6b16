/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Configuration to keys; see cmap_conf.h.
 */
#include "controlplane/cmap/cmap_conf.h"

#include "controlplane/cmap/cmap_store.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/integer.h"
#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/**
 * What clients may not write: a name that ends with a dot stands for all that begin so. Engines add
 * the keys that only they may set.
 */
static const char *const protected[] = {
	"internal_configuration.",
	"runtime.services.",
	"runtime.config.",
	"runtime.totem.",
	"runtime.write_errors.",
	"uidgid.config.",
	"system.",
	"nodelist.",
	"totem.crypto_cipher",
	"totem.crypto_hash",
	"totem.crypto_model",
	"totem.keyfile",
	"totem.key",
	"totem.secauth",
	"totem.ip_version",
	"totem.ip_dscp",
	"totem.rrp_mode",
	"totem.transport",
	"totem.cluster_name",
	"totem.netmtu",
	"totem.threads",
	"totem.version",
	"totem.nodeid",
	"totem.clear_node_high_bit",
	"config.reload_in_progress",
	"config.totemconfig_reload_in_progress",
};

/** Sections whose keys go when they are not written any more. */
static const char *const renewed[] = {
	"logging.", "totem.", "nodelist.", "quorum.", "uidgid.config.", "nozzle."};

/** Keys that keep their value until a restart. */
static const char *const fixed[] = {
	"totem.version",
	"totem.threads",
	"totem.ip_version",
	"totem.ip_dscp",
	"totem.rrp_mode",
	"totem.netmtu",
	"totem.transport",
	"totem.cluster_name",
	"quorum.provider",
	"system.move_to_root_cgroup",
	"system.allow_knet_handle_fallback",
	"system.sched_rr",
	"system.priority",
	"system.qb_ipc_type",
	"system.state_dir",
};

static int set_number(struct cn_map *m, const char *key, enum cn_map_type type, uint64_t v)
{
	return cn_map_set_num(m, key, type, cn_integer_low_bytes(&v, cn_map_width(type)));
}

static int set_item(struct cn_map *m, const struct cn_conf_item *it)
{
	static const enum cn_map_type types[CN_SCHEMA_TYPE_N] = {[CN_SCHEMA_U8] = CN_MAP_U8,
		[CN_SCHEMA_U16] = CN_MAP_U16,
		[CN_SCHEMA_U32] = CN_MAP_U32,
		[CN_SCHEMA_I32] = CN_MAP_I32,
		[CN_SCHEMA_U64] = CN_MAP_U64};
	const struct cn_schema_row *row = cn_schema_find(it->path);
	struct cn_schema_value v;

	if (row == NULL || types[row->type] == CN_MAP_NONE ||
		cn_schema_value(row, it->value, &v) != CN_SCHEMA_OK) {
		return cn_map_set_str(m, it->path, it->value);
	}
	return set_number(m, it->path, types[row->type], v.u);
}

static int set_items(struct cn_map *m, const struct cn_conf_tree *tree)
{
	for (size_t i = 0; i < tree->n_sorted; i++) {
		const struct cn_conf_item *it = tree->sorted[i];
		int rc = 0;
		/* Users and groups have keys of another form, below. */
		if (it->kind == CN_CONF_ITEM && strncmp(it->path, "uidgid.", 7) != 0) {
			rc = set_item(m, it);
		}
		if (rc != 0) {
			return rc;
		}
	}
	return 0;
}

static int set_users(struct cn_map *m, const struct cn_conf *conf)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < conf->n_uids; i++) {
		rc = cn_map_set_u8(m, CN_KEY_NAME("uidgid.config.uid.%u", conf->uids[i]), 1);
	}
	for (size_t i = 0; rc == 0 && i < conf->n_gids; i++) {
		rc = cn_map_set_u8(m, CN_KEY_NAME("uidgid.config.gid.%u", conf->gids[i]), 1);
	}
	return rc;
}

static int set_link(struct cn_map *m, const struct cn_conf *conf, unsigned n)
{
	const struct cn_conf_link *l = &conf->link[n];
	bool multicast = conf->totem.transport == CN_CONF_UDP;
	char text[INET6_ADDRSTRLEN];
	int rc;

	if (l->bind.sa.sa_family == 0) {
		return 0;
	}
	rc = cn_map_set_str(m, CN_KEY_NAME("totem.interface.%u.bindnetaddr", n),
		cn_conf_addr_text(&l->bind, text, sizeof text));
	if (rc == 0 && multicast) {
		rc = cn_map_set_str(m, CN_KEY_NAME("totem.interface.%u.mcastaddr", n),
			cn_conf_addr_text(&l->mcast, text, sizeof text));
	}
	if (rc == 0 && multicast) {
		rc = set_number(
			m, CN_KEY_NAME("totem.interface.%u.mcastport", n), CN_MAP_U16, l->port);
	}
	return rc;
}

static int protect(struct cn_map *m)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(protected); i++) {
		const char *name = protected[i];
		int rc = m->ops->protect(m, name, name[strlen(name) - 1] == '.');
		if (rc != 0) {
			return rc;
		}
	}
	return 0;
}

/** Ids that nodes have of their addresses; programs look for them where written ones stand. */
static int set_nodeids(struct cn_map *m, const struct cn_conf *conf)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < conf->n_nodes; i++) {
		const struct cn_conf_node *n = &conf->nodes[i];
		if (n->nodeid_made) {
			rc = cn_map_set_u32(
				m, CN_KEY_NAME("nodelist.node.%u.nodeid", n->pos), n->nodeid);
		}
	}
	return rc;
}

/** What a configuration says, with the nodes' ids, without what else is made of it. */
static int set_written(
	struct cn_map *m, const struct cn_conf_tree *tree, const struct cn_conf *conf)
{
	int rc = set_items(m, tree);

	if (rc == 0) {
		rc = set_users(m, conf);
	}
	if (rc == 0) {
		rc = set_nodeids(m, conf);
	}
	if (rc == 0) {
		rc = cn_map_set_u32(m, "nodelist.local_node_pos", conf->nodes[conf->local].pos);
	}
	return rc;
}

int cn_cmap_conf_fill(struct cn_map *m, const struct cn_conf_tree *tree, const struct cn_conf *conf)
{
	int rc = set_written(m, tree, conf);

	for (unsigned n = 0; rc == 0 && n < CN_CONF_LINKS; n++) {
		rc = set_link(m, conf, n);
	}
	return rc == 0 ? protect(m) : rc;
}

/** Deletes what is below a prefix and not in the other map. */
static void delete_missing(struct cn_map *m, struct cn_map *now, const char *prefix)
{
	char key[CN_MAP_KEY_MAX + 1] = "";
	struct cn_map_value v;
	const char *next;

	while ((next = m->ops->next(m, prefix, key[0] == '\0' ? NULL : key, NULL)) != NULL) {
		(void)snprintf(key, sizeof key, "%s", next);
		if (now->ops->get(now, key, &v) != 0) {
			(void)m->ops->del(m, key); /* it is there */
		}
	}
}

/** A key that differs and must not: it stays as it is. */
static void leave_fixed(struct cn_map *m, struct cn_map *now, const char *key)
{
	struct cn_map_value a;
	struct cn_map_value b;

	if (now->ops->get(now, key, &b) == 0 &&
		(m->ops->get(m, key, &a) != 0 || a.type != b.type || a.len != b.len ||
			memcmp(a.data, b.data, a.len) != 0)) {
		(void)now->ops->del(now, key); /* it is there */
	}
}

/** Sets all keys of one map in the other, but for those that are an owner's. */
static int copy_all(struct cn_map *m, struct cn_map *now)
{
	const char *key = NULL;
	struct cn_map_value v;
	int rc = 0;

	while (rc == 0 && (key = now->ops->next(now, NULL, key, &v)) != NULL) {
		rc = m->ops->owner(m, key) == NULL ? m->ops->set(m, key, &v) : 0;
	}
	return rc;
}

int cn_cmap_conf_renew(
	struct cn_map *m, const struct cn_conf_tree *tree, const struct cn_conf *conf)
{
	struct cn_cmap_store *store;
	struct cn_map *now;
	int rc = cn_cmap_store_open(&store);

	if (rc != 0) {
		return rc;
	}
	now = cn_cmap_store_map(store);
	rc = set_written(now, tree, conf);
	for (size_t i = 0; rc == 0 && i < CN_ARRAY_LEN(renewed); i++) {
		delete_missing(m, now, renewed[i]);
	}
	for (size_t i = 0; rc == 0 && i < CN_ARRAY_LEN(fixed); i++) {
		leave_fixed(m, now, fixed[i]);
	}
	if (rc == 0) {
		rc = copy_all(m, now);
	}
	cn_cmap_store_close(store);
	return rc;
}

/** @param kind of the id: "uid" or "gid" */
static bool is_allowed(struct cn_map *m, const char *section, const char *kind, uint32_t id)
{
	return cn_map_u8(m, CN_KEY_NAME("%s.%s.%u", section, kind, id), 0) == 1;
}

bool cn_cmap_conf_allowed(struct cn_map *m, uint32_t uid, uint32_t gid)
{
	return is_allowed(m, "uidgid", "uid", uid) || is_allowed(m, "uidgid", "gid", gid) ||
	       is_allowed(m, "uidgid.config", "uid", uid) ||
	       is_allowed(m, "uidgid.config", "gid", gid);
}
