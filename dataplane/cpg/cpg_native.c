/* SPDX-License-Identifier: BSD-3-Clause */
/* The events of native members; see cpg_native.h. */
#include "dataplane/cpg/cpg_native.h"

#include "dataplane/cpg/cpg.h"
#include "ipc-shm/proto/native.h"

#include <string.h>

/** How far ahead the delivery queue is prefetched [bytes]: it is larger than the nearest caches. */
#define PREFETCH 1024u

_Static_assert(sizeof(struct cn_event_native_part) + CN_CPG_DELIVER_MAX <= CN_EVENT_MAX, "fits");

static void tell_config(struct cn_cpg *e, struct cn_cpg_client *c)
{
	const struct cn_client_api *api = e->host->clients;
	enum cn_cpg_config config = e->syncing ? CN_CPG_CONFIG_TRANSITIONAL : CN_CPG_CONFIG_REGULAR;
	struct cn_event_native_config *ev;

	if (!c->native.on || c->native.config == config) {
		return;
	}
	c->native.config = config;
	ev = api->event_claim(c->client, CN_EVENT_NATIVE_CONFIG, sizeof *ev);
	if (ev != NULL) {
		*ev = (struct cn_event_native_config){.regular = !e->syncing,
			.progress = e->progress.active,
			.direct_max = c->number != 0 ? e->direct.longest : 0,
			.hot = cn_cpg_progress_hot_timeout(&e->progress) != 0};
		api->event_commit(c->client);
	}
}

static enum cn_native_quorum quorum_of(const struct cn_order *o)
{
	return o->contested ? CN_NATIVE_QUORUM_CONTESTED
	       : o->quorate ? CN_NATIVE_QUORUM
			    : CN_NATIVE_NO_QUORUM;
}

static void tell_view(struct cn_cpg *e, struct cn_cpg_client *c, uint64_t seq)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_native_view *ev;

	/* That is no event for the member, so it must not wake it again after its first view. */
	if (c->native.config == CN_CPG_CONFIG_UNTOLD && !e->syncing) {
		tell_config(e, c);
	}
	cn_cpg_reports_recall(e, c);
	ev = api->event_claim(c->client, CN_EVENT_NATIVE_VIEW, sizeof *ev);
	c->native.view_due = false;
	c->native.quorum = (uint8_t)quorum_of(e->order);
	if (ev != NULL) {
		*ev = (struct cn_event_native_view){.ring = e->order->ring,
			.seq = seq,
			.quorate = c->native.quorum,
			.safe = e->order->safe};
		api->event_commit(c->client);
	}
	tell_config(e, c);
	cn_cpg_progress_tell_all(e, c);
}

void cn_cpg_native_boundary(struct cn_cpg *e)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		if (c->group != NULL && (e->syncing || !c->native.view_due)) {
			tell_config(e, c);
		}
	}
}

enum cn_take cn_cpg_native_request(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	if (!c->native.on) {
		return CN_TAKE_BAD;
	}
	if (r->type == CN_REQ_NATIVE_DIRECT) {
		return cn_cpg_direct_send(e, c, r);
	}
	if (r->type == CN_REQ_NATIVE_PROGRESS) {
		if (r->len == 0 || r->len > CN_NATIVE_PROGRESS_MAX) {
			return CN_TAKE_BAD;
		}
		cn_cpg_progress_publish(e, c, r->body, r->len);
		return CN_TAKE_DONE;
	}
	c->native.direct = (r->flags & CN_NATIVE_WANTS_DIRECT) != 0;
	if ((r->flags & CN_NATIVE_NO_BACKPRESSURE) != 0) {
		e->host->clients->no_backpressure(c->client);
	}
	if ((r->flags & CN_NATIVE_WANTS_PROGRESS) != 0 && !c->progress.wanted) {
		c->progress.wanted = true;
		cn_cpg_progress_tell_all(e, c);
	}
	return CN_TAKE_DONE;
}

void cn_cpg_native_ring(struct cn_cpg *e)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		c->native.view_due = true;
	}
}

void cn_cpg_native_changed(struct cn_cpg *e, struct cn_cpg_client *c)
{
	if (!e->activating) {
		tell_view(e, c, e->order->seq);
	}
}

/** Not inlined, so that a whole message does not pay for this stack frame. */
static CN_NOINLINE void deliver_part(struct cn_cpg *e, struct cn_cpg_client *c,
	const struct cn_short_msg *m, uint32_t node, uint32_t pid)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_native_part *ev =
		api->event_claim(c->client, CN_EVENT_NATIVE_PART, (uint32_t)sizeof *ev + m->len);

	if (ev != NULL) {
		*ev = (struct cn_event_native_part){
			.message = {.nodeid = node, .pid = pid, .seq = e->order->seq},
			.msg_len = m->msg_len,
			.part = (uint16_t)m->part,
			.confirmed = e->order->confirmed};
		memcpy(ev + 1, m->data, m->len);
		api->event_commit(c->client);
	}
}

void cn_cpg_native_deliver(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_native_message *ev;

	if (CN_UNLIKELY(c->native.view_due)) {
		tell_view(e, c, e->order->seq - 1);
	}
	if (CN_UNLIKELY(m->part != 0)) {
		deliver_part(e, c, m, node, pid);
		return;
	}
	ev = api->event_claim(c->client,
		e->order->confirmed ? CN_EVENT_NATIVE_CONFIRMED : CN_EVENT_NATIVE_MESSAGE,
		(uint32_t)sizeof *ev + m->len);
	if (CN_LIKELY(ev != NULL)) {
		__builtin_prefetch((uint8_t *)ev + PREFETCH, 1);
		__builtin_prefetch((uint8_t *)ev + PREFETCH + CN_CACHE_LINE, 1);
		*ev = (struct cn_event_native_message){
			.nodeid = node, .pid = pid, .seq = e->order->seq};
		memcpy(ev + 1, m->data, m->len);
		api->event_commit(c->client);
	}
}

static void attach(void *env, const struct cn_order *o)
{
	struct cn_cpg *e = env;

	e->order = o;
}

static bool waits(void *env)
{
	const struct cn_cpg *e = env;

	return e->n_native != 0;
}

static void settled(void *env)
{
	struct cn_cpg *e = env;

	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		if (c->native.on && c->group != NULL &&
			(c->native.view_due || c->native.quorum != quorum_of(e->order))) {
			tell_view(e, c, e->order->seq + 1);
		}
	}
}

const struct cn_engine_order cn_cpg_native_order_ops = {
	.attach = attach, .waits = waits, .settled = settled};
