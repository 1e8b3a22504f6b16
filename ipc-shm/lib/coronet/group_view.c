/* SPDX-License-Identifier: BSD-3-Clause */
/* A member's views; see group_view.h. The daemon lists members in ascending order. */
#include "ipc-shm/lib/coronet/group_view.h"

#include <stdlib.h>
#include <string.h>

static int compare(const void *pa, const void *pb)
{
	const struct coronet_member *a = pa;
	const struct coronet_member *b = pb;

	if (a->node != b->node) {
		return a->node < b->node ? -1 : 1;
	}
	return a->pid < b->pid ? -1 : a->pid > b->pid;
}

/** All lists are in one allocation, which begins with `members`. */
static bool grow(struct cn_group_view *v, uint32_t cap)
{
	struct coronet_member *mem = calloc(cap, 4 * sizeof *mem + sizeof *v->gone);
	bool *gone;

	if (mem == NULL) {
		return false;
	}
	gone = (bool *)(mem + 4 * (size_t)cap);
	if (v->members != NULL) {
		memcpy(mem, v->members, v->shown.n_members * sizeof *mem);
		memcpy(gone, v->gone, v->shown.n_members * sizeof *gone);
	}
	free(v->members);
	v->members = mem;
	v->joined = mem + cap;
	v->left = v->joined + cap;
	v->next = v->left + cap;
	v->gone = gone;
	v->cap = cap;
	return true;
}

bool cn_group_view_change(struct cn_group_view *v, const struct cn_event_cpg_confchg *head)
{
	if (head->n_members > v->cap && !grow(v, head->n_members)) {
		return false;
	}
	v->n_next = 0;
	v->members_due = head->n_members;
	v->left_due = head->n_left;
	return true;
}

/** @return the member's entry in the last view; NULL: it is not in it */
static const struct coronet_member *find(const struct cn_group_view *v, struct coronet_member m)
{
	return v->shown.n_members != 0
		       ? bsearch(&m, v->members, v->shown.n_members, sizeof m, compare)
		       : NULL;
}

void cn_group_view_addresses(struct cn_group_view *v, const struct cn_ipc_cpg_address *a, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct coronet_member m = {.node = a[i].nodeid, .pid = a[i].pid};

		if (v->members_due != 0) {
			v->members_due--;
			v->next[v->n_next++] = m;
		} else if (v->left_due != 0) {
			const struct coronet_member *was = find(v, m);

			v->left_due--;
			if (was != NULL) {
				v->gone[was - v->members] = true;
			}
		}
	}
}

void cn_group_view_end(struct cn_group_view *v, struct coronet_member self)
{
	struct coronet_view view = {.members = v->members,
		.joined = v->joined,
		.left = v->left,
		.n_members = v->n_next};

	for (uint32_t i = 0; i < v->n_next; i++) {
		const struct coronet_member *was = find(v, v->next[i]);

		if (v->begun ? was == NULL || v->gone[was - v->members]
			     : compare(&v->next[i], &self) == 0) {
			v->joined[view.n_joined++] = v->next[i];
		}
	}
	for (uint32_t i = 0; i < v->shown.n_members; i++) {
		if (v->gone[i]) {
			v->left[view.n_left++] = v->members[i];
			v->gone[i] = false;
		}
	}
	if (v->n_next != 0) {
		memcpy(v->members, v->next, v->n_next * sizeof *v->members);
	}
	v->shown = view;
	v->begun = true;
}

void cn_group_view_fini(struct cn_group_view *v)
{
	free(v->members);
}
