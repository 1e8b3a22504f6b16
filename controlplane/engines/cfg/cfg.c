/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cfg engine: by which the daemon and its cluster are managed. Its messages end a node, tell
 * that one leaves, and have every node read its configuration anew at the same place in the order.
 */
#include "controlplane/engines/cfg/cfg_clients.h"
#include "controlplane/engines/cfg/cfg_wire.h"
#include "controlplane/engines/engine.h"
#include "controlplane/engines/host_log.h"
#include "rings/base/bits.h"
#include "rings/base/printable.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Exit statuses. @source Corosync 3.1.7 exec/cfg.c, exec/util.c */
#define STATUS_LEFT   0
#define STATUS_KILLED 255

static enum cn_verdict take_kill(struct cn_cfg_clients *e, const struct cn_svc_msg *m)
{
	struct cn_cfg_wire_kill kill;
	enum cn_verdict v = cn_cfg_wire_kill_decode(m->data, m->len, m->swapped, &kill);

	if (v != CN_OK || kill.node != e->host->node) {
		return v;
	}
	cn_printable_mask(kill.reason); /* it comes from another node */
	cn_host_log(
		e->host, LOG_NOTICE, "This node was killed by node %u: %s", m->node, kill.reason);
	e->host->manage->die(e->host->manage->env, STATUS_KILLED);
	return CN_OK;
}

static void take_shutdown(const struct cn_cfg_clients *e, uint32_t node)
{
	cn_host_log(e->host, LOG_NOTICE, "Node %u is shutting down on request.", node);
	if (node == e->host->node) {
		e->host->stop(e->host->env, STATUS_LEFT);
	}
}

static enum cn_verdict take_reload(struct cn_cfg_clients *e, const struct cn_svc_msg *m)
{
	struct cn_cfg_wire_reload reload;
	enum cn_verdict v = cn_cfg_wire_reload_decode(m->data, m->len, m->swapped, &reload);

	if (v != CN_OK) {
		return v;
	}
	cn_host_log(e->host, LOG_NOTICE, "Configuration reload requested by node %u.", m->node);
	e->host->manage->reload(e->host->manage->env, cn_cfg_clients_reloaded, e,
		m->node == e->host->node ? reload.conn : 0); /* 0: no client of ours waits */
	return CN_OK;
}

static enum cn_verdict take_key_phase(const struct cn_cfg_clients *e, const struct cn_svc_msg *m)
{
	const struct cn_manage *manage = e->host->manage;
	struct cn_key_phase phase;
	enum cn_verdict v = cn_cfg_wire_crypto_decode(m->data, m->len, m->swapped, &phase);

	if (v == CN_OK) {
		phase.node = m->node;
		manage->key_phase(manage->env, &phase);
	}
	return v;
}

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_cfg_clients *e = env;

	switch (m->function) {
	case CN_CFG_WIRE_KILL:
		return take_kill(e, m);
	case CN_CFG_WIRE_SHUTDOWN:
		take_shutdown(e, m->node);
		return CN_OK;
	case CN_CFG_WIRE_RELOAD:
		return take_reload(e, m);
	case CN_CFG_WIRE_CRYPTO:
		return take_key_phase(e, m);
	case CN_CFG_WIRE_RING_ENABLE:
		return CN_OK; /* nothing of ours is meant */
	default:
		return CN_DROP_SERVICE;
	}
}

static void change(void *env, bool transitional, const struct cn_view *v)
{
	struct cn_cfg_clients *e = env;

	(void)transitional;
	e->n_members = v->n_members;
	memcpy(e->members, v->members, v->n_members * sizeof v->members[0]);
}

static cn_ns deadline(void *env)
{
	const struct cn_cfg_clients *e = env;

	return e->shutdown_at;
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct cn_cfg_clients *e = env;
	int n = snprintf(buf, cap, "%u clients%s", e->n,
		e->asker != NULL ? ", a shutdown is waiting for their replies" : "");

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

/* The module. */

static void engine_exit(void *env)
{
	struct cn_cfg_clients *e = env;

	cn_cfg_clients_fini(e);
	free(e);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct cn_cfg_clients *e;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host || host->manage == NULL) {
		return -ENOTSUP;
	}
	e = calloc(1, sizeof *e);
	if (e == NULL) {
		return -ENOMEM;
	}
	cn_cfg_clients_init(e, host);
	*ret = e;
	return 0;
}

static const struct cn_engine_ordered ordered = {.message = take_message, .change = change};

static const struct cn_client_ops clients = {.opened = cn_cfg_clients_opened,
	.request = cn_cfg_clients_request,
	.closed = cn_cfg_clients_closed};

static const struct cn_engine_control control = {
	.status = status, .deadline = deadline, .on_time = cn_cfg_clients_on_time};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "cfg",
	.service = CN_SERVICE_CFG,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.n_functions = CN_CFG_WIRE_FN_N,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &clients,
	.control = &control,
};
