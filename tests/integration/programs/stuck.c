/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An engine that never ends its part of a synchronisation, for test_stuck.py. What it does instead
 * is in the environment variable CORONET_TEST_STUCK: "wait" leaves the daemon well otherwise,
 * "block" keeps its control thread.
 */
#include "controlplane/engines/engine.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct {
	const struct cn_host *host;
	uint32_t n_members;
} self;

static int engine_init(const struct cn_host *host, void **ret)
{
	self.host = host;
	*ret = &self;
	return 0;
}

static void engine_exit(void *e)
{
	(void)e;
}

static void sync_init(void *e, const struct cn_view *v)
{
	(void)e;
	self.n_members = v->n_members;
}

static void sync_process(void *e)
{
	const char *how = getenv("CORONET_TEST_STUCK");

	(void)e;
	if (self.n_members == 1) {
		self.host->sync_done(self.host->env); /* a node begins alone */
		return;
	}
	while (how != NULL && strcmp(how, "block") == 0) {
		(void)pause();
	}
}

static void nothing(void *e)
{
	(void)e;
}

static const struct cn_engine_ordered ordered = {.sync_init = sync_init,
	.sync_process = sync_process,
	.sync_activate = nothing,
	.sync_abort = nothing};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "stuck",
	.service = 50,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
};
