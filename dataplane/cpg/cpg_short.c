/* SPDX-License-Identifier: BSD-3-Clause */
/* The numbers of short headers, and the delivery of messages that have one; see cpg_short.h. */
#include "dataplane/cpg/cpg_short.h"

#include "dataplane/cpg/cpg.h"
#include "dataplane/cpg/cpg_backpressure.h"
#include "rings/base/assert.h"

_Static_assert(CN_SHORT_PART_MAX == CN_CPG_PART_LAST, "parts are those of the long header");
_Static_assert(CN_SHORT_FN_MCAST == CN_CPG_FN_MCAST, "both forms have one counter");
_Static_assert(CN_SHORT_FN_PARTIAL == CN_CPG_FN_PARTIAL_MCAST, "both forms have one counter");
_Static_assert(CN_SHORT_MARK > CN_PACK_WIRE_GROUPS_MAX, "no group prefix begins with the mark");
_Static_assert(CN_CPG_SHORT_NUMBERS == UINT16_MAX, "every number on the wire is a valid index");

/**
 * A forged list can make the members' tables differ, and with them the numbers. The check keeps
 * messages from reaching another group then.
 */
static uint16_t check_of(const struct cn_cpg_proc *p)
{
	return (uint16_t)(p->group->hash ^ p->pid);
}

static void assign(struct cn_cpg_short *t, struct cn_cpg_proc *p)
{
	if (t->n_free != 0) {
		p->number = t->free[--t->n_free];
	} else if (t->highest < CN_CPG_SHORT_NUMBERS) {
		p->number = (uint16_t)++t->highest;
	} else {
		return;
	}
	t->procs[p->number] = p;
}

static void send_as(struct cn_cpg_client *c, const struct cn_cpg_proc *p)
{
	c->number = p->number;
	c->check = check_of(p);
}

static void number_group(struct cn_cpg *e, struct cn_cpg_group *g)
{
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &g->procs, in_group) {
		assign(&e->numbers, p);
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		const struct cn_cpg_proc *p =
			cn_cpg_groups_proc(&e->groups, g, e->host->node, c->pid);
		if (p != NULL) {
			send_as(c, p);
		}
	}
}

static void start(void *env)
{
	struct cn_cpg *e = env;
	struct cn_list groups;

	cn_assert(!e->numbers.active);
	e->numbers.active = true;
	cn_list_init(&groups);
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &e->groups.all, all) {
		struct cn_cpg_group *g = p->group;
		if (cn_list_empty(&g->touched)) {
			cn_list_add_tail(&groups, &g->touched);
		}
	}
	cn_cpg_groups_sort(&groups, cn_cpg_groups_by_name);
	while (!cn_list_empty(&groups)) {
		struct cn_cpg_group *g = CN_CONTAINER_OF(groups.next, struct cn_cpg_group, touched);
		cn_list_del(&g->touched);
		number_group(e, g);
	}
}

void cn_cpg_short_joined(struct cn_cpg *e, struct cn_cpg_proc *p, struct cn_cpg_client *c)
{
	if (e->numbers.active && p->number == 0) {
		assign(&e->numbers, p);
	}
	if (c != NULL && !e->syncing) {
		send_as(c, p);
	}
}

void cn_cpg_short_left(struct cn_cpg *e, struct cn_cpg_proc *p)
{
	struct cn_cpg_short *t = &e->numbers;

	if (p->number == 0) {
		return;
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &p->group->locals, in_group) {
		if (c->number == p->number) {
			c->number = 0;
		}
	}
	t->procs[p->number] = NULL;
	t->free[t->n_free++] = p->number;
	p->number = 0;
}

void cn_cpg_short_stop_sending(struct cn_cpg *e)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		struct cn_short_msg m;
		c->number = 0;
		/* Also a message that has been sent: its header is never looked at again. */
		if (cn_short_decode(c->head, c->out.head_len, false, &m) == CN_OK) {
			cn_cpg_clients_long_header(
				e, c, m.part, m.part != 0 ? m.msg_len : c->out.body_len);
		}
	}
}

void cn_cpg_short_forget(struct cn_cpg *e)
{
	struct cn_cpg_short *t = &e->numbers;

	for (; t->highest != 0; t->highest--) {
		if (t->procs[t->highest] != NULL) {
			t->procs[t->highest]->number = 0;
			t->procs[t->highest] = NULL;
		}
	}
	t->n_free = 0;
	t->active = false;
}

const struct cn_cpg_proc *cn_cpg_short_sender(
	const struct cn_cpg_short *t, const struct cn_short_msg *m, uint32_t node)
{
	const struct cn_cpg_proc *p = t->procs[m->number];

	return p != NULL && p->node == node && check_of(p) == m->check ? p : NULL;
}

static enum cn_verdict take_message(void *env, const struct cn_short_msg *m, uint32_t node)
{
	struct cn_cpg *e = env;
	const struct cn_cpg_proc *p = cn_cpg_short_sender(&e->numbers, m, node);

	if (CN_UNLIKELY(p == NULL)) {
		return CN_DROP_STATE;
	}
	if (CN_UNLIKELY(m->len > CN_CPG_DELIVER_MAX)) {
		return CN_DROP_LONG;
	}
	if (CN_UNLIKELY(p->group->n_slow != 0)) {
		cn_cpg_backpressure_delivered(e, p->group, m->len);
	}
	cn_cpg_clients_deliver(e, p->group, m, node, p->pid);
	return CN_OK;
}

const struct cn_engine_short_headers cn_cpg_short_ops = {.start = start, .message = take_message};
