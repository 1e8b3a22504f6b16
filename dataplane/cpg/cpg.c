/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Closed process groups: the module's table and its ordered messages. Joins, leaves and messages of
 * groups are one ordered stream, so they are handled on the data plane, at their place in the
 * order.
 */
#include "dataplane/cpg/cpg.h"

#include "dataplane/cpg/cpg_backpressure.h"
#include "dataplane/cpg/cpg_batch.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Memory asked for at a time [bytes], and what is left when it is asked for. */
#define CHUNK (2 * CN_CPG_GROUPS_RESERVE)
#define LOW   (CN_CPG_GROUPS_RESERVE + CN_CPG_GROUPS_RESERVE / 2)

/** @return false: no room */
static bool note(struct cn_cpg *e, enum cn_cpg_copy_op op, const struct cn_cpg_wire_name *group,
	uint32_t node, uint32_t pid)
{
	struct cn_cpg_copy_note n = {.op = op, .node = node, .pid = pid};

	if (group != NULL) {
		n.group = *group;
	}
	return e->host->note(e->host->env, &n, sizeof n);
}

void cn_cpg_note(struct cn_cpg *e, enum cn_cpg_copy_op op, const struct cn_cpg_wire_name *group,
	uint32_t node, uint32_t pid)
{
	if (!e->copy_behind && !note(e, op, group, node, pid)) {
		cn_cpg_copy_missed(e->copy);
		e->copy_behind = true;
		e->copy_cleared = false;
		e->copy_bucket = 0;
	}
}

/** Tells the control half all processes. @return false: no room, to be gone on with later */
static bool tell_all(struct cn_cpg *e)
{
	e->copy_cleared = e->copy_cleared || note(e, CN_CPG_COPY_CLEAR, NULL, 0, 0);
	if (!e->copy_cleared) {
		return false;
	}
	for (; e->copy_bucket < CN_CPG_PROC_BUCKETS; e->copy_bucket++) {
		CN_LIST_FOREACH (
			const struct cn_cpg_proc, p, &e->groups.procs[e->copy_bucket], bucket) {
			enum cn_cpg_copy_op op = p->slow ? CN_CPG_COPY_SLOW : CN_CPG_COPY_ADD;
			if (p->live && !note(e, op, &p->group->name, p->node, p->pid)) {
				return false; /* this bucket again: who is known is not added */
			}
			if (p->live && p->is_replica &&
				!note(e, CN_CPG_COPY_REPLICA, &p->group->name, p->node, p->pid)) {
				return false;
			}
		}
	}
	e->copy_behind = !note(e, CN_CPG_COPY_WHOLE, NULL, 0, 0);
	return !e->copy_behind;
}

/* Ordered messages. */

static enum cn_verdict take_join(struct cn_cpg *e, const struct cn_svc_msg *m)
{
	struct cn_cpg_wire_proc w;
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;
	struct cn_cpg_client *c = NULL;
	struct cn_list changed;
	enum cn_verdict v = cn_cpg_wire_proc_decode(m->data, m->len, m->swapped, &w);

	if (v != CN_OK) {
		return v;
	}
	if (!cn_cpg_sync_is_member(e, m->node)) {
		return CN_DROP_STATE;
	}
	if (m->node == e->host->node) {
		c = cn_cpg_clients_joining(e, &w.group, w.pid);
	}
	g = cn_cpg_groups_get(&e->groups, &w.group);
	if (g == NULL) {
		return CN_DROP_NOBUF;
	}
	p = cn_cpg_groups_proc(&e->groups, g, m->node, w.pid);
	if (p == NULL) {
		p = cn_cpg_groups_add(&e->groups, g, m->node, w.pid);
	}
	if (p == NULL) {
		cn_cpg_groups_drop(&e->groups, g);
		return CN_DROP_NOBUF;
	}
	if (c != NULL) {
		cn_cpg_clients_enter(e, c, g);
	}
	cn_cpg_short_joined(e, p, c);
	if (p->live) {
		return CN_DROP_DUP;
	}
	cn_cpg_groups_enter(&e->groups, p);
	p->progress = (struct cn_progress_record){.joined = e->order != NULL ? e->order->seq : 0};
	p->listed = e->syncing; /* younger than its node's list, so not missing there */
	cn_cpg_note(e, CN_CPG_COPY_ADD, &g->name, p->node, p->pid);
	p->reason = CN_CPG_REASON_JOIN;
	cn_list_init(&changed);
	cn_list_add_tail(&changed, &p->change);
	cn_cpg_clients_confchg(e, g, &changed, true);
	cn_list_del(&p->change);
	return CN_OK;
}

static enum cn_verdict take_leave(struct cn_cpg *e, const struct cn_svc_msg *m)
{
	struct cn_cpg_wire_proc w;
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;
	struct cn_list changed;
	enum cn_verdict v = cn_cpg_wire_proc_decode(m->data, m->len, m->swapped, &w);

	if (v != CN_OK) {
		return v;
	}
	g = cn_cpg_groups_find(&e->groups, &w.group);
	p = g != NULL ? cn_cpg_groups_proc(&e->groups, g, m->node, w.pid) : NULL;
	if (p == NULL) {
		return CN_DROP_STATE;
	}
	cn_cpg_backpressure_remove(e, p);
	cn_cpg_short_left(e, p);
	if (p->live) {
		p->reason = w.reason == CN_CPG_REASON_LEAVE ? CN_CPG_REASON_LEAVE
							    : CN_CPG_REASON_PROCDOWN;
		cn_list_init(&changed);
		cn_list_add_tail(&changed, &p->change);
		cn_cpg_note(e, CN_CPG_COPY_REMOVE, &g->name, p->node, p->pid);
		cn_cpg_clients_confchg(e, g, &changed, false);
	}
	cn_cpg_groups_remove(&e->groups, p);
	if (m->node == e->host->node) {
		cn_cpg_clients_left(e, g, w.pid);
	}
	cn_cpg_groups_drop(&e->groups, g);
	return CN_OK;
}

static enum cn_verdict take_mcast(struct cn_cpg *e, const struct cn_svc_msg *m)
{
	struct cn_cpg_wire_mcast w;
	struct cn_cpg_group *g;
	enum cn_verdict v = m->function == CN_CPG_FN_MCAST
				    ? cn_cpg_wire_mcast_decode(m->data, m->len, m->swapped, &w)
				    : cn_cpg_wire_partial_decode(m->data, m->len, m->swapped, &w);

	if (v != CN_OK) {
		return v;
	}
	if (w.len > CN_CPG_DELIVER_MAX) {
		return CN_DROP_LONG;
	}
	g = cn_cpg_groups_find(&e->groups, &w.group);
	if (g != NULL && g->n_slow != 0) {
		cn_cpg_backpressure_delivered(e, g, w.len);
	}
	/* A part may be a replica's report, which nodes without a member need too. */
	if (g == NULL || (cn_list_empty(&g->locals) && w.part == 0)) {
		return CN_OK;
	}
	if (!cn_cpg_groups_has_node(&e->groups, g, m->node)) {
		return CN_DROP_STATE;
	}
	cn_cpg_clients_deliver(e, g,
		&(struct cn_short_msg){
			.part = w.part, .msg_len = w.msg_len, .len = w.len, .data = w.data},
		m->node, w.pid);
	return CN_OK;
}

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_cpg *e = env;

	switch (m->function) {
	case CN_CPG_FN_PROCJOIN:
		return take_join(e, m);
	case CN_CPG_FN_PROCLEAVE:
		return take_leave(e, m);
	case CN_CPG_FN_JOINLIST:
		return cn_cpg_sync_joinlist(e, m);
	case CN_CPG_FN_MCAST:
	case CN_CPG_FN_PARTIAL_MCAST:
		return take_mcast(e, m);
	case CN_CPG_FN_DOWNLIST_OLD:
	case CN_CPG_FN_DOWNLIST:
		return CN_OK; /* each node goes by its own list of who left */
	default:
		return CN_DROP_SERVICE;
	}
}

/* Memory. */

/** Delivery waits while what one frame may bring would not fit. */
static bool is_ready(void *env)
{
	struct cn_cpg *e = env;
	size_t left = cn_cpg_groups_left(&e->groups);

	if (left < LOW && !e->wanting) {
		e->wanting = true;
		e->host->want(e->host->env, CHUNK);
	}
	return left >= CN_CPG_GROUPS_RESERVE && (!e->copy_behind || tell_all(e));
}

static void grow(void *env, void *mem, size_t bytes)
{
	struct cn_cpg *e = env;

	e->wanting = false;
	cn_cpg_groups_grow(&e->groups, mem, bytes);
}

static void sync_running(void *env, bool running)
{
	struct cn_cpg *e = env;

	e->syncing = running;
	if (running) {
		cn_cpg_backpressure_stop(e);
		cn_cpg_short_stop_sending(e);
		e->progress.active = false;
		e->direct.longest = 0;
	}
	cn_cpg_native_boundary(e);
}

/* Control half. */

static void control_note(void *env, const void *data, uint32_t len)
{
	struct cn_cpg *e = env;

	cn_cpg_copy_note(e->copy, data, len);
}

static void control_request(
	void *env, uint64_t client, uint16_t type, const void *body, uint32_t len)
{
	struct cn_cpg *e = env;

	cn_cpg_copy_request(e->copy, client, type, body, len);
}

static void control_closed(void *env, uint64_t client)
{
	struct cn_cpg *e = env;

	cn_cpg_copy_closed(e->copy, client);
}

static size_t control_status(void *env, char *buf, size_t cap)
{
	struct cn_cpg *e = env;

	return cn_cpg_copy_status(e->copy, buf, cap);
}

static uint32_t slow_readers(void *env, struct cn_slow_reader *ret, uint32_t cap)
{
	struct cn_cpg *e = env;

	return cn_cpg_copy_slow_readers(e->copy, ret, cap);
}

static void each_replica(void *env, cn_known_replica_fn fn, void *fn_env)
{
	struct cn_cpg *e = env;

	cn_cpg_copy_replicas(e->copy, fn, fn_env);
}

/* The module. */

static void engine_exit(void *env)
{
	struct cn_cpg *e = env;

	if (e == NULL) {
		return;
	}
	cn_cpg_copy_free(e->copy);
	free(e->first_chunk);
	free(e->list);
	free(e);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct cn_cpg *e;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	e = calloc(1, sizeof *e);
	if (e == NULL) {
		return -ENOMEM;
	}
	e->host = host;
	e->syncing = true;
	cn_cpg_groups_init(&e->groups);
	cn_list_init(&e->clients);
	cn_list_init(&e->free_clients);
	cn_list_init(&e->pending);
	cn_cpg_progress_init(&e->progress);
	e->list = malloc(CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN +
			 (size_t)CN_CPG_LOCAL_MAX * CN_CPG_WIRE_ENTRY_LEN);
	e->copy = cn_cpg_copy_new(host);
	e->first_chunk = malloc(CHUNK);
	if (e->list == NULL || e->copy == NULL || e->first_chunk == NULL) {
		engine_exit(e);
		return -ENOMEM;
	}
	cn_cpg_groups_grow(&e->groups, e->first_chunk, CHUNK);
	*ret = e;
	return 0;
}

static const struct cn_engine_ordered ordered = {
	.ready = is_ready,
	.message = take_message,
	.sync_init = cn_cpg_sync_init,
	.sync_next = cn_cpg_sync_next,
	.sync_sent = cn_cpg_sync_sent,
	.sync_activate = cn_cpg_sync_activate,
	.sync_abort = cn_cpg_sync_abort,
	.sync_running = sync_running,
	.grow = grow,
};

static const struct cn_engine_control control = {
	.note = control_note,
	.request = control_request,
	.closed = control_closed,
	.status = control_status,
};

static const struct cn_engine_backpressure backpressure = {
	.clients = &cn_cpg_backpressure_ops,
	.message = cn_cpg_backpressure_message,
	.slow_readers = slow_readers,
};

static const struct cn_engine_replicas replicas = {.each = each_replica};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "cpg",
	.service = CN_SERVICE_CPG,
	.priority = 1,
	.plane = CN_PLANE_DATA,
	.sync = true,
	.n_functions = CN_CPG_FN_N,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &cn_cpg_client_ops,
	.control = &control,
	.backpressure = &backpressure,
	.short_headers = &cn_cpg_short_ops,
	.order = &cn_cpg_native_order_ops,
	.progress = &cn_cpg_progress_ops,
	.replicas = &replicas,
	.batches = &cn_cpg_batch_ops,
	.direct = &cn_cpg_direct_ops,
	.hot_ring = &cn_cpg_hot_ring_ops,
};
