/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The exchange of process lists after a configuration change. Every node sends who left (which
 * others only log) and its own processes; at activation processes of nodes that left go, those
 * heard of come, and those that their node does not know any more go too, in that order and at the
 * same message everywhere.
 */
#include "dataplane/cpg/cpg.h"

#include "rings/base/assert.h"
#include "rings/base/ids.h"

#include <string.h>

/** Addresses in all changes of one group that are told one by one. */
#define SINGLY_MAX 16384u

static bool contains(const uint32_t *list, uint32_t n, uint32_t node)
{
	uint32_t at = cn_ids_lower_bound(list, n, node);

	return at < n && list[at] == node;
}

bool cn_cpg_sync_is_member(const struct cn_cpg *e, uint32_t node)
{
	return contains(e->members, e->n_members, node);
}

/** Forgets what joinlists have told; the marks, too, are of one synchronisation. */
static void forget_lists(struct cn_cpg *e)
{
	while (!cn_list_empty(&e->pending)) {
		struct cn_cpg_proc *p =
			CN_CONTAINER_OF(e->pending.next, struct cn_cpg_proc, pending);
		struct cn_cpg_group *g = p->group;
		cn_list_del(&p->pending);
		if (!p->live) {
			cn_cpg_groups_remove(&e->groups, p);
			cn_cpg_groups_drop(&e->groups, g);
		}
	}
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &e->groups.all, all) {
		p->listed = false;
	}
}

/**
 * Takes out of `stayed` who did not come along. Views that were interrupted count, too: who was
 * elsewhere meanwhile has delivered messages there that we shall never see.
 */
static uint32_t keep_stayed(struct cn_cpg *e, const struct cn_view *v)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < e->n_stayed; i++) {
		if (contains(v->trans, v->n_trans, e->stayed[i])) {
			e->stayed[kept++] = e->stayed[i];
		}
	}
	return kept;
}

void cn_cpg_sync_init(void *env, const struct cn_view *v)
{
	struct cn_cpg *e = env;

	cn_assert(v->n_members <= CN_NODES_MAX);
	forget_lists(e);
	cn_cpg_short_forget(e);
	cn_cpg_native_ring(e);
	e->rep = v->rep;
	e->ring_seq = v->ring_seq;
	e->n_members = v->n_members;
	memcpy(e->members, v->members, v->n_members * sizeof v->members[0]);
	e->n_left = 0;
	e->n_stayed = keep_stayed(e, v);
	for (uint32_t i = 0; i < e->n_active; i++) {
		if (!contains(e->stayed, e->n_stayed, e->active[i])) {
			e->left[e->n_left++] = e->active[i];
		}
	}
	e->downlist_sent = false;
	e->joinlist_sent = false;
}

void cn_cpg_sync_abort(void *env)
{
	forget_lists(env);
}

/* Own lists. */

static const struct cn_out *send_list(struct cn_cpg *e, enum cn_cpg_fn fn, size_t len)
{
	e->sending = fn;
	e->out = (struct cn_out){.head = e->list, .head_len = (uint32_t)len};
	return &e->out;
}

static const struct cn_out *send_downlist(struct cn_cpg *e)
{
	struct cn_cpg_wire_downlist w = {.old_members = e->n_active, .count = e->n_left};
	size_t len = cn_pack_wire_group_encode(e->list, CN_PACK_GROUP_A);

	memcpy(w.left, e->left, e->n_left * sizeof w.left[0]);
	len += cn_cpg_wire_downlist_encode(&w, e->list + len, CN_CPG_WIRE_DOWNLIST_LEN);
	return send_list(e, CN_CPG_FN_DOWNLIST, len);
}

/**
 * Own processes that are in a group, ascending by pid, by `change`. Also those whose client has
 * gone and whose leave is not delivered yet: every node takes them out at that same message.
 */
static void collect_own(struct cn_cpg *e, struct cn_list *own)
{
	cn_list_init(own);
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &e->groups.all, all) {
		if (p->live && p->node == e->host->node) {
			cn_list_add_tail(own, &p->change);
		}
	}
	cn_cpg_groups_sort(own, cn_cpg_groups_by_pid);
}

/** A list has no room for more than clients may join: the others only pretend to be ours. */
static const struct cn_out *send_joinlist(struct cn_cpg *e)
{
	struct cn_list own;
	uint32_t count = 0;
	size_t at = CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN;

	collect_own(e, &own);
	while (!cn_list_empty(&own)) {
		struct cn_cpg_proc *p = CN_CONTAINER_OF(own.next, struct cn_cpg_proc, change);
		struct cn_cpg_wire_entry w = {.pid = p->pid, .group = p->group->name};
		cn_list_del(&p->change);
		if (count == CN_CPG_LOCAL_MAX) {
			continue;
		}
		at += cn_cpg_wire_entry_encode(&w, e->list + at, CN_CPG_WIRE_ENTRY_LEN);
		count++;
	}
	if (count == 0) {
		return NULL;
	}
	(void)cn_pack_wire_group_encode(e->list, CN_PACK_GROUP_A);
	(void)cn_cpg_wire_joinlist_encode(count, e->list + CN_CPG_PREFIX, CN_CPG_WIRE_JOINLIST_LEN);
	return send_list(e, CN_CPG_FN_JOINLIST, at);
}

const struct cn_out *cn_cpg_sync_next(void *env)
{
	struct cn_cpg *e = env;

	if (!e->downlist_sent) {
		return send_downlist(e);
	}
	return e->joinlist_sent ? NULL : send_joinlist(e);
}

void cn_cpg_sync_sent(void *env)
{
	struct cn_cpg *e = env;

	if (e->sending == CN_CPG_FN_DOWNLIST) {
		e->downlist_sent = true;
	} else {
		e->joinlist_sent = true;
	}
}

/* Joinlists of others. */

static void note_entry(struct cn_cpg *e, uint32_t node, const struct cn_cpg_wire_entry *w)
{
	struct cn_cpg_group *g = cn_cpg_groups_get(&e->groups, &w->group);
	struct cn_cpg_proc *p;

	if (g == NULL) {
		return; /* cannot be: delivery waits while a whole list would not fit */
	}
	p = cn_cpg_groups_proc(&e->groups, g, node, w->pid);
	if (p == NULL) {
		p = cn_cpg_groups_add(&e->groups, g, node, w->pid);
	}
	if (p == NULL) {
		cn_cpg_groups_drop(&e->groups, g);
		return;
	}
	p->listed = true;
	if (cn_list_empty(&p->pending)) {
		cn_list_add_tail(&e->pending, &p->pending);
	}
}

enum cn_verdict cn_cpg_sync_joinlist(struct cn_cpg *e, const struct cn_svc_msg *m)
{
	struct cn_cpg_wire_joinlist list;
	struct cn_cpg_wire_entry w;
	enum cn_verdict v = cn_cpg_wire_joinlist_decode(m->data, m->len, m->swapped, &list);

	if (v != CN_OK) {
		return v;
	}
	if (m->node == e->host->node) {
		return CN_OK; /* own processes are known first-hand */
	}
	if (!e->syncing || !cn_cpg_sync_is_member(e, m->node)) {
		return CN_DROP_STATE;
	}
	for (uint32_t i = 0; i < list.count; i++) {
		cn_cpg_wire_entry(&list, i, &w);
		note_entry(e, m->node, &w);
	}
	return CN_OK;
}

/* Activation. */

/** Groups with at least one process that `pick` chooses, ascending by name. */
static void touch_groups(struct cn_cpg *e,
	bool (*pick)(const struct cn_cpg *, const struct cn_cpg_proc *), struct cn_list *groups)
{
	cn_list_init(groups);
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &e->groups.all, all) {
		if (pick(e, p) && cn_list_empty(&p->group->touched)) {
			cn_list_add_tail(groups, &p->group->touched);
		}
	}
	cn_cpg_groups_sort(groups, cn_cpg_groups_by_name);
}

static bool has_left(const struct cn_cpg *e, const struct cn_cpg_proc *p)
{
	return p->live && contains(e->left, e->n_left, p->node);
}

/** A live process of another member that its node does not list any more. */
static bool is_zombie(const struct cn_cpg *e, const struct cn_cpg_proc *p)
{
	return p->live && !p->listed && p->node != e->host->node;
}

/** Takes the chosen processes out of one group, all in one change. */
static void remove_from(struct cn_cpg *e, struct cn_cpg_group *g,
	bool (*pick)(const struct cn_cpg *, const struct cn_cpg_proc *), uint32_t reason,
	uint32_t max)
{
	struct cn_list changed;
	uint32_t n = 0;

	cn_list_init(&changed);
	CN_LIST_FOREACH (struct cn_cpg_proc, p, &g->procs, in_group) {
		if (n < max && pick(e, p)) {
			p->reason = reason;
			cn_list_add_tail(&changed, &p->change);
			n++;
			/* One whose node is back already and has listed it comes in again, at its
			 * place in the list: the control half need not see it go. */
			if (!p->listed) {
				cn_cpg_note(e, CN_CPG_COPY_REMOVE, &g->name, p->node, p->pid);
			}
		}
	}
	if (n == 0) {
		return;
	}
	cn_cpg_clients_confchg(e, g, &changed, false);
	while (!cn_list_empty(&changed)) {
		struct cn_cpg_proc *p = CN_CONTAINER_OF(changed.next, struct cn_cpg_proc, change);
		cn_list_del(&p->change);
		if (p->listed) {
			cn_cpg_groups_leave(&e->groups, p);
			continue;
		}
		cn_cpg_groups_remove(&e->groups, p);
	}
}

/**
 * Whether each process that goes may have a change of its own. Each lists all members, and clients
 * have to take them all at once: when half of a large group goes, that is more than they have room
 * for.
 */
static bool may_go_singly(const struct cn_cpg *e, const struct cn_cpg_group *g,
	bool (*pick)(const struct cn_cpg *, const struct cn_cpg_proc *))
{
	uint64_t n = 0;

	CN_LIST_FOREACH (struct cn_cpg_proc, p, &g->procs, in_group) {
		n += pick(e, p);
	}
	return n * g->n_procs <= SINGLY_MAX;
}

/** singly: as Corosync tells it, a change for each process, not for each group. */
static void remove_all(struct cn_cpg *e,
	bool (*pick)(const struct cn_cpg *, const struct cn_cpg_proc *), uint32_t reason,
	bool singly)
{
	struct cn_list groups;

	touch_groups(e, pick, &groups);
	while (!cn_list_empty(&groups)) {
		struct cn_cpg_group *g = CN_CONTAINER_OF(groups.next, struct cn_cpg_group, touched);
		uint32_t max = singly && may_go_singly(e, g, pick) ? 1 : UINT32_MAX;
		uint32_t before;
		cn_list_del(&g->touched);
		do {
			before = g->n_procs;
			remove_from(e, g, pick, reason, max);
		} while (max == 1 && g->n_procs != before);
		cn_cpg_groups_drop(&e->groups, g);
	}
}

/** Lists who comes into a group, the latest heard of first, and the groups themselves, by name. */
static void collect_listed(struct cn_cpg *e, struct cn_list *groups)
{
	cn_list_init(groups);
	for (struct cn_list *it = e->pending.prev; it != &e->pending; it = it->prev) {
		struct cn_cpg_proc *p = CN_CONTAINER_OF(it, struct cn_cpg_proc, pending);
		if (p->live) {
			continue;
		}
		p->reason = CN_CPG_REASON_NODEUP;
		cn_list_add_tail(&p->group->news, &p->change);
		if (cn_list_empty(&p->group->touched)) {
			cn_list_add_tail(groups, &p->group->touched);
		}
	}
	cn_cpg_groups_sort(groups, cn_cpg_groups_by_name);
}

/** Brings the processes heard of into their groups, one change a group. */
static void add_listed(struct cn_cpg *e)
{
	struct cn_list groups;

	collect_listed(e, &groups);
	while (!cn_list_empty(&groups)) {
		struct cn_cpg_group *g = CN_CONTAINER_OF(groups.next, struct cn_cpg_group, touched);
		struct cn_list enter;
		struct cn_list *it;
		cn_list_del(&g->touched);
		cn_list_init(&enter);
		/* Backwards is the order of the lists, which the control half takes best. */
		for (it = g->news.prev; it != &g->news; it = it->prev) {
			struct cn_cpg_proc *p = CN_CONTAINER_OF(it, struct cn_cpg_proc, change);
			cn_list_add_tail(&enter, &p->in_group);
			cn_cpg_note(e, CN_CPG_COPY_ADD, &g->name, p->node, p->pid);
		}
		cn_cpg_groups_enter_all(&e->groups, g, &enter);
		cn_cpg_clients_confchg(e, g, &g->news, true);
		while (!cn_list_empty(&g->news)) {
			cn_list_del(g->news.next);
		}
	}
}

void cn_cpg_sync_activate(void *env)
{
	struct cn_cpg *e = env;

	e->active_rep = e->rep;
	e->active_seq = e->ring_seq;
	e->n_active = e->n_members;
	memcpy(e->active, e->members, e->n_members * sizeof e->members[0]);
	e->n_stayed = e->n_members;
	memcpy(e->stayed, e->members, e->n_members * sizeof e->members[0]);
	e->activating = true;
	remove_all(e, has_left, CN_CPG_REASON_NODEDOWN, false);
	add_listed(e);
	remove_all(e, is_zombie, CN_CPG_REASON_PROCDOWN, true);
	e->activating = false;
	forget_lists(e);
	cn_cpg_clients_totem(e);
}
