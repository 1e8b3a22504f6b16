/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a reload changes: pairs of configurations, and the differences that are reported.
 */
#include "controlplane/config/conf_diff.h"
#include "controlplane/config/parse/conf_parse.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* Two texts and what differs: path, old, new ("-": absent), 'R' if it takes a restart. */
static const struct {
	const char *from;
	const char *to;
	const char *path; /* NULL: nothing */
	const char *old_value;
	const char *new_value;
	char restart;
} cases[] = {
	{"totem {\ntoken: 5000\n}\n", "totem {\ntoken: 5000\n}\n", NULL, NULL, NULL, ' '},
	{"totem {\ntoken: 5000\n}\n", "totem {\n# x\ntoken: +5000\n}\n", NULL, NULL, NULL, ' '},
	{"totem {\ntoken: 5000\n}\n", "totem {\ntoken: 6000\n}\n", "totem.token", "5000", "6000",
		' '},
	{"", "totem {\ntoken: 6000\n}\n", "totem.token", "-", "6000", ' '},
	{"totem {\ntransport: udp\n}\n", "", "totem.transport", "udp", "-", 'R'},
	{"system {\nsched_rr: yes\n}\n", "system {\nsched_rr: no\n}\n", "system.sched_rr", "yes",
		"no", 'R'},
	{"logging {\nto_stderr: yes\n}\n", "logging {\nto_stderr: on\n}\n", NULL, NULL, NULL, ' '},
	{"foo {\nbar: 1\n}\n", "foo {\nbar: 01\n}\n", "foo.bar", "1", "01", ' '},
	{"nodelist {\nnode {\nname: a\n}\n}\n", "nodelist {\nnode {\nname: b\n}\n}\n",
		"nodelist.node.0.name", "a", "b", ' '},
	{"totem {\nthreads: 1\n}\n", "totem {\nthreads: 2\n}\n", "totem.threads", "1", "2", ' '},
};

static void parse(const char *text, struct cn_conf_tree *t)
{
	struct cn_conf_diags d = {0};

	*t = (struct cn_conf_tree){0};
	assert_int_equal(cn_conf_parse_text(t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(t), 0);
}

static void cn_conf_diff__two_texts__changed_keys(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		struct cn_conf_tree a;
		struct cn_conf_tree b;
		struct cn_conf_changes ch;
		parse(cases[i].from, &a);
		parse(cases[i].to, &b);
		assert_int_equal(cn_conf_diff(&a, &b, &ch), 0);
		assert_int_equal(ch.n, cases[i].path != NULL);
		if (ch.n != 0) {
			const char *from = ch.c[0].from != NULL ? ch.c[0].from : "-";
			const char *to = ch.c[0].to != NULL ? ch.c[0].to : "-";
			assert_string_equal(ch.c[0].path, cases[i].path);
			assert_string_equal(from, cases[i].old_value);
			assert_string_equal(to, cases[i].new_value);
			assert_int_equal(ch.c[0].restart, cases[i].restart == 'R');
			assert_int_equal(ch.n_restart, ch.c[0].restart);
		}
		cn_conf_diff_fini(&ch);
		cn_conf_tree_fini(&a);
		cn_conf_tree_fini(&b);
	}
	cn_conf_diff_fini(NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_diff__two_texts__changed_keys),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
