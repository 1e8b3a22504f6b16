/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Walks the pages of counters that a daemon shares; see counters.h.
 */
#include "apps/coronet/stats/counters.h"

#include "ipc-shm/proto/attach.h"
#include "rings/base/stats_page.h"

/** Names of the clients' counters, in the order of their struct. */
static const char *const ipc_names[] = {
#define CN_IPC_NAME(name, help) "ipc." #name,
	CN_IPC_STATS(CN_IPC_NAME)
#undef CN_IPC_NAME
};

/** Those that are no counters, as places in that struct. */
static const size_t ipc_gauges[] = {
#define CN_IPC_PLACE(name) offsetof(struct cn_ipc_stats, name) / sizeof(uint64_t),
	CN_IPC_GAUGES(CN_IPC_PLACE)
#undef CN_IPC_PLACE
};

static enum cn_render_kind ipc_kind(size_t place)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(ipc_gauges); i++) {
		if (ipc_gauges[i] == place) {
			return CN_RENDER_GAUGE;
		}
	}
	return CN_RENDER_COUNTER;
}

static void each_named(const struct cn_stats_page *p, cn_counters_fn fn, void *env)
{
	if (p == NULL || p->magic != CN_STATS_PAGE_MAGIC || p->version != CN_STATS_PAGE_VERSION) {
		return;
	}
	for (uint32_t i = 0; i < p->n && i < CN_STATS_PAGE_CAP; i++) {
		char name[CN_STATS_NAME_MAX + 1];

		(void)snprintf(name, sizeof name, "%.*s", (int)CN_STATS_NAME_MAX, p->stat[i].name);
		fn(env, name, p->stat[i].gauge != 0 ? CN_RENDER_GAUGE : CN_RENDER_COUNTER,
			__atomic_load_n(&p->stat[i].value, __ATOMIC_RELAXED));
	}
}

void cn_counters_each(const struct cn_pages *pages, cn_counters_fn fn, void *env)
{
	static const uint32_t kinds[] = {CN_STATUS_PAGE_COUNTERS, CN_STATUS_PAGE_MEMBERSHIP};
	const struct cn_ipc_page *ipc = cn_pages_find(pages, CN_ATTACH_PAGE_IPC, sizeof *ipc);

	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		each_named(cn_pages_find(pages, kinds[i], sizeof(struct cn_stats_page)), fn, env);
	}
	for (size_t i = 0; ipc != NULL && i < CN_ARRAY_LEN(ipc_names); i++) {
		fn(env, ipc_names[i], ipc_kind(i),
			__atomic_load_n((const uint64_t *)&ipc->stats + i, __ATOMIC_RELAXED));
	}
}
