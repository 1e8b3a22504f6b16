/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether the configured transport can be loaded on this host; see preflight.h.
 */
#include "controlplane/preflight/preflight.h"
#include "dataplane/transport/transport.h"

static void check_module(const struct cn_conf_job *j, const char *name, bool falls_back)
{
	char why[512];

	if (cn_registry_load(name, why, sizeof why) != NULL) {
		return;
	}
	if (falls_back) {
		cn_conf_job_warn(j, "totem.transport",
			"transport is \"%s\", but %s. Until then dpdk.fallback selects the "
			"kernel's "
			"UDP",
			name, why);
	} else {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.transport",
			"transport is \"%s\", but %s", name, why);
	}
}

static void check_transport(const struct cn_conf_job *j)
{
	/* A running daemon keeps its transport, whatever an upgrade has done to the files. */
	bool is_reload = j->e->runs_as != 0;

	if (!is_reload && j->c->totem.transport == CN_CONF_DPDK) {
		check_module(j, "dpdk", j->c->dpdk.fallback == CN_CONF_FALLBACK_UDP);
	} else if (!is_reload && j->c->totem.transport == CN_CONF_RDMA) {
		check_module(j, "rdma", false);
	}
}

int cn_preflight_start(const struct cn_conf_job *j)
{
	check_transport(j);
	return cn_preflight_check(j);
}

int cn_preflight_embedded(const struct cn_conf_job *j)
{
	check_transport(j);
	return cn_preflight_without_log(j);
}
