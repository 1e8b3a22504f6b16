/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the configuration file again and puts into effect what can be: timers and limits of both
 * planes, the nodes, the log, the keys. Everything is checked first, so that a wrong file changes
 * nothing.
 */
#include "controlplane/host/reload/reload.h"

#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/cmap/cmap_runtime.h"
#include "controlplane/config/conf_digest.h"
#include "controlplane/config/conf_reload.h"
#include "controlplane/engines/quorum_keys.h"
#include "controlplane/log/log.h"
#include "ipc-shm/proto/codes.h"
#include "rings/base/integer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define BUSY       "config.reload_in_progress"
#define BUSY_TOTEM "config.totemconfig_reload_in_progress"
#define STATUS     "config.reload_status"
#define ERROR      "config.reload_error_message"

/** Log at most TOLD_MAX run-time key changes per TOLD_INTERVAL; programs may set keys in a loop. */
#define TOLD_MAX      20u
#define TOLD_INTERVAL CN_SEC(60)

/** Keys that are logged as nodes. */
#define NODES "nodelist."

/** Publishes the result, for programs. Without memory the key is missing. */
static void publish(struct cn_reload *c, int32_t status)
{
	(void)cn_map_set_num(c->conf.keys, STATUS, CN_MAP_I32, &status);
}

static void set_busy(struct cn_reload *c, uint8_t busy)
{
	(void)cn_map_set_u8(c->conf.keys, BUSY_TOTEM, busy);
	(void)cn_map_set_u8(c->conf.keys, BUSY, busy);
}

void cn_reload_failed(struct cn_reload *c, const char *why)
{
	(void)cn_map_set_str(c->conf.keys, ERROR, why);
	publish(c, CN_CS_INVALID_PARAM);
}

/**
 * Reads the file for this host as it is now, or checks the effect of one key.
 *
 * @param names what is known; the resolver is not asked
 * @param key   as for cn_conf_reload_key(); NULL: the file
 */
static int read_conf(struct cn_reload *c, struct cn_conf_names *names, const char *const key[2],
	struct cn_conf_diags *d, struct cn_conf_reload *ret)
{
	struct cn_conf_running run = {
		.file = c->conf.conf->file, .tree = c->conf.tree, .conf = c->conf.conf};
	struct cn_conf_env e;
	int rc = cn_conf_env_system(&e, d);

	if (rc == 0) {
		e.names = names;
		e.silent = true;
		e.nodeid = c->resolver.conf.host->nodeid;
		e.is_daemon = true;
		e.check = c->resolver.conf.host->check;
		e.runtime_dir = c->resolver.conf.host->runtime_dir;
		e.state_dirs = c->resolver.conf.host->state_dirs;
		e.is_embedded = c->resolver.conf.host->is_embedded;
		rc = key == NULL ? cn_conf_reload_read(&run, &e, d, ret)
				 : cn_conf_reload_key(&run, &e, key, d, ret);
		cn_conf_env_fini(&e);
	}
	return rc;
}

/** @return why it was refused: the first error. Later ones may follow from it. */
static const char *reason(const struct cn_conf_diags *d, int rc)
{
	for (size_t i = 0; i < d->n; i++) {
		if (d->d[i].error) {
			return d->d[i].text;
		}
	}
	return strerrordesc_np(-rc);
}

/**
 * Refuses a file that removes members which could have quorum by themselves. They would go on with
 * the old votes, and this node with the new ones, so both sides would have quorum for good.
 *
 * Votequorum cannot tell a stopped node from one that is cut off. If the removed members have a
 * quorum together with the absent nodes, the new votes would never take effect, and the members
 * that stay would lose quorum. So that file is refused too.
 */
static int refuse_split(struct cn_reload *c, struct cn_conf_reload *r, struct cn_conf_diags *d)
{
	const struct cn_conf *old = c->conf.conf;
	uint32_t least = cn_map_u32(c->conf.keys, CN_KEY_LEAST_VOTES, 0);
	uint32_t needed = cn_map_u32(c->conf.keys, CN_KEY_NEEDED_VOTES, 0);
	uint32_t first = 0;
	uint32_t n = 0;
	uint64_t removed = 0;
	uint64_t absent = 0;
	uint64_t staying = cn_map_u32(c->conf.keys, CN_KEY_DEVICE_VOTES, 0);

	for (size_t i = 0; least != 0 && i < old->n_nodes; i++) {
		uint32_t id = old->nodes[i].nodeid;

		if (!c->conf.ops->is_member(c->conf.env, id)) {
			absent += old->nodes[i].quorum_votes;
		} else if (cn_conf_find_node(&r->conf, id) == NULL) {
			first = n++ == 0 ? id : first;
			removed += old->nodes[i].quorum_votes;
		} else {
			staying += old->nodes[i].quorum_votes;
		}
	}
	if (n != 0 && removed >= least) {
		cn_conf_diag_error(d, CN_CONF_STAGE_TOTEM, r->conf.file, 0,
			"the running nodes that this file removes could have a quorum of their "
			"own: stop node %u%s first",
			first, n > 1 ? " and the other removed nodes" : "");
	} else if (n != 0 && staying < needed && removed + absent >= least) {
		cn_conf_diag_error(d, CN_CONF_STAGE_TOTEM, r->conf.file, 0,
			"the nodes that stay would lack quorum while the removed ones leave: stop "
			"those, or remove node %u by a reload of its own after the stopped nodes",
			first);
	} else {
		return 0;
	}
	cn_conf_reload_fini(r);
	return -EINVAL;
}

/** Reads the file with the latest names, for a reload or its pre-check. */
static int read_file(struct cn_reload *c, struct cn_conf_diags *d, struct cn_conf_reload *ret)
{
	int rc = read_conf(c, cn_resolver_latest(&c->resolver), NULL, d, ret);

	return rc == 0 ? refuse_split(c, ret, d) : rc;
}

int cn_reload_check(struct cn_reload *c, char *ret_text, size_t cap, uint32_t *ret_removed,
	uint32_t *ret_n_removed)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_reload r;
	int rc = read_file(c, &d, &r);

	(void)snprintf(ret_text, cap, "%s", rc == 0 ? "" : reason(&d, rc));
	if (rc == 0) {
		const struct cn_conf *old = c->conf.conf;

		*ret_n_removed = 0;
		for (size_t i = 0; i < old->n_nodes; i++) {
			if (cn_conf_find_node(&r.conf, old->nodes[i].nodeid) == NULL) {
				ret_removed[(*ret_n_removed)++] = old->nodes[i].nodeid;
			}
		}
		cn_conf_reload_fini(&r);
	}
	cn_conf_diag_fini(&d);
	return rc;
}

/* What the log says. */

static void log_findings(const struct cn_conf_diags *d)
{
	for (size_t i = 0; i < d->n; i++) {
		cn_log(CN_LOG_MAIN, d->d[i].error ? LOG_ERR : LOG_WARNING, "Configuration: %s",
			d->d[i].text);
	}
}

/** Logs nodes by their ids: their places in the list mean nothing to a reader. */
static void log_nodes(const struct cn_conf *old, const struct cn_conf *now)
{
	char text[INET6_ADDRSTRLEN];

	for (size_t i = 0; i < old->n_nodes; i++) {
		if (cn_conf_find_node(now, old->nodes[i].nodeid) == NULL) {
			cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Node %u was removed from the nodelist.",
				old->nodes[i].nodeid);
		}
	}
	for (size_t i = 0; i < now->n_nodes; i++) {
		const struct cn_conf_node *n = &now->nodes[i];
		if (cn_conf_find_node(old, n->nodeid) == NULL) {
			cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Node %u (%s) was added to the nodelist.",
				n->nodeid,
				cn_conf_addr_text(
					&n->ring[cn_conf_first_link(now)].sa, text, sizeof text));
		}
	}
}

static void log_links(const struct cn_conf *old, const struct cn_conf *now)
{
	char text[INET6_ADDRSTRLEN];

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		const struct cn_conf_link *l = &now->link[i];

		if (l->has_addresses && !old->link[i].has_addresses) {
			cn_log(CN_LOG_TOTEM, LOG_NOTICE,
				"Link %u added: local address %s, port %u.", i,
				cn_conf_addr_text(&l->bind, text, sizeof text), l->port);
		} else if (!l->has_addresses && old->link[i].has_addresses) {
			cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Link %u removed.", i);
		}
	}
}

static void log_change(const struct cn_conf_diff_key *k)
{
	const char *from = k->from == NULL ? "(absent)" : k->from;
	const char *to = k->to == NULL ? "(absent)" : k->to;

	if (k->restart) {
		cn_log(CN_LOG_MAIN, LOG_WARNING, "%s changes from %s to %s at the next restart.",
			k->path, from, to);
	} else if (strncmp(k->path, NODES, sizeof NODES - 1) != 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s changes from %s to %s.", k->path, from, to);
	}
}

static void log_changes(const struct cn_conf_changes *ch)
{
	cn_log(CN_LOG_MAIN, LOG_NOTICE,
		"Configuration reloaded: %zu keys changed, %zu of them need a restart.", ch->n,
		ch->n_restart);
	for (size_t i = 0; i < ch->n; i++) {
		log_change(&ch->c[i]);
	}
}

/* Putting it into effect. */

static void renew_log(struct cn_reload *c)
{
	char text[512] = "";

	c->log_is_old = cn_log_reconf(&c->conf.conf->logging, text, sizeof text) != 0;
	if (c->log_is_old) {
		cn_log(CN_LOG_MAIN, LOG_ERR, "Keeping the previous logging settings: %s.", text);
	}
}

/** Whether a key below a section differs. */
static bool concerns(const struct cn_conf_changes *ch, const char *section)
{
	for (size_t i = 0; i < ch->n; i++) {
		if (strncmp(ch->c[i].path, section, strlen(section)) == 0) {
			return true;
		}
	}
	return false;
}

/** The new configuration replaces the old one; only then may that be freed, and r->changes with it.
 * tell: for apply(). */
static void take_over(struct cn_reload *c, struct cn_conf_reload *r, bool tell)
{
	struct cn_conf old_conf = c->own_conf;
	struct cn_conf_tree old_tree = c->own_tree;

	cn_conf_tree_wipe(c->conf.tree); /* that of the start lives until the end */
	c->own_conf = r->conf;
	c->own_tree = r->tree;
	r->conf = (struct cn_conf){0};
	r->tree = (struct cn_conf_tree){0};
	c->conf.conf = &c->own_conf;
	c->conf.tree = &c->own_tree;
	c->conf.ops->apply(c->conf.env, c->conf.conf, tell);
	cn_conf_fini(&old_conf);
	cn_conf_tree_fini(&old_tree);
}

/** Keys last: whoever tracks one finds everything else in effect. */
static int renew_keys(struct cn_reload *c, const struct cn_conf_tree *written)
{
	int rc = cn_cmap_conf_renew(c->conf.keys, written, c->conf.conf);

	cn_cmap_runtime_conf(c->conf.keys, c->conf.conf);
	c->conf.ops->keys_renewed(c->conf.env);
	return rc;
}

/** The key goes first: Corosync nodes send with it a few milliseconds after the reload message. */
static int renew_secret(struct cn_reload *c, struct cn_conf_reload *r, struct cn_conf_diags *d)
{
	char why[CN_CONF_DIAG_TEXT];

	if (c->conf.ops->rekey == NULL ||
		c->conf.ops->rekey(c->conf.env, &r->conf, &r->tree, why, sizeof why) == 0) {
		return 0;
	}
	cn_conf_diag_error(d, CN_CONF_STAGE_TOTEM, r->conf.file, 0, "%s", why);
	cn_conf_reload_fini(r);
	return -EINVAL;
}

/** Reads the file with the latest names and puts it into effect. @return as for the callback */
static int renew(struct cn_reload *c)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_reload r;
	int rc = read_file(c, &d, &r);
	bool log;

	rc = rc == 0 ? renew_secret(c, &r, &d) : rc;
	log_findings(&d);
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Reload failed, keeping the previous configuration: %s.",
			rc == -EINVAL ? "the file is invalid or unreadable" : strerrordesc_np(-rc));
		cn_reload_failed(c, reason(&d, rc));
		cn_conf_diag_fini(&d);
		return rc;
	}
	cn_conf_diag_fini(&d);
	(void)c->conf.keys->ops->del(
		c->conf.keys, ERROR); /* corosync-cfgtool fails while it exists */
	cn_resolver_keep(&c->resolver);
	c->file_digest = cn_conf_digest_file(&r.written);
	log_changes(&r.changes);
	log_nodes(c->conf.conf, &r.conf);
	log_links(c->conf.conf, &r.conf);
	log = c->log_is_old || concerns(&r.changes, "logging.");
	set_busy(c, 1);
	take_over(c, &r, true);
	if (log) {
		renew_log(c);
	}
	c->busy = true;
	rc = renew_keys(c, &r.written);
	c->busy = false;
	c->n_refused = 0; /* all keys are the file's */
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Out of memory during the reload: some cmap keys keep their old values. "
			"Reload again.");
	}
	publish(c, rc == 0 ? CN_CS_OK : CN_CS_NO_MEMORY);
	set_busy(c, 0);
	cn_conf_reload_fini(&r);
	return rc;
}

static void on_names(const struct cn_resolver_request *w)
{
	w->reloaded(w->arg, w->id, renew(w->owner));
}

void cn_reload_run(struct cn_reload *c, cn_manage_reloaded fn, void *arg, uint64_t id)
{
	struct cn_resolver_request w = {
		.fn = on_names, .owner = c, .reloaded = fn, .arg = arg, .id = id};

	if (cn_resolver_fresh(&c->resolver)) {
		on_names(&w); /* so that all nodes do it at the same place in the order */
	} else if (!cn_resolver_request(&c->resolver, &w)) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Reload failed, keeping the previous configuration: %s.",
			"too many reloads are waiting for name resolution");
		cn_reload_failed(c, "too many reloads are waiting for name resolution");
		fn(arg, id, -EAGAIN);
	}
}

/* Keys that act at run time. */

/** A value as text of the file. @return false: a file cannot have it */
static bool text_of(const struct cn_map_value *v, char *ret, size_t cap)
{
	if (v->type == CN_MAP_U8 || v->type == CN_MAP_U16 || v->type == CN_MAP_U32 ||
		v->type == CN_MAP_U64) {
		(void)snprintf(ret, cap, "%" PRIu64, cn_integer_load(v->data, v->len));
	} else if (v->type == CN_MAP_I32) {
		(void)snprintf(ret, cap, "%" PRId64, cn_integer_load_signed(v->data, v->len));
	} else if (v->type == CN_MAP_STR && v->len <= cap) {
		(void)snprintf(ret, cap, "%.*s", (int)v->len, (const char *)v->data);
	} else {
		return false;
	}
	return true;
}

/** @return whether a key that was set now is worth a line; else it is counted */
static bool is_worth_a_line(struct cn_reload *c)
{
	return cn_ratelimit_admit(
		&c->key_log_limit, *c->resolver.conf.now, TOLD_INTERVAL, TOLD_MAX);
}

void cn_reload_poll(struct cn_reload *c)
{
	uint32_t n_omitted = cn_ratelimit_take_omitted(&c->key_log_limit, *c->resolver.conf.now);

	if (n_omitted != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Run-time configuration keys were set %u more times in the last minute.",
			n_omitted);
	}
}

/**
 * Puts the current value of one key into effect.
 *
 * @param tell log its changes
 * @return 0; -EINVAL: d says why not; another -errno
 */
static int use_key(struct cn_reload *c, const char *name, bool tell, struct cn_conf_diags *d)
{
	struct cn_conf_reload r;
	struct cn_map_value v;
	char text[CN_CONF_LINE_MAX + 1];
	const char *key[2] = {name, NULL};
	bool log;
	int rc;

	if (c->conf.keys->ops->get(c->conf.keys, name, &v) == 0) {
		key[1] = text_of(&v, text, sizeof text) ? text : "";
	}
	rc = read_conf(c, cn_resolver_known(&c->resolver), key, d, &r);
	if (rc != 0) {
		return rc;
	}
	for (size_t i = 0; tell && i < r.changes.n; i++) {
		log_change(&r.changes.c[i]);
	}
	/* A log that hangs would be waited for, so other keys leave it to the next reload. */
	log = concerns(&r.changes, "logging.");
	take_over(c, &r, tell && concerns(&r.changes, "totem.window_size"));
	if (log) {
		renew_log(c);
	}
	cn_cmap_runtime_conf(c->conf.keys, c->conf.conf);
	cn_conf_reload_fini(&r);
	return 0;
}

static void forget_refused(struct cn_reload *c, uint32_t i)
{
	c->n_refused--;
	memmove(c->refused + i, c->refused + i + 1, (c->n_refused - i) * sizeof c->refused[0]);
}

/** Notes whether a key that was set is used. */
static void note_refused(struct cn_reload *c, const char *name, bool refused)
{
	for (uint32_t i = 0; i < c->n_refused; i++) {
		if (strcmp(c->refused[i], name) == 0) {
			forget_refused(c, i);
			break;
		}
	}
	if (refused) {
		if (c->n_refused == CN_RELOAD_REFUSED) {
			forget_refused(c, 0);
		}
		(void)snprintf(c->refused[c->n_refused++], sizeof c->refused[0], "%s", name);
	}
}

/**
 * A key has been set: tries others again that were refused before. Nobody would set them again: for
 * the map the same value is no change.
 *
 * @source Corosync 3.1.7 exec/totemconfig.c: each change reads all timers anew
 */
static void try_refused(struct cn_reload *c, bool tell)
{
	uint32_t i = 0;

	while (i < c->n_refused) {
		struct cn_conf_diags d = {0};
		if (use_key(c, c->refused[i], tell, &d) == 0) {
			forget_refused(c, i);
			i = 0; /* this one may allow others */
		} else {
			i++;
		}
		cn_conf_diag_fini(&d);
	}
}

static void on_key(void *arg, const struct cn_map_change *k)
{
	struct cn_reload *c = arg;
	const struct cn_schema_row *row = cn_schema_find(k->key);
	struct cn_conf_diags d = {0};
	bool tell;
	int rc;

	if (c->busy || !c->started || row == NULL || row->when != CN_SCHEMA_RUNTIME) {
		return;
	}
	tell = is_worth_a_line(c);
	rc = use_key(c, k->key, tell, &d);
	note_refused(c, k->key, rc != 0);
	if (rc == 0) {
		try_refused(c, tell);
	} else if (tell) {
		cn_log(CN_LOG_MAIN, LOG_ERR, "Ignoring the new value of %s: %s.", k->key,
			reason(&d, rc));
	}
	cn_conf_diag_fini(&d);
}

int cn_reload_init(struct cn_reload *c, const struct cn_reload_conf *conf)
{
	static const char *const sections[] = {"totem.", "logging."};
	int rc = 0;

	c->conf = *conf;
	c->file_digest = cn_conf_digest_file(conf->tree);
	cn_resolver_init(&c->resolver, &conf->resolver);
	for (size_t i = 0; rc == 0 && i < CN_ARRAY_LEN(sections); i++) {
		struct cn_map_track t = {.key = sections[i],
			.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE | CN_MAP_PREFIX,
			.fn = on_key,
			.arg = c};
		uint64_t id; /* until the end */
		rc = c->conf.keys->ops->track(c->conf.keys, &t, &id);
	}
	return rc;
}

void cn_reload_start(struct cn_reload *c)
{
	c->started = true;
}

void cn_reload_fini(struct cn_reload *c)
{
	cn_conf_fini(&c->own_conf);
	cn_conf_tree_fini(&c->own_tree);
	cn_resolver_fini(&c->resolver);
}
