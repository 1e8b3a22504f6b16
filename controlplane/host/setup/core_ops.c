/* SPDX-License-Identifier: BSD-3-Clause */
/* What the poll core asks of the modules above it; see core_ops.h. */
#include "controlplane/host/setup/core_ops.h"

#include "controlplane/engine_runtime/engine_runtime.h"
#include "controlplane/host/setup/dataplane_setup.h"
#include "dataplane/core/senders.h"
#include "dataplane/sync/sync.h"
#include "ipc-shm/server/desk.h"

enum {
#define COUNT(...) +1 // NOLINT(bugprone-macro-parentheses): summed up
	N_SYNC_STATS = 0 CN_SYNC_STATS(COUNT)
#undef COUNT
};
_Static_assert(sizeof(struct cn_sync_stats) == N_SYNC_STATS * sizeof(uint64_t), "only counters");

static bool delivery_ready(void *env)
{
	struct cn_planes *p = env;

	/* The loader first: it asks for the memory that an engine may be waiting for. */
	return cn_loader_has_room(p->loader) && cn_relay_has_room(cn_office_relay(p->office)) &&
	       cn_sync_ready(p->sync) && cn_desk_ready(p->desk);
}

static struct cn_senders *senders_of(const struct cn_planes *p)
{
	return &((struct cn_senders_page *)p->stats.map.base)->senders;
}

static void delivery_message(void *env, const struct cn_msg *m)
{
	struct cn_planes *p = env;

	cn_senders_count(senders_of(p), m->node, 1, m->len);
	cn_sync_message(p->sync, m);
}

static bool delivery_batch(void *env, struct cn_batch *b)
{
	struct cn_planes *p = env;

	if (!cn_sync_batch(p->sync, b)) {
		return false;
	}
	cn_senders_count(senders_of(p), b->node, b->n, b->bytes);
	return true;
}

static void delivery_conf(void *env, const struct cn_conf_change *c)
{
	struct cn_planes *p = env;

	if (c->kind == CN_CONF_REGULAR) {
		cn_senders_members(senders_of(p), c->members, c->n_members);
	}
	cn_sync_conf_change(p->sync, c);
}

static const struct cn_out *delivery_sync_next(void *env)
{
	struct cn_planes *p = env;

	return cn_sync_next(p->sync);
}

static void delivery_sync_sent(void *env)
{
	struct cn_planes *p = env;

	cn_sync_sent(p->sync);
}

static uint32_t delivery_sync_backlog(void *env)
{
	struct cn_planes *p = env;

	return cn_sync_backlog(p->sync);
}

static void delivery_publish(void *env)
{
	struct cn_planes *p = env;

	cn_stats_page_set(p->stats.map.base, p->sync_stats_at,
		(const uint64_t *)cn_sync_stats(p->sync), N_SYNC_STATS);
	if (p->transport_ops->page_publish != NULL) {
		p->transport_ops->page_publish(p->transport, p->stats.map.base);
	}
}

/** Commands of the modules: the client poller's, and memory for an engine. */
static void delivery_command(void *env, const struct cn_channel_item *it)
{
	struct cn_planes *p = env;

	if (it->kind == CN_PLANES_CMD_IPC) {
		struct cn_desk_item ipc = cn_planes_ipc_unwrap(it);
		cn_desk_command(p->desk, &ipc);
	} else if (it->kind == CN_PLANES_CMD_GROW) {
		const struct cn_loader_engine *e = cn_loader_get(p->loader, it->grow.engine);
		e->engine->ordered->grow(e->e, it->grow.mem, it->grow.bytes);
	} else if (it->kind == CN_PLANES_CMD_LIMITS) {
		cn_sync_limits(p->sync, &it->limits.offer, it->limits.fixed);
	} else if (it->kind == CN_PLANES_CMD_QUORUM) {
		cn_sync_quorum(
			p->sync, it->quorum.ticket, it->quorum.quorate, it->quorum.contested);
	}
}

static void delivery_awaits_merge(void *env, bool awaits, bool is_late)
{
	struct cn_planes *p = env;

	cn_sync_awaits_merge(p->sync, awaits, is_late);
}

static enum cn_traffic delivery_traffic(void *env, bool has_datagrams, cn_ns now)
{
	struct cn_planes *p = env;

	return cn_sync_traffic(p->sync, has_datagrams, now);
}

const struct cn_delivery_ops cn_core_ops_delivery = {
	.ready = delivery_ready,
	.message = delivery_message,
	.batch = delivery_batch,
	.conf = delivery_conf,
	.sync_next = delivery_sync_next,
	.sync_sent = delivery_sync_sent,
	.sync_backlog = delivery_sync_backlog,
	.command = delivery_command,
	.publish = delivery_publish,
	.awaits_merge = delivery_awaits_merge,
	.traffic = delivery_traffic,
};

const struct cn_source_ops cn_core_ops_source = {
	.poll = cn_desk_poll,
	.show = cn_desk_show,
	.next = cn_desk_next,
	.sent = cn_desk_sent,
	.sent_batch = cn_desk_sent_batch,
	.interleave = cn_desk_interleave,
	.mark = cn_desk_mark,
	.next_marked = cn_desk_next_marked,
	.backlog = cn_desk_backlog,
	.is_last = cn_desk_is_last,
	.slow = cn_desk_slow,
	.deadline = cn_desk_deadline,
	.arm = cn_desk_arm,
	.disarm = cn_desk_disarm,
	.fd = cn_desk_fd,
};
