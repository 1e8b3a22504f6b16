/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tree of items and the list of findings.
 */
#include "controlplane/config/conf_diag.h"
#include "controlplane/config/parse/conf_tree.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static void add(struct cn_conf_tree *t, const char *file, char *path, const char *value)
{
	struct cn_conf_item e = {.path = path, .value = value, .file = file, .line = 1};

	assert_int_equal(cn_conf_tree_add(t, &e), 0);
}

static void cn_conf_tree_get__equal_paths__last_counts(void **state)
{
	char b[] = "b.b";
	char a[] = "a.a";
	const char *file;
	struct cn_conf_tree t = {0};

	(void)state;
	assert_int_equal(cn_conf_tree_file(&t, "f", &file), 0);
	add(&t, file, b, "1");
	add(&t, file, a, "2");
	add(&t, file, b, "3");
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(t.n, 3);
	assert_int_equal(t.n_sorted, 2);
	assert_string_equal(cn_conf_tree_get(&t, "a.a")->value, "2");
	assert_string_equal(cn_conf_tree_get(&t, "b.b")->value, "3");
	assert_null(cn_conf_tree_get(&t, "b"));
	assert_null(cn_conf_tree_get(&t, "c.c"));
	cn_conf_tree_fini(&t);
}

static void cn_conf_tree_rename__entry__keeps_its_value(void **state)
{
	char a[] = "a.a";
	const char *file;
	struct cn_conf_tree t = {0};

	(void)state;
	assert_int_equal(cn_conf_tree_file(&t, "f", &file), 0);
	add(&t, file, a, "2");
	assert_int_equal(cn_conf_tree_rename(&t, 0, "x.0.a", 3), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_null(cn_conf_tree_get(&t, "a.a"));
	assert_string_equal(cn_conf_tree_get(&t, "x.0.a")->value, "2");
	assert_int_equal(t.items[0].section_len, 3);
	cn_conf_tree_fini(&t);
	cn_conf_tree_fini(NULL);
}

static void cn_conf_tree_path_ok__characters_and_length__as_the_store_takes_them(void **state)
{
	char path[CN_CONF_PATH_MAX + 2];

	(void)state;
	assert_true(cn_conf_tree_path_ok("a.Z-0_9/:"));
	assert_false(cn_conf_tree_path_ok("a b"));
	assert_false(cn_conf_tree_path_ok("ab"));
	memset(path, 'x', sizeof path);
	path[CN_CONF_PATH_MAX + 1] = '\0';
	assert_false(cn_conf_tree_path_ok(path));
	path[CN_CONF_PATH_MAX] = '\0';
	assert_true(cn_conf_tree_path_ok(path));
}

static void cn_conf_diag_error__several_stages__earliest_decides_the_status(void **state)
{
	struct cn_conf_diags d = {0};

	(void)state;
	cn_conf_diag_warn(&d, "f", 3, "w");
	assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_OK);
	cn_conf_diag_error(&d, CN_CONF_STAGE_TOTEM, "f", 4, "t %d", 5);
	assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_CONFIG);
	cn_conf_diag_error(&d, CN_CONF_STAGE_LOGGING, "f", 0, "l");
	assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_LOGGING);
	cn_conf_diag_error(&d, CN_CONF_STAGE_PARSE, NULL, 0, "p");
	assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_CONFIG);
	assert_string_equal(d.d[0].text, "f:3: w");
	assert_false(d.d[0].error);
	assert_string_equal(d.d[1].text, "f:4: t 5");
	assert_string_equal(d.d[2].text, "f: l");
	assert_string_equal(d.d[3].text, "p");
	cn_conf_diag_fini(&d);
	cn_conf_diag_fini(NULL);
}

static void cn_conf_diag_warn__more_than_fit__counted(void **state)
{
	struct cn_conf_diags d = {0};

	(void)state;
	for (unsigned i = 0; i < CN_CONF_DIAG_MAX + 7; i++) {
		cn_conf_diag_warn(&d, "f", i, "w");
	}
	assert_int_equal(d.n, CN_CONF_DIAG_MAX);
	assert_int_equal(d.n_dropped, 7);
	cn_conf_diag_fini(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_tree_get__equal_paths__last_counts),
		cmocka_unit_test(cn_conf_tree_rename__entry__keeps_its_value),
		cmocka_unit_test(
			cn_conf_tree_path_ok__characters_and_length__as_the_store_takes_them),
		cmocka_unit_test(cn_conf_diag_error__several_stages__earliest_decides_the_status),
		cmocka_unit_test(cn_conf_diag_warn__more_than_fit__counted),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
