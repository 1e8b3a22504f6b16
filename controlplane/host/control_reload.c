/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the control loop to reloads and their pre-check (reload/): puts a new configuration
 * into effect in both planes, and passes requests and messages on.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/cmap/cmap_runtime.h"
#include "controlplane/log/log.h"
#include "dataplane/sync/exec_wire.h"
#include "rings/base/clock.h"
#include "rings/base/ids.h"

#include <string.h>

void cn_control_memb_conf(const struct cn_control *c, struct cn_memb_conf *ret)
{
	const struct cn_conf_totem *t = &c->conf.conf->totem;

	*ret = (struct cn_memb_conf){.size = sizeof *ret,
		.totem = c->planes.totem,
		.join_ns = CN_MS(t->join_ms),
		.send_join_ns = CN_MS(t->send_join_ms),
		.consensus_ns = CN_MS(t->consensus_ms),
		.window_frames = t->window_frames,
		.detector = c->planes.detector.incarnation != 0,
		.seed = cn_clock_now() ^ ((uint64_t)c->planes.totem.me << 32)};
	/* An operational ring goes by silence_ms. */
	ret->totem.token_ns = CN_MS(CN_MAX(t->token_ms, c->conf.conf->detector.loss_min_ms));
}

static void apply(void *env, const struct cn_conf *conf, bool warn)
{
	struct cn_control *c = env;
	struct cn_memb_conf mc;
	int rc = cn_planes_reconf(&c->planes, conf);

	c->conf.conf = conf;
	c->report.conf = conf;
	c->status_at = c->now;
	if (rc != 0) {
		cn_log(CN_LOG_TOTEM, LOG_ERR,
			"Cannot apply the new timeouts and nodelist to the ring: %s. Reload again.",
			strerrordesc_np(-rc));
		return;
	}
	if (warn && c->planes.totem.window_size < conf->totem.window_size) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"totem.window_size %u needs a restart: until then the device's queues "
			"limit it to %u.",
			conf->totem.window_size, c->planes.totem.window_size);
	}
	cn_control_memb_conf(c, &mc);
	cn_effects_reconf(c->effects, &mc);
	cn_watcher_reconf(&c->watcher, conf);
	cn_notice_socket_poll(&c->notices, conf);
}

static void keys_renewed(void *env)
{
	struct cn_control *c = env;

	if (c->report.limits.features == 0) { /* otherwise the members have agreed on others */
		cn_cmap_runtime_limits(cn_cmap_store_map(c->keys), c->planes.totem.window_size,
			c->planes.totem.max_messages);
	}
}

static bool is_member(void *env, uint32_t node)
{
	const struct cn_control *c = env;

	return cn_ids_has(c->members, c->n_members, node);
}

static const struct cn_reload_ops reload_ops = {.apply = apply,
	.keys_renewed = keys_renewed,
	.is_member = is_member,
	.rekey = cn_control_rekey_load};

int cn_control_reload_open(struct cn_control *c)
{
	struct cn_reload_conf conf = {.conf = c->conf.conf,
		.tree = c->conf.tree,
		.keys = cn_cmap_store_map(c->keys),
		.resolver = {.file = c->conf.conf->file,
			.host = c->conf.env,
			.now = &c->now,
			.epfd = c->epfd,
			.tag = CN_CONTROL_NAMES},
		.ops = &reload_ops,
		.env = c};

	return cn_reload_init(&c->reload, &conf);
}

void cn_control_reload_start(struct cn_control *c)
{
	struct cn_precheck_conf conf = {.reload = &c->reload,
		.me = c->planes.totem.me,
		.send = cn_control_engines_ops.send,
		.env = c};

	cn_precheck_init(&c->precheck, &conf);
	cn_reload_start(&c->reload);
}

bool cn_control_reload_poll(struct cn_control *c)
{
	struct cn_precheck_ring ring = {
		.limits = &c->report.limits, .members = c->members, .n_members = c->n_members};

	if (c->now >= c->reload.resolver.at) {
		cn_resolver_on_time(&c->reload.resolver);
	}
	cn_rekey_poll(&c->rekey, c->members, c->n_members, c->now);
	return cn_precheck_poll(&c->precheck, &ring, c->now);
}

void cn_control_reload_signal(struct cn_control *c)
{
	if (cn_loader_find(c->planes.loader, CN_EXEC_CFG) == NULL) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"SIGHUP ignored: a reload needs the cfg engine, which is not loaded. "
			"Restart the daemon instead.");
		return;
	}
	cn_precheck_signal(&c->precheck);
}
