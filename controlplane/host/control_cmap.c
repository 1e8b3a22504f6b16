/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does for the configuration and statistics database: fills it from the
 * configuration, publishes who is in the ring and what engines have sent, and does what is asked of
 * the daemon by writing a key.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/cmap/cmap_runtime.h"
#include "controlplane/log/log.h"
#include "controlplane/status/membership_log.h"
#include "dataplane/sync/sync.h"
#include "rings/base/ids.h"

#include <string.h>

#define DUMP_STATE    "runtime.blackbox.dump_state"
#define DUMP_RECORDER "runtime.blackbox.dump_flight_data"
#define FORCE_GATHER  "runtime.force_gather"

static struct cn_map *keys_of(const struct cn_control *c)
{
	return cn_cmap_store_map(c->keys);
}

/* Keys that ask for something: any text but "no". */

static bool asks(const struct cn_map_change *k)
{
	return k->now.type == CN_MAP_STR && strcmp(k->now.data, "no") != 0;
}

/** The state is the status page's; in the log it stands before the records are read. */
static void on_dump_state(void *arg, const struct cn_map_change *k)
{
	const struct cn_control *c = arg;

	if (asks(k)) {
		cn_membership_log_status(&c->collected);
	}
}

static void on_dump_recorder(void *arg, const struct cn_map_change *k)
{
	if (asks(k)) {
		cn_control_blackbox(arg);
	}
}

static void on_force_gather(void *arg, const struct cn_map_change *k)
{
	struct cn_control *c = arg;

	if (asks(k)) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Re-forming the ring because %s was set.",
			FORCE_GATHER);
		cn_effects_reform(c->effects);
		(void)cn_map_set_str(keys_of(c), FORCE_GATHER, "no"); /* it was "no" before */
	}
}

static int add_question(struct cn_control *c, const char *key, cn_map_fn fn)
{
	struct cn_map *m = keys_of(c);
	struct cn_map_track t = {.key = key, .mask = CN_MAP_MODIFY, .fn = fn, .arg = c};
	uint64_t id; /* until the end */
	int rc = cn_map_set_str(m, key, "no");

	return rc == 0 ? m->ops->track(m, &t, &id) : rc;
}

/* Life. */

int cn_control_keys_open(struct cn_control *c)
{
	int rc = cn_cmap_store_open(&c->keys);

	if (rc == 0) {
		rc = cn_control_stats_open(c);
	}
	if (rc == 0) {
		rc = cn_cmap_conf_fill(keys_of(c), c->conf.tree, c->conf.conf);
	}
	if (rc == 0) {
		rc = add_question(c, DUMP_STATE, on_dump_state);
	}
	if (rc == 0) {
		rc = add_question(c, DUMP_RECORDER, on_dump_recorder);
	}
	if (rc == 0) {
		rc = add_question(c, FORCE_GATHER, on_force_gather);
	}
	if (rc == 0) {
		rc = cn_control_reload_open(c);
	}
	if (rc == 0) {
		cn_cmap_runtime_conf(keys_of(c), c->conf.conf);
	}
	return rc;
}

void cn_control_keys_close(struct cn_control *c)
{
	cn_control_stats_close(c);
	cn_cmap_store_close(c->keys);
	c->keys = NULL;
}

static void publish_counts(struct cn_control *c)
{
	for (uint32_t i = 0; i < cn_loader_count(c->planes.loader); i++) {
		const struct cn_engine *e = cn_loader_get(c->planes.loader, i)->engine;
		for (uint32_t fn = 0; fn < e->n_functions && fn < CN_SYNC_FUNCTIONS; fn++) {
			struct cn_sync_count n = cn_sync_count(c->planes.sync, e->service, fn);
			cn_cmap_runtime_count(keys_of(c), e->name, fn, n.tx, n.rx);
		}
	}
}

void cn_control_keys_engines(struct cn_control *c)
{
	for (uint32_t i = 0; i < cn_loader_count(c->planes.loader); i++) {
		const struct cn_engine *e = cn_loader_get(c->planes.loader, i)->engine;
		cn_cmap_runtime_service(keys_of(c), e->name, e->service);
	}
	/* Corosync's load generator: nobody has it, but programs may ask for its keys. */
	cn_cmap_runtime_service(keys_of(c), "pload", CN_SERVICE_PLOAD);
	cn_cmap_runtime_count(keys_of(c), "pload", 0, 0, 0);
	cn_cmap_runtime_count(keys_of(c), "pload", 1, 0, 0);
	publish_counts(c);
	cn_cmap_runtime_limits(
		keys_of(c), c->planes.totem.window_size, c->planes.totem.max_messages);
}

/* The ring. */

void cn_control_keys_change(void *env, bool transitional, const struct cn_view *v)
{
	struct cn_control *c = env;

	for (uint32_t i = 0; transitional && i < c->n_members; i++) {
		if (!cn_ids_has(v->members, v->n_members, c->members[i])) {
			cn_cmap_runtime_left(keys_of(c), c->members[i]);
		}
	}
	for (uint32_t i = 0; !transitional && i < v->n_members; i++) {
		if (!cn_ids_has(c->members, c->n_members, v->members[i])) {
			cn_cmap_runtime_joined(keys_of(c), c->conf.conf, v->members[i]);
		}
	}
	cn_precheck_change(&c->precheck);
	cn_releases_ring(&c->releases, v->ring_seq, v->members, transitional ? 0 : v->n_members);
	c->n_members = v->n_members;
	memcpy(c->members, v->members, v->n_members * sizeof v->members[0]);
}

void cn_control_keys_synced(struct cn_control *c, const struct cn_limits *l)
{
	cn_cmap_runtime_limits(keys_of(c), l->window_size, l->max_messages);
	(void)cn_map_set_u8(keys_of(c), "runtime.coronet.safe",
		(l->features & CN_FEATURE_SAFE) != 0); /* no memory: the next one tells */
}

void cn_control_keys_poll(struct cn_control *c)
{
	publish_counts(c);
	cn_cmap_stats_poll(c->stats);
	cn_reload_poll(&c->reload);
}
