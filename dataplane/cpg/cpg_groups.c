/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tables of groups and processes: two hash tables over memory that is handed over in chunks and
 * never returned; objects are used again through free lists.
 */
#include "dataplane/cpg/cpg_groups.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "rings/base/hash.h"

#include <string.h>

/** A piece of memory that was handed over; objects are cut off its end. */
struct region {
	struct cn_list in_regions;
	size_t left; /**< bytes behind this header that are not used */
};

_Static_assert(sizeof(struct region) <= CN_CPG_GROUPS_REGION, "the header fits");

static uint32_t hash_name(const struct cn_cpg_wire_name *name)
{
	return cn_hash32(name->value, name->len);
}

static bool same_name(const struct cn_cpg_wire_name *a, const struct cn_cpg_wire_name *b)
{
	return a->len == b->len && memcmp(a->value, b->value, a->len) == 0;
}

static struct cn_list *proc_bucket(
	struct cn_cpg_groups *t, const struct cn_cpg_group *g, uint32_t node, uint32_t pid)
{
	uint32_t h = (g->hash ^ node * 0x9e3779b1u) * 0x85ebca6bu + pid * 0xc2b2ae35u;

	h ^= h >> 15;
	return &t->procs[h % CN_CPG_PROC_BUCKETS];
}

void cn_cpg_groups_init(struct cn_cpg_groups *t)
{
	memset(t, 0, sizeof *t);
	for (uint32_t i = 0; i < CN_CPG_GROUP_BUCKETS; i++) {
		cn_list_init(&t->groups[i]);
	}
	for (uint32_t i = 0; i < CN_CPG_PROC_BUCKETS; i++) {
		cn_list_init(&t->procs[i]);
	}
	cn_list_init(&t->all);
	cn_list_init(&t->free_groups);
	cn_list_init(&t->free_procs);
	cn_list_init(&t->regions);
}

void cn_cpg_groups_grow(struct cn_cpg_groups *t, void *mem, size_t bytes)
{
	struct region *r = mem;

	cn_assert(bytes > CN_CPG_GROUPS_REGION);
	r->left = (bytes - CN_CPG_GROUPS_REGION) & ~(sizeof(uint64_t) - 1);
	cn_list_add_tail(&t->regions, &r->in_regions);
	t->mem_left += r->left;
}

size_t cn_cpg_groups_left(const struct cn_cpg_groups *t)
{
	return t->mem_left;
}

void *cn_cpg_groups_take(struct cn_cpg_groups *t, size_t size)
{
	size = CN_ALIGN_UP(size, sizeof(uint64_t));
	while (!cn_list_empty(&t->regions)) {
		struct region *r = CN_CONTAINER_OF(t->regions.next, struct region, in_regions);
		if (r->left >= size) {
			r->left -= size;
			t->mem_left -= size;
			return (uint8_t *)r + CN_CPG_GROUPS_REGION + r->left;
		}
		/* Less than one object is left: not worth keeping. */
		t->mem_left -= r->left;
		cn_list_del(&r->in_regions);
	}
	return NULL;
}

struct cn_cpg_group *cn_cpg_groups_find(
	struct cn_cpg_groups *t, const struct cn_cpg_wire_name *name)
{
	uint32_t hash;

	if (t->last != NULL && same_name(&t->last->name, name)) {
		return t->last;
	}
	hash = hash_name(name);
	CN_LIST_FOREACH (struct cn_cpg_group, g, &t->groups[hash % CN_CPG_GROUP_BUCKETS], bucket) {
		if (g->hash == hash && same_name(&g->name, name)) {
			t->last = g;
			return g;
		}
	}
	return NULL;
}

struct cn_cpg_group *cn_cpg_groups_get(struct cn_cpg_groups *t, const struct cn_cpg_wire_name *name)
{
	struct cn_cpg_group *g = cn_cpg_groups_find(t, name);

	if (g != NULL) {
		return g;
	}
	if (!cn_list_empty(&t->free_groups)) {
		g = CN_CONTAINER_OF(t->free_groups.next, struct cn_cpg_group, touched);
		cn_list_del(&g->touched);
	} else {
		g = cn_cpg_groups_take(t, sizeof *g);
	}
	if (g == NULL) {
		return NULL;
	}
	memset(g, 0, sizeof *g);
	g->name = *name;
	g->hash = hash_name(name);
	cn_list_init(&g->procs);
	cn_list_init(&g->locals);
	cn_list_init(&g->touched);
	cn_list_init(&g->news);
	cn_list_init(&g->held);
	cn_list_add_tail(&t->groups[g->hash % CN_CPG_GROUP_BUCKETS], &g->bucket);
	return g;
}

void cn_cpg_groups_drop(struct cn_cpg_groups *t, struct cn_cpg_group *g)
{
	if (g->n_procs != 0 || !cn_list_empty(&g->locals) || !cn_list_empty(&g->touched)) {
		return;
	}
	if (t->last == g) {
		t->last = NULL;
	}
	cn_list_del(&g->bucket);
	cn_list_add_tail(&t->free_groups, &g->touched);
}

/** Place of a node in the table; CN_NODES_MAX: unknown, or no place left. */
static uint32_t node_place(const struct cn_cpg_groups *t, uint32_t node)
{
	for (uint32_t i = 0; i < t->n_nodes; i++) {
		if (t->nodes[i] == node) {
			return i;
		}
	}
	return CN_NODES_MAX;
}

static uint32_t make_place(struct cn_cpg_groups *t, uint32_t node)
{
	uint32_t place = node_place(t, node);

	if (place != CN_NODES_MAX) {
		return place;
	}
	/* A node that has no process left gives its place up. */
	for (place = 0; place < t->n_nodes && t->node_procs[place] != 0; place++) {
	}
	if (place == t->n_nodes && t->n_nodes < CN_NODES_MAX) {
		t->n_nodes++;
	}
	if (place < t->n_nodes) {
		t->nodes[place] = node;
	}
	return place < t->n_nodes ? place : CN_NODES_MAX;
}

struct cn_cpg_proc *cn_cpg_groups_proc(
	struct cn_cpg_groups *t, const struct cn_cpg_group *g, uint32_t node, uint32_t pid)
{
	CN_LIST_FOREACH (struct cn_cpg_proc, p, proc_bucket(t, g, node, pid), bucket) {
		if (p->group == g && p->node == node && p->pid == pid) {
			return p;
		}
	}
	return NULL;
}

struct cn_cpg_proc *cn_cpg_groups_add(
	struct cn_cpg_groups *t, struct cn_cpg_group *g, uint32_t node, uint32_t pid)
{
	uint32_t place = make_place(t, node);
	struct cn_cpg_proc *p;

	if (place == CN_NODES_MAX || t->node_procs[place] >= CN_CPG_NODE_PROCS_MAX) {
		return NULL;
	}
	if (!cn_list_empty(&t->free_procs)) {
		p = CN_CONTAINER_OF(t->free_procs.next, struct cn_cpg_proc, pending);
		cn_list_del(&p->pending);
	} else {
		p = cn_cpg_groups_take(t, sizeof *p);
	}
	if (p == NULL) {
		return NULL;
	}
	*p = (struct cn_cpg_proc){.group = g, .node = node, .pid = pid, .place = place};
	cn_list_init(&p->in_group);
	cn_list_init(&p->pending);
	cn_list_init(&p->change);
	cn_list_add_tail(proc_bucket(t, g, node, pid), &p->bucket);
	cn_list_add_tail(&t->all, &p->all);
	g->n_procs++;
	t->node_procs[place]++;
	t->n_procs++;
	return p;
}

static bool by_process(struct cn_list *a, struct cn_list *b)
{
	const struct cn_cpg_proc *x = CN_CONTAINER_OF(a, struct cn_cpg_proc, in_group);
	const struct cn_cpg_proc *y = CN_CONTAINER_OF(b, struct cn_cpg_proc, in_group);

	return x->node < y->node || (x->node == y->node && x->pid < y->pid);
}

/** Puts a process behind another one, or behind the head. */
static void enter_behind(struct cn_cpg_proc *p, struct cn_list *at)
{
	cn_assert(!p->live);
	cn_list_add_tail(at->next, &p->in_group);
	p->group->present[p->place / 64] |= (uint64_t)1 << (p->place % 64);
	p->live = true;
}

void cn_cpg_groups_enter(struct cn_cpg_groups *t, struct cn_cpg_proc *p)
{
	struct cn_list *procs = &p->group->procs;
	struct cn_list *at = procs->prev;

	(void)t;
	/* From the end: joins mostly come in ascending order. */
	while (at != procs && !by_process(at, &p->in_group)) {
		at = at->prev;
	}
	enter_behind(p, at);
}

void cn_cpg_groups_enter_all(struct cn_cpg_groups *t, struct cn_cpg_group *g, struct cn_list *procs)
{
	struct cn_list *at = &g->procs;

	(void)t;
	cn_cpg_groups_sort(procs, by_process);
	while (!cn_list_empty(procs)) {
		struct cn_list *it = procs->next;
		while (at->next != &g->procs && by_process(at->next, it)) {
			at = at->next;
		}
		cn_list_del(it);
		enter_behind(CN_CONTAINER_OF(it, struct cn_cpg_proc, in_group), at);
	}
}

/** Removes the node's mark in the group with its last live process; neighbours are of one node. */
static void clear_presence(struct cn_cpg_group *g, const struct cn_cpg_proc *p)
{
	struct cn_list *before = p->in_group.prev;
	struct cn_list *after = p->in_group.next;

	if (before != &g->procs &&
		CN_CONTAINER_OF(before, struct cn_cpg_proc, in_group)->node == p->node) {
		return;
	}
	if (after != &g->procs &&
		CN_CONTAINER_OF(after, struct cn_cpg_proc, in_group)->node == p->node) {
		return;
	}
	g->present[p->place / 64] &= ~((uint64_t)1 << (p->place % 64));
}

void cn_cpg_groups_leave(struct cn_cpg_groups *t, struct cn_cpg_proc *p)
{
	(void)t;
	cn_assert(p->live);
	clear_presence(p->group, p);
	cn_list_del(&p->in_group);
	p->live = false;
}

void cn_cpg_groups_remove(struct cn_cpg_groups *t, struct cn_cpg_proc *p)
{
	struct cn_cpg_group *g = p->group;

	if (p->live) {
		cn_cpg_groups_leave(t, p);
	}
	cn_list_del(&p->bucket);
	cn_list_del(&p->all);
	cn_list_del(&p->pending);
	cn_list_del(&p->change);
	cn_list_add_tail(&t->free_procs, &p->pending);
	g->n_procs--;
	t->node_procs[p->place]--;
	t->n_procs--;
}

bool cn_cpg_groups_has_node(
	const struct cn_cpg_groups *t, const struct cn_cpg_group *g, uint32_t node)
{
	uint32_t place = node_place(t, node);

	return place != CN_NODES_MAX && (g->present[place / 64] >> (place % 64) & 1) != 0;
}

static bool name_less(const struct cn_cpg_wire_name *a, const struct cn_cpg_wire_name *b)
{
	int c = memcmp(a->value, b->value, CN_MIN(a->len, b->len));

	return c < 0 || (c == 0 && a->len < b->len);
}

bool cn_cpg_groups_by_name(struct cn_list *a, struct cn_list *b)
{
	return name_less(&CN_CONTAINER_OF(a, struct cn_cpg_group, touched)->name,
		&CN_CONTAINER_OF(b, struct cn_cpg_group, touched)->name);
}

bool cn_cpg_groups_by_pid(struct cn_list *a, struct cn_list *b)
{
	return CN_CONTAINER_OF(a, struct cn_cpg_proc, change)->pid <
	       CN_CONTAINER_OF(b, struct cn_cpg_proc, change)->pid;
}

/** Moves the smaller of two fronts to the end of out; of equal ones that of a. */
static void take_smaller(
	struct cn_list *a, struct cn_list *b, struct cn_list *out, cn_cpg_groups_less less)
{
	bool from_b = cn_list_empty(a) || (!cn_list_empty(b) && less(b->next, a->next));
	struct cn_list *n = from_b ? b->next : a->next;

	cn_list_del(n);
	cn_list_add_tail(out, n);
}

/** Moves up to n nodes from the front of one list to the end of another. */
static void move_front(struct cn_list *from, struct cn_list *to, uint32_t n)
{
	while (n-- != 0 && !cn_list_empty(from)) {
		struct cn_list *it = from->next;
		cn_list_del(it);
		cn_list_add_tail(to, it);
	}
}

void cn_cpg_groups_sort(struct cn_list *head, cn_cpg_groups_less less)
{
	bool merged = true;

	/* Runs of 1, 2, 4 ... are merged until one pass merges nothing. */
	for (uint32_t run = 1; merged; run *= 2) {
		struct cn_list out;
		merged = false;
		cn_list_init(&out);
		while (!cn_list_empty(head)) {
			struct cn_list a;
			struct cn_list b;
			cn_list_init(&a);
			cn_list_init(&b);
			move_front(head, &a, run);
			move_front(head, &b, run);
			merged = merged || !cn_list_empty(&b);
			while (!cn_list_empty(&a) || !cn_list_empty(&b)) {
				take_smaller(&a, &b, &out, less);
			}
		}
		move_front(&out, head, UINT32_MAX);
	}
}
