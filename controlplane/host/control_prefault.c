/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what a polling node makes resident before its first use.
 *
 * The node holds no more in this way than a quarter of the memory that its control groups and its
 * host have left. Mapping a page beyond their limits would have the kernel kill a process, and a
 * node that fits only while its pages come at their first use must still run.
 */
#include "controlplane/host/control_internal.h"

#include "rings/arena/resident.h"
#include "rings/process/cgroup.h"
#include "rings/ring/pool.h"

#include <string.h>

#define ROOM_SHARE 4u
/** The unused heap of a node that has just opened, without its channel, is less [bytes]. */
#define HEAP_BYTES (44u << 20)

/** @param whose for the log, which tells of the first refusal only */
static bool has_room(struct cn_control *c, uint64_t bytes, const char *whose)
{
	struct cn_memory_room room = cn_cgroup_memory_room("");
	uint64_t need = ROOM_SHARE * (c->prefaulted + bytes);

	if (need > room.bytes && !c->logged_no_room) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"The memory of %s is not prefaulted, so the poll thread will take page "
			"faults: %s leaves %llu MiB, and %llu MiB must be free. Allow more memory, "
			"or set ipc.prefault_budget: 0.",
			whose, room.limit, (unsigned long long)(room.bytes >> 20),
			(unsigned long long)(need >> 20) + 1);
		c->logged_no_room = true;
	}
	return need <= room.bytes;
}

static bool has_room_for_clients(void *env, uint64_t bytes)
{
	return has_room(env, bytes, "further clients");
}

/** The control thread writes its frames before the poll thread sees them, and the status. */
static void name_known(const struct cn_control *c, struct cn_resident *r)
{
	const struct cn_planes *p = &c->planes;
	const uint8_t *begin = cn_arena_base(p->arena);
	const uint8_t *rest = (const uint8_t *)p->recorder_data;

	cn_resident_skip(r, c->status.map.base, c->status.map.size);
	cn_resident_skip(r, &c->collected, sizeof c->collected);
	cn_resident_skip(r, &c->history, sizeof c->history);
	cn_resident_skip(r, begin, cn_arena_size(p->arena));
	cn_resident_add(r, begin, (size_t)((const uint8_t *)p->pool_control - begin));
	cn_resident_add(r, rest, cn_arena_used(p->arena) - (size_t)(rest - begin));
}

/** Each of the channel's two lanes has a power of two of items. */
static size_t heap_max(const struct cn_planes *p)
{
	size_t items = 1;

	while (items < 2 * (p->n_frames_data + p->n_frames_control) + 4 * CN_SERVER_CLIENTS) {
		items *= 2;
	}
	return HEAP_BYTES + 2 * items * sizeof(struct cn_channel_item);
}

void cn_control_prefault(struct cn_control *c, struct cn_resident *r)
{
	struct cn_resident_found found;

	name_known(c, r);
	int rc = cn_resident_find(
		r, c->conf.guest != NULL ? heap_max(&c->planes) : SIZE_MAX, &found);
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot read /proc/self/maps (%s): the poll thread will take page faults. "
			"Mount /proc, or set ipc.prefault_budget: 0.",
			strerrordesc_np(-rc));
		return;
	}
	uint32_t n_nodes = (uint32_t)c->conf.conf->n_nodes;
	uint64_t bytes = found.bytes + cn_effects_prefault_bytes(n_nodes);
	if (!has_room(c, bytes, "the node")) {
		return;
	}
	if (found.doubtful != 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"The node's heap is not prefaulted, so the poll thread will take some page "
			"faults: the process has mapped %zu MiB while the node opened, more than "
			"the node needs. Open the node while no other thread maps memory.",
			found.doubtful >> 20);
	}
	c->prefaulted = bytes;
	cn_resident_touch(r);
	cn_effects_prefault(c->effects, n_nodes);
	cn_server_prefault(
		c->server, cn_planes_prefault_budget(c->conf.conf), has_room_for_clients);
}
