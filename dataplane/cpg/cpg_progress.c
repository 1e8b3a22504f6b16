/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends, repeats, keeps and delivers the progress records of members; see cpg_progress.h. */
#include "dataplane/cpg/cpg_progress.h"

#include "dataplane/cpg/cpg.h"

#include <string.h>

void cn_cpg_progress_init(struct cn_cpg_progress *p)
{
	cn_list_init(&p->due);
	cn_list_init(&p->timers);
	p->timer_at = CN_NEVER;
}

void cn_cpg_progress_open(struct cn_cpg_progress_client *pc)
{
	*pc = (struct cn_cpg_progress_client){.repeat_at = CN_NEVER, .early_at = CN_NEVER};
	cn_list_init(&pc->in_due);
	cn_list_init(&pc->in_timers);
}

void cn_cpg_progress_unjoin(struct cn_cpg_progress_client *pc)
{
	cn_list_del(&pc->in_due);
	cn_list_del(&pc->in_timers);
	cn_cpg_progress_open(pc);
}

static struct cn_cpg_proc *proc_of(struct cn_cpg *e, const struct cn_cpg_client *c)
{
	return cn_cpg_groups_proc(&e->groups, c->group, e->host->node, c->pid);
}

static void set_timer(struct cn_cpg *e, struct cn_cpg_client *c, cn_ns at)
{
	if (cn_list_empty(&c->progress.in_timers)) {
		cn_list_add_tail(&e->progress.timers, &c->progress.in_timers);
	}
	e->progress.timer_at = cn_ns_min(e->progress.timer_at, at);
}

/* Events. */

/** A client gets a further batch of events only when it has read all but the last. */
static bool may_take_event(struct cn_cpg *e, struct cn_cpg_client *c)
{
	struct cn_cpg_progress_client *pc = &c->progress;

	if (pc->n_batch >= CN_CPG_PROGRESS_BATCH) {
		struct cn_event_offsets at = e->host->clients->offsets(c->client);

		if (at.read < pc->batch_from) {
			return false;
		}
		pc->batch_from = at.written;
		pc->n_batch = 0;
	}
	return true;
}

/** Until a member has the view and the configuration of this ring, it could not place a record. */
static bool is_listening(const struct cn_cpg_client *c)
{
	return c->progress.wanted && c->native.config == CN_CPG_CONFIG_REGULAR;
}

static void tell(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_cpg_proc *p)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_native_progress *ev;

	if (p->node == e->host->node && p->pid == c->pid) {
		return;
	}
	ev = api->event_claim(
		c->client, CN_EVENT_NATIVE_PROGRESS, (uint32_t)sizeof *ev + p->progress.len);
	if (ev != NULL) {
		*ev = (struct cn_event_native_progress){.nodeid = p->node, .pid = p->pid};
		memcpy(ev + 1, p->progress.data, p->progress.len);
		api->event_commit(c->client);
		c->progress.n_batch++;
	}
}

void cn_cpg_progress_tell_all(struct cn_cpg *e, struct cn_cpg_client *c)
{
	c->progress.missed = false;
	if (!e->progress.active || !is_listening(c)) {
		return;
	}
	CN_LIST_FOREACH (const struct cn_cpg_proc, p, &c->group->procs, in_group) {
		if (p->progress.serial != 0) {
			tell(e, c, p);
		}
	}
}

/** Gives a process's new record to the local members of its group. */
static void tell_locals(struct cn_cpg *e, const struct cn_cpg_proc *p)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &p->group->locals, in_group) {
		if (!is_listening(c) || c->progress.missed) {
			continue;
		}
		if (may_take_event(e, c)) {
			tell(e, c, p);
		} else {
			c->progress.missed = true;
			set_timer(e, c, 0);
			e->progress.link.schedule(e->progress.link.env);
		}
	}
}

/* Sending. */

void cn_cpg_progress_publish(
	struct cn_cpg *e, struct cn_cpg_client *c, const uint8_t *record, uint32_t len)
{
	struct cn_cpg_proc *p = e->progress.active && c->group != NULL ? proc_of(e, c) : NULL;

	if (p == NULL) {
		return;
	}
	p->progress.serial++;
	p->progress.len = (uint8_t)len;
	memcpy(p->progress.data, record, len);
	if (cn_list_empty(&c->progress.in_due)) {
		cn_list_add_tail(&e->progress.due, &c->progress.in_due);
		e->progress.link.schedule(e->progress.link.env);
	}
}

void cn_cpg_progress_note_sender(struct cn_cpg_group *g, uint32_t node)
{
	g->n_in_a_row =
		node != g->last_sender ? 1 : CN_MIN(g->n_in_a_row + 1, CN_CPG_PROGRESS_SOLE);
	g->last_sender = node;
}

void cn_cpg_progress_note_datagram(struct cn_cpg_group *g)
{
	g->n_in_a_row = 0;
}

/** Sends a process's record once to each other node with a member, or only to the last sender. */
static void transmit(struct cn_cpg *e, const struct cn_cpg_proc *p, bool to_all)
{
	uint8_t body[CN_PROGRESS_WIRE_MAX];
	uint32_t to[CN_NODES_MAX];
	uint32_t n = 0;
	uint32_t len;

	CN_LIST_FOREACH (struct cn_cpg_proc, other, &p->group->procs, in_group) {
		uint32_t node = other->node;

		if (node != p->node && (n == 0 || to[n - 1] != node) &&
			(to_all || node == p->group->last_sender)) {
			to[n++] = node;
		}
	}
	if (n == 0) {
		return;
	}
	len = cn_progress_wire_encode(&(struct cn_progress_packet){.ring_seq = e->active_seq,
					      .ring_rep = e->active_rep,
					      .pid = p->pid,
					      .group = p->group->name,
					      .record = p->progress},
		body);
	e->progress.link.send(e->progress.link.env, body, len, to, n);
}

/** Sends a member's record, and again after `interval`. @return its process; NULL: no record */
static const struct cn_cpg_proc *send_record(
	struct cn_cpg *e, struct cn_cpg_client *c, cn_ns interval, cn_ns now)
{
	const struct cn_cpg_proc *p = e->progress.active ? proc_of(e, c) : NULL;
	bool to_all;

	if (p == NULL || p->progress.serial == 0) {
		c->progress.repeat_at = CN_NEVER;
		return NULL;
	}
	to_all = interval != CN_CPG_PROGRESS_REPEAT_MIN ||
		 p->group->n_in_a_row < CN_CPG_PROGRESS_SOLE;
	transmit(e, p, to_all);
	c->progress.interval = cn_ns_min(interval, CN_CPG_PROGRESS_REPEAT_MAX);
	c->progress.repeat_at =
		to_all ? now + c->progress.interval
		       : cn_ns_min(c->progress.repeat_at, now + c->progress.interval);
	set_timer(e, c, c->progress.repeat_at);
	return p;
}

/** Plans the next early repetition, unless the interval is 0 or an ordinary one is about as soon.
 */
static void plan_early(struct cn_cpg *e, struct cn_cpg_client *c, cn_ns interval, cn_ns now)
{
	const bool is_early = interval != 0 && interval < CN_CPG_PROGRESS_REPEAT_MIN / 2;

	c->progress.early_interval = interval;
	c->progress.early_at = is_early ? now + interval : CN_NEVER;
	set_timer(e, c, c->progress.early_at);
}

static void repeat_early(struct cn_cpg *e, struct cn_cpg_client *c, cn_ns now)
{
	const struct cn_cpg_proc *p = e->progress.active ? proc_of(e, c) : NULL;

	if (p == NULL || p->progress.serial == 0) {
		c->progress.early_at = CN_NEVER;
		return;
	}
	transmit(e, p, p->group->n_in_a_row < CN_CPG_PROGRESS_SOLE);
	c->progress.early_interval *= 2;
	plan_early(e, c, c->progress.early_interval, now);
}

static void run_timers(struct cn_cpg *e, cn_ns now)
{
	e->progress.timer_at = CN_NEVER;
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->progress.timers, progress.in_timers) {
		if (now >= c->progress.repeat_at) {
			(void)send_record(e, c, 2 * c->progress.interval, now); /* not new */
		}
		if (now >= c->progress.early_at) {
			repeat_early(e, c, now);
		}
		if (c->progress.missed && may_take_event(e, c)) {
			cn_cpg_progress_tell_all(e, c);
		}
		set_timer(e, c, c->progress.missed ? now + CN_CPG_PROGRESS_REPEAT_MIN : CN_NEVER);
		set_timer(e, c, cn_ns_min(c->progress.repeat_at, c->progress.early_at));
	}
}

static cn_ns run(void *env, cn_ns now)
{
	struct cn_cpg *e = env;

	while (!cn_list_empty(&e->progress.due)) {
		struct cn_cpg_client *c = CN_CONTAINER_OF(
			e->progress.due.next, struct cn_cpg_client, progress.in_due);
		const struct cn_cpg_proc *p = send_record(e, c, CN_CPG_PROGRESS_REPEAT_MIN, now);

		cn_list_del(&c->progress.in_due);
		if (p != NULL) {
			plan_early(e, c, cn_cpg_progress_hot_timeout(&e->progress), now);
			tell_locals(e, p);
		}
	}
	if (now >= e->progress.timer_at) {
		run_timers(e, now);
	}
	return e->progress.timer_at;
}

/* Receiving. */

static enum cn_verdict take_packet(
	void *env, const uint8_t *body, uint32_t len, uint32_t node, bool foreign)
{
	struct cn_cpg *e = env;
	struct cn_progress_packet w;
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;
	enum cn_verdict v = cn_progress_wire_decode(body, len, foreign, &w);

	if (v != CN_OK) {
		return v;
	}
	if (!e->progress.active || w.ring_seq != e->active_seq || w.ring_rep != e->active_rep ||
		node == e->host->node) {
		return CN_DROP_STATE;
	}
	g = cn_cpg_groups_find(&e->groups, &w.group);
	p = g != NULL ? cn_cpg_groups_proc(&e->groups, g, node, w.pid) : NULL;
	if (p == NULL || !p->live || p->progress.joined != w.record.joined) {
		return CN_DROP_STATE;
	}
	if (w.record.serial <= p->progress.serial) {
		return CN_DROP_DUP;
	}
	p->progress = w.record;
	tell_locals(e, p);
	return CN_OK;
}

static void start(void *env)
{
	struct cn_cpg *e = env;

	e->progress.active = true;
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &e->groups.all, all) {
		p->progress.joined = 0;
		p->progress.serial = 0;
	}
}

static void attach(void *env, const struct cn_progress_link *link)
{
	struct cn_cpg *e = env;

	e->progress.link = *link;
}

const struct cn_engine_progress cn_cpg_progress_ops = {
	.attach = attach, .start = start, .packet = take_packet, .run = run};

static void attach_timeout(void *env, cn_ns (*timeout)(void *env))
{
	struct cn_cpg *e = env;

	e->progress.hot_timeout = timeout;
}

const struct cn_engine_hot_ring cn_cpg_hot_ring_ops = {.attach = attach_timeout};
