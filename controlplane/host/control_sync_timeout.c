/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does about members that hold a synchronisation up: says who they are, and
 * after coronet.sync_timeout sees to it that the ring forms without them. A node that is one of
 * them leaves: it would only come back and hold the others up again.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/log/log.h"
#include "dataplane/sync/sync.h"
#include "rings/base/ids.h"

#include <stdio.h>
#include <string.h>

/** Nodes that a line names. */
#define NAMED 8u
/** More than the quorum device's, which is waited for in a synchronisation [ms]. */
#define ABOVE_DEVICE 5000u
/** More than the longest time for which the ring waits for a silent member [ms]. */
#define ABOVE_PATIENCE 1000u

static cn_ns limit_of(const struct cn_control *c)
{
	struct cn_map *keys = cn_cmap_store_map(c->keys);
	const struct cn_conf_totem *totem = &c->conf.conf->totem;
	uint64_t ms = c->conf.conf->sync_timeout_ms;

	if (ms == 0) {
		return CN_NEVER;
	}
	/* While the ring waits for a silent host, barriers stand still, and no engine is to blame.
	 */
	ms = CN_MAX(ms, (uint64_t)totem->token_ms + totem->consensus_ms + ABOVE_PATIENCE);
	if (cn_map_str(keys, "quorum.device.model") != NULL) {
		ms = CN_MAX(ms, cn_map_u32(keys, "quorum.device.sync_timeout", 30000) +
					(uint64_t)ABOVE_DEVICE);
	}
	return CN_MS(ms);
}

/** The service that is waited for, by the name of its engine. */
static const char *service_name(const struct cn_control *c, uint64_t service)
{
	const struct cn_loader_engine *e =
		service < CN_SERVICES_MAX ? cn_loader_find(c->planes.loader, (uint16_t)service)
					  : NULL;

	if (service == CN_SYNC_WAIT_LISTS) {
		return "service list exchange";
	}
	return e == NULL ? "a service not loaded on this node" : e->engine->name;
}

/** Ids of the silent members. @return how many there are */
static uint32_t silent_nodes(
	const struct cn_control *c, const struct cn_sync_wait *w, uint32_t ret[CN_NODES_MAX])
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < w->n_members && i < c->report.n_members; i++) {
		if (cn_sync_wait_has(w->silent, i)) {
			ret[n++] = c->report.members[i];
		}
	}
	return n;
}

static const char *names_of(const uint32_t *nodes, uint32_t n, char *buf, size_t cap)
{
	size_t len = 0;

	buf[0] = '\0';
	for (uint32_t i = 0; i < CN_MIN(n, NAMED) && len < cap; i++) {
		len += (size_t)snprintf(buf + len, cap - len, "%s%u", i == 0 ? "" : ", ", nodes[i]);
	}
	if (n > NAMED && len < cap) {
		(void)snprintf(buf + len, cap - len, " and %u more", n - NAMED); /* it fits */
	}
	return buf;
}

static void give_up(struct cn_control *c, const uint32_t *nodes, uint32_t n)
{
	if (cn_ids_has(nodes, n, c->planes.totem.me)) {
		if (!c->stop_wanted && c->stage == CN_CONTROL_RUNNING) {
			cn_log(CN_LOG_MAIN, LOG_CRIT,
				"Service synchronisation timed out on this node "
				"(coronet.sync_timeout): exiting. Check the service named "
				"above, then restart the daemon.");
			c->stop_wanted = true;
			c->exit_status = CN_EXIT_SERVICE;
		}
		return;
	}
	cn_log(CN_LOG_MAIN, LOG_ERR,
		"Service synchronisation timed out (coronet.sync_timeout): forming a ring without "
		"the nodes that blocked it.");
	for (uint32_t i = 0; i < n; i++) {
		cn_effects_suspect(c->effects, nodes[i], c->now);
	}
	cn_effects_reform(c->effects);
}

void cn_control_patience(struct cn_control *c)
{
	struct cn_sync_wait w = cn_sync_waits_for(c->planes.sync);
	uint32_t nodes[CN_NODES_MAX];
	char names[160];
	uint64_t ring = c->report.state == CN_STATE_OPERATIONAL ? c->report.ring.seq : 0;
	uint32_t n = silent_nodes(c, &w, nodes);

	cn_patience_running(&c->patience, c->now);
	switch (cn_patience_look(&c->patience, &w, ring, c->now, limit_of(c))) {
	case CN_PATIENCE_TELL:
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Service synchronisation (%s) is waiting for node %s. Check the log and "
			"the load there.",
			service_name(c, w.service), names_of(nodes, n, names, sizeof names));
		c->report.sync_service = service_name(c, w.service);
		c->report.sync_waits_for.n = silent_nodes(c, &w, c->report.sync_waits_for.id);
		break;
	case CN_PATIENCE_ENDED:
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Service synchronisation is no longer blocked.");
		c->report.sync_waits_for.n = 0;
		break;
	case CN_PATIENCE_GIVE_UP:
		give_up(c, nodes, n);
		break;
	case CN_PATIENCE_NOTHING:
		break;
	}
}
