/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The apply step: the order of its parts, and the parts that need no file of their own (totem's
 * scalars, system, uidgid).
 */
#include "controlplane/config/apply/conf_apply.h"

#include "controlplane/config/apply/conf_addresses.h"
#include "controlplane/config/apply/conf_crypto.h"
#include "controlplane/config/apply/conf_dpdk.h"
#include "controlplane/config/apply/conf_job.h"
#include "controlplane/config/apply/conf_knet.h"
#include "controlplane/config/apply/conf_links.h"
#include "controlplane/config/apply/conf_local.h"
#include "controlplane/config/apply/conf_logging.h"
#include "controlplane/config/apply/conf_nodes.h"
#include "controlplane/config/apply/conf_state_dir.h"
#include "controlplane/config/apply/conf_timers.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/integer.h"
#include "rings/process/cpu_list.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* A longer packet cannot be sent; in a shorter one not even a small message has room [bytes]. */
#define NETMTU_MAX CN_FRAME_MAX
#define NETMTU_MIN (CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION)

static int defaults(struct cn_conf *c)
{
	int err = cn_conf_job_defaults(CN_SCHEMA_OF_CONF, c);

	for (unsigned i = 0; i < CN_CONF_LINKS && err == 0; i++) {
		err = cn_conf_job_defaults(CN_SCHEMA_OF_LINK, &c->link[i]);
	}
	for (unsigned i = 0; i < CN_CONF_PORTS && err == 0; i++) {
		err = cn_conf_job_defaults(CN_SCHEMA_OF_PORT, &c->dpdk.port[i]);
	}
	return err;
}

/* Obsolete names first, so that the new name holds where both are written. */
static int scalars(struct cn_conf_job *j)
{
	int err = 0;

	for (unsigned pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < j->t->n_sorted && err == 0; i++) {
			const struct cn_conf_item *item = j->t->sorted[i];
			const struct cn_schema_row *row = cn_schema_find(item->path);
			if (row != NULL && row->owner == CN_SCHEMA_OF_CONF && row->offset != 0 &&
				((row->flags & CN_SCHEMA_OBSOLETE) != 0) == (pass == 0)) {
				err = cn_conf_job_store(row, item, j->c);
			}
		}
	}
	return err;
}

/** Corosync takes any number; what cannot work is brought to what can. 0: not written. */
static void check_netmtu(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;
	uint32_t used = CN_MAX(CN_MIN(t->netmtu, NETMTU_MAX), NETMTU_MIN);

	if (t->netmtu == 0 || t->netmtu == used) {
		return;
	}
	cn_conf_job_warn(j, "totem.netmtu", "netmtu is %u: %u is used, the %s packet that can work",
		t->netmtu, used, used < t->netmtu ? "longest" : "shortest");
	t->netmtu = used;
}

static int totem(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;

	if (!cn_conf_job_written(j, "totem.version")) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.version",
			"totem.version is missing: add version: 2 to the totem section");
	}
	t->has_config_version = cn_conf_job_written(j, "totem.config_version");
	if (!cn_conf_job_written(j, "totem.ip_version")) {
		t->ip_version = t->transport == CN_CONF_UDP ? CN_CONF_IPV4 : CN_CONF_IPV6_4;
	}
	check_netmtu(j);
	return cn_conf_crypto_apply(j);
}

static int system_section(struct cn_conf_job *j)
{
	struct cn_conf *c = j->c;
	cpu_set_t cpus;

	if (c->system.helper_cpus != NULL && !cn_cpu_list_parse(c->system.helper_cpus, &cpus)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "system.helper_cpus",
			"system.helper_cpus is \"%s\": expected CPUs from 0 to %d, like 0,4-7",
			c->system.helper_cpus, CPU_SETSIZE - 1);
	}
	if (c->system.priority != NULL && strcmp(c->system.priority, "max") != 0 &&
		strcmp(c->system.priority, "min") != 0) {
		char *end;
		long v = strtol(c->system.priority, &end, 10);
		if (end == c->system.priority || *end != '\0' || v < -20 || v > 19) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "system.priority",
				"system.priority is \"%s\": expected numbers from -20 to 19, max "
				"or min",
				c->system.priority);
		}
	}
	return cn_conf_state_dir_apply(j);
}

static int add_id(uint32_t **ids, size_t *n, uint32_t id)
{
	uint32_t *p = realloc(*ids, (*n + 1) * sizeof *p);

	if (p == NULL) {
		return -ENOMEM;
	}
	*ids = p;
	p[(*n)++] = id;
	return 0;
}

/* A user or group by number or name. The largest number means "nobody" to the kernel. */
static int lookup(const struct cn_conf_job *j, const char *text, bool is_user, uint32_t *ret)
{
	uint64_t v;

	if (cn_integer_parse(text, 0, UINT32_MAX - 1, &v)) {
		*ret = (uint32_t)v;
		return 0;
	}
	return is_user ? j->e->user(j->e, text, ret) : j->e->group(j->e, text, ret);
}

static int uidgid(struct cn_conf_job *j)
{
	size_t first;
	size_t n = cn_conf_job_range(j, "uidgid.", &first);
	int err = 0;

	for (size_t i = first; i < first + n && err == 0; i++) {
		const struct cn_conf_item *item = j->t->sorted[i];
		const struct cn_schema_row *row = cn_schema_find(item->path);
		uint32_t id = 0;
		if (row == NULL) {
			continue;
		}
		bool is_user = strcmp(strrchr(row->key, '.'), ".uid") == 0;
		err = lookup(j, item->value, is_user, &id);
		if (err == -ENOENT) {
			cn_conf_diag_error(j->d, CN_CONF_STAGE_PARSE, item->file, item->line,
				"%s is \"%s\": expected names of %s of this host and numbers from "
				"0 to %u",
				is_user ? "uid" : "gid", item->value, is_user ? "users" : "groups",
				UINT32_MAX - 1);
			err = 0;
		} else if (err == 0) {
			err = is_user ? add_id(&j->c->uids, &j->c->n_uids, id)
				      : add_id(&j->c->gids, &j->c->n_gids, id);
		}
	}
	return err;
}

static bool is_on(const struct cn_conf_job *j, const char *key)
{
	const struct cn_conf_item *item = cn_conf_tree_get(j->t, key);
	struct cn_schema_value v;

	return item != NULL &&
	       cn_schema_value(cn_schema_find(key), item->value, &v) == CN_SCHEMA_OK && v.u != 0;
}

/* votequorum lets any partition of one or two nodes do with one vote, as Corosync's does. */
static void warn_two_node(struct cn_conf_job *j)
{
	if (j->c->n_nodes > 2 && is_on(j, "quorum.two_node") &&
		!is_on(j, "quorum.auto_tie_breaker")) {
		j->c->hazard = "two_node is set with more than two nodes, so both sides of a "
			       "partition can have quorum: remove it on all nodes, and reload";
		cn_conf_job_warn(j, "quorum.two_node", "%s", j->c->hazard);
	}
}

static int ring(struct cn_conf_job *j)
{
	size_t n_first = 0;
	size_t first_link = 0;
	int err = cn_conf_links_apply(j);

	if (err == 0) {
		err = cn_conf_dpdk_apply(j);
	}
	if (err == 0) {
		err = cn_conf_nodes_apply(j);
	}
	if (err != 0) {
		return err;
	}
	while (first_link < CN_CONF_LINK_LAST && !j->c->link[first_link].has_addresses) {
		first_link++;
	}
	for (size_t i = 0; i < j->c->n_nodes; i++) {
		n_first += j->c->nodes[i].ring[first_link].text != NULL;
	}
	if (n_first != 0) {
		cn_conf_local_find(j);
		cn_conf_nodes_sort(j->c);
	}
	cn_conf_links_finish(j);
	cn_conf_dpdk_finish(j);
	cn_conf_timers_apply(j, n_first);
	cn_conf_knet_check(j);
	warn_two_node(j);
	return cn_conf_addresses_check(j);
}

static int all_parts(struct cn_conf_job *j)
{
	static int (*const parts[])(struct cn_conf_job *) = {
		uidgid, cn_conf_logging_apply, totem, system_section, ring};
	int err = cn_conf_string(&j->c->file, j->t->n_files != 0 ? j->t->files[0] : "");

	if (err == 0) {
		err = defaults(j->c);
	}
	if (err == 0) {
		err = scalars(j);
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(parts) && err == 0; i++) {
		err = parts[i](j);
	}
	return err;
}

int cn_conf_apply(const struct cn_conf_tree *t, const struct cn_conf_env *e,
	struct cn_conf_diags *d, struct cn_conf *ret)
{
	struct cn_conf_job j = {.t = t, .e = e, .c = ret, .d = d};
	size_t errors_before = d->n_errors;

	memset(ret, 0, sizeof *ret);
	int err = all_parts(&j);
	if (err == 0 && d->n_errors != errors_before) {
		err = -EINVAL;
	}
	if (err == 0 && d->nomem) {
		err = -ENOMEM;
	}
	if (err != 0) {
		cn_conf_fini(ret);
		return err;
	}
	cn_conf_digest(ret, t, ret->detector.digest);
	return 0;
}

int cn_conf_load(const char *path, const struct cn_conf_env *e, struct cn_conf_diags *d,
	struct cn_conf_tree *t, struct cn_conf *ret)
{
	memset(ret, 0, sizeof *ret);
	int err = cn_conf_parse_file(t, d, path);
	if (err != 0) {
		return err;
	}
	if (t->n == 0 || t->items[0].file != t->files[0]) {
		cn_conf_diag_error(d, CN_CONF_STAGE_PARSE, path, 0,
			"the file is empty, or has only comments: it needs a totem section and a "
			"nodelist");
	}
	cn_schema_check(t, d);
	if (d->n_errors != 0) {
		return -EINVAL;
	}
	err = cn_conf_apply(t, e, d, ret);
	if (err != 0 || e->check == NULL) {
		return err;
	}
	err = e->check(&(struct cn_conf_job){.t = t, .e = e, .c = ret, .d = d});
	if (err != 0 || d->n_errors != 0) {
		cn_conf_fini(ret);
		return err != 0 ? err : -EINVAL;
	}
	return 0;
}

void cn_conf_loaded_fini(struct cn_conf_loaded *l)
{
	cn_conf_fini(&l->conf);
	cn_conf_tree_fini(&l->tree);
	cn_conf_env_fini(&l->env);
	cn_conf_diag_fini(&l->diags);
}
