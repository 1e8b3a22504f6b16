/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Batches; see cpg_batch.h. They have the effect that cpg_clients.c and cpg_native.c give the same
 * messages one by one. Backpressure counts single messages, so a slow reader suspends them.
 */
#include "dataplane/cpg/cpg_batch.h"

#include "dataplane/cpg/cpg.h"
#include "ipc-shm/proto/compact.h"
#include "ipc-shm/proto/native.h"

#include <string.h>

_Static_assert(CN_BATCH_BODY_MAX <= CN_CPG_PAYLOAD_MAX, "no request of a batch is too long");
_Static_assert(sizeof((struct cn_cpg_client *)0)->head <= CN_BATCH_HEAD_MAX, "nor is any head");
_Static_assert(offsetof(struct cn_event_native_message, seq) + sizeof(uint64_t) ==
		       sizeof(struct cn_event_native_message),
	"a form's step counts in the last word");

/** What stands before a message, for each kind of client. */
union head {
	struct cn_event_native_message native;
	struct cn_event_cpg_compact compact;
	struct cn_event_cpg_deliver full;
};

static struct cn_cpg_client *client_of(const struct cn_cpg *e, const struct cn_client *client)
{
	return e->host->clients->get(client);
}

static bool is_uniform(void *svc, struct cn_client *client, const struct cn_request *r)
{
	const struct cn_cpg *e = svc;
	const struct cn_cpg_client *c = client_of(e, client);

	/* Higher flags are a replica's kind of message. */
	return r->type == CN_REQ_CPG_MCAST && r->flags <= CN_CPG_GUARANTEE_SAFE &&
	       c->state == CN_CPG_JOINED && c->number != 0 && !c->leave_sent && e->n_slow == 0;
}

static void accepted(void *svc, struct cn_client *client, uint32_t n)
{
	client_of(svc, client)->n_unsent += n;
}

static void sent(void *svc, struct cn_client *client, uint32_t n)
{
	struct cn_cpg_client *c = client_of(svc, client);

	c->n_unsent -= CN_MIN(c->n_unsent, n); /* it may have rewritten other requests to these */
}

static void write_events(const struct cn_cpg *e, const struct cn_cpg_client *c, uint32_t pid,
	const struct cn_batch *b, const struct cn_order *first)
{
	union head h;
	struct cn_batch_form form = {.skip = CN_SHORT_LEN, .head = &h};

	if (c->native.on) {
		h.native = (struct cn_event_native_message){
			.nodeid = b->node, .pid = pid, .seq = first->seq};
		form.type = first->confirmed ? CN_EVENT_NATIVE_CONFIRMED : CN_EVENT_NATIVE_MESSAGE;
		form.head_len = sizeof h.native;
		form.step = CN_ORDER_STEP;
	} else if (c->compact) {
		h.compact = (struct cn_event_cpg_compact){
			.nodeid = b->node, .pid = pid, .name_len = (uint8_t)c->name.len};
		memcpy(h.compact.name, c->name.value, sizeof h.compact.name);
		form.type = CN_EVENT_CPG_COMPACT;
		form.head_len = sizeof h.compact;
	} else {
		h.full = (struct cn_event_cpg_deliver){
			.nodeid = b->node, .pid = pid, .group.len = c->name.len};
		memcpy(h.full.group.value, c->name.value, sizeof h.full.group.value);
		form.type = CN_EVENT_CPG_DELIVER;
		form.head_len = sizeof h.full;
	}
	e->host->clients->batch_write(c->client, b, &form);
}

static bool deliver(void *env, const struct cn_short_msg *header, const struct cn_batch *b,
	const struct cn_order *first)
{
	const struct cn_cpg *e = env;
	const struct cn_cpg_proc *p = cn_cpg_short_sender(&e->numbers, header, b->node);

	if (p == NULL || p->group->n_slow != 0 || b->bytes > CN_CPG_DELIVER_MAX) {
		return false;
	}
	CN_LIST_FOREACH (const struct cn_cpg_client, c, &p->group->locals, in_group) {
		if ((c->native.on && c->native.view_due) ||
			!e->host->clients->batch_fits(c->client, b, sizeof(union head))) {
			return false;
		}
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &p->group->locals, in_group) {
		write_events(e, c, p->pid, b, first);
	}
	return true;
}

const struct cn_engine_batches cn_cpg_batch_ops = {
	.clients = {.is_uniform = is_uniform, .accepted = accepted, .sent = sent},
	.deliver = deliver};
