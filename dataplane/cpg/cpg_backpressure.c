/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Backpressure per group; see cpg_backpressure.h. A node compares its reader's lag with the state
 * that the ordered stream has given that reader, and sends the difference, one message at a time.
 * So a message that is left over from the previous ring, or forged, is corrected by the next.
 */
#include "dataplane/cpg/cpg_backpressure.h"

/**
 * What a message costs. The long header counts even if a short one is sent: an event in the
 * reader's backlog has a header of up to that size, so empty messages must not be free.
 */
static uint32_t cost(uint32_t len)
{
	return CN_CPG_WIRE_MCAST_LEN + len;
}

/* The reader's side. */

/** The message that would bring the group up to date with a local reader; 0: none. */
static uint32_t due_kind(struct cn_cpg *e, const struct cn_cpg_client *c)
{
	const struct cn_cpg_group *g = c->group;
	const struct cn_cpg_proc *p;

	if (!e->backpressure || g == NULL || c->lag_in_flight || c->leave_sent ||
		c->farewell_sent) {
		return 0;
	}
	p = cn_cpg_groups_proc(&e->groups, g, e->host->node, c->pid);
	if (p == NULL) {
		return 0;
	}
	if (c->lag == CN_LAG_NONE) {
		return p->slow ? CN_CPG_LAG_CAUGHT_UP : 0;
	}
	if (!p->slow) {
		return CN_CPG_LAG_SLOW;
	}
	/* Until a round's worth is delivered, no node has used up its credit. */
	if (c->lag == CN_LAG_BEHIND && p->ready_for != g->round + 1 &&
		g->delivered >= CN_CPG_ROUND_CREDIT) {
		return CN_CPG_LAG_READY;
	}
	return 0;
}

static void schedule_if_due(struct cn_cpg *e, const struct cn_cpg_client *c)
{
	if (due_kind(e, c) != 0) {
		e->host->clients->schedule_report(c->client);
	}
}

static const struct cn_out *report(void *svc, struct cn_client *client, enum cn_lag lag)
{
	struct cn_cpg *e = svc;
	struct cn_cpg_client *c = e->host->clients->get(client);
	struct cn_cpg_wire_lag w = {.group = c->name, .pid = c->pid};
	size_t len;

	c->lag = lag;
	w.kind = due_kind(e, c);
	if (w.kind == 0) {
		return NULL;
	}
	c->lag_in_flight = true;
	len = cn_pack_wire_group_encode(e->lag_head, CN_PACK_GROUP_A);
	len += cn_cpg_wire_lag_encode(&w, e->lag_head + len, sizeof e->lag_head - len);
	e->lag_out = (struct cn_out){.head = e->lag_head, .head_len = (uint32_t)len, .whole = true};
	return &e->lag_out;
}

static void start(void *svc)
{
	struct cn_cpg *e = svc;

	e->backpressure = true;
}

const struct cn_backpressure_ops cn_cpg_backpressure_ops = {.start = start, .report = report};

void cn_cpg_backpressure_joined(struct cn_cpg *e, struct cn_cpg_client *c)
{
	c->lag_in_flight = false;
	schedule_if_due(e, c);
}

void cn_cpg_backpressure_delivered(struct cn_cpg *e, struct cn_cpg_group *g, uint32_t len)
{
	if (g->delivered >= CN_CPG_ROUND_CREDIT) {
		return;
	}
	g->delivered += cost(len);
	if (g->delivered < CN_CPG_ROUND_CREDIT) {
		return;
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		schedule_if_due(e, c);
	}
}

/* The senders' side. */

bool cn_cpg_backpressure_admit(struct cn_cpg *e, struct cn_cpg_client *c, uint32_t len)
{
	/* A client may send before its join is delivered. */
	struct cn_cpg_group *g =
		c->group != NULL ? c->group : cn_cpg_groups_find(&e->groups, &c->name);

	if (g == NULL || g->n_slow == 0) {
		return true;
	}
	if (g->credit != 0) {
		g->credit -= CN_MIN(g->credit, cost(len));
		return true;
	}
	cn_list_add_tail(&g->held, &c->in_held);
	e->host->clients->hold(c->client);
	return false;
}

/** Gives this node new credit. Held clients resume in the order in which they were held. */
static void begin_round(struct cn_cpg *e, struct cn_cpg_group *g)
{
	g->round++;
	g->n_ready = 0;
	g->delivered = 0;
	g->credit = CN_CPG_ROUND_CREDIT;
	while (!cn_list_empty(&g->held)) {
		struct cn_cpg_client *c =
			CN_CONTAINER_OF(g->held.next, struct cn_cpg_client, in_held);
		cn_list_del(&c->in_held);
		e->host->clients->resume(c->client);
	}
}

/* State that all nodes share. */

static void add_slow(struct cn_cpg *e, struct cn_cpg_proc *p)
{
	struct cn_cpg_group *g = p->group;

	if (g->n_slow == 0) {
		begin_round(e, g);
	}
	p->slow = true;
	p->ready_for = g->round;
	g->n_slow++;
	e->n_slow++;
	cn_cpg_note(e, CN_CPG_COPY_SLOW, &g->name, p->node, p->pid);
}

void cn_cpg_backpressure_remove(struct cn_cpg *e, struct cn_cpg_proc *p)
{
	struct cn_cpg_group *g = p->group;

	if (!p->slow) {
		return;
	}
	p->slow = false;
	g->n_ready -= p->ready_for == g->round + 1;
	g->n_slow--;
	e->n_slow--;
	cn_cpg_note(e, CN_CPG_COPY_CAUGHT_UP, &g->name, p->node, p->pid);
	if (g->n_ready == g->n_slow) {
		begin_round(e, g);
	}
}

static enum cn_verdict apply(struct cn_cpg *e, struct cn_cpg_proc *p, uint32_t kind)
{
	struct cn_cpg_group *g = p->group;

	if (kind == CN_CPG_LAG_SLOW && !p->slow) {
		add_slow(e, p);
	} else if (kind == CN_CPG_LAG_CAUGHT_UP && p->slow) {
		cn_cpg_backpressure_remove(e, p);
	} else if (kind == CN_CPG_LAG_READY && p->slow && p->ready_for != g->round + 1) {
		p->ready_for = g->round + 1;
		if (++g->n_ready == g->n_slow) {
			begin_round(e, g);
		}
	} else {
		return CN_DROP_STATE;
	}
	return CN_OK;
}

/** This node's message about a reader is delivered, so the next one may follow. */
static void own_delivered(struct cn_cpg *e, struct cn_cpg_group *g, uint32_t pid)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		if (c->pid == pid) {
			c->lag_in_flight = false;
			schedule_if_due(e, c);
		}
	}
}

enum cn_verdict cn_cpg_backpressure_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_cpg *e = env;
	struct cn_cpg_wire_lag w;
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;
	enum cn_verdict v = cn_cpg_wire_lag_decode(m->data, m->len, m->swapped, &w);

	if (v != CN_OK) {
		return v;
	}
	g = e->backpressure ? cn_cpg_groups_find(&e->groups, &w.group) : NULL;
	p = g != NULL ? cn_cpg_groups_proc(&e->groups, g, m->node, w.pid) : NULL;
	if (p == NULL || !p->live) {
		return CN_DROP_STATE;
	}
	v = apply(e, p, w.kind);
	if (m->node == e->host->node) {
		own_delivered(e, g, w.pid);
	}
	return v;
}

void cn_cpg_backpressure_stop(struct cn_cpg *e)
{
	struct cn_list *it;

	e->backpressure = false;
	for (it = e->groups.all.next; e->n_slow != 0 && it != &e->groups.all; it = it->next) {
		cn_cpg_backpressure_remove(e, CN_CONTAINER_OF(it, struct cn_cpg_proc, all));
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		c->lag_in_flight = false;
	}
}
