/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg: turns the daemon's events into callbacks. Lengths are checked although the daemon is
 * trusted: an event that contradicts itself ends the dispatch instead of the program.
 */
#include "ipc-shm/lib/cpg/cpg_handle.h"

#include "ipc-shm/proto/compact.h"

#include <stdlib.h>
#include <string.h>

/**
 * The key under which a configuration change in several events is assembled, to the layout of a
 * single one. No message is assembled meanwhile.
 */
#define CHANGE_KEY UINT64_C(0)

/* The bytes behind an event's fixed part; both layouts are the same. */
static const struct cpg_name *name_of(const struct cn_ipc_cpg_name *n)
{
	return (const struct cpg_name *)(const void *)n;
}

static const struct cpg_address *addresses_of(const struct cn_ipc_cpg_address *a)
{
	return (const struct cpg_address *)(const void *)a;
}

/* Frees what was put together, also if its callback does not come back. */
static void free_whole(void **whole)
{
	free(*whole);
}

static cs_error_t on_deliver(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_deliver *d = ev->body;

	if (ev->len < sizeof *d || d->group.len > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_LIBRARY;
	}
	if (h->model.cpg_deliver_fn != NULL) {
		h->model.cpg_deliver_fn(h->life.handle, name_of(&d->group), d->nodeid, d->pid,
			(uint8_t *)ev->body + sizeof *d, ev->len - sizeof *d);
	}
	return CS_OK;
}

static cs_error_t on_compact(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	static const struct cpg_name empty;
	const struct cn_event_cpg_compact *d = ev->body;
	struct cpg_name name = empty; /* a copy is faster than the string store that clears */

	if (ev->len < sizeof *d || d->name_len > sizeof d->name) {
		return CS_ERR_LIBRARY;
	}
	name.length = d->name_len;
	memcpy(name.value, d->name, sizeof d->name);
	if (h->model.cpg_deliver_fn != NULL) {
		h->model.cpg_deliver_fn(h->life.handle, &name, d->nodeid, d->pid,
			(uint8_t *)ev->body + sizeof *d, ev->len - sizeof *d);
	}
	return CS_OK;
}

static cs_error_t on_partial(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_partial *p = ev->body;
	void *whole CN_CLEANUP(free_whole) = ev->whole;

	if (whole != NULL && h->model.cpg_deliver_fn != NULL) {
		h->model.cpg_deliver_fn(
			h->life.handle, name_of(&p->group), p->nodeid, p->pid, whole, p->msg_len);
	}
	return CS_OK;
}

static void call_confchg(
	struct cn_cpg *h, const struct cn_event_cpg_confchg *c, const struct cn_ipc_cpg_address *a)
{
	const struct cn_ipc_cpg_address *left = a + c->n_members;
	const struct cn_ipc_cpg_address *joined = left + c->n_left;

	if (h->model.cpg_confchg_fn != NULL) {
		h->model.cpg_confchg_fn(h->life.handle, name_of(&c->group), addresses_of(a),
			c->n_members, addresses_of(left), c->n_left, addresses_of(joined),
			c->n_joined);
	}
}

/* Addresses that a change has in all, and those that are in its first event. */
static uint64_t wanted(const struct cn_event_cpg_confchg *c)
{
	return (uint64_t)c->n_members + c->n_left + c->n_joined;
}

static uint64_t had(const struct cn_dispatch_event *ev)
{
	return (ev->len - sizeof(struct cn_event_cpg_confchg)) / sizeof(struct cn_ipc_cpg_address);
}

static cs_error_t on_confchg(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_confchg *c = ev->body;

	if (had(ev) >= wanted(c)) {
		call_confchg(h, c, (const void *)(c + 1));
	}
	return CS_OK;
}

static cs_error_t on_confchg_more(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	void *whole CN_CLEANUP(free_whole) = ev->whole;
	const struct cn_event_cpg_confchg *change = whole;

	if (change != NULL) {
		call_confchg(h, change, (const void *)(change + 1));
	}
	return CS_OK;
}

static cs_error_t on_totem(struct cn_cpg *h, const struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_totem *t = ev->body;
	const uint32_t *nodes = (const void *)((const uint8_t *)ev->body + sizeof *t);

	if (ev->len < sizeof *t || t->n_members > (ev->len - sizeof *t) / sizeof *nodes) {
		return CS_ERR_LIBRARY;
	}
	if (h->model.cpg_totem_confchg_fn != NULL) {
		struct cpg_ring_id ring = {.nodeid = t->nodeid, .seq = t->seq};
		h->model.cpg_totem_confchg_fn(h->life.handle, ring, t->n_members, nodes);
	}
	return CS_OK;
}

/* What comes in several events. */

static cs_error_t collect_part(struct cn_assembly_table *t, struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_partial *p = ev->body;
	uint32_t len = ev->len - (uint32_t)sizeof *p;

	if (ev->len < sizeof *p || p->group.len > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_LIBRARY;
	}
	ev->len = sizeof *p;
	return cn_assembly_part(t, p, p + 1, len, &ev->whole);
}

static cs_error_t collect_change(struct cn_assembly_table *t, struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_confchg *c = ev->body;
	const size_t entry = sizeof(struct cn_ipc_cpg_address);
	struct cn_assembly *change = NULL;
	uint32_t len;

	if (ev->len < sizeof *c || c->group.len > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_LIBRARY;
	}
	/* Every member drops the messages of which only a part has come, and their senders know. */
	cn_assembly_drop_all(t);
	if (had(ev) >= wanted(c)) {
		return CS_OK;
	}
	if (wanted(c) <= (UINT32_MAX - sizeof *c) / entry) {
		change =
			cn_assembly_start(t, CHANGE_KEY, (uint32_t)(sizeof *c + wanted(c) * entry));
	}
	if (change == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	len = (uint32_t)(sizeof *c + had(ev) * entry);
	ev->len = sizeof *c;
	return cn_assembly_append(t, change, c, len);
}

static cs_error_t collect_more(struct cn_assembly_table *t, struct cn_dispatch_event *ev)
{
	const struct cn_event_cpg_more *m = ev->body;
	struct cn_assembly *change = cn_assembly_find(t, CHANGE_KEY);
	uint32_t len;
	cs_error_t err;

	if (ev->len < sizeof *m ||
		m->n > (ev->len - sizeof *m) / sizeof(struct cn_ipc_cpg_address)) {
		return CS_ERR_LIBRARY;
	}
	len = m->n * (uint32_t)sizeof(struct cn_ipc_cpg_address);
	if (change == NULL || len > change->total - change->have) {
		cn_assembly_drop_all(t);
		return CS_ERR_LIBRARY;
	}
	ev->len = sizeof *m;
	err = cn_assembly_append(t, change, m + 1, len);
	if (err == CS_OK && change->have == change->total) {
		err = cn_assembly_finish(t, change, &ev->whole);
	}
	return err;
}

cs_error_t cn_cpg_collect(struct cn_assembly_table *t, struct cn_dispatch_event *ev)
{
	switch ((enum cn_event_cpg)ev->type) {
	case CN_EVENT_CPG_PARTIAL_DELIVER:
		return collect_part(t, ev);
	case CN_EVENT_CPG_CONFCHG:
		return collect_change(t, ev);
	case CN_EVENT_CPG_CONFCHG_MORE:
		return collect_more(t, ev);
	case CN_EVENT_CPG_DELIVER:
	case CN_EVENT_CPG_COMPACT:
	case CN_EVENT_CPG_TOTEM_CONFCHG:
	default:
		return CS_OK;
	}
}

cs_error_t cn_cpg_on_event(void *env, const struct cn_dispatch_event *ev)
{
	switch ((enum cn_event_cpg)ev->type) {
	case CN_EVENT_CPG_DELIVER:
		return on_deliver(env, ev);
	case CN_EVENT_CPG_COMPACT:
		return on_compact(env, ev);
	case CN_EVENT_CPG_PARTIAL_DELIVER:
		return on_partial(env, ev);
	case CN_EVENT_CPG_CONFCHG:
		return on_confchg(env, ev);
	case CN_EVENT_CPG_CONFCHG_MORE:
		return on_confchg_more(env, ev);
	case CN_EVENT_CPG_TOTEM_CONFCHG:
		return on_totem(env, ev);
	default:
		return CS_ERR_LIBRARY;
	}
}
