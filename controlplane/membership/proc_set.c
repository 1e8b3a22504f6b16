/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sorted node sets. Called by membership; no state of its own, no I/O.
 */
#include "controlplane/membership/proc_set.h"

#include "rings/base/assert.h"
#include "rings/base/ids.h"

#include <string.h>

void cn_proc_set_clear(struct cn_proc_set *s)
{
	s->n = 0;
}

bool cn_proc_set_has(const struct cn_proc_set *s, uint32_t node)
{
	uint32_t i = cn_ids_lower_bound(s->id, s->n, node);
	return i < s->n && s->id[i] == node;
}

bool cn_proc_set_add(struct cn_proc_set *s, uint32_t node)
{
	/* Lists mostly come in ascending order. */
	uint32_t i =
		s->n != 0 && s->id[s->n - 1] < node ? s->n : cn_ids_lower_bound(s->id, s->n, node);

	cn_assert(node != 0);
	if (i < s->n && s->id[i] == node) {
		return true;
	}
	if (s->n == CN_NODES_MAX) {
		return false;
	}
	memmove(&s->id[i + 1], &s->id[i], (s->n - i) * sizeof s->id[0]);
	s->id[i] = node;
	s->n++;
	return true;
}

void cn_proc_set_remove(struct cn_proc_set *s, uint32_t node)
{
	uint32_t i = cn_ids_lower_bound(s->id, s->n, node);

	if (i < s->n && s->id[i] == node) {
		s->n--;
		memmove(&s->id[i], &s->id[i + 1], (s->n - i) * sizeof s->id[0]);
	}
}

bool cn_proc_set_from(struct cn_proc_set *ret, const uint32_t *list, uint32_t n)
{
	cn_assert(n <= CN_NODES_MAX);
	ret->n = 0;
	for (uint32_t i = 0; i < n; i++) {
		if (list[i] == 0 || !cn_proc_set_add(ret, list[i])) {
			ret->n = 0;
			return false;
		}
	}
	return true;
}

bool cn_proc_set_unite(struct cn_proc_set *a, const struct cn_proc_set *b)
{
	uint32_t more = 0;

	for (uint32_t i = 0; i < b->n; i++) {
		more += cn_proc_set_has(a, b->id[i]) ? 0 : 1;
	}
	if (more > CN_NODES_MAX - a->n) {
		return false;
	}
	for (uint32_t i = 0; i < b->n; i++) {
		bool fits = cn_proc_set_add(a, b->id[i]);
		cn_assert(fits);
	}
	return true;
}

bool cn_proc_set_merge(struct cn_proc_set *a, const struct cn_proc_set *b, uint32_t keep)
{
	struct cn_proc_set all = {0};
	uint32_t i = 0;
	uint32_t j = 0;

	while (all.n < CN_NODES_MAX && (i < a->n || j < b->n)) {
		uint32_t of_a = i < a->n ? a->id[i] : UINT32_MAX;
		uint32_t of_b = j < b->n ? b->id[j] : UINT32_MAX;

		all.id[all.n++] = CN_MIN(of_a, of_b);
		i += i < a->n && of_a <= of_b;
		j += j < b->n && of_b <= of_a;
	}
	if (keep != 0 && !cn_proc_set_has(&all, keep)) {
		all.n = CN_MIN(all.n, CN_NODES_MAX - 1);
		bool fits = cn_proc_set_add(&all, keep);
		cn_assert(fits);
	}
	if (cn_proc_set_equal(&all, a)) {
		return false;
	}
	*a = all;
	return true;
}

void cn_proc_set_minus(
	struct cn_proc_set *ret, const struct cn_proc_set *a, const struct cn_proc_set *b)
{
	cn_assert(ret != a && ret != b);
	ret->n = 0;
	for (uint32_t i = 0; i < a->n; i++) {
		if (!cn_proc_set_has(b, a->id[i])) {
			ret->id[ret->n++] = a->id[i];
		}
	}
}

bool cn_proc_set_within(const struct cn_proc_set *a, const struct cn_proc_set *b)
{
	uint32_t j = 0;

	if (a->n > b->n) {
		return false;
	}
	for (uint32_t i = 0; i < a->n; i++) {
		while (j < b->n && b->id[j] < a->id[i]) {
			j++;
		}
		if (j == b->n || b->id[j] != a->id[i]) {
			return false;
		}
	}
	return true;
}

bool cn_proc_set_equal(const struct cn_proc_set *a, const struct cn_proc_set *b)
{
	return a->n == b->n && (a->n == 0 || memcmp(a->id, b->id, a->n * sizeof a->id[0]) == 0);
}

void cn_proc_set_check(const struct cn_proc_set *s)
{
	cn_assert(s->n <= CN_NODES_MAX);
	for (uint32_t i = 0; i < s->n; i++) {
		cn_assert(s->id[i] > (i == 0 ? 0 : s->id[i - 1]));
	}
}
