/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cmap engine: the maps for clients, and the one thing that nodes tell each other of them, the
 * version of the configuration. A node that meets others for the first time with an older
 * configuration than theirs leaves.
 */
#include "controlplane/engines/cmap/cmap_clients.h"
#include "controlplane/engines/cmap/cmap_wire.h"
#include "controlplane/engines/engine.h"
#include "controlplane/engines/host_log.h"
#include "rings/base/bits.h"
#include "rings/base/key_name.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <syslog.h>

/** Exit status of a daemon that leaves because its configuration is old: a clean end. */
#define STATUS_OLD 0
/** What could not be sent is tried again after so long. */
#define RETRY CN_MS(10)

struct cmap {
	struct cn_cmap_clients clients; /**< first: its operations get the engine's address */
	const struct cn_host *host;
	uint64_t tracker; /**< of the version */
	bool is_alone;    /**< in the view that is synchronised; even the first may have others */
	uint64_t own;     /**< version with which that has begun */
	uint64_t highest; /**< of all members so far */
	bool met;         /**< others have been met once */
	cn_ns retry_at;   /**< a new version could not be sent yet; CN_NEVER */
};

static struct cn_cmap_wire_version version_of(const struct cmap *e, enum cn_cmap_wire_reason reason)
{
	struct cn_cmap_wire_version v = {.reason = (uint8_t)reason};

	v.present = cn_map_get_num(e->host->keys, CN_CMAP_WIRE_KEY, CN_MAP_U64, &v.version) == 0;
	return v;
}

/* Between nodes. */

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *m)
{
	struct cmap *e = env;
	struct cn_cmap_wire_version w;
	enum cn_verdict v;

	if (m->function != CN_CMAP_WIRE_FN_MCAST) {
		return CN_DROP_SERVICE;
	}
	v = cn_cmap_wire_decode(m->data, m->len, m->swapped, &w);
	if (v != CN_OK || w.reason > CN_CMAP_WIRE_NEW_VERSION) {
		return v;
	}
	if (m->node != e->host->node && w.version > e->highest) {
		e->highest = w.version;
	}
	const char *key = CN_KEY_NAME("runtime.members.%u.config_version", m->node);

	return cn_map_set_u64(e->host->keys, key, w.version) == 0 ? CN_OK : CN_DROP_NOBUF;
}

static void sync_init(void *env, const struct cn_view *v)
{
	struct cmap *e = env;

	e->is_alone = v->n_members == 1;
	e->own = cn_map_u64(e->host->keys, CN_CMAP_WIRE_KEY, 0);
	e->highest = e->own;
}

static void sync_process(void *env)
{
	struct cmap *e = env;
	struct cn_cmap_wire_version v = version_of(e, CN_CMAP_WIRE_SYNC);
	uint8_t body[CN_CMAP_WIRE_BODY_MAX];

	/* There is room: nothing else is in that port. */
	(void)e->host->sync_send(
		e->host->env, CN_CMAP_WIRE_FN_MCAST, body, cn_cmap_wire_encode(&v, body));
	e->host->sync_done(e->host->env);
}

static void sync_activate(void *env)
{
	struct cmap *e = env;

	if (e->is_alone || e->met) {
		return;
	}
	e->met = true;
	if (e->own == 0 || e->own == e->highest) {
		return;
	}
	cn_host_log(e->host, LOG_ERR,
		"Another node has config_version %llu, this node has %llu: exiting. Copy the newer "
		"file here.",
		(unsigned long long)e->highest, (unsigned long long)e->own);
	e->host->stop(e->host->env, STATUS_OLD);
}

static void sync_abort(void *env)
{
	(void)env;
}

/** The version has changed: the others are told. */
static void send_version(struct cmap *e)
{
	struct cn_cmap_wire_version v = version_of(e, CN_CMAP_WIRE_NEW_VERSION);
	uint8_t body[CN_CMAP_WIRE_BODY_MAX];

	bool sent = e->host->send(
		e->host->env, CN_CMAP_WIRE_FN_MCAST, body, cn_cmap_wire_encode(&v, body), false);

	e->retry_at = sent ? CN_NEVER : e->host->now(e->host->env) + RETRY;
}

static void on_version(void *arg, const struct cn_map_change *c)
{
	(void)c;
	send_version(arg);
}

static cn_ns deadline(void *env)
{
	const struct cmap *e = env;

	return e->retry_at;
}

static void on_time(void *env, cn_ns now)
{
	(void)now;
	send_version(env);
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct cmap *e = env;
	int n = snprintf(buf, cap, "%u clients track %u keys", e->clients.n, e->clients.n_trackers);

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

/* The module. */

static void engine_exit(void *env)
{
	struct cmap *e = env;

	cn_cmap_clients_fini(&e->clients);
	(void)e->host->keys->ops->untrack(e->host->keys, e->tracker); /* it is there */
	free(e);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct cmap *e;
	struct cn_map_track t = {.key = CN_CMAP_WIRE_KEY,
		.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE,
		.fn = on_version};
	int rc;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	e = calloc(1, sizeof *e);
	if (e == NULL) {
		return -ENOMEM;
	}
	e->host = host;
	e->retry_at = CN_NEVER;
	cn_cmap_clients_init(&e->clients, host);
	t.arg = e;
	rc = host->keys->ops->track(host->keys, &t, &e->tracker);
	if (rc != 0) {
		free(e);
		return rc;
	}
	*ret = e;
	return 0;
}

static const struct cn_engine_ordered ordered = {
	.message = take_message,
	.sync_init = sync_init,
	.sync_process = sync_process,
	.sync_activate = sync_activate,
	.sync_abort = sync_abort,
};

static const struct cn_client_ops clients = {.opened = cn_cmap_clients_opened,
	.request = cn_cmap_clients_request,
	.closed = cn_cmap_clients_closed};

static const struct cn_engine_control control = {
	.status = status, .deadline = deadline, .on_time = on_time};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "cmap",
	.service = CN_SERVICE_CMAP,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.n_functions = 1,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &clients,
	.control = &control,
};
