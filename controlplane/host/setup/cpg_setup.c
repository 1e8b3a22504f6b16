/* SPDX-License-Identifier: BSD-3-Clause */
/* The tables of the cpg engine; see cpg_setup.h. */
#include "controlplane/host/setup/cpg_setup.h"

#include "dataplane/sync/direct.h"
#include "dataplane/sync/progress.h"

const struct cn_engine_backpressure *cn_cpg_setup_backpressure(const struct cn_loader *loader)
{
	const struct cn_loader_engine *cpg = cn_loader_find(loader, CN_SERVICE_CPG);

	return cpg != NULL ? cpg->engine->backpressure : NULL;
}

const struct cn_batch_ops *cn_cpg_setup_batches(const struct cn_loader *loader)
{
	const struct cn_loader_engine *cpg = cn_loader_find(loader, CN_SERVICE_CPG);

	return cpg != NULL ? &cpg->engine->batches->clients : NULL;
}

static void send_packet(
	void *env, const uint8_t *body, uint32_t len, const uint32_t *to, uint32_t n)
{
	cn_core_progress_send(*(struct cn_core **)env, body, len, to, n);
}

static void schedule(void *env)
{
	cn_core_progress_schedule(*(struct cn_core **)env);
}

static cn_ns hot_timeout(void *env)
{
	return cn_core_progress_hot_timeout(*(struct cn_core **)env);
}

struct cn_core_progress cn_cpg_setup_progress(const struct cn_loader *loader, struct cn_core **core)
{
	const struct cn_loader_engine *cpg = cn_loader_find(loader, CN_SERVICE_CPG);

	if (cpg == NULL) {
		return (struct cn_core_progress){0};
	}
	cpg->engine->progress->attach(cpg->e,
		&(struct cn_progress_link){.env = core, .send = send_packet, .schedule = schedule});
	cpg->engine->hot_ring->attach(cpg->e, hot_timeout);
	return (struct cn_core_progress){.env = cpg->e,
		.packet = cpg->engine->progress->packet,
		.run = cpg->engine->progress->run};
}

static uint32_t longest_datagram(void *env)
{
	return cn_core_direct_max(*(struct cn_core **)env);
}

static bool has_room(void *env)
{
	return cn_core_direct_has_room(*(struct cn_core **)env);
}

static void send_datagram(void *env, const struct cn_out *body, const uint32_t *to, uint32_t n)
{
	cn_core_direct_send(*(struct cn_core **)env, body, to, n);
}

static void datagrams_stalled(void *env, uint32_t node)
{
	cn_core_direct_stalled(*(struct cn_core **)env, node);
}

struct cn_core_direct cn_cpg_setup_direct(const struct cn_loader *loader, struct cn_core **core)
{
	const struct cn_loader_engine *cpg = cn_loader_find(loader, CN_SERVICE_CPG);

	if (cpg == NULL) {
		return (struct cn_core_direct){0};
	}
	cpg->engine->direct->attach(cpg->e, &(struct cn_direct_link){.env = core,
						    .longest = longest_datagram,
						    .has_room = has_room,
						    .send = send_datagram,
						    .stalled = datagrams_stalled});
	return (struct cn_core_direct){.env = cpg->e, .packet = cpg->engine->direct->packet};
}
