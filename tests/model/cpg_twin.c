/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The naive twin of a cpg engine. See cpg_twin.h.
 */
#include "tests/model/cpg_twin.h"

#include "dataplane/sync/exec_wire.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

const char *const twin_groups[TWIN_GROUPS] = {"a", "ab", "b", ""};

static bool same_name(const struct cn_cpg_wire_name *a, const struct cn_cpg_wire_name *b)
{
	return a->len == b->len && memcmp(a->value, b->value, a->len) == 0;
}

static bool same(const struct twin_proc *a, const struct twin_proc *b)
{
	return a->node == b->node && a->pid == b->pid && same_name(&a->group, &b->group);
}

uint32_t twin_find(const struct twin_proc *list, uint32_t n, const struct twin_proc *p)
{
	uint32_t i = 0;

	while (i < n && !same(&list[i], p)) {
		i++;
	}
	return i;
}

static void cut(struct twin_proc *list, uint32_t *n, uint32_t at)
{
	memmove(&list[at], &list[at + 1], (*n - at - 1) * sizeof list[0]);
	(*n)--;
}

static void insert(struct twin *t, const struct twin_proc *p)
{
	uint32_t at = t->n_procs;

	assert_true(at < TWIN_PROCS);
	while (at > 0 &&
		(t->procs[at - 1].node > p->node ||
			(t->procs[at - 1].node == p->node && t->procs[at - 1].pid > p->pid))) {
		at--;
	}
	memmove(&t->procs[at + 1], &t->procs[at], (t->n_procs - at) * sizeof t->procs[0]);
	t->procs[at] = *p;
	t->n_procs++;
}

static bool has(const uint32_t *list, uint32_t n, uint32_t node)
{
	for (uint32_t i = 0; i < n; i++) {
		if (list[i] == node) {
			return true;
		}
	}
	return false;
}

static void say_totem(struct twin *t, struct twin_client *c)
{
	bed_print(&c->expected, "totem %u.%llu", t->n_active != 0 ? t->active[0] : 0,
		(unsigned long long)t->active_seq);
	for (uint32_t i = 0; i < t->n_active; i++) {
		bed_print(&c->expected, " %u", t->active[i]);
	}
	bed_print(&c->expected, "\n");
}

/** One change of one group; the processes are as they are after it. */
static void say_change(struct twin *t, const struct cn_cpg_wire_name *g,
	const struct twin_proc *who, uint32_t n, const char *word, uint32_t reason)
{
	for (uint32_t k = 0; k < TWIN_CLIENTS; k++) {
		struct twin_client *c = &t->clients[k];
		bool first = true;
		if (c->real == NULL || !same_name(&c->group, g) ||
			(c->state != CN_CPG_JOINED && c->state != CN_CPG_LEAVE_STARTED)) {
			continue;
		}
		bed_print(&c->expected, "confchg %.*s", (int)g->len, (const char *)g->value);
		for (uint32_t i = 0; i < t->n_procs; i++) {
			if (same_name(&t->procs[i].group, g)) {
				bed_print(&c->expected, "%s %u/%u", first ? " members" : "",
					t->procs[i].node, t->procs[i].pid);
				first = false;
			}
		}
		bed_print(&c->expected, " %s", word);
		for (uint32_t i = 0; i < n; i++) {
			bed_print(&c->expected, " %u/%u:%u", who[i].node, who[i].pid, reason);
		}
		bed_print(&c->expected, "\n");
		if (c->initial) {
			c->initial = false;
			say_totem(t, c);
		}
	}
}

static void twin_join(struct twin *t, uint32_t me, const struct twin_proc *p)
{
	uint32_t orphan = p->node == me ? twin_find(t->orphans, t->n_orphans, p) : t->n_orphans;
	bool ours = p->node == me && orphan == t->n_orphans;

	if (orphan != t->n_orphans) {
		cut(t->orphans, &t->n_orphans, orphan);
	}
	if (!has(t->members, t->n_members, p->node) ||
		twin_find(t->procs, t->n_procs, p) != t->n_procs) {
		return;
	}
	insert(t, p);
	for (uint32_t k = 0; k < TWIN_CLIENTS && ours; k++) {
		struct twin_client *c = &t->clients[k];
		if (c->real != NULL && c->state == CN_CPG_JOIN_STARTED && c->pid == p->pid &&
			same_name(&c->group, &p->group)) {
			c->state = CN_CPG_JOINED;
		}
	}
	say_change(t, &p->group, p, 1, "joined", CN_CPG_REASON_JOIN);
}

static void twin_leave(struct twin *t, uint32_t me, const struct twin_proc *p, uint32_t reason)
{
	uint32_t at = twin_find(t->procs, t->n_procs, p);

	if (at != t->n_procs) {
		cut(t->procs, &t->n_procs, at);
		say_change(t, &p->group, p, 1, "left", reason);
	}
	at = twin_find(t->heard, t->n_heard, p);
	if (at != t->n_heard) {
		cut(t->heard, &t->n_heard, at);
	}
	for (uint32_t k = 0; k < TWIN_CLIENTS && p->node == me; k++) {
		struct twin_client *c = &t->clients[k];
		if (c->real != NULL && c->state == CN_CPG_LEAVE_STARTED && c->pid == p->pid &&
			same_name(&c->group, &p->group)) {
			c->state = CN_CPG_UNJOINED;
		}
	}
}

static void twin_mcast(struct twin *t, const struct cn_cpg_wire_mcast *m, uint32_t node)
{
	bool known = false;

	for (uint32_t i = 0; i < t->n_procs; i++) {
		known |= t->procs[i].node == node && same_name(&t->procs[i].group, &m->group);
	}
	for (uint32_t k = 0; k < TWIN_CLIENTS && known; k++) {
		struct twin_client *c = &t->clients[k];
		if (c->real != NULL && same_name(&c->group, &m->group) &&
			(c->state == CN_CPG_JOINED || c->state == CN_CPG_LEAVE_STARTED)) {
			bed_print(&c->expected, "deliver %.*s %u/%u %.*s\n", (int)m->group.len,
				(const char *)m->group.value, node, m->pid, (int)m->len,
				(const char *)m->data);
		}
	}
}

static void twin_joinlist(struct twin *t, const struct cn_cpg_wire_joinlist *list, uint32_t node)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct cn_cpg_wire_entry e;
		struct twin_proc p;
		cn_cpg_wire_entry(list, i, &e);
		p = (struct twin_proc){.group = e.group, .node = node, .pid = e.pid};
		if (twin_find(t->heard, t->n_heard, &p) == t->n_heard) {
			assert_true(t->n_heard < TWIN_PROCS);
			t->heard[t->n_heard++] = p;
		}
	}
}

/** Everything a delivered message does. */
void twin_deliver(struct twin *t, uint32_t me, const struct bed_msg *m)
{
	const uint8_t *data = m->data + CN_CPG_PREFIX;
	size_t len = m->len - CN_CPG_PREFIX;
	struct cn_exec_header h;
	struct cn_cpg_wire_proc w;
	struct cn_cpg_wire_mcast mcast;
	struct cn_cpg_wire_joinlist list;
	struct twin_proc p = {.node = m->from};

	assert_int_equal(cn_exec_wire_decode(data, len, false, &h), CN_OK);
	switch (h.function) {
	case CN_CPG_FN_PROCJOIN:
	case CN_CPG_FN_PROCLEAVE:
		assert_int_equal(cn_cpg_wire_proc_decode(data, len, false, &w), CN_OK);
		p.group = w.group;
		p.pid = w.pid;
		if (h.function == CN_CPG_FN_PROCJOIN) {
			twin_join(t, me, &p);
		} else {
			twin_leave(t, me, &p, w.reason);
		}
		break;
	case CN_CPG_FN_MCAST:
		assert_int_equal(cn_cpg_wire_mcast_decode(data, len, false, &mcast), CN_OK);
		twin_mcast(t, &mcast, m->from);
		break;
	case CN_CPG_FN_JOINLIST:
		assert_int_equal(cn_cpg_wire_joinlist_decode(data, len, false, &list), CN_OK);
		if (m->from != me && t->syncing && has(t->members, t->n_members, m->from)) {
			twin_joinlist(t, &list, m->from);
		}
		break;
	default:
		break;
	}
}

void twin_init(struct twin *t, uint64_t seq, const uint32_t *members, uint32_t n,
	const uint32_t *trans, uint32_t n_trans)
{
	t->n_heard = 0;
	t->seq = seq;
	t->n_members = n;
	memcpy(t->members, members, n * sizeof members[0]);
	t->n_left = 0;
	for (uint32_t i = 0; i < t->n_active; i++) {
		t->parted[i] = t->parted[i] || !has(trans, n_trans, t->active[i]);
		if (t->parted[i]) {
			t->left[t->n_left++] = t->active[i];
		}
	}
}

/** Takes out of one group all whom `out` marks, at once. */
static void twin_remove(struct twin *t, const struct cn_cpg_wire_name *g, const bool *out,
	uint32_t reason, bool one_by_one)
{
	struct twin_proc gone[TWIN_PROCS];
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->n_procs; i++) {
		if (out[i] && same_name(&t->procs[i].group, g)) {
			gone[n++] = t->procs[i];
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		cut(t->procs, &t->n_procs, twin_find(t->procs, t->n_procs, &gone[i]));
		if (one_by_one) {
			say_change(t, g, &gone[i], 1, "left", reason);
		}
	}
	if (n != 0 && !one_by_one) {
		say_change(t, g, gone, n, "left", reason);
	}
}

void twin_activate(struct twin *t, uint32_t me)
{
	t->n_active = t->n_members;
	memcpy(t->active, t->members, sizeof t->active);
	memset(t->parted, 0, sizeof t->parted);
	t->active_seq = t->seq;
	/* Each client is in one group, so that the order of groups shows nowhere. */
	for (uint32_t k = 0; k < TWIN_GROUPS; k++) {
		struct cn_cpg_wire_name g = {.len = (uint32_t)strlen(twin_groups[k])};
		bool out[TWIN_PROCS] = {false};
		struct twin_proc come[TWIN_PROCS];
		uint32_t n = 0;
		memcpy(g.value, twin_groups[k], g.len);
		for (uint32_t i = 0; i < t->n_procs; i++) {
			out[i] = has(t->left, t->n_left, t->procs[i].node);
		}
		twin_remove(t, &g, out, CN_CPG_REASON_NODEDOWN, false);
		for (uint32_t i = t->n_heard; i-- > 0;) {
			if (same_name(&t->heard[i].group, &g) &&
				twin_find(t->procs, t->n_procs, &t->heard[i]) == t->n_procs) {
				come[n++] = t->heard[i];
			}
		}
		for (uint32_t i = 0; i < n; i++) {
			insert(t, &come[i]);
		}
		if (n != 0) {
			say_change(t, &g, come, n, "joined", CN_CPG_REASON_NODEUP);
		}
		for (uint32_t i = 0; i < t->n_procs; i++) {
			out[i] = t->procs[i].node != me &&
				 twin_find(t->heard, t->n_heard, &t->procs[i]) == t->n_heard;
		}
		twin_remove(t, &g, out, CN_CPG_REASON_PROCDOWN, true);
	}
	t->n_heard = 0;
	for (uint32_t k = 0; k < TWIN_CLIENTS; k++) {
		if (t->clients[k].real != NULL) {
			say_totem(t, &t->clients[k]);
		}
	}
}

static struct twin_client *other_handle(
	struct twin *t, const struct twin_client *c, const struct cn_cpg_wire_name *g)
{
	for (uint32_t k = 0; k < TWIN_CLIENTS; k++) {
		struct twin_client *o = &t->clients[k];
		if (o != c && o->real != NULL && o->pid == c->pid && o->state != CN_CPG_UNJOINED &&
			same_name(&o->group, g)) {
			return o;
		}
	}
	return NULL;
}

uint32_t twin_join_answer(
	struct twin *t, const struct twin_client *c, const struct cn_cpg_wire_name *g)
{
	const struct twin_client *o = other_handle(t, c, g);

	if (c->state == CN_CPG_LEAVE_STARTED) {
		return CN_CS_TRY_AGAIN;
	}
	if (c->state != CN_CPG_UNJOINED) {
		return CN_CS_EXIST;
	}
	if (o != NULL) {
		return o->state == CN_CPG_LEAVE_STARTED ? CN_CS_TRY_AGAIN : CN_CS_EXIST;
	}
	return t->syncing ? CN_CS_TRY_AGAIN : CN_CS_OK;
}
