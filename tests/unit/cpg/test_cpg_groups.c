/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tables of groups and processes.
 */
#include "dataplane/cpg/cpg_groups.h"

#include "rings/base/bits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cpg_groups t;
static void *chunk[4];

static int setup(void **state)
{
	(void)state;
	cn_cpg_groups_init(&t);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(chunk); i++) {
		chunk[i] = NULL;
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(chunk); i++) {
		free(chunk[i]);
	}
	return 0;
}

static void grow(uint32_t i, size_t bytes)
{
	chunk[i] = malloc(bytes);
	assert_non_null(chunk[i]);
	cn_cpg_groups_grow(&t, chunk[i], bytes);
}

static struct cn_cpg_wire_name name(const char *s)
{
	struct cn_cpg_wire_name n = {.len = (uint32_t)strlen(s)};

	memcpy(n.value, s, n.len);
	return n;
}

static struct cn_cpg_group *group(const char *s)
{
	struct cn_cpg_wire_name n = name(s);

	return cn_cpg_groups_get(&t, &n);
}

static struct cn_cpg_proc *add(struct cn_cpg_group *g, uint32_t node, uint32_t pid)
{
	struct cn_cpg_proc *p = cn_cpg_groups_add(&t, g, node, pid);

	assert_non_null(p);
	return p;
}

static void expect_procs(const struct cn_cpg_group *g, const char *text)
{
	char buf[512] = "";
	size_t len = 0;

	CN_LIST_FOREACH (const struct cn_cpg_proc, p, &g->procs, in_group) {
		len += (size_t)snprintf(buf + len, sizeof buf - len, "%s%u/%u", len == 0 ? "" : " ",
			p->node, p->pid);
	}
	assert_string_equal(buf, text);
}

static void groups_get__new_and_known_names__one_group_a_name(void **state)
{
	struct cn_cpg_wire_name a = name("a");
	struct cn_cpg_wire_name zero = {.len = 2, .value = {'a', 0}};
	struct cn_cpg_group *g;

	(void)state;
	assert_null(cn_cpg_groups_get(&t, &a)); /* no memory yet */
	grow(0, 65536);
	assert_null(cn_cpg_groups_find(&t, &a));
	g = cn_cpg_groups_get(&t, &a);
	assert_non_null(g);
	assert_ptr_equal(cn_cpg_groups_get(&t, &a), g);
	assert_ptr_equal(cn_cpg_groups_find(&t, &a), g);
	assert_ptr_not_equal(cn_cpg_groups_get(&t, &zero), g); /* the zero is part of the name */
	assert_ptr_not_equal(group(""), g);
	assert_ptr_equal(group(""), group(""));
}

static void groups_drop__in_use_or_not__only_unused_ones_go(void **state)
{
	struct cn_cpg_wire_name a = name("a");
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;
	struct cn_list local;
	size_t left;

	(void)state;
	grow(0, 65536);
	g = group("a");
	p = add(g, 1, 10);
	cn_cpg_groups_drop(&t, g);
	assert_ptr_equal(cn_cpg_groups_find(&t, &a), g);
	cn_list_add_tail(&g->locals, &local);
	cn_cpg_groups_remove(&t, p);
	cn_cpg_groups_drop(&t, g);
	assert_ptr_equal(cn_cpg_groups_find(&t, &a), g);
	cn_list_del(&local);
	cn_cpg_groups_drop(&t, g);
	assert_null(cn_cpg_groups_find(&t, &a));
	left = cn_cpg_groups_left(&t);
	assert_ptr_equal(group("b"), g); /* its memory is used again */
	assert_ptr_equal(add(g, 2, 3), p);
	assert_int_equal(cn_cpg_groups_left(&t), left);
}

static void groups_enter__any_order__sorted_by_node_and_pid(void **state)
{
	struct cn_cpg_group *g;

	(void)state;
	grow(0, 65536);
	g = group("a");
	cn_cpg_groups_enter(&t, add(g, 2, 5));
	cn_cpg_groups_enter(&t, add(g, 2, 4));
	cn_cpg_groups_enter(&t, add(g, 1, 9));
	cn_cpg_groups_enter(&t, add(g, 3, 1));
	cn_cpg_groups_enter(&t, add(g, 0x80000000u, 1));
	cn_cpg_groups_enter(&t, add(g, 2, 0xffffffffu));
	expect_procs(g, "1/9 2/4 2/5 2/4294967295 3/1 2147483648/1");
	assert_int_equal(g->n_procs, 6);
}

static void groups_enter_all__between_others__sorted(void **state)
{
	struct cn_cpg_group *g;
	struct cn_list procs;
	static const uint32_t nodes[] = {3, 1, 2, 2, 5};

	(void)state;
	grow(0, 65536);
	g = group("a");
	cn_cpg_groups_enter(&t, add(g, 2, 20));
	cn_cpg_groups_enter(&t, add(g, 4, 20));
	cn_list_init(&procs);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(nodes); i++) {
		cn_list_add_tail(&procs, &add(g, nodes[i], 30 - 7 * i)->in_group);
	}
	cn_cpg_groups_enter_all(&t, g, &procs);
	assert_true(cn_list_empty(&procs));
	expect_procs(g, "1/23 2/9 2/16 2/20 3/30 4/20 5/2");
	assert_true(cn_cpg_groups_has_node(&t, g, 5));
	cn_cpg_groups_enter_all(&t, g, &procs); /* none: nothing happens */
	assert_int_equal(g->n_procs, 7);
}

static void groups_has_node__first_and_last_process__mark_follows(void **state)
{
	struct cn_cpg_group *g;
	struct cn_cpg_group *h;
	struct cn_cpg_proc *p[3];

	(void)state;
	grow(0, 65536);
	g = group("a");
	h = group("b");
	assert_false(cn_cpg_groups_has_node(&t, g, 1));
	p[0] = add(g, 1, 10);
	assert_false(cn_cpg_groups_has_node(&t, g, 1)); /* heard of only */
	cn_cpg_groups_enter(&t, p[0]);
	p[1] = add(g, 1, 11);
	cn_cpg_groups_enter(&t, p[1]);
	p[2] = add(g, 2, 10);
	cn_cpg_groups_enter(&t, p[2]);
	assert_true(cn_cpg_groups_has_node(&t, g, 1));
	assert_false(cn_cpg_groups_has_node(&t, h, 1));
	cn_cpg_groups_remove(&t, p[0]);
	assert_true(cn_cpg_groups_has_node(&t, g, 1));
	cn_cpg_groups_leave(&t, p[1]);
	assert_false(cn_cpg_groups_has_node(&t, g, 1));
	assert_true(cn_cpg_groups_has_node(&t, g, 2));
	assert_ptr_equal(cn_cpg_groups_proc(&t, g, 1, 11), p[1]); /* still heard of */
	cn_cpg_groups_enter(&t, p[1]);
	assert_true(cn_cpg_groups_has_node(&t, g, 1));
}

static void groups_proc__live_heard_of_unknown__found_or_null(void **state)
{
	struct cn_cpg_group *g;
	struct cn_cpg_proc *p;

	(void)state;
	grow(0, 65536);
	g = group("a");
	p = add(g, 1, 10);
	assert_ptr_equal(cn_cpg_groups_proc(&t, g, 1, 10), p);
	assert_null(cn_cpg_groups_proc(&t, g, 2, 10));
	assert_null(cn_cpg_groups_proc(&t, g, 1, 11));
	assert_null(cn_cpg_groups_proc(&t, group("b"), 1, 10));
	cn_cpg_groups_remove(&t, p);
	assert_null(cn_cpg_groups_proc(&t, g, 1, 10));
}

static void groups_add__too_many_nodes__null_until_one_has_gone(void **state)
{
	struct cn_cpg_group *g;
	struct cn_cpg_proc *first = NULL;

	(void)state;
	grow(0, 1u << 20);
	g = group("a");
	for (uint32_t i = 1; i <= CN_NODES_MAX; i++) {
		struct cn_cpg_proc *p = add(g, i, 7);
		cn_cpg_groups_enter(&t, p);
		first = i == 1 ? p : first;
	}
	assert_null(cn_cpg_groups_add(&t, g, 1000, 7));
	assert_non_null(cn_cpg_groups_add(&t, g, 17, 8)); /* a node that is known */
	cn_cpg_groups_remove(&t, first);
	cn_cpg_groups_enter(&t, add(g, 1000, 7));
	assert_true(cn_cpg_groups_has_node(&t, g, 1000));
	assert_false(cn_cpg_groups_has_node(&t, g, 1)); /* its place is another's now */
	assert_null(cn_cpg_groups_add(&t, g, 1001, 7));
}

static void groups_grow__several_pieces__used_one_after_the_other(void **state)
{
	size_t per = sizeof(struct cn_cpg_group);
	uint32_t n = 0;
	char s[16];

	(void)state;
	grow(0, CN_CPG_GROUPS_REGION + 2 * per + 8);
	grow(1, CN_CPG_GROUPS_REGION + 3 * per);
	assert_int_equal(cn_cpg_groups_left(&t), 5 * per + 8);
	do {
		(void)snprintf(s, sizeof s, "g%u", n++);
	} while (group(s) != NULL);
	assert_int_equal(n, 6);
	assert_int_equal(cn_cpg_groups_left(&t), 0);
	grow(2, CN_CPG_GROUPS_REGION + per);
	assert_non_null(group("more"));
	assert_null(cn_cpg_groups_take(&t, 1));
}

static void groups_take__odd_sizes__aligned_and_apart(void **state)
{
	uint8_t *a;
	uint8_t *b;

	(void)state;
	grow(0, 1000);
	a = cn_cpg_groups_take(&t, 3);
	b = cn_cpg_groups_take(&t, 9);
	assert_non_null(a);
	assert_non_null(b);
	assert_int_equal((uintptr_t)a % 8, 0);
	assert_int_equal((uintptr_t)b % 8, 0);
	assert_true(b + 16 <= a || a + 8 <= b);
	assert_null(cn_cpg_groups_take(&t, 1000));
}

static void groups_sort__by_name__bytes_then_length(void **state)
{
	static const char *const in[] = {"b", "ab", "", "a", "abc", "B", "\xff", "b0"};
	static const char *const out[] = {"", "B", "a", "ab", "abc", "b", "b0", "\xff"};
	struct cn_list head;
	uint32_t i = 0;

	(void)state;
	grow(0, 65536);
	cn_list_init(&head);
	cn_cpg_groups_sort(&head, cn_cpg_groups_by_name); /* empty: nothing happens */
	for (i = 0; i < CN_ARRAY_LEN(in); i++) {
		cn_list_add_tail(&head, &group(in[i])->touched);
	}
	cn_cpg_groups_sort(&head, cn_cpg_groups_by_name);
	i = 0;
	CN_LIST_FOREACH (const struct cn_cpg_group, g, &head, touched) {
		struct cn_cpg_wire_name n = name(out[i++]);
		assert_int_equal(g->name.len, n.len);
		assert_memory_equal(g->name.value, n.value, n.len);
	}
	assert_int_equal(i, CN_ARRAY_LEN(out));
}

static void groups_sort__thousands_with_equals__stable(void **state)
{
	enum { N = 7270 };
	struct cn_cpg_proc *p[N];
	struct cn_list head;
	const struct cn_cpg_proc *before = NULL;
	uint32_t n = 0;

	(void)state;
	grow(0, 2u << 20);
	cn_list_init(&head);
	for (uint32_t i = 0; i < N; i++) {
		/* The node tells the order in which equal pids came. */
		p[i] = add(group("g"), 1 + i / 100, (i * 2654435761u) >> 24);
		cn_list_add_tail(&head, &p[i]->change);
	}
	cn_cpg_groups_sort(&head, cn_cpg_groups_by_pid);
	CN_LIST_FOREACH (const struct cn_cpg_proc, q, &head, change) {
		assert_true(before == NULL || before->pid < q->pid ||
			    (before->pid == q->pid && before->node <= q->node));
		before = q;
		n++;
	}
	assert_int_equal(n, N);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			groups_get__new_and_known_names__one_group_a_name, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_drop__in_use_or_not__only_unused_ones_go, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_enter__any_order__sorted_by_node_and_pid, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_enter_all__between_others__sorted, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_has_node__first_and_last_process__mark_follows, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_proc__live_heard_of_unknown__found_or_null, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_add__too_many_nodes__null_until_one_has_gone, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_grow__several_pieces__used_one_after_the_other, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_take__odd_sizes__aligned_and_apart, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_sort__by_name__bytes_then_length, setup, teardown),
		cmocka_unit_test_setup_teardown(
			groups_sort__thousands_with_equals__stable, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
