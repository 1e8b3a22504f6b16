/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The step from the file to what a running daemon can take of it.
 *
 * @source Corosync 3.1.7 exec/totemconfig.c: what of a node or link cannot change
 */
#include "controlplane/config/conf_reload.h"

#include "controlplane/config/apply/conf_job.h"
#include "rings/base/key_name.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/** The node that this host runs as. */
static uint32_t own_id(const struct cn_conf_running *run)
{
	return run->conf->nodes[run->conf->local].nodeid;
}

/** The addresses of a node that stays. */
static void check_kept(
	const struct cn_conf_node *old, const struct cn_conf_node *now, const struct cn_conf_job *j)
{
	char was[INET6_ADDRSTRLEN];

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		if (old->ring[i].text == NULL || now->ring[i].text == NULL ||
			cn_conf_addr_equal(&old->ring[i].sa, &now->ring[i].sa)) {
			continue;
		}
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			CN_KEY_NAME("nodelist.node.%u.ring%u_addr", now->pos, i),
			"node %u changed its address, which was %s: remove the node, "
			"or with knet link %u, with one reload and add it with another",
			now->nodeid, cn_conf_addr_text(&old->ring[i].sa, was, sizeof was), i);
	}
}

/** What a running daemon cannot follow. */
static void check_running(const struct cn_conf_running *run, const struct cn_conf_job *j)
{
	const struct cn_conf *now = j->c;
	uint32_t me = own_id(run);
	uint32_t found = now->nodes[now->local].nodeid;

	if (found != me) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			CN_KEY_NAME("nodelist.node.%u.nodeid", now->nodes[now->local].pos),
			"this host is now node %u but is running as node %u: that needs a restart",
			found, me);
	}
	if (run->conf->totem.transport == CN_CONF_RDMA &&
		run->conf->link[1].has_addresses != now->link[1].has_addresses) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			CN_KEY_NAME("nodelist.node.%u.ring1_addr", now->nodes[now->local].pos),
			"with RDMA, %s link 1 of node %u needs a restart: restart the nodes one by "
			"one",
			now->link[1].has_addresses ? "adding" : "removing", me);
	}
	for (size_t i = 0; i < now->n_nodes; i++) {
		const struct cn_conf_node *old = cn_conf_find_node(run->conf, now->nodes[i].nodeid);
		if (old != NULL) {
			check_kept(old, &now->nodes[i], j);
		}
	}
}

/**
 * Adds those of a tree's entries that need a restart, or those that do not.
 *
 * @param links that the reload adds or removes
 */
static int add_items(
	struct cn_conf_tree *to, const struct cn_conf_tree *from, uint32_t links, bool restart)
{
	const char *file = NULL; /* of the entry before, and what the new tree calls it */
	const char *copy = NULL;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < from->n_sorted; i++) {
		struct cn_conf_item it = *from->sorted[i];
		if (it.kind != CN_CONF_ITEM || cn_conf_diff_is_fixed(it.path, links) != restart) {
			continue;
		}
		if (it.file != file) {
			file = it.file;
			rc = cn_conf_tree_file(to, file, &copy);
		}
		it.file = copy;
		if (rc == 0) {
			rc = cn_conf_tree_add(to, &it);
		}
	}
	return rc;
}

/** What will be in effect. */
static int mix(const struct cn_conf_running *run, struct cn_conf_reload *r)
{
	uint32_t links = cn_conf_diff_links(run->tree, &r->written);
	const char *name;
	int rc = cn_conf_tree_file(&r->tree, run->file, &name); /* the first says where from */

	if (rc == 0) {
		rc = add_items(&r->tree, &r->written, links, false);
	}
	if (rc == 0) {
		rc = add_items(&r->tree, run->tree, links, true);
	}
	return rc == 0 ? cn_conf_tree_seal(&r->tree) : rc;
}

int cn_conf_reload_read(const struct cn_conf_running *run, const struct cn_conf_env *e,
	struct cn_conf_diags *d, struct cn_conf_reload *ret)
{
	struct cn_conf now = {0};
	struct cn_conf_diags again = {0}; /* what the file alone has been warned of */
	struct cn_conf_env here = *e;
	int rc;

	memset(ret, 0, sizeof *ret);
	here.runs_as = own_id(run); /* its address may be gone, with a cable */
	rc = cn_conf_load(run->file, &here, d, &ret->written, &now);
	if (rc == 0) {
		check_running(run, &(struct cn_conf_job){.t = &ret->written, .c = &now, .d = d});
		rc = d->n_errors != 0 ? -EINVAL : mix(run, ret);
	}
	if (rc == 0) {
		rc = cn_conf_apply(&ret->tree, &here, &again, &ret->conf);
		for (size_t i = 0; rc == -EINVAL && i < again.n; i++) {
			if (again.d[i].error) {
				cn_conf_diag_error(d, again.stage, NULL, 0,
					"with the keys that need a restart at their old values: %s",
					again.d[i].text);
			}
		}
	}
	if (rc == 0) {
		rc = cn_conf_diff(run->tree, &ret->written, &ret->changes);
	}
	cn_conf_fini(&now);
	cn_conf_diag_fini(&again);
	if (rc != 0) {
		cn_conf_reload_fini(ret);
	}
	return rc;
}

/** What is in effect, with another value of one key. */
static int change_key(
	const struct cn_conf_running *run, const char *const key[2], struct cn_conf_tree *t)
{
	struct cn_conf_item it = {.kind = CN_CONF_ITEM};
	const char *name;
	int rc = cn_conf_tree_file(t, run->file, &name);

	for (size_t i = 0; rc == 0 && i < run->tree->n_sorted; i++) {
		it = *run->tree->sorted[i];
		it.file = name;
		if (it.kind == CN_CONF_ITEM && strcmp(it.path, key[0]) != 0) {
			rc = cn_conf_tree_add(t, &it);
		}
	}
	if (rc == 0 && key[1] != NULL) {
		char path[CN_CONF_PATH_MAX + 1];
		(void)snprintf(path, sizeof path, "%s", key[0]); /* a row has it: it fits */
		it = (struct cn_conf_item){.path = path,
			.value = key[1],
			.file = name,
			.section_len = (uint16_t)(strrchr(path, '.') - path),
			.kind = CN_CONF_ITEM};
		rc = cn_conf_tree_add(t, &it);
	}
	return rc == 0 ? cn_conf_tree_seal(t) : rc;
}

int cn_conf_reload_key(const struct cn_conf_running *run, const struct cn_conf_env *e,
	const char *const key[2], struct cn_conf_diags *d, struct cn_conf_reload *ret)
{
	struct cn_conf_env here = *e;
	int rc;

	here.nodeid = own_id(run); /* the nodes are the same, whatever addresses are here now */
	memset(ret, 0, sizeof *ret);
	rc = change_key(run, key, &ret->tree);
	if (rc == 0) {
		cn_schema_check(&ret->tree, d);
		rc = d->n_errors != 0 ? -EINVAL : cn_conf_apply(&ret->tree, &here, d, &ret->conf);
	}
	if (rc == 0) {
		rc = cn_conf_diff(run->tree, &ret->tree, &ret->changes);
	}
	if (rc != 0) {
		cn_conf_reload_fini(ret);
	}
	return rc;
}

void cn_conf_reload_fini(struct cn_conf_reload *r)
{
	cn_conf_diff_fini(&r->changes);
	cn_conf_fini(&r->conf);
	cn_conf_tree_fini(&r->tree);
	cn_conf_tree_fini(&r->written);
}
